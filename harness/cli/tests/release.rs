//! Tests the checks that precede the build of a release.

use std::fs;
use std::process::Command;

use crate::common::assert_exit;

#[test]
fn a_small_virtual_machine_gets_advice_before_the_compiler_is_killed() {
    for (mib, limit, code, advises) in [
        (1_950, "max", 1, true),
        (3_900, "max", 0, true),
        (5_900, "max", 0, false),
        (16_000, "2147483648", 1, true),
    ] {
        let root = tempfile::tempdir().unwrap();
        let memory = format!("MemTotal: {} kB\nSwapTotal: 0 kB\n", mib * 1024);
        for (file, text) in [("proc/meminfo", memory.as_str()), ("sys/fs/cgroup/memory.max", limit)]
        {
            let file = root.path().join(file);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
        }
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../release/check-memory.sh");
        let output = Command::new(script).arg(root.path()).output().unwrap();
        assert_eq!(assert_exit(&output, code).contains("colima start --memory 6"), advises);
    }
}
