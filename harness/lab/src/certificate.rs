//! Creates the X.509 certificates and keys for clusters, webhooks and test servers.
//!
//! All keys are ECDSA P-256. A CA's private key is never written out, so nothing can be signed
//! with it once the CA is dropped.

use jiff::civil::Date;
pub use rcgen::Error;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyPair, KeyUsagePurpose,
};

/// A certificate with its private key and its issuer, all PEM-encoded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Certificate {
    /// The certificate of the issuing CA, which peers must trust.
    pub authority: String,
    pub certificate: String,
    /// The private key, in PKCS #8 format.
    pub key: String,
}

/// Creates a server certificate for the given DNS names and IP addresses, signed by a new CA.
///
/// Both certificates expire at 00:00 UTC on `expires`, or practically never if it is `None`.
///
/// # Errors
/// Fails if a host name is invalid or a key cannot be generated.
pub fn for_hosts(
    name: &str,
    hosts: Vec<String>,
    expires: Option<Date>,
) -> Result<Certificate, Error> {
    let authority = Authority::new(&format!("{name} authority"), expires)?;
    authority.sign(params(name, hosts, expires)?)
}

/// Generates a key pair for signing tokens. Returns the private and the public key as PEM.
pub(crate) fn signing_keys() -> Result<(String, String), Error> {
    KeyPair::generate().map(|key| (key.serialize_pem(), key.public_key_pem()))
}

/// A self-signed certificate authority (CA).
pub(crate) struct Authority(CertifiedIssuer<'static, KeyPair>);

impl Authority {
    pub(crate) fn new(name: &str, expires: Option<Date>) -> Result<Self, Error> {
        let mut params = params(name, Vec::new(), expires)?;
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages.extend([KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign]);
        CertifiedIssuer::self_signed(params, KeyPair::generate()?).map(Self)
    }

    /// Issues a client certificate for `user` in `group`. It is also valid for serving `hosts`.
    pub(crate) fn issue(
        &self,
        user: &str,
        group: Option<&str>,
        hosts: &[&str],
    ) -> Result<Certificate, Error> {
        let mut params = params(user, hosts.iter().map(|&host| host.to_owned()).collect(), None)?;
        if let Some(group) = group {
            params.distinguished_name.push(DnType::OrganizationName, group);
        }
        params.extended_key_usages.push(ExtendedKeyUsagePurpose::ClientAuth);
        self.sign(params)
    }

    fn sign(&self, mut params: CertificateParams) -> Result<Certificate, Error> {
        params.use_authority_key_identifier_extension = true;
        if !params.subject_alt_names.is_empty() {
            params.extended_key_usages.push(ExtendedKeyUsagePurpose::ServerAuth);
        }
        let key = KeyPair::generate()?;
        let certificate = params.signed_by(&key, &self.0)?.pem();
        Ok(Certificate { authority: self.0.pem(), certificate, key: key.serialize_pem() })
    }
}

fn params(
    common_name: &str,
    hosts: Vec<String>,
    expires: Option<Date>,
) -> Result<CertificateParams, Error> {
    let mut params = CertificateParams::new(hosts)?;
    params.distinguished_name.push(DnType::CommonName, common_name);
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    if let Some(date) = expires {
        let (month, day) = (date.month().unsigned_abs(), date.day().unsigned_abs());
        params.not_after = rcgen::date_time_ymd(date.year().into(), month, day);
    }
    Ok(params)
}
