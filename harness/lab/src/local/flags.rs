//! Merges kab's default flags with the user's, and formats them as a command line.

use super::Flags;

/// Merges both sets of flags. The user's values take precedence.
pub(super) fn merged<const N: usize>(own: [(&str, String); N], user_flags: &Flags) -> Flags {
    let mut flags: Flags = own.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
    flags.extend(user_flags.clone());
    flags
}

/// Returns the leading arguments, followed by `--name=value` sorted by name.
pub(super) fn command_line(leading: &[String], flags: &Flags) -> Vec<String> {
    let flags = flags.iter().map(|(name, value)| format!("--{name}={value}"));
    leading.iter().cloned().chain(flags).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_flags_override_defaults() {
        let user_flags = Flags::from([("b".into(), "2".into()), ("c".into(), "3".into())]);
        let flags = merged([("a", "1".into()), ("b", "1".into())], &user_flags);
        assert_eq!(command_line(&["etcd".into()], &flags), ["etcd", "--a=1", "--b=2", "--c=3"]);
    }
}
