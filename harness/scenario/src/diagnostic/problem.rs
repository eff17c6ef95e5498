//! Errors and warnings that point to a place in a scenario, rendered with miette.

use std::fmt;

use kab_terms::credentials::Credentials;
use miette::{
    Diagnostic, GraphicalReportHandler, GraphicalTheme, LabeledSpan, Severity, SourceCode,
};

use crate::diagnostic::source::Place;

/// The maximum number of problems to print.
pub(crate) const MAX_SHOWN: usize = 20;

/// An error or warning with its source location.
#[derive(Debug, Clone, PartialEq)]
pub struct Problem {
    severity: Severity,
    message: String,
    place: Place,
    label: Option<String>,
    help: Option<String>,
    also: Option<(Place, String)>,
    unsupported: bool,
}

impl Problem {
    /// Creates an error at `place`.
    pub fn new(place: Place, message: impl Into<String>) -> Self {
        let (place, message) = (place.visible(), message.into());
        let (severity, unsupported) = (Severity::Error, false);
        Self { severity, message, place, label: None, help: None, also: None, unsupported }
    }

    /// Downgrades the problem to a warning.
    pub fn warning(mut self) -> Self {
        self.severity = Severity::Warning;
        self
    }

    /// Marks the problem as a limitation of the provider. kab can then skip the affected axis value
    /// or scenario and run the rest.
    pub fn unsupported(mut self) -> Self {
        self.unsupported = true;
        self
    }

    /// Returns true if the problem is only a limitation of the provider.
    pub const fn is_unsupported(&self) -> bool {
        self.unsupported
    }

    /// Turns the problem into a warning that kab skips `what`.
    pub fn leaves_out(mut self, what: impl fmt::Display) -> Self {
        self.message = format!("{}, so kab leaves out {what}", self.message);
        self.help = None;
        self.warning()
    }

    pub fn is_error(&self) -> bool {
        self.severity == Severity::Error
    }

    /// Adds a label under the caret.
    pub fn label(mut self, label: impl Into<String>) -> Self {
        self.label = Some(label.into());
        self
    }

    /// Adds advice on how to fix the problem.
    pub fn help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }

    /// Adds advice, if there is any.
    pub fn maybe_help(mut self, help: Option<String>) -> Self {
        self.help = help.or(self.help);
        self
    }

    /// Appends the circumstances to the message, such as an axis value.
    pub fn when(mut self, circumstances: impl fmt::Display) -> Self {
        self.message = format!("{}, {circumstances}", self.message);
        self
    }

    /// Makes the problem speak of the parameter `name`, instead of the field that got its value. The help
    /// of a field describes only that field.
    pub(crate) fn of_parameter(mut self, name: &str, description: Option<&str>) -> Self {
        let named = self.message.strip_prefix('`').and_then(|rest| rest.split_once("` "));
        match named {
            Some((field, predicate)) => {
                if self.help.as_ref().is_some_and(|help| help.starts_with(&format!("`{field}`: ")))
                {
                    self.help = description.map(|text| format!("`{name}`: {text}"));
                }
                self.message = format!("`{name}` {predicate}");
            }
            None => self.message = format!("`{name}` is invalid: {}", self.message),
        }
        self
    }

    /// Points to a second place of the same source.
    pub fn also(mut self, place: Place, label: impl Into<String>) -> Self {
        self.also = Some((place, label.into()));
        self
    }

    /// Removes `credentials` from its texts, and from the excerpt of its source.
    pub(crate) fn without(mut self, credentials: &Credentials) -> Self {
        if !credentials.is_empty() {
            self.place.source().masked(credentials);
            for text in [&mut self.message].into_iter().chain(&mut self.help).chain(&mut self.label)
            {
                *text = credentials.redact_words(text);
            }
        }
        self
    }

    /// Formats the problem as one line, with its place and its help.
    pub fn line(&self) -> String {
        let help = self.help.as_ref().map(|help| format!(": {help}")).unwrap_or_default();
        format!("{}{help} ({:?})", self.message, self.place)
    }

    pub fn place(&self) -> &Place {
        &self.place
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Problem {}

impl Diagnostic for Problem {
    fn severity(&self) -> Option<Severity> {
        Some(self.severity)
    }

    fn help<'a>(&'a self) -> Option<Box<dyn fmt::Display + 'a>> {
        self.help.as_ref().map(|help| Box::new(help) as Box<dyn fmt::Display>)
    }

    fn source_code(&self) -> Option<&dyn SourceCode> {
        Some(&**self.place.source())
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        let here = LabeledSpan::new_primary_with_span(self.label.clone(), self.place.range());
        let also = self
            .also
            .as_ref()
            .map(|(place, label)| LabeledSpan::new_with_span(Some(label.clone()), place.range()));
        Some(Box::new([here].into_iter().chain(also)))
    }
}

/// The output style for problems.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Style {
    /// With colours and box-drawing characters, for a terminal.
    Fancy,
    /// With box-drawing characters only: a terminal and `NO_COLOR`.
    Monochrome,
    /// In ASCII, for logs and files.
    Plain,
}

/// A non-empty list of problems.
#[derive(Debug, Clone, PartialEq)]
pub struct Problems(Vec<Problem>);

impl Problems {
    /// Returns `Ok` if `problems` is empty. Otherwise sorts them by position and keeps one per
    /// place.
    pub(crate) fn check(mut problems: Vec<Problem>) -> Result<(), Self> {
        // The sort is stable: the first problem found at a place is the cause of the others.
        let key = |p: &Problem| {
            let range = p.place.range();
            (p.place.source().name().to_owned(), range.start, range.end)
        };
        problems.sort_by_cached_key(key);
        problems.dedup_by(|later, first| later.place == first.place);
        if problems.is_empty() { Ok(()) } else { Err(Self(problems)) }
    }

    pub fn iter(&self) -> impl Iterator<Item = &Problem> {
        self.0.iter()
    }

    /// Renders the first problems with source excerpts, followed by the total count.
    pub fn render(&self, style: Style) -> String {
        let mut text = render(&self.0[..self.0.len().min(MAX_SHOWN)], style);
        if self.0.len() > MAX_SHOWN {
            text.push_str(&format!("\n(the first {MAX_SHOWN} are shown)\n"));
        }
        text.push_str(&format!("\n{self}\n"));
        text
    }
}

/// Renders `problems` with source excerpts. For errors, use [`Problems::render`].
pub fn render(problems: &[Problem], style: Style) -> String {
    let theme = match style {
        Style::Fancy => GraphicalTheme::unicode(),
        Style::Monochrome => GraphicalTheme::unicode_nocolor(),
        Style::Plain => GraphicalTheme::none(),
    };
    let handler =
        GraphicalReportHandler::new_themed(theme).with_wrap_lines(false).with_links(false);
    let mut text = String::new();
    for problem in problems {
        if !text.is_empty() {
            text.push('\n');
        }
        if handler.render_report(&mut text, problem).is_err() {
            text.push_str(&format!("{:?}: {problem}\n", problem.place));
        }
    }
    text
}

impl From<Problem> for Problems {
    fn from(problem: Problem) -> Self {
        Self(vec![problem])
    }
}

impl fmt::Display for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut names: Vec<_> = self.0.iter().map(|p| p.place.source().name()).collect();
        names.dedup();
        let problems = if self.0.len() == 1 { "problem" } else { "problems" };
        write!(f, "{} {problems} in {}", self.0.len(), names.join(" and "))
    }
}

impl std::error::Error for Problems {}

impl Diagnostic for Problems {
    fn related<'a>(&'a self) -> Option<Box<dyn Iterator<Item = &'a dyn Diagnostic> + 'a>> {
        Some(Box::new(self.0.iter().map(|problem| problem as &dyn Diagnostic)))
    }
}
