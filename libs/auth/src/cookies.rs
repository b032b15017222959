//! Cookies for sessions and OAuth flows, and CSRF tokens for forms.

use crate::{Caller, Flow, Gate};
use ax_model::{Code, CodedError, now_ms};
use cookie::{Cookie, SameSite, time::Duration};
use http::{HeaderMap, HeaderValue, header};

const SESSION: &str = "session";
/// Time limit for completing a sign-in at the provider.
const FLOW_SECONDS: u32 = 900;

impl Gate {
    pub(super) fn session_cookie(&self, headers: &HeaderMap) -> Option<String> {
        self.cookie(headers, SESSION)
    }

    /// Returns the `Set-Cookie` value for a session secret. An empty secret deletes the cookie.
    pub fn set_session_cookie(&self, secret: &str) -> HeaderValue {
        self.set_cookie(SESSION, secret, self.settings.access.session_seconds)
    }

    /// Returns the `Set-Cookie` value for a new flow. Each flow has its own cookie, because several
    /// tabs may sign in at once.
    pub(super) fn set_flow_cookie(&self, flow: &Flow) -> HeaderValue {
        let sealed = self.sealer.seal("flow", &serde_json::to_vec(flow).unwrap_or_default());
        self.set_cookie(&flow_name(&flow.state), &sealed, FLOW_SECONDS)
    }

    /// Returns the `Set-Cookie` value that deletes a flow's cookie.
    pub fn end_flow(&self, flow: &Flow) -> HeaderValue {
        self.set_cookie(&flow_name(&flow.state), "", 0)
    }

    /// Returns the flow identified by `state`, if this browser started it for `purpose` and it has
    /// not expired.
    pub(super) fn flow(
        &self,
        headers: &HeaderMap,
        state: &str,
        purpose: &str,
    ) -> Result<Flow, CodedError> {
        let opened =
            self.cookie(headers, &flow_name(state)).and_then(|it| self.sealer.open("flow", &it));
        let flow = opened.and_then(|it| serde_json::from_slice::<Flow>(&it).ok());
        let since_ms = now_ms() - i64::from(FLOW_SECONDS) * 1000;
        flow.filter(|it| it.state == state && it.purpose == purpose && it.began_at_ms > since_ms)
            .ok_or_else(|| {
                CodedError::new(
                    Code::SignInRefused,
                    "this sign-in was not started in this browser, or has timed out",
                )
                .hint("make sure that cookies are enabled, and try again")
            })
    }

    /// Returns the CSRF token that the caller's forms must include.
    pub fn form_token(&self, caller: &Caller) -> blake3::Hash {
        let whose = format!("{} {}", caller.person_id(), caller.credential.describe().1);
        blake3::keyed_hash(&self.admin_token.derive("forms"), whose.as_bytes())
    }

    /// Rejects a form that another site could have submitted. The origin `null` is allowed, because
    /// our own pages send it as a result of their no-referrer policy.
    pub fn check_form(
        &self,
        caller: &Caller,
        headers: &HeaderMap,
        token: &str,
    ) -> Result<(), CodedError> {
        let is_one_of = |name, known: &[&str]| {
            headers.get(name).is_none_or(|it| known.iter().any(|known| it == known))
        };
        let origin = self.url.as_ref().map(|url| url.origin().ascii_serialization());
        let origin = origin.unwrap_or_default();
        let is_own = is_one_of("origin", &["null", origin.as_str()])
            && is_one_of("sec-fetch-site", &["same-origin"]);
        let has_token = blake3::Hash::from_hex(token).is_ok_and(|it| it == self.form_token(caller));
        match is_own && has_token && caller.credential.is_browser_credential() {
            true => Ok(()),
            false => Err(CodedError::new(
                Code::ForeignOrigin,
                "this form was not submitted from a page of this session",
            )
            .hint("reload the page")),
        }
    }

    /// Returns the full name of a cookie. Over HTTPS it has the `__Host-` prefix, so that other
    /// hosts in the domain and pages without TLS cannot set it. That prefix requires `Path=/`,
    /// which would send the cookie to the host's other applications, so a sub-path uses `__Secure-`.
    fn cookie_name(&self, name: &str) -> String {
        let prefix = match (self.is_secure(), self.base_path()) {
            (false, _) => "",
            (true, "") => "__Host-",
            (true, _) => "__Secure-",
        };
        format!("{prefix}ax_{name}")
    }

    fn cookie(&self, headers: &HeaderMap, name: &str) -> Option<String> {
        let name = self.cookie_name(name);
        let lines =
            headers.get_all(header::COOKIE).iter().map(|it| String::from_utf8_lossy(it.as_bytes()));
        lines
            .flat_map(Cookie::split_parse)
            .flatten()
            .find(|it| it.name() == name)
            .map(|it| it.value().to_owned())
    }

    fn set_cookie(&self, name: &str, value: &str, seconds: u32) -> HeaderValue {
        let path = if self.base_path().is_empty() { "/" } else { self.base_path() };
        let cookie = Cookie::build((self.cookie_name(name), value))
            .path(path)
            .http_only(true)
            .secure(self.is_secure())
            .same_site(SameSite::Lax)
            .max_age(Duration::seconds(if value.is_empty() { 0 } else { seconds.into() }));
        let mut value = HeaderValue::try_from(cookie.to_string())
            .expect("cookie names and values contain only characters that are valid in a header");
        value.set_sensitive(true);
        value
    }
}

fn flow_name(state: &str) -> String {
    format!("flow_{state:.8}")
}

#[cfg(test)]
mod tests {
    use crate::{AccessSettings, AdminToken, Gate};

    #[test]
    fn https_cookie_is_host_only_and_http_only() {
        let mut settings = AccessSettings::default();
        settings.access.url = "https://search.example.org".into();
        let gate = Gate::new(&settings, AdminToken::new(""), None).unwrap();
        assert_eq!(
            gate.set_session_cookie("a"),
            "__Host-ax_session=a; HttpOnly; SameSite=Lax; Secure; Path=/; Max-Age=43200"
        );
    }

    #[test]
    fn cookie_is_limited_to_the_sub_path() {
        let mut settings = AccessSettings::default();
        settings.access.url = "https://tools.example.org/code/".into();
        let gate = Gate::new(&settings, AdminToken::new(""), None).unwrap();
        assert_eq!(
            gate.set_session_cookie("a"),
            "__Secure-ax_session=a; HttpOnly; SameSite=Lax; Secure; Path=/code; Max-Age=43200"
        );
    }
}
