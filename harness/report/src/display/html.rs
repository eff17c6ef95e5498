//! Renders an HTML template, and shows each text between backticks as code.
//!
//! Nearly every text of a page can contain backticks: those of scenarios, of kab's messages, and of its tables. So
//! this works on the finished page, and a template does not have to know which of its texts have them.

use askama::Template;

use super::prose::prose;

/// The elements in which a backtick is meant literally, or which cannot contain `<code>`.
const VERBATIM: [&str; 8] =
    ["code", "option", "pre", "script", "style", "svg", "textarea", "title"];

/// Renders a whole page.
pub fn render(page: &impl Template) -> askama::Result<String> {
    Ok(with_inline_code(&page.render()?))
}

/// The template has escaped all texts and attributes, so each `<` starts a tag, and the next `>` ends it.
fn with_inline_code(page: &str) -> String {
    let mut out = String::with_capacity(page.len());
    let mut rest = page;
    while !rest.is_empty() {
        let (text, after_text) = rest.split_at(rest.find('<').unwrap_or(rest.len()));
        for fragment in prose(text) {
            if fragment.code {
                out.extend(["<code>", &fragment.text, "</code>"]);
            } else {
                out.push_str(&fragment.text);
            }
        }
        let (markup, after_markup) = after_text.split_at(markup_length(after_text));
        out.push_str(markup);
        rest = after_markup;
    }
    out
}

/// Returns the length of the tag at the start of `html`, or of the whole element if that is [`VERBATIM`].
fn markup_length(html: &str) -> usize {
    let name = html.trim_start_matches('<').split([' ', '\n', '>']).next().unwrap_or_default();
    let end = if VERBATIM.contains(&name) { &format!("</{name}>") } else { ">" };
    html.find(end).map_or(html.len(), |start| start + end.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backticks_in_a_text_become_code() {
        assert_eq!(
            with_inline_code("<pre>a</pre><td>`a &#60; b` or <a href=\"x\">`ü`</a></td>\n"),
            "<pre>a</pre><td><code>a &#60; b</code> or <a href=\"x\"><code>ü</code></a></td>\n"
        );
    }

    #[test]
    fn other_backticks_stay() {
        for page in [
            "<pre id=\"command\">echo `date`</pre>",
            "<code>`a`</code>",
            "<script>if (a < b) say(`<p>`, `b`);</script>",
            "<title>`a`</title>",
            "<svg><text>`a`</text></svg>",
            "<div aria-label=\"`a`\"></div>",
            "<td>one `</td><td>another `</td>",
        ] {
            assert_eq!(with_inline_code(page), page);
        }
    }
}
