//! The cells of the table "Who can reach each kind", for the page and the terminal.

use super::name_list;
use crate::inspection::Access;

pub const HEADINGS: [&str; 5] = ["Kinds", "Who", "May", "Where", "Through"];

/// Each cell lists up to `max` names.
pub fn cells(row: &Access, max: usize) -> [String; 5] {
    let list = |names: &[String]| name_list(&names.iter().collect(), max);
    let abilities = [(row.reads, "read"), (row.changes, "change"), (row.deletes, "delete")];
    let abilities: Vec<_> =
        abilities.into_iter().filter(|(has, _)| *has).map(|(_, word)| word).collect();
    let mut place = row.namespaces.as_deref().map_or_else(|| "whole cluster".to_owned(), list);
    if row.only_named {
        place += " (named objects)";
    }
    let through = match row.way {
        Some(way) => {
            format!("acts as {} ({way}), with {}", list(&row.acts_as), list(&row.bindings))
        }
        None => list(&row.bindings),
    };
    [list(&row.kinds), row.account.clone(), abilities.join(", "), place, through]
}
