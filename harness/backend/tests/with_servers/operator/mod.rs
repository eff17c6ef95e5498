//! Tests the operator against real API servers, with pods as local processes and on kind nodes.

mod cluster;
mod crash;
mod deployed;
mod drift;
mod fixture;
mod inspect;
mod lifecycle;
mod rotation;

/// Generates a test for each function and each `PodRuntime`. An attribute applies to the test with processes.
macro_rules! on_both_runtimes {
    ($($(#[$need:meta])? $module:ident::$test:ident,)*) => {
        mod processes {
            use kab_test_needs::needs;

            $(
                $(#[$need])?
                #[tokio::test]
                async fn $test() {
                    super::$module::$test(super::cluster::PodRuntime::Processes).await;
                }
            )*
        }

        /// One module keeps these tests consecutive, so that they share a single kind cluster.
        mod nodes {
            use kab_test_needs::needs;

            use super::cluster::PodRuntime::Nodes;

            #[needs(long-kind)]
            #[tokio::test]
            async fn operator_converges_despite_repeated_crashes() {
                super::crash::operator_converges_despite_repeated_crashes(Nodes).await;
            }

            $(
                #[needs(long-kind)]
                #[tokio::test]
                async fn $test() {
                    super::$module::$test(Nodes).await;
                }
            )*
        }
    };
}

on_both_runtimes! {
    drift::drift_is_repaired_and_reported,
    #[needs(variants)]
    drift::unchanged_objects_are_not_written,
    #[needs(variants)]
    lifecycle::instance_switches_from_policy_to_webhook,
    lifecycle::instance_is_created_and_fully_removed,
    #[needs(variants)]
    lifecycle::upgrade_does_not_affect_other_instances,
    #[needs(variants)]
    lifecycle::size_and_version_are_rolled_out,
    #[needs(variants)]
    lifecycle::rejected_objects_appear_in_conditions,
    #[needs(variants)]
    rotation::rotation_fails_no_write,
}
