//! The backend on which plotters draws. Its SVG has the page's colour variables and tooltips, which that of plotters
//! lacks, and is much smaller.
//!
//! A colour passes through plotters as an index into [`VARIABLES`].

use std::cell::RefCell;
use std::convert::Infallible;
use std::rc::Rc;

use plotters::coord::Shift;
use plotters::prelude::DrawingArea;
use plotters_backend::text_anchor::{HPos, VPos};
use plotters_backend::{
    BackendColor, BackendStyle, BackendTextStyle, DrawingBackend, DrawingErrorKind, FontStyle,
};

use super::path::{self, Point};
use super::{Drawing, Size, VARIABLES};

/// Drawing units per pixel. plotters has only integer coordinates, which would make curves jagged.
pub(super) const SUBPIXELS: i32 = 4;

/// The size of all texts, in drawing units.
const FONT: i32 = 13 * SUBPIXELS;

#[derive(Clone)]
pub(super) struct Canvas {
    pub area: DrawingArea<Svg, Shift>,
    svg: Rc<RefCell<Svg>>,
}

impl Canvas {
    /// Sets the tooltip of the shapes that are drawn next. An empty value clears it.
    pub fn set_hover(&self, value: &str) {
        let text = as_xml(value);
        self.svg.borrow_mut().title =
            if text.is_empty() { text } else { format!("<title>{text}</title>") };
    }
}

/// Runs `draw` on an empty canvas. Drawing cannot fail, so charts ignore plotters' results.
pub(super) fn canvas(size: Size, draw: impl FnOnce(&Canvas)) -> Drawing {
    let svg = Rc::new(RefCell::new(Svg { size, title: String::new(), elements: Vec::new() }));
    draw(&Canvas { area: (&svg).into(), svg: svg.clone() });
    let scale = 1.0 / f64::from(SUBPIXELS);
    let shapes = minified(&svg.borrow().elements);
    let content =
        format!(r#"<g transform="scale({scale})" font-size="{FONT}" fill="none">{shapes}</g>"#);
    Drawing { width: size.width, height: size.height, content }
}

pub(super) struct Svg {
    size: Size,
    /// The tooltip of the next elements, as markup.
    title: String,
    elements: Vec<Element>,
}

#[derive(Default)]
struct Element {
    tag: &'static str,
    /// Attributes that a group can hold.
    style: String,
    /// The other attributes. A path uses `points` instead.
    geometry: String,
    points: Vec<Point>,
    content: String,
}

type Drawn = Result<(), DrawingErrorKind<Infallible>>;

impl Svg {
    /// Adds `element` with its colour and the tooltip, unless it is transparent.
    fn add(&mut self, mut element: Element, colour: BackendColor) -> Drawn {
        if let Some(variable) = VARIABLES.get(usize::from(colour.rgb.2))
            && colour.alpha > 0.0
        {
            let paint = if element.tag == "path" { "stroke" } else { "fill" };
            element.style = format!(r#" {paint}="var(--{variable})"{}"#, element.style);
            if colour.alpha < 1.0 {
                element.style += &format!(r#" {paint}-opacity="{}""#, colour.alpha);
            }
            element.content += &self.title;
            self.elements.push(element);
        }
        Ok(())
    }

    fn add_shape(&mut self, tag: &'static str, geometry: String, colour: BackendColor) -> Drawn {
        self.add(Element { tag, geometry, ..Element::default() }, colour)
    }
}

/// Rectangles and circles are always filled, because no chart has an outline.
impl DrawingBackend for Svg {
    type ErrorType = Infallible;

    fn get_size(&self) -> (u32, u32) {
        let fine = SUBPIXELS.unsigned_abs();
        (self.size.width * fine, self.size.height * fine)
    }

    fn ensure_prepared(&mut self) -> Drawn {
        Ok(())
    }

    fn present(&mut self) -> Drawn {
        Ok(())
    }

    fn draw_pixel(&mut self, (x, y): Point, colour: BackendColor) -> Drawn {
        self.draw_rect((x, y), (x + 1, y + 1), &colour, true)
    }

    fn draw_line<S: BackendStyle>(&mut self, from: Point, to: Point, style: &S) -> Drawn {
        self.draw_path([from, to], style)
    }

    fn draw_path<S: BackendStyle, I: IntoIterator<Item = Point>>(
        &mut self,
        points: I,
        style: &S,
    ) -> Drawn {
        let line = Element {
            tag: "path",
            style: format!(r#" stroke-width="{}""#, style.stroke_width()),
            points: points.into_iter().collect(),
            ..Element::default()
        };
        self.add(line, style.color())
    }

    fn draw_rect<S: BackendStyle>(
        &mut self,
        (x, y): Point,
        end: Point,
        style: &S,
        _: bool,
    ) -> Drawn {
        let width = end.0.saturating_sub(x);
        let height = end.1.saturating_sub(y);
        let geometry = format!(r#" x="{x}" y="{y}" width="{width}" height="{height}""#);
        self.add_shape("rect", geometry, style.color())
    }

    fn draw_circle<S: BackendStyle>(
        &mut self,
        (x, y): Point,
        radius: u32,
        style: &S,
        _: bool,
    ) -> Drawn {
        if !self.title.is_empty() {
            let geometry = format!(r#" cx="{x}" cy="{y}" r="{radius}""#);
            return self.add_shape("circle", geometry, style.color());
        }
        // Without a tooltip, a dot is a line of no length, so that many can share a path.
        let dot = Element {
            tag: "path",
            style: format!(r#" stroke-width="{}" stroke-linecap="round""#, 2 * radius),
            points: vec![(x, y); 2],
            ..Element::default()
        };
        self.add(dot, style.color())
    }

    fn fill_polygon<S: BackendStyle, I: IntoIterator<Item = Point>>(
        &mut self,
        corners: I,
        style: &S,
    ) -> Drawn {
        let corners: Vec<_> = corners.into_iter().map(|(x, y)| format!("{x},{y}")).collect();
        self.add_shape("polygon", format!(r#" points="{}""#, corners.join(" ")), style.color())
    }

    fn draw_text<S: BackendTextStyle>(&mut self, text: &str, style: &S, (x, y): Point) -> Drawn {
        let anchor = match style.anchor().h_pos {
            HPos::Left => "",
            HPos::Center => r#" text-anchor="middle""#,
            HPos::Right => r#" text-anchor="end""#,
        };
        let baseline = match style.anchor().v_pos {
            VPos::Top => y.saturating_add(FONT * 3 / 4),
            VPos::Center => y.saturating_add(FONT / 4),
            VPos::Bottom => y.saturating_sub(FONT / 4),
        };
        let weight =
            if matches!(style.style(), FontStyle::Bold) { r#" font-weight="bold""# } else { "" };
        let label = Element {
            tag: "text",
            style: format!("{anchor}{weight}"),
            geometry: format!(r#" x="{x}" y="{baseline}""#),
            content: as_xml(text),
            ..Element::default()
        };
        self.add(label, style.color())
    }
}

/// Escapes `text`, and replaces the characters that XML cannot contain.
fn as_xml(text: &str) -> String {
    let is_forbidden = |c: char| c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}');
    quick_xml::escape::escape(text.trim().replace(is_forbidden, " ")).into_owned()
}

/// Serializes `elements`. Consecutive ones with the same style share a group, and their lines and dots share a path.
fn minified(elements: &[Element]) -> String {
    let write = |run: &[Element], style: &str| {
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
