//! Functions for serde's `default` and `skip_serializing_if` attributes that several types share.

use std::time::Duration;

use crate::model::unit::Span;

pub const fn one() -> u32 {
    1
}

pub const fn is_one(count: &u32) -> bool {
    *count == 1
}

pub const fn is_zero(count: &u32) -> bool {
    *count == 0
}

pub const fn yes() -> bool {
    true
}

pub fn ten_seconds() -> Span {
    Duration::from_secs(10).into()
}

pub fn two_seconds() -> Span {
    Duration::from_secs(2).into()
}

pub const fn eight() -> u32 {
    8
}
