//! Parses and validates a recorded series of rates, so that a load can replay real traffic.

use std::time::Duration;

use super::ScheduleError;
use super::rate::NanoRate;

/// The interpolation between two points of a series.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Between {
    /// The rate changes linearly.
    Line,
    /// The rate stays constant until the next point.
    Hold,
}

/// Rates at points in time, starting at 0. The last rate continues until the end.
#[derive(Debug, Clone, PartialEq)]
pub struct Series {
    points: Vec<(Duration, f64)>,
    between: Between,
    duration: Duration,
}

/// A series of rates is invalid.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum SeriesError {
    #[error("the series of rates is empty; add at least one point, at 0 s")]
    Empty,
    #[error("the series of rates starts at {at:?}; start at 0 s")]
    NoBeginning { at: Duration },
    #[error("the series of rates has a point at {at:?} that is not later than the previous one")]
    Order { at: Duration },
    #[error(
        "the series of rates ends at {last:?}, after its duration of {duration:?}; increase the \
         duration, or remove points"
    )]
    TooShort { duration: Duration, last: Duration },
    #[error(
        "invalid line {line} in a series of rates: write {text:?} as `seconds,requests per \
         second`, such as `1.5,40`"
    )]
    Line { line: usize, text: String },
}

impl Series {
    /// Creates a series from (time, operations per second) points. `duration` defaults to the last
    /// point.
    ///
    /// # Errors
    /// If the times do not ascend from 0, or exceed `duration`.
    pub fn new(
        points: Vec<(Duration, f64)>,
        between: Between,
        duration: Option<Duration>,
    ) -> Result<Self, SeriesError> {
        let (Some(&(at, _)), Some(&(last, _))) = (points.first(), points.last()) else {
            return Err(SeriesError::Empty);
        };
        if !at.is_zero() {
            return Err(SeriesError::NoBeginning { at });
        }
        if let Some(pair) = points.windows(2).find(|pair| pair[1].0 <= pair[0].0) {
            return Err(SeriesError::Order { at: pair[1].0 });
        }
        match duration {
            Some(duration) if duration < last => Err(SeriesError::TooShort { duration, last }),
            _ => Ok(Self { points, between, duration: duration.unwrap_or(last) }),
        }
    }

    /// Parses CSV lines of `seconds,operations per second`. Skips empty lines, `#` comments, and a
    /// header line.
    pub fn points(text: &str) -> Result<Vec<(Duration, f64)>, SeriesError> {
        let mut points = Vec::new();
        let lines = text.lines().map(str::trim).enumerate();
        let lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
        for (nth, (index, line)) in lines.enumerate() {
            let point = line.split_once(',').and_then(|(at, rate)| {
                let at = Duration::try_from_secs_f64(at.trim().parse().ok()?).ok()?;
                Some((at, rate.trim().parse().ok()?))
            });
            match point {
                Some(point) => points.push(point),
                None if nth == 0 && line.starts_with(|c: char| c.is_alphabetic()) => {}
                None => {
                    return Err(SeriesError::Line { line: index + 1, text: line.to_owned() });
                }
            }
        }
        Ok(points)
    }

    /// Returns (length, start rate, end rate) for the period after each point.
    pub(super) fn pieces(&self) -> Result<Vec<(Duration, NanoRate, NanoRate)>, ScheduleError> {
        let next = self.points.iter().skip(1).copied().map(Some).chain([None]);
        let mut pieces = Vec::with_capacity(self.points.len());
        for (&(at, rate), next) in self.points.iter().zip(next) {
            let from = NanoRate::new(rate)?;
            let (end, to) = match (next, self.between) {
                (Some((end, to)), Between::Line) => (end, NanoRate::new(to)?),
                (Some((end, _)), Between::Hold) => (end, from),
                (None, _) => (self.duration, from),
            };
            pieces.push((end.saturating_sub(at), from, to));
        }
        Ok(pieces)
    }
}
