//! Reduces a `/metrics` page to the metrics and labels in `table`, and then to the series that
//! changed since the last scrape. This keeps the evidence small.

use std::collections::{BTreeMap, HashMap};

use kab_evidence::clock::Mono;
use kab_evidence::exposition::{self, BadLine, Line};
use kab_evidence::series::{Buckets, Sample};

use super::table::Metric;

/// The metrics to keep, by sample name, including suffixes such as `_bucket`.
#[derive(Debug)]
pub struct Filter(HashMap<Vec<u8>, (&'static Metric, Component)>);

/// Which part of a metric a line is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Component {
    Value,
    Bucket,
    Sum,
    Count,
}

impl Filter {
    pub fn new(table: &'static [Metric]) -> Self {
        let mut names = HashMap::new();
        for kept in table {
            let parts: &[(&str, Component)] = if kept.histogram {
                &[
                    ("_bucket", Component::Bucket),
                    ("_sum", Component::Sum),
                    ("_count", Component::Count),
                ]
            } else {
                &[("", Component::Value)]
            };
            for (suffix, part) in parts {
                names.insert(format!("{}{suffix}", kept.name).into_bytes(), (kept, *part));
            }
        }
        Self(names)
    }
}

/// A series: its metric, and the values of the labels that are kept.
type Key = (&'static str, Vec<String>);

/// The series that were kept from one response.
#[derive(Debug)]
pub struct Page<'w> {
    filter: &'w Filter,
    series: BTreeMap<Key, Series>,
    /// The number of malformed lines of kept metrics, and the first error.
    pub bad: Option<(u64, BadLine)>,
}

/// The sum of the lines of one series.
#[derive(Debug)]
struct Series {
    kept: &'static Metric,
    value: f64,
    sum: f64,
    buckets: Vec<(f64, f64)>,
}

impl<'w> Page<'w> {
    pub fn new(filter: &'w Filter) -> Self {
        Self { filter, series: BTreeMap::new(), bad: None }
    }

    pub fn is_empty(&self) -> bool {
        self.series.is_empty()
    }

    /// Reads the next line.
    pub fn line(&mut self, line: &[u8]) {
        let Some((kept, part)) = self.filter.0.get(exposition::name(line)).copied() else {
            return;
        };
        match exposition::parse(line) {
            Ok(Line::Sample(sample)) => self.sample(kept, part, &sample),
            Ok(_) => {}
            Err(why) => self.bad.get_or_insert((0, why)).0 += 1,
        }
    }

    fn sample(&mut self, kept: &'static Metric, part: Component, sample: &exposition::Sample<'_>) {
        let mut values = vec![String::new(); kept.by.len()];
        let mut bound = None;
        for (label, value) in sample.labels.iter() {
            if let Some(place) = kept.by.iter().position(|by| *by == label) {
                values[place] = value.into_owned();
            } else if part == Component::Bucket && label == "le" {
                bound = value.parse::<f64>().ok();
            }
        }
        let series = self.series.entry((kept.name, values)).or_insert_with(|| Series {
            kept,
            value: 0.0,
            sum: 0.0,
            buckets: Vec::new(),
        });
        match part {
            Component::Value | Component::Count => series.value += sample.value,
            Component::Sum => series.sum += sample.value,
            Component::Bucket => {
                let Some(bound) = bound else { return };
                match series.buckets.iter_mut().find(|(at, _)| *at == bound) {
                    Some((_, count)) => *count += sample.value,
                    None => series.buckets.push((bound, sample.value)),
                }
            }
        }
    }
}

/// The last written value and sum of each series of a server.
#[derive(Debug, Default)]
pub struct Changes(HashMap<Key, (f64, f64)>);

impl Changes {
    /// Returns the samples of `page` that changed. Skips NaN and infinity, which JSON cannot store.
    /// Each sample gets the time `at` and the server name `of`.
    pub fn of(&mut self, page: Page<'_>, at: Mono, of: &str) -> Vec<Sample> {
        let mut samples = Vec::new();
        for (key, series) in page.series {
            let now = (series.value, series.sum);
            if !(now.0.is_finite() && now.1.is_finite()) || self.0.get(&key) == Some(&now) {
                continue;
            }
            let mut sample = Sample::new(at, of, key.0, series.value);
            let named = series.kept.by.iter().zip(&key.1).filter(|(_, value)| !value.is_empty());
            sample.labels = named.map(|(k, v)| ((*k).to_owned(), v.clone())).collect();
            if series.kept.histogram {
                let buckets = series.buckets.iter().map(|(at, n)| (*at, to_count(*n))).collect();
                sample.histogram = Some(Buckets::new(series.sum, buckets, to_count(series.value)));
            }
            samples.push(sample);
            self.0.insert(key, now);
        }
        samples
    }

    /// Makes every series of the next page count as changed.
    pub fn forget(&mut self) {
        self.0.clear();
    }
}

/// Converts a count, which the text format represents as a float.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
fn to_count(count: f64) -> u64 {
    // `as` saturates, and maps NaN to 0.
    count as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    const TABLE: &[Metric] = &[
        Metric { name: "seats", by: &["level"], histogram: false },
        Metric { name: "took_seconds", by: &["verb"], histogram: true },
    ];

    fn page<'w>(filter: &'w Filter, text: &str) -> Page<'w> {
        let mut page = Page::new(filter);
        text.lines().for_each(|line| page.line(line.as_bytes()));
        page
    }

    const TEXT: &str = r#"
# TYPE seats gauge
seats{flow="a",level="low"} 2
seats{flow="b",level="low"} 3
seats{flow="a",level="high"} NaN
seats_of_others 9
took_seconds_bucket{code="200",verb="GET",le="0.1"} 4
took_seconds_bucket{code="200",verb="GET",le="1"} 5
took_seconds_bucket{code="200",verb="GET",le="+Inf"} 6
took_seconds_sum{code="200",verb="GET"} 3.5
took_seconds_count{code="200",verb="GET"} 6
took_seconds_bucket{code="404",verb="GET",le="0.1"} 1
took_seconds_bucket{code="404",verb="GET",le="1"} 1
took_seconds_bucket{code="404",verb="GET",le="+Inf"} 1
took_seconds_sum{code="404",verb="GET"} 0.5
took_seconds_count{code="404",verb="GET"} 1
"#;

    #[test]
    fn labels_that_are_not_kept_are_summed_over() {
        let filter = Filter::new(TABLE);
        let at = Mono::from_nanos(7);
        let samples = Changes::default().of(page(&filter, TEXT), at, "etcd");
        assert_eq!(samples.len(), 2, "{samples:?}");
        assert_eq!((samples[0].value, samples[0].labels["level"].as_str()), (5.0, "low"));
        assert_eq!((samples[1].value, samples[1].metric.as_str()), (7.0, "took_seconds"));
        let buckets = samples[1].histogram.clone().unwrap();
        assert_eq!(buckets, Buckets { sum: 4.0, at_most: vec![(0.1, 5), (1.0, 6)] });
    }

    #[test]
    fn only_what_changed_is_written() {
        let (filter, mut changes) = (Filter::new(TABLE), Changes::default());
        let mut written = |text: &str| {
            let samples = changes.of(page(&filter, text), Mono::from_nanos(1), "etcd");
            samples.into_iter().map(|sample| sample.metric).collect::<Vec<_>>()
        };
        assert_eq!(written(TEXT), ["seats", "took_seconds"]);
        assert_eq!(written(TEXT), Vec::<String>::new());
        assert_eq!(written(&TEXT.replace("level=\"low\"} 3", "level=\"low\"} 4")), ["seats"]);
    }

    #[test]
    fn bad_lines_are_counted_where_they_are_wanted() {
        let filter = Filter::new(TABLE);
        let found = page(&filter, "seats{level=\"low\" 1\nseats one\nothers{ 1\nseats 1");
        assert_eq!(found.bad, Some((2, BadLine::Labels)));
        assert!(!found.is_empty());
        assert_eq!(page(&filter, TEXT).bad, None);
    }

    #[test]
    fn no_metric_is_kept_twice() {
        for table in [super::super::table::APISERVER, super::super::table::ETCD] {
            let lines: usize = table.iter().map(|kept| if kept.histogram { 3 } else { 1 }).sum();
            assert_eq!(Filter::new(table).0.len(), lines);
        }
    }
}
