//! Helpers for wording messages: "did you mean" suggestions, quoting and plurals.

/// Returns the candidate most similar to `wrong`, if it is close enough to be a typo.
pub fn nearest<'a>(wrong: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let lower = wrong.to_lowercase();
    // A third of the letters may differ: `raet` is `rate`, `sync` is not `seed`.
    let tolerance = wrong.chars().count().div_ceil(3).max(1);
    let distance = |candidate: &str| strsim::osa_distance(&lower, &candidate.to_lowercase());
    let ranked = candidates.into_iter().map(|candidate| (distance(candidate), candidate));
    ranked.min().filter(|(distance, _)| *distance <= tolerance).map(|(_, candidate)| candidate)
}

/// Suggests the nearest name, or else lists all names.
pub fn suggestion<'a>(wrong: &str, names: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let names: Vec<_> = names.into_iter().collect();
    match nearest(wrong, names.iter().copied()) {
        Some(name) => Some(format!("did you mean {}?", quoted(name))),
        None => one_of(&names),
    }
}

/// Sorts `names` by the share of pairs of letters that they have in common with `wrong`. So a word of a name finds it,
/// too. The name of which `wrong` is a typo comes first.
pub fn by_similarity<'a>(wrong: &str, mut names: Vec<&'a str>) -> Vec<&'a str> {
    let typo_of = nearest(wrong, names.iter().copied());
    let lower = wrong.to_lowercase();
    let similarity =
        |name: &str| if typo_of == Some(name) { 1.0 } else { strsim::sorensen_dice(&lower, name) };
    names.sort_by(|a, b| similarity(b).total_cmp(&similarity(a)));
    names
}

/// Lists the valid names in a sentence. Returns `None` if there are none.
pub fn one_of(names: &[&str]) -> Option<String> {
    match names {
        [] => None,
        [only] => Some(format!("it can only be {}", quoted(only))),
        _ => Some(format!("it can be {}", alternatives(names))),
    }
}

/// Quotes `names`, and joins them with commas and "or".
pub fn alternatives(names: &[&str]) -> String {
    let quoted: Vec<_> = names.iter().map(|name| quoted(name)).collect();
    match quoted.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} or {last}", others.join(", ")),
        _ => quoted.concat(),
    }
}

/// Puts `text` in backticks, and truncates it if it is long.
pub fn quoted(text: &str) -> String {
    let line = text.lines().next().unwrap_or_default();
    let short: String = line.chars().take(40).collect();
    if short.len() == text.len() { format!("`{short}`") } else { format!("`{short}...`") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_and_a_word_of_a_name_find_it() {
        let names = vec!["conflict-rate", "read-mix", "slow-disk", "watch-storm"];
        assert_eq!(by_similarity("storm", names.clone())[0], "watch-storm");
        assert_eq!(by_similarity("Raed-mix", names)[0], "read-mix");
    }

    #[test]
    fn suggests_only_similar_names() {
        let names = ["rate", "duration", "payload", "seed"];
        assert_eq!(nearest("raet", names), Some("rate"));
        assert_eq!(nearest("Rate", names), Some("rate"));
        assert_eq!(nearest("payloads", names), Some("payload"));
        assert_eq!(nearest("colour", names), None);
        assert_eq!(nearest("", names), None);
    }
}
