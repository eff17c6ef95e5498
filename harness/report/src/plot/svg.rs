//! Post-processes plotters' SVG: adds CSS colour variables and tooltips, which plotters lacks, and minifies it.
//!
//! A colour passes through plotters as an index into [`VARIABLES`], a hover value as a text in the
//! font [`HOVER`]. plotters escapes all texts, so each `<` and `"` in its output is markup.

use plotters::coord::Shift;
use plotters::prelude::*;

use super::path::{self, Point, parse_points};
use super::{Drawing, Size, VARIABLES};

/// Drawing units per pixel. plotters has only integer coordinates, which would make curves jagged.
pub(super) const SUBPIXELS: i32 = 4;

/// A text in this font is the hover value of all shapes up to the next such text.
const HOVER: &str = "hover";

pub(super) type Canvas<'a> = DrawingArea<SVGBackend<'a>, Shift>;

/// Runs `draw` on an empty canvas. Drawing into a String cannot fail, so charts ignore plotters' results.
pub(super) fn canvas(size: Size, draw: impl FnOnce(&Canvas<'_>)) -> Drawing {
    let (mut svg, fine) = (String::new(), SUBPIXELS.unsigned_abs());
    let Size { width, height } = size;
    draw(&SVGBackend::with_string(&mut svg, (width * fine, height * fine)).into_drawing_area());
    let (scale, font, shapes) =
        (1.0 / f64::from(SUBPIXELS), 13 * SUBPIXELS, minified(&elements(&svg)));
    let content =
        format!(r#"<g transform="scale({scale})" font-size="{font}" fill="none">{shapes}</g>"#);
    Drawing { width, height, content }
}

/// Sets the tooltip of the shapes that are drawn next. An empty value clears it.
pub(super) fn set_hover(canvas: &Canvas<'_>, value: &str) {
    let _ = canvas.draw_text(value, &(HOVER, 1).into_font().into(), (0, 0));
}

struct Element<'a> {
    tag: &'a str,
    /// Attributes that a group can hold.
    style: String,
    /// The other attributes. A path uses `points` instead.
    geometry: String,
    points: Vec<Point>,
    content: String,
}

/// Parses plotters' output, resolves colours and tooltips, and converts lines and plain dots to paths.
fn elements(svg: &str) -> Vec<Element<'_>> {
    let mut hover = String::new();
    let elements = svg.split('<').filter_map(|markup| {
        let (head, text) = markup.split_once('>')?;
        let (tag, attributes) = head.split_once(' ')?;
        let attributes = parse_attributes(attributes);
        let get = |key: &str| Some(attributes.iter().find(|(name, _)| *name == key)?.1);
        let keep = |keys: &[&str]| -> String {
            keys.iter().filter_map(|key| Some(format!(r#" {key}="{}""#, get(key)?))).collect()
        };
        let not_xml = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
        let text = text.trim().replace(not_xml, " ");
        if get("font-family") == Some(HOVER) {
            hover = if text.is_empty() { text } else { format!("<title>{text}</title>") };
            return None;
        }
        let colour = ["fill", "stroke"].iter().find_map(|key| get(key)?.strip_prefix('#'))?;
        let variable = VARIABLES.get(usize::from_str_radix(colour, 16).ok()?)?;
        let point = |x: &str, y: &str| Some((get(x)?.parse().ok()?, get(y)?.parse().ok()?));
        let (tag, points, more) = match tag {
            "polyline" => ("path", parse_points(get("points")?)?, keep(&["stroke-width"])),
            "line" => {
                ("path", vec![point("x1", "y1")?, point("x2", "y2")?], keep(&["stroke-width"]))
            }
            "circle" if hover.is_empty() => {
                let width = 2 * get("r")?.parse::<u32>().ok()?;
                let round = format!(r#" stroke-width="{width}" stroke-linecap="round""#);
                ("path", vec![point("cx", "cy")?; 2], round)
            }
            _ => (tag, Vec::new(), keep(&["text-anchor", "font-weight"])),
        };
        let geometry = keep(&["x", "y", "dy", "width", "height", "cx", "cy", "r", "points"]);
        let paint = if tag == "path" { "stroke" } else { "fill" };
        let mut style = format!(r#" {paint}="var(--{variable})"{more}"#);
        style.extend(
            get("opacity").filter(|o| *o != "1").map(|o| format!(r#" {paint}-opacity="{o}""#)),
        );
        Some(Element { tag, style, geometry, points, content: text + &hover })
    });
    elements.collect()
}

/// Splits `a="1" b="2"` into names and values.
fn parse_attributes(text: &str) -> Vec<(&str, &str)> {
    let mut parts = text.split('"');
    let mut attributes = Vec::new();
    while let (Some(name), Some(value)) = (parts.next(), parts.next()) {
        attributes.push((name.strip_suffix("=").unwrap_or(name).trim_ascii(), value.trim_ascii()));
    }
    attributes
}

/// Serializes `elements`. Consecutive ones with the same style share a group, and their lines and dots share a path.
fn minified(elements: &[Element<'_>]) -> String {
    let write = |run: &[Element<'_>], style: &str| {
        let Element { tag, content, geometry, .. } = &run[0];
        let geometry = if *tag == "path" {
            format!(r#" d="{}""#, path::data(run.iter().map(|element| element.points.as_slice())))
        } else {
            geometry.clone()
        };
        let end = if content.is_empty() { "/>".to_owned() } else { format!(">{content}</{tag}>") };
        format!("<{tag}{style}{geometry}{end}")
    };
    let groups = elements.chunk_by(|a, b| a.style == b.style).map(|group| {
        let style = &group[0].style;
        let runs: Vec<_> =
            group.chunk_by(|a, b| a.tag == "path" && a.content == b.content).collect();
        match runs[..] {
            [run] => write(run, style),
            _ => format!(
                "<g{style}>{}</g>",
                runs.iter().map(|run| write(run, "")).collect::<String>()
            ),
        }
    });
    groups.collect::<Vec<_>>().join("\n")
}
