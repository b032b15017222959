//! Restrictions on who may sign in: `oidc.required_claims` and `oidc.allowed_email_domains`.

use crate::{
    OidcSection,
    claims::{find, verified_email},
    config_error::bad,
};
use ax_model::{Code, CodedError};
use serde_json::Value;
use std::collections::BTreeMap;

const CLAIMS_KEY: &str = "oidc.required_claims";
const DOMAINS_KEY: &str = "oidc.allowed_email_domains";

/// The conditions that a user must meet to sign in. Without conditions, everyone is admitted.
pub(super) struct Admission {
    /// The accepted values of each required claim.
    required_claims: BTreeMap<String, Vec<String>>,
    email_domains: Vec<String>,
    trust_email: bool,
}

impl Admission {
    /// Parses the restrictions. The error names the configuration key.
    pub fn new(section: &OidcSection) -> Result<Self, CodedError> {
        let mut required_claims: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for entry in &section.required_claims {
            let (name, value) = entry.split_once('=').unwrap_or_default();
            let (name, value) = (name.trim(), value.trim());
            if name.is_empty() || value.is_empty() {
                let why = format!("expected CLAIM=VALUE, as in `hd=example.org`, not `{entry}`");
                return Err(bad(CLAIMS_KEY, why));
            }
            required_claims.entry(name.to_owned()).or_default().push(value.to_owned());
        }
        let email_domains = section.allowed_email_domains.clone();
        for domain in &email_domains {
            if domain.split('.').any(str::is_empty) || domain.contains(['@', '*', '/', ',', ' ']) {
                let why = format!("expected a domain, such as `example.org`, not `{domain}`");
                return Err(bad(DOMAINS_KEY, why));
            }
        }
        let is_restricted = !required_claims.is_empty() || !email_domains.is_empty();
        if is_restricted && section.issuer.is_empty() {
            let key = if email_domains.is_empty() { CLAIMS_KEY } else { DOMAINS_KEY };
            return Err(bad(key, "has no effect unless `oidc.issuer` is set"));
        }
        Ok(Self { required_claims, email_domains, trust_email: section.trust_email })
    }

    /// Checks whether a required claim is absent, in which case the user info may have it.
    pub fn lacks_claim(&self, claims: &Value) -> bool {
        self.required_claims.keys().any(|name| find(claims, name).is_none())
    }

    /// Rejects a user who does not meet every condition. The error does not list the accepted
    /// values, because it is shown to people outside the organisation.
    pub fn check(&self, claims: &Value) -> Result<(), CodedError> {
        let email = verified_email(claims, self.trust_email);
        for (name, accepted) in &self.required_claims {
            let is_met = if name == "email" {
                // Some providers let users enter any address, so only a verified address counts.
                accepted.iter().any(|value| value.eq_ignore_ascii_case(email))
            } else {
                find(claims, name).is_some_and(|claim| has_accepted_value(claim, accepted))
            };
            if !is_met {
                let why = format!("its `{name}` claim is missing or has no accepted value");
                return Err(not_allowed(&why, CLAIMS_KEY));
            }
        }
        self.check_domain(email)
    }

    fn check_domain(&self, email: &str) -> Result<(), CodedError> {
        if self.email_domains.is_empty() {
            return Ok(());
        }
        let Some((_, domain)) = email.rsplit_once('@') else {
            return Err(not_allowed("it has no verified email address", DOMAINS_KEY));
        };
        if self.email_domains.iter().any(|allowed| allowed.eq_ignore_ascii_case(domain)) {
            return Ok(());
        }
        Err(not_allowed(&format!("the email domain `{domain:.100}` is not allowed"), DOMAINS_KEY))
    }
}

fn has_accepted_value(claim: &Value, accepted: &[String]) -> bool {
    match claim {
        Value::String(text) => accepted.contains(text),
        Value::Bool(_) | Value::Number(_) => accepted.contains(&claim.to_string()),
        Value::Array(items) => items.iter().any(|item| has_accepted_value(item, accepted)),
        Value::Null | Value::Object(_) => false,
    }
}

fn not_allowed(why: &str, key: &str) -> CodedError {
    CodedError::new(Code::SignInRefused, format!("this account may not sign in here: {why}"))
        .hint(format!("switch accounts at your identity provider, or ask an admin about `{key}`"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn section(claims: &[&str], domains: &[&str]) -> OidcSection {
        OidcSection {
            issuer: "https://id.example.org".to_owned(),
            required_claims: claims.iter().copied().map(String::from).collect(),
            allowed_email_domains: domains.iter().copied().map(String::from).collect(),
            ..OidcSection::default()
        }
    }

    fn admits(section: &OidcSection, claims: Value) -> bool {
        Admission::new(section).unwrap().check(&claims).is_ok()
    }

    #[test]
    fn everyone_is_admitted_by_default() {
        assert!(admits(&OidcSection::default(), json!({})));
    }

    #[test]
    fn each_required_claim_needs_one_accepted_value() {
        let rules = section(&["hd=a.org", "groups=staff", "groups=cn=guests"], &[]);
        assert!(admits(&rules, json!({"hd": "a.org", "groups": ["other", "staff"]})));
        assert!(admits(&rules, json!({"hd": "a.org", "groups": "cn=guests"})));
        assert!(!admits(&rules, json!({"hd": "a.org", "groups": ["Staff"]})));
        assert!(!admits(&rules, json!({"hd": "b.org", "groups": ["staff"]})));
        assert!(!admits(&rules, json!({"groups": ["staff"]})));
        let nested = section(&["staff.active=true"], &[]);
        assert!(admits(&nested, json!({"staff": {"active": true}})));
        assert!(!admits(&nested, json!({"staff": {"active": false}})));
    }

    #[test]
    fn email_must_be_verified_and_match_exactly() {
        let user = |email: &str, said: bool| json!({"email": email, "email_verified": said});
        for rules in [section(&[], &["a.org"]), section(&["email=ada@a.org"], &[])] {
            assert!(admits(&rules, user("ada@A.org", true)));
            assert!(!admits(&rules, user("ada@a.org", false)));
            assert!(!admits(&rules, json!({"email": "ada@a.org"})));
            for other in ["ada@sub.a.org", "ada@nota.org", "ada@a.org@b.org", "a.org"] {
                assert!(!admits(&rules, user(other, true)), "{other}");
            }
        }
    }

    #[test]
    fn invalid_restrictions_are_rejected() {
        for (rules, key) in [
            (section(&["hd"], &[]), CLAIMS_KEY),
            (section(&["hd="], &[]), CLAIMS_KEY),
            (section(&[], &["@a.org"]), DOMAINS_KEY),
            (section(&[], &["*.a.org"]), DOMAINS_KEY),
            (section(&[], &[""]), DOMAINS_KEY),
            (OidcSection { issuer: String::new(), ..section(&["hd=a.org"], &[]) }, CLAIMS_KEY),
        ] {
            assert_eq!(Admission::new(&rules).err().unwrap().field, key, "{rules:?}");
        }
    }
}
