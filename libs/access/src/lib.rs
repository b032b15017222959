//! Who a caller is, and what that allows. The main type is [`Keys`], the API keys that a configuration declares. Clock and
//! randomness are arguments; requests are left to the caller.

mod key;
mod keys;

pub use key::{KEY_PREFIX, Key};
pub use keys::{DeclaredKey, Keys, Scope};
