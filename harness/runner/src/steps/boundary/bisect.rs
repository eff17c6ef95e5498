//! Finds by bisection every size at which the response to a request changes.

/// An inclusive range of sizes with the same response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SizeRange<A> {
    pub first: u64,
    pub last: u64,
    pub response: A,
}

/// Splits `from..=to` into ranges with the same response. Both ends of each range were sent.
///
/// Sizes between two equal responses are assumed to have that response too. Stops at the first
/// error of `send`.
pub async fn bisect<A: PartialEq + Copy, E>(
    from: u64,
    to: u64,
    mut send: impl AsyncFnMut(u64) -> Result<A, E>,
) -> Result<Vec<SizeRange<A>>, E> {
    let mut now = SizeRange { first: from, last: from, response: send(from).await? };
    let mut found = Vec::new();
    // A stack of larger sizes that were tested, with the smallest on top.
    let mut above = if to > from { vec![(to, send(to).await?)] } else { Vec::new() };
    while let Some(&(size, response)) = above.last() {
        if response == now.response {
            now.last = size;
            above.pop();
        } else if size - now.last == 1 {
            found.push(now);
            now = SizeRange { first: size, last: size, response };
            above.pop();
        } else {
            let middle = now.last + (size - now.last) / 2;
            above.push((middle, send(middle).await?));
        }
    }
    found.push(now);
    Ok(found)
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use super::*;

    /// Returns the ranges of a simulated server, and the number of requests.
    async fn of(from: u64, to: u64, response: impl Fn(u64) -> u16) -> (Vec<(u64, u64, u16)>, u32) {
        let mut asked = 0;
        let send = async |size| {
            asked += 1;
            Ok::<_, Infallible>(response(size))
        };
        let found = bisect(from, to, send).await.unwrap();
        (found.into_iter().map(|s| (s.first, s.last, s.response)).collect(), asked)
    }

    #[tokio::test]
    async fn every_limit_is_found_to_the_byte() {
        let (found, asked) = of(0, 4_000_000, |size| match size {
            0..=1_572_000 => 201,
            1_572_001..=2_097_152 => 500,
            2_097_153..=3_145_728 => 501,
            _ => 413,
        })
        .await;
        assert_eq!(
            found,
            [
                (0, 1_572_000, 201),
                (1_572_001, 2_097_152, 500),
                (2_097_153, 3_145_728, 501),
                (3_145_729, 4_000_000, 413),
            ]
        );
        assert!(asked < 70, "{asked}");
    }

    #[tokio::test]
    async fn where_there_is_no_limit_none_is_found() {
        assert_eq!(of(5, 1_000, |_| 201).await, (vec![(5, 1_000, 201)], 2));
        assert_eq!(of(5, 5, |_| 413).await, (vec![(5, 5, 413)], 1));
    }
}
