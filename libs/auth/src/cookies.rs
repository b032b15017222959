//! What a browser keeps for us, and the proof that a form is of our own page.

use crate::{Caller, Flow, Gate};
use ax_model::{Code, Fault, now_ms};
use cookie::{Cookie, SameSite, time::Duration};
use http::{HeaderMap, HeaderValue, header};

const SESSION: &str = "session";
/// How long somebody may take at the provider.
const FLOW_SECONDS: u32 = 900;

impl Gate {
    pub(super) fn session_cookie(&self, headers: &HeaderMap) -> Option<String> {
        self.cookie(headers, SESSION)
    }

    /// `Set-Cookie` for the secret of a session; an empty one deletes the cookie.
    pub fn set_session_cookie(&self, secret: &str) -> HeaderValue {
        self.set_cookie(SESSION, secret, self.settings.access.session_seconds)
    }

    /// `Set-Cookie` for a flow that begins. Each has a cookie of its own, since several tabs may sign in at once.
    pub(super) fn set_flow_cookie(&self, flow: &Flow) -> HeaderValue {
        let sealed = self.sealer.seal("flow", &serde_json::to_vec(flow).unwrap_or_default());
        self.set_cookie(&flow_name(&flow.state), &sealed, FLOW_SECONDS)
    }

    /// `Set-Cookie` that deletes the cookie of a flow.
    pub fn end_flow(&self, flow: &Flow) -> HeaderValue {
        self.set_cookie(&flow_name(&flow.state), "", 0)
    }

    /// The flow that this browser began for `purpose`, and that `state` names.
    pub(super) fn flow(
        &self,
        headers: &HeaderMap,
        state: &str,
        purpose: &str,
    ) -> Result<Flow, Fault> {
        let opened =
            self.cookie(headers, &flow_name(state)).and_then(|it| self.sealer.open("flow", &it));
        let flow = opened.and_then(|it| serde_json::from_slice::<Flow>(&it).ok());
        let since_ms = now_ms() - i64::from(FLOW_SECONDS) * 1000;
        flow.filter(|it| it.state == state && it.purpose == purpose && it.began_at_ms > since_ms)
            .ok_or_else(|| {
                Fault::new(
                    Code::SignInRefused,
                    "this sign-in did not begin in this browser, or took too long",
                )
                .hint("begin again; cookies have to be allowed")
            })
    }

    /// The value that a form of the caller has to send back.
    pub fn form_token(&self, caller: &Caller) -> blake3::Hash {
        let whose = format!("{} {}", caller.person_id(), caller.credential.describe().1);
        blake3::keyed_hash(&self.admin_token.derive("forms"), whose.as_bytes())
    }

    /// Refuses a form that a page of another site could have sent. Our pages send no referrer, and so the origin `null`.
    pub fn check_form(
        &self,
        caller: &Caller,
        headers: &HeaderMap,
        token: &str,
    ) -> Result<(), Fault> {
        let is_one_of = |name, known: &[&str]| {
            headers.get(name).is_none_or(|it| known.iter().any(|known| it == known))
        };
        let is_own = is_one_of("origin", &["null", &self.address("")])
            && is_one_of("sec-fetch-site", &["same-origin"]);
        let has_token = blake3::Hash::from_hex(token).is_ok_and(|it| it == self.form_token(caller));
        match is_own && has_token && caller.credential.is_browser_credential() {
            true => Ok(()),
            false => {
                Err(Fault::new(Code::ForeignOrigin, "this form is not of this session's page")
                    .hint("load the page again"))
            }
        }
    }

    /// With `__Host-`, a browser takes it from no other host of the domain, and from no page without TLS.
    fn cookie_name(&self, name: &str) -> String {
        format!("{}ax_{name}", if self.is_secure() { "__Host-" } else { "" })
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
        let cookie = Cookie::build((self.cookie_name(name), value))
            .path("/")
            .http_only(true)
            .secure(self.is_secure())
            .same_site(SameSite::Lax)
            .max_age(Duration::seconds(if value.is_empty() { 0 } else { seconds.into() }));
        let mut value = HeaderValue::try_from(cookie.to_string())
            .expect("we make names and values of letters and digits");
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
    fn over_https_a_cookie_is_for_this_host_and_no_script() {
        let mut settings = AccessSettings::default();
        settings.access.url = "https://search.example.org".into();
        let gate = Gate::new(&settings, AdminToken::new(""), None).unwrap();
        assert_eq!(
            gate.set_session_cookie("a"),
            "__Host-ax_session=a; HttpOnly; SameSite=Lax; Secure; Path=/; Max-Age=43200"
        );
    }
}
