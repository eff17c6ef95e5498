//! Micro-benchmarks of kab's hot paths: `cargo bench -p kab-benches`.
//!
//! They show where kab spends its time. To compare kab with other load tools, use `kab bench`. To
//! check its accuracy, use `kab calibrate`.
