//! The lengths and patterns of texts in the service models.

use aws_protocol::shapes::TextRule;

/// Leat allows 128 characters, AWS 256.
pub(crate) static NAME: TextRule = TextRule::like(1, 128, "[a-zA-Z0-9_.-]+");
pub(crate) static ARN: TextRule = TextRule::like(
    1,
    1024,
    "arn:[a-z0-9-]+:kinesisvideo:[a-z0-9-]+:[0-9]+:[a-z]+/[a-zA-Z0-9_.-]+/[0-9]+",
);
pub(crate) static DEVICE_NAME: TextRule = TextRule::like(1, 128, "[a-zA-Z0-9_.-]+");
pub(crate) static MEDIA_TYPE: TextRule = TextRule::like(
    1,
    128,
    r"[a-zA-Z0-9_.+-]+/[a-zA-Z0-9_.+-]+(,[a-zA-Z0-9_.+-]+/[a-zA-Z0-9_.+-]+)*",
);
pub(crate) static KEY_ID: TextRule = TextRule::any(1, 2048);
pub(crate) static VERSION: TextRule = TextRule::like(1, 64, "[a-zA-Z0-9]+");
pub(crate) static TAG_KEY: TextRule = TextRule::any(1, 128);
pub(crate) static TAG_VALUE: TextRule = TextRule::any(0, 256);
pub(crate) static CLIENT_ID: TextRule = TextRule::like(1, 256, "[a-zA-Z0-9_.-]+");
pub(crate) static FRAGMENT_NUMBER: TextRule = TextRule::like(1, 128, "[0-9]+");
pub(crate) static TOKEN: TextRule = TextRule::any(0, 4096);

/// True for the id of a signaling client, or of a message.
pub(crate) fn is_client_id(text: &str) -> bool {
    text.len() <= 256 && CLIENT_ID.matches(text)
}
