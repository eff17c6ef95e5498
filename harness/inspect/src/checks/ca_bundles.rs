//! Webhooks whose `caBundle` is invalid, has expired, or is about to expire.

use std::collections::BTreeSet;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use yasna::tags::TAG_UTCTIME;
use yasna::{ASN1Result, BERReader, BERReaderSeq, Tag};

use super::{all_webhooks, roughly};
use crate::evidence;
use crate::inspection::{About, Findings, Severity};
use crate::read::Snapshot;
use crate::read::webhooks::Backend;

pub const ABOUT: About = About {
    id: "ca-bundles",
    looks_for: "a `caBundle` that is invalid or about to expire",
    evidence: evidence::WEBHOOK_FAILURES,
};

const WARNING_SECONDS: i64 = 30 * 86_400;

/// Short-lived certificates are renewed automatically, so only their last tenth counts.
const LIFETIME_DIVISOR: i64 = 10;

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let mut webhooks = all_webhooks(snapshot, out);
    webhooks.retain(|webhook| {
        !matches!(snapshot.webhooks.backend(webhook.client), Ok(Backend::ApiServer))
    });
    out.examined(webhooks.len());
    webhooks.sort_by_key(|webhook| !webhook.is_required);
    let mut reported = BTreeSet::new();
    for webhook in webhooks {
        let (owner, client) = (webhook.owner, webhook.client);
        let broken = Severity::problem_if(webhook.is_required);
        let is_running = matches!(snapshot.webhooks.backend(client), Ok(Backend::Ready { .. }));
        let state = match client.ca_bundle.as_ref().filter(|bundle| !bundle.0.is_empty()) {
            Some(bundle) => state(&bundle.0, snapshot.taken.as_second()),
            // The API server then uses the system's CAs, which rarely sign the name of a Service.
            None if webhook.is_required && is_running => State::Missing,
            None => continue,
        };
        let (severity, title) = match state {
            State::Missing => (Severity::Warning, format!("The webhook {owner} has no `caBundle`")),
            State::Valid => continue,
            State::Invalid => (broken, format!("The `caBundle` of {owner} has no certificate")),
            State::Expired(since) => {
                (broken, format!("The `caBundle` of {owner} expired {} ago", roughly(since)))
            }
            State::Expiring(left) => {
                let title = format!("The `caBundle` of {owner} expires in {}", roughly(left));
                (Severity::Warning, title)
            }
        };
        if reported.insert(owner) {
            out.add(severity, owner, title)
                .detail("Without a valid CA certificate, each call of the webhook fails.")
                .remedy("Renew the CA and the webhook's certificate, and update `caBundle`.");
        }
    }
}

/// The numbers are seconds.
#[derive(Debug, PartialEq, Eq)]
enum State {
    Valid,
    Missing,
    Invalid,
    Expired(u64),
    Expiring(u64),
}

/// Evaluates the certificate that expires last, because a bundle keeps the old CA during a rotation.
fn state(bundle: &[u8], now: i64) -> State {
    let certificates = CertificateDer::pem_slice_iter(bundle).flatten();
    let periods = certificates.filter_map(|certificate| validity(&certificate).ok());
    let Some((from, until)) = periods.max_by_key(|(_, until)| *until) else {
        return State::Invalid;
    };
    match until - now {
        left @ ..0 => State::Expired(left.unsigned_abs()),
        left if left < WARNING_SECONDS.min((until - from) / LIFETIME_DIVISOR) => {
            State::Expiring(left.unsigned_abs())
        }
        _ => State::Valid,
    }
}

/// Returns `notBefore` and `notAfter` as Unix time (RFC 5280, section 4.1).
fn validity(certificate: &[u8]) -> ASN1Result<(i64, i64)> {
    fn time(reader: BERReader<'_, '_>) -> ASN1Result<i64> {
        Ok(match reader.lookahead_tag()? {
            TAG_UTCTIME => reader.read_utctime()?.datetime().unix_timestamp(),
            _ => reader.read_generalized_time()?.datetime().unix_timestamp(),
        })
    }
    fn skip_rest(fields: &mut BERReaderSeq<'_, '_>) -> ASN1Result<()> {
        while fields.read_optional(|field| field.read_der())?.is_some() {}
        Ok(())
    }
    yasna::parse_der(certificate, |reader| {
        reader.read_sequence(|certificate| {
            let period = certificate.next().read_sequence(|fields| {
                fields.read_optional(|version| {
                    version.read_tagged(Tag::context(0), |v| v.read_der())
                })?;
                for _ in ["serialNumber", "signature", "issuer"] {
                    fields.next().read_der()?;
                }
                let period = fields
                    .next()
                    .read_sequence(|period| Ok((time(period.next())?, time(period.next())?)))?;
                skip_rest(fields).map(|()| period)
            })?;
            skip_rest(certificate).map(|()| period)
        })
    })
}

#[cfg(test)]
mod tests {
    use jiff::civil::date;

    use super::*;

    #[test]
    fn the_certificate_that_expires_last_decides() {
        let authority = |year| {
            kab_lab::certificate::for_hosts("a", vec![], Some(date(year, 1, 1))).unwrap().authority
        };
        // Certificates encode years from 2050 in another format.
        let (old, new) = (authority(2030), authority(2060));
        let end = "2030-01-01T00:00:00Z".parse::<jiff::Timestamp>().unwrap().as_second();
        assert_eq!(state(old.as_bytes(), end - WARNING_SECONDS), State::Valid);
        assert_eq!(state(old.as_bytes(), end - 60), State::Expiring(60));
        assert_eq!(state(old.as_bytes(), end + 60), State::Expired(60));
        assert_eq!(state((old + &new).as_bytes(), end + 60), State::Valid);
        assert_eq!(state(b"\n", end), State::Invalid);
    }
}
