//! The link from a report on an outage to the page of the manual that ends it.

use std::path::Path;

use crate::article::is_in_repository;
use crate::register::REGISTER;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RunbookLink {
    pub title: &'static str,
    /// Its path in kab's repository.
    pub file: &'static str,
    /// `None` if the manual is not beside the report, which then only names the file.
    pub address: Option<String>,
}

impl RunbookLink {
    pub(super) fn of(scenario: &str) -> Option<Self> {
        let mut runbooks = REGISTER.runbooks.iter();
        let runbook = runbooks.find(|runbook| runbook.runs.iter().any(|run| run == scenario))?;
        Some(Self { title: &runbook.title, file: &runbook.file, address: None })
    }

    /// Sets the address if `pages` is a folder such as `reports/published` in a checkout with the manual.
    pub(super) fn link_from(&mut self, pages: &Path) {
        if is_in_repository(pages, self.file) {
            self.address = Some(format!("../../../{}", self.file));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_runbook_is_linked_only_from_a_checkout() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap();
        for scenario in REGISTER.runbooks.iter().flat_map(|runbook| &runbook.runs) {
            assert!(kab_scenario::catalogue::is_built_in(scenario), "{scenario}");
            let mut link = RunbookLink::of(scenario).unwrap();
            link.link_from(&root.join("target/elsewhere/pages"));
            assert_eq!(link.address, None);
            link.link_from(&root.join("reports/published"));
            let page = root.join("reports/published/run").join(link.address.unwrap());
            assert!(page.ends_with(Path::new("../../..").join(link.file)));
            let text = std::fs::read_to_string(root.join(link.file)).unwrap();
            assert!(text.starts_with(&format!("# {}\n", link.title)), "{}", link.file);
        }
        assert_eq!(RunbookLink::of("full-disk"), None);
    }
}
