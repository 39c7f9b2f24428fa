//! The lengths and patterns of texts in the service model.
//!
//! Some patterns of the model accept only host names of AWS, or only HTTPS. Here they accept all that the resource
//! accepts, so that users can name their own search engines, collectors and databases.

use aws_protocol::shapes::TextRule;

macro_rules! texts {
    ($($name:ident = $text:expr;)*) => {
        $(pub(crate) static $name: TextRule = $text;)*

        #[cfg(test)]
        const ALL: &[&TextRule] = &[$(&$name),*];
    };
}

const ROLE: &str = r"arn:.*:iam::\d{12}:role/[a-zA-Z_0-9+=,.@\-_/]+";
const PRINTABLE: &str = ".*";
const NO_WHITESPACE: &str = r"^\S+$";
const NOT_BLANK_PATTERN: &str = r"^(?!\s*$).+";
const URL: &str = "https?://.*";

texts! {
    NAME = TextRule::tested(1, 64, "[a-zA-Z0-9_.-]+", |text| text.parse::<model::StreamName>().is_ok());
    VERSION_ID = TextRule::like(1, 50, "[0-9]+");
    DESTINATION_ID = TextRule::like(1, 100, "[a-zA-Z0-9-]+");
    TAG_KEY = TextRule::tested(1, 128, r"^(?!aws:)[\p{L}\p{Z}\p{N}_.:\/=+\-@%]*$", |text| {
        !text.starts_with("aws:") && text.chars().all(is_of_tags)
    });
    TAG_VALUE = TextRule::tested(0, 256, r"^[\p{L}\p{Z}\p{N}_.:\/=+\-@%]*$", |text| {
        text.chars().all(is_of_tags)
    });
    SSE_KEY_ARN = TextRule::like(
        1, 512, r"arn:.*:kms:[a-zA-Z0-9\-]+:\d{12}:key/[a-zA-Z_0-9+=,.@\-_/]+",
    );
    STREAM_ARN = TextRule::like(
        1, 512, r"arn:.*:kinesis:[a-zA-Z0-9\-]+:\d{12}:stream/[a-zA-Z0-9_.-]+",
    );

    ROLE_ARN = TextRule::like(1, 512, ROLE);
    LOG_GROUP = TextRule::like(0, 512, r"[\.\-_/#A-Za-z0-9]*");
    LOG_STREAM = TextRule::like(0, 512, "[^:*]*");
    NOT_BLANK = TextRule::tested(1, 1024, NOT_BLANK_PATTERN, is_not_blank);
    WORD = TextRule::like(1, 1024, NO_WHITESPACE);
    SECRET_ARN = TextRule::like(
        1, 2048, r"arn:.*:secretsmanager:[a-zA-Z0-9\-]+:\d{12}:secret:[a-zA-Z0-9\-/_+=.@!]+",
    );

    BUCKET_ARN = TextRule::like(1, 2048, r"arn:.*:s3:::[\w\.\-]{1,255}");
    PREFIX = TextRule::like(0, 1024, PRINTABLE);
    BUCKET_KEY_ARN = TextRule::like(
        1, 512, r"arn:.*:kms:[a-zA-Z0-9\-]+:\d{12}:(key|alias)/[a-zA-Z_0-9+=,.@\-_/]+",
    );
    FILE_EXTENSION = TextRule::like(0, 128, r"^$|\.[0-9a-z!\-_.*'()]+");
    TIME_ZONE = TextRule::like(0, 50, "^$|[a-zA-Z/_]+");
    PARAMETER = TextRule::tested(1, 5120, NOT_BLANK_PATTERN, is_not_blank);

    JDBC_URL = TextRule::like(1, 512, "jdbc:(redshift|postgresql)://.*");
    TABLE_NAME = TextRule::like(1, 512, PRINTABLE);
    COPY_TEXT = TextRule::like(0, 10240, PRINTABLE);
    USERNAME = TextRule::secret(1, 512, PRINTABLE);
    PASSWORD = TextRule::secret(6, 512, PRINTABLE);

    DOMAIN_ARN = TextRule::like(
        1, 512, r"arn:.*:es:[a-zA-Z0-9\-]+:\d{12}:domain/[a-z][-0-9a-z]{2,27}",
    );
    ENDPOINT = TextRule::like(1, 512, URL);
    INDEX_NAME = TextRule::like(1, 80, PRINTABLE);
    TYPE_NAME = TextRule::like(0, 100, PRINTABLE);

    HEC_ENDPOINT = TextRule::like(0, 2048, PRINTABLE);
    HEC_TOKEN = TextRule::secret(0, 2048, PRINTABLE);

    HTTP_URL = TextRule::like(1, 1000, URL);
    HTTP_NAME = TextRule::tested(1, 256, NOT_BLANK_PATTERN, is_not_blank);
    ACCESS_KEY = TextRule::secret(0, 4096, PRINTABLE);
    ATTRIBUTE_NAME = TextRule::tested(1, 256, NOT_BLANK_PATTERN, is_not_blank);
    ATTRIBUTE_VALUE = TextRule::like(0, 1024, PRINTABLE);

    ACCOUNT_URL = TextRule::any(1, 2048);
    PRIVATE_KEY = TextRule::secret(
        256, 4096, r"^(?:[A-Za-z0-9+\/]{4})*(?:[A-Za-z0-9+\/]{2}==|[A-Za-z0-9+\/]{3}=)?$",
    );
    PASSPHRASE = TextRule::secret(7, 255, "");
    SNOWFLAKE_NAME = TextRule::any(1, 255);
    VPCE_ID = TextRule::like(
        47, 255, r"([a-zA-Z0-9\-\_]+\.){2,3}vpce\.[a-zA-Z0-9\-]*\.vpce-svc\-[a-zA-Z0-9\-]{17}$",
    );

    CATALOG_ARN = TextRule::like(
        1, 512, r"arn:.*:glue:.*:\d{12}:catalog(?:(/[a-z0-9_-]+){1,2})?",
    );
    WAREHOUSE = TextRule::like(1, 2048, r"s3:\/\/.*");
    TABLE_PART = TextRule::like(1, 255, r"[a-zA-Z0-9\.\_]+");
}

fn is_not_blank(text: &str) -> bool {
    !text.contains('\n') && text.contains(|c: char| !c.is_whitespace())
}

/// True for characters that tags can have: letters, numbers, separators and some signs.
fn is_of_tags(c: char) -> bool {
    let is_separator = c.is_whitespace() && !c.is_control();
    c.is_alphabetic() || c.is_numeric() || is_separator || "_.:/=+-@%".contains(c)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_patterns_compile() {
        for text in ALL {
            text.matches("x");
        }
    }

    #[test]
    fn patterns_are_those_of_the_model() {
        let check = |text: &TextRule, good: &[&str], bad: &[&str]| {
            let matches = |it: &&&str| text.matches(it);
            assert_eq!(good.iter().filter(matches).count(), good.len(), "{good:?}");
            assert_eq!(bad.iter().filter(matches).count(), 0, "{bad:?}");
        };
        check(&NAME, &["clicks", "A_b-c.9"], &["a b", "..", "a/b", "ä"]);
        check(
            &ROLE_ARN,
            &["arn:aws:iam::000000000000:role/firehose", "arn:aws-cn:iam::123456789012:role/a/b"],
            &["arn:aws:iam::1:role/x", "xarn:aws:iam::000000000000:role/x", "role"],
        );
        check(&BUCKET_ARN, &["arn:aws:s3:::b", "arn:aws:s3:::a.b-c"], &["b", "arn:aws:s3:::a/b"]);
        check(&TAG_KEY, &["team", "a b", "ключ", "a:b"], &["aws:x", "a\tb", "a#"]);
        check(&FILE_EXTENSION, &["", ".json.gz"], &["json", ".JSON"]);
        check(&NOT_BLANK, &[" x"], &["  ", "\n", "a\nb"]);
        check(&JDBC_URL, &["jdbc:postgresql://db:5432/x"], &["postgresql://db/x"]);
        check(&ENDPOINT, &["http://search:9200", "https://x"], &["search:9200", "ftp://x"]);
        check(&CATALOG_ARN, &["arn:aws:glue:r:000000000000:catalog/s3tablescatalog/b"], &["x"]);
    }
}
