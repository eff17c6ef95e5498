//! Backward compatibility: the commands and options of earlier versions must still exist.

use clap::CommandFactory;

use crate::args::Cli;

/// Returns the words of `line`, a command and its options, that kab does not know.
fn unknown(line: &str) -> Vec<&str> {
    let kab = Cli::command();
    let mut words = line.split(' ');
    let name = words.next().unwrap();
    let Some(command) = kab.find_subcommand(name) else { return vec![name] };
    let mut known = Vec::new();
    for arg in command.get_arguments() {
        let long = arg.get_long().into_iter().chain(arg.get_all_aliases().unwrap_or_default());
        known.extend(long.map(|long| format!("--{long}")));
        known.extend(arg.get_short().map(|short| format!("-{short}")));
    }
    words.filter(|word| !known.iter().any(|known| known == word)).collect()
}

#[test]
fn old_commands_keep_their_options() {
    let all = [
        include_str!("kept-cfd0910.txt"),
        include_str!("kept-bd88970.txt"),
        include_str!("kept-7b0e2182.txt"),
    ]
    .concat();
    for line in all.lines().filter(|line| !line.starts_with('#')) {
        assert_eq!(unknown(line), [""; 0], "{line}");
    }
    assert_eq!((unknown("run --seed --sead"), unknown("walk")), (vec!["--sead"], vec!["walk"]));
}
