//! Generates `docs/commands.md` from the command line's definition and the list of variables.

mod variables;

use std::fs;

use clap::{Arg, Command, CommandFactory};

use crate::args::Cli;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
const UPDATE: &str = "just regenerate";

#[test]
fn the_page_of_commands_is_current() {
    let path = format!("{ROOT}/docs/commands.md");
    let page = fs::read_to_string(&path).unwrap();
    let marker = format!("<!-- Generated from here on: {UPDATE} -->\n");
    let (head, _) = page.split_once(&marker).unwrap();
    let current = format!("{head}{marker}{}{}", commands(), variables::tables());
    if std::env::var_os("UPDATE").is_some() {
        fs::write(&path, current).unwrap();
    } else {
        assert!(page == current, "docs/commands.md is stale; run `{UPDATE}`");
    }
}

fn commands() -> String {
    let mut kab = Cli::command().disable_help_subcommand(true);
    kab.build();
    let mut text = format!("\n## General options\n{}", options(kab.get_arguments()));
    text.extend(kab.get_subcommands_mut().filter(|command| !command.is_hide_set()).map(section));
    text += "\n## Exit codes\n\n| code | meaning |\n|---|---|\n";
    let help = kab.get_after_help().unwrap().to_string();
    for line in help.split_once("Exit codes:\n").unwrap().1.lines() {
        let (code, meaning) = line.trim().split_once(' ').unwrap();
        text += &format!("| {code} | {} |\n", meaning.trim());
    }
    text
}

fn section(command: &mut Command) -> String {
    let usage = command.render_usage().to_string().replace("Usage: ", "");
    let (name, about) = (command.get_name(), command.get_about().unwrap());
    let own = command.get_arguments().filter(|arg| !arg.is_global_set() && arg.get_id() != "help");
    let mut text = format!("\n## kab {name}\n\n{about}: `{usage}`\n{}", options(own));
    let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
    for paragraph in help.split_terminator("\n\n") {
        let examples: Vec<_> =
            paragraph.lines().filter_map(|line| line.strip_prefix("  ")).collect();
        text += &match examples.is_empty() {
            true => format!("\n{paragraph}\n"),
            false => format!("\n```shell\n{}\n```\n", examples.join("\n")),
        };
    }
    text
}

fn options<'a>(args: impl Iterator<Item = &'a Arg>) -> String {
    let rows: String = args.filter(|arg| !arg.is_hide_set()).map(row).collect();
    format!("\n| argument | meaning |\n|---|---|\n{rows}")
}

fn row(arg: &Arg) -> String {
    let mut help = arg.get_help().unwrap().to_string();
    if arg.get_action().takes_values() {
        for default in arg.get_default_values() {
            help += &format!(" [default: {}]", default.to_string_lossy());
        }
        let values = arg.get_possible_values();
        let values: Vec<_> = values.iter().map(|value| format!("`{}`", value.get_name())).collect();
        if !values.is_empty() {
            help += &format!(". Values: {}", values.join(", "));
        }
    }
    let short = arg.get_short().map(|short| format!("`-{short}`, ")).unwrap_or_default();
    format!("| {short}`{arg}` | {} |\n", help.replace('|', "\\|"))
}
