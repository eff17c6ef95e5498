//! The tests that start real servers.

mod conventional {
    mod delivery;
    mod postgres;
    mod system;
}
mod kubernetes {
    mod accounts;
    mod conformance;
    mod delivery;
    mod hardened;
    mod kubectl;
    mod naive;
    mod rules;
    mod stale_reads;
    mod write_budget;
}
mod operator;
mod preconditions;
