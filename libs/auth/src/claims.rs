//! Reads the claims that an OpenID Connect provider makes about a user.

use serde_json::Value;

/// The claims that state whether `email` is verified. Entra ID uses `xms_edov`.
const VERIFICATION_CLAIMS: [&str; 2] = ["email_verified", "xms_edov"];

/// Returns a field of a JSON object, or an empty string if the field is not a string.
pub(super) fn text<'a>(object: &'a Value, name: &str) -> &'a str {
    object[name].as_str().unwrap_or_default()
}

/// Returns the claim called `name`, or else the nested claim that the dots in `name` select.
pub(super) fn find<'a>(claims: &'a Value, name: &str) -> Option<&'a Value> {
    claims
        .get(name)
        .or_else(|| name.split('.').try_fold(claims, |value, key| value.get(key)))
        .filter(|value| !value.is_null())
}

/// Returns the groups in the claim `name`, or `None` if it is neither a string nor a list.
pub(super) fn groups(claims: &Value, name: &str) -> Option<Vec<String>> {
    match find(claims, name)? {
        Value::String(one) => Some(vec![one.clone()]),
        many => {
            Some(many.as_array()?.iter().filter_map(|it| it.as_str().map(str::to_owned)).collect())
        }
    }
}

/// Checks whether the provider states that the email address is verified, or that it is not.
pub(super) fn has_email_verification(claims: &Value) -> bool {
    VERIFICATION_CLAIMS.into_iter().any(|name| !claims[name].is_null())
}

/// Returns the email address if the provider has verified it, or else an empty string. If
/// `is_trusted` is true, an address without any verification claim is also accepted.
pub(super) fn verified_email(claims: &Value, is_trusted: bool) -> &str {
    let said = VERIFICATION_CLAIMS.map(|name| &claims[name]);
    let is_verified = said.iter().any(|it| **it == true || **it == "true" || **it == "1")
        || is_trusted && !has_email_verification(claims);
    if is_verified { text(claims, "email") } else { "" }
}

/// Adds the user info's claims to those of an ID token, which take precedence.
///
/// A verification claim applies only to the address that came with it:
///
/// | address in the ID token | the user info's verification claims |
/// |---|---|
/// | none | replace those of the token |
/// | the same, without a verification claim | are added |
/// | any other case | are ignored |
pub(super) fn merge_user_info(claims: &mut Value, user_info: &Value) {
    let is_same_email = text(claims, "email").eq_ignore_ascii_case(text(user_info, "email"));
    let takes_verification =
        claims["email"].is_null() || (is_same_email && !has_email_verification(claims));
    for (name, value) in user_info.as_object().into_iter().flatten() {
        let is_taken = if VERIFICATION_CLAIMS.contains(&name.as_str()) {
            takes_verification
        } else {
            claims[name].is_null()
        };
        if is_taken {
            claims[name] = value.clone();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn unverified_email_is_not_trusted() {
        for (claim, value, expected) in [
            ("email_verified", json!(true), ["a@b", "a@b"]),
            ("xms_edov", json!("1"), ["a@b", "a@b"]),
            ("other", json!(true), ["", "a@b"]),
            ("email_verified", json!("false"), ["", ""]),
            ("xms_edov", json!(false), ["", ""]),
        ] {
            let claims = json!({"email": "a@b", claim: value});
            assert_eq!([false, true].map(|it| verified_email(&claims, it)), expected, "{claims}");
        }
    }

    #[test]
    fn user_info_verifies_only_its_own_address() {
        let plain = || json!({"email": "a@b"});
        let stated = |email: &str, said: bool| json!({"email": email, "email_verified": said});
        // The expected address is given without and with `trust_email`.
        for (mut claims, user_info, expected) in [
            (plain(), stated("a@b", true), ["a@b", "a@b"]),
            (plain(), stated("A@B", true), ["a@b", "a@b"]),
            (plain(), stated("a@b", false), ["", ""]),
            (plain(), stated("other@b", true), ["", "a@b"]),
            (plain(), json!({"email_verified": true}), ["", "a@b"]),
            (plain(), json!({"email": "other@b", "xms_edov": true}), ["", "a@b"]),
            (stated("a@b", false), stated("a@b", true), ["", ""]),
            (json!({"email": "a@b", "xms_edov": false}), stated("a@b", true), ["", ""]),
            (json!({}), stated("a@b", true), ["a@b", "a@b"]),
            (json!({"email_verified": true}), stated("a@b", false), ["", ""]),
        ] {
            merge_user_info(&mut claims, &user_info);
            let found = [false, true].map(|it| verified_email(&claims, it));
            assert_eq!(found, expected, "{claims} after {user_info}");
        }
    }
}
