//! Writes the `d` attribute of an SVG path. Paths are the largest part of a page, so it uses relative coordinates, which are shorter.

use std::fmt::Write as _;

pub(super) type Point = (i32, i32);

/// A line whose points are all equal has no length. With round caps, it shows as a dot.
pub(super) fn data<'a>(lines: impl Iterator<Item = &'a [Point]>) -> String {
    let mut data = String::new();
    // A path's first relative move starts at the origin.
    let mut pen = (0, 0);
    for line in lines {
        let [first, .., last] = line else { continue };
        write_pair(&mut data, 'm', distance(pen, *first));
        let steps = steps(line);
        if steps.is_empty() {
            data.push_str("h0");
        }
        for step in steps {
            match step {
                (x, 0) => _ = write!(data, "h{x}"),
                (0, y) => _ = write!(data, "v{y}"),
                _ => write_pair(&mut data, 'l', step),
            }
        }
        pen = *last;
    }
    data
}

/// Returns the distances between the points. Horizontal steps to the right, as in a flat time series, become one.
fn steps(line: &[Point]) -> Vec<Point> {
    let mut steps: Vec<Point> = Vec::new();
    for pair in line.windows(2) {
        match (steps.last_mut(), distance(pair[0], pair[1])) {
            (_, (0, 0)) => {}
            (Some((previous, 0)), (x, 0)) if *previous > 0 && x > 0 => *previous += x,
            (_, step) => steps.push(step),
        }
    }
    steps
}

/// plotters puts a value that is far outside a chart at the end of `i32`'s range.
const fn distance(from: Point, to: Point) -> Point {
    (to.0.saturating_sub(from.0), to.1.saturating_sub(from.1))
}

fn write_pair(data: &mut String, command: char, (x, y): Point) {
    // A minus sign also separates two numbers.
    let separator = if y < 0 { "" } else { "," };
    let _ = write!(data, "{command}{x}{separator}{y}");
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses points such as `1,2 3,4`.
    fn parse_points(text: &str) -> Vec<Point> {
        let points = text.split_whitespace().map(|point| point.split_once(',').unwrap());
        points.map(|(x, y)| (x.parse().unwrap(), y.parse().unwrap())).collect()
    }

    fn of(lines: &[&str]) -> String {
        let lines: Vec<_> = lines.iter().map(|line| parse_points(line)).collect();
        data(lines.iter().map(Vec::as_slice))
    }

    #[test]
    fn a_flat_part_is_one_step_but_a_spike_and_a_turn_stay() {
        assert_eq!(of(&["10,50 12,50 15,50 15,50 15,20 15,50 19,47"]), "m10,50h5v-30v30l4-3");
        assert_eq!(of(&["10,50 20,50 14,50"]), "m10,50h10h-6");
    }

    #[test]
    fn each_line_starts_from_the_end_of_the_last_one_that_was_drawn() {
        assert_eq!(of(&["1,2 5,9", "", "70,70", "4,4 4,4"]), "m1,2l4,7m-1-5h0");
    }
}
