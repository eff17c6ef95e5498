//! Size distributions for the message of a generated Todo, which determines the size of the object.

use crate::draw::Draw;
use crate::weighted::Weighted;

/// A distribution of sizes, in bytes.
#[derive(Debug, Clone, PartialEq)]
pub enum Sizes {
    Fixed(u32),
    Uniform(UniformSizes),
    LogNormal(LogNormalSizes),
    /// A weighted choice among fixed sizes.
    Choice(Weighted<u32>),
}

/// A validated range; see [`Sizes::uniform`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UniformSizes {
    min: u32,
    max: u32,
}

/// Validated parameters; see [`Sizes::lognormal`].
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct LogNormalSizes {
    median: u32,
    sigma: f64,
    max: u32,
}

/// The parameters of a size distribution are invalid.
#[derive(Debug, Clone, Copy, PartialEq, thiserror::Error)]
pub enum SizesError {
    #[error("invalid sizes from {min} to {max} bytes: the first must not be larger")]
    Range { min: u32, max: u32 },
    #[error(
        "invalid sigma {sigma}: it must be from 0 to 5 (with 1, one of six sizes is more than 2.7 \
         times the median)"
    )]
    Sigma { sigma: f64 },
}

impl Sizes {
    /// Creates a uniform distribution over `min..=max`. Fails if the range is empty.
    pub const fn uniform(min: u32, max: u32) -> Result<Self, SizesError> {
        if min > max {
            return Err(SizesError::Range { min, max });
        }
        Ok(Self::Uniform(UniformSizes { min, max }))
    }

    /// Creates a lognormal distribution, capped at `max`: many small sizes and few large ones.
    /// `sigma` is the standard deviation of the logarithm.
    ///
    /// # Errors
    /// If `sigma` is not from 0 to 5, or `median` above `max`.
    pub fn lognormal(median: u32, sigma: f64, max: u32) -> Result<Self, SizesError> {
        if !(0.0..=5.0).contains(&sigma) {
            return Err(SizesError::Sigma { sigma });
        }
        if median > max {
            return Err(SizesError::Range { min: median, max });
        }
        Ok(Self::LogNormal(LogNormalSizes { median, sigma, max }))
    }

    /// Draws one size.
    pub fn sample(&self, draw: &mut Draw) -> u32 {
        match self {
            Self::Fixed(size) => *size,
            Self::Uniform(UniformSizes { min, max }) => {
                let offset = draw.below(u64::from(max - min) + 1);
                min.saturating_add(u32::try_from(offset).unwrap_or(u32::MAX))
            }
            Self::LogNormal(LogNormalSizes { median, sigma, max }) => {
                // A float-to-integer cast saturates.
                #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
                let size = draw.lognormal(f64::from(*median), *sigma).round() as u32;
                size.min(*max)
            }
            Self::Choice(sizes) => *sizes.pick(draw),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::draw::Draws;
    use crate::random::testing::{chi_square, chi_square_limit};

    fn sample(sizes: &Sizes, seed: u64, n: u64) -> Vec<u32> {
        let draws = Draws::new(seed, "sizes");
        (0..n).map(|i| sizes.sample(&mut draws.at(i))).collect()
    }

    #[test]
    fn uniform_sizes_are_uniform() {
        let sizes = Sizes::uniform(100, 149).unwrap();
        let mut seen = [0u64; 50];
        sample(&sizes, 1, 50_000).iter().for_each(|&s| seen[(s - 100) as usize] += 1);
        assert!(chi_square(&seen, &[1000.0; 50]) < chi_square_limit(49));
        assert_eq!(Sizes::uniform(7, 7).unwrap().sample(&mut Draws::new(1, "x").at(0)), 7);
    }

    /// Shares below known quantiles of the normal distribution: 15.87 % below
    /// median / e, half below the median, 84.13 % below median · e.
    #[test]
    fn lognormal_sizes_have_their_quantiles_and_their_cap() {
        let sizes = Sizes::lognormal(10_000, 1.0, 1_000_000).unwrap();
        let found = sample(&sizes, 2, 100_000);
        for (limit, share) in [(3_679, 0.158_66), (10_000, 0.5), (27_183, 0.841_34)] {
            let below = found.iter().filter(|&&s| s < limit).count() as f64 / 1e5;
            assert!((below - share).abs() < 0.006, "{limit}: {below}");
        }
        let capped = Sizes::lognormal(10_000, 1.0, 20_000).unwrap();
        let found = sample(&capped, 2, 100_000);
        assert!(found.iter().all(|&s| s <= 20_000));
        // 1 - Φ(ln 2) = 24.4 % are capped.
        let cut = found.iter().filter(|&&s| s == 20_000).count() as f64 / 1e5;
        assert!((cut - 0.2441).abs() < 0.006, "{cut}");
    }

    #[test]
    fn choice_follows_weights() {
        let sizes = Sizes::Choice(Weighted::new([(100, 3), (5000, 1)]).unwrap());
        let small = sample(&sizes, 3, 40_000).iter().filter(|&&s| s == 100).count() as u64;
        assert!(chi_square(&[small, 40_000 - small], &[30_000.0, 10_000.0]) < 10.83);
    }

    #[test]
    fn rejects_invalid_parameters() {
        assert!(Sizes::uniform(2, 1).is_err());
        assert!(Sizes::lognormal(2, 1.0, 1).is_err());
        for sigma in [-1.0, 6.0, f64::NAN] {
            assert!(Sizes::lognormal(1, sigma, 2).is_err(), "{sigma}");
        }
    }
}
