//! Checks that the style sheet's text colours have the contrast of 4.5:1 that WCAG 2 AA requires.

use std::collections::HashMap;

const STYLE: &str = include_str!("../templates/style.css");

/// Parses the colour variables of the light and of the dark theme.
fn themes() -> [HashMap<&'static str, [f64; 3]>; 2] {
    let mut light = HashMap::new();
    let mut dark = HashMap::new();
    for declaration in STYLE.split([';', '{']) {
        if let Some((name, pair)) = declaration.trim().split_once(": light-dark(#") {
            let (light_hex, dark_hex) = pair.trim_end_matches(')').split_once(", #").unwrap();
            light.insert(name, rgb(light_hex));
            dark.insert(name, rgb(dark_hex));
        }
    }
    [light, dark]
}

fn rgb(hex: &str) -> [f64; 3] {
    let wide: String =
        if hex.len() == 3 { hex.chars().flat_map(|c| [c, c]).collect() } else { hex.to_owned() };
    [0, 2, 4].map(|i| f64::from(u8::from_str_radix(&wide[i..i + 2], 16).unwrap()) / 255.0)
}

/// Relative luminance, as WCAG 2 defines it.
fn luminance(colour: [f64; 3]) -> f64 {
    let linear =
        colour.map(|c| if c <= 0.04045 { c / 12.92 } else { ((c + 0.055) / 1.055).powf(2.4) });
    0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]
}

fn contrast(a: [f64; 3], b: [f64; 3]) -> f64 {
    let (a, b) = (luminance(a), luminance(b));
    (a.max(b) + 0.05) / (a.min(b) + 0.05)
}

#[test]
fn text_is_readable_in_light_and_dark() {
    for colours in themes() {
        let colour = |name: &str| colours[format!("--{name}").as_str()];
        for text in ["ink", "muted", "s1", "s2", "s3", "bad", "open", "good"] {
            for background in ["bg", "paper", "shade"] {
                let ratio = contrast(colour(text), colour(background));
                assert!(ratio >= 4.5, "{text} on {background}: {ratio:.2}");
            }
        }
        // Text also appears on grid lines, and on the segments of stacked bars.
        for background in ["grid", "p1", "p2", "p3", "p4", "p5", "p6", "p7"] {
            let ratio = contrast(colour("ink"), colour(background));
            assert!(ratio >= 4.5, "ink on {background}: {ratio:.2}");
        }
    }
    assert!((contrast(rgb("000"), rgb("fff")) - 21.0).abs() < 1e-9);
}
