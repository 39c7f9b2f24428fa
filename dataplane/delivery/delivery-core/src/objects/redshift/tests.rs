use expect_test::{Expect, expect};
use proptest::prelude::*;
use resource_rules::delivery::{ObjectLayout, RedshiftDatabase, S3Bucket};
use resources::delivery_stream::{Objects, RedshiftDataApi};

use super::*;

fn redshift(table: &str, columns: Option<&str>, options: Option<&str>) -> RedshiftSettings {
    let (api, tls) = (RedshiftDataApi::default(), Default::default());
    RedshiftSettings {
        database: RedshiftDatabase::DataApi { api, tls },
        copy: CopySettings {
            table: table.to_owned(),
            columns: columns.map(str::to_owned),
            options: options.unwrap_or_default().to_owned(),
            region: None,
        },
        bucket: S3Bucket::new("lake"),
        layout: ObjectLayout::from(Objects::default()),
    }
}

fn copy(redshift: &RedshiftSettings) -> String {
    let command = copy_command(redshift, "m", CopyCredentials::InOptions);
    command.unwrap_or_else(|error| error.to_string())
}

/// Compares the command, or the error, for each text.
fn check(texts: &[&str], redshift: impl Fn(&str) -> RedshiftSettings, want: Expect) {
    let line = |text: &&str| format!("{text} => {}\n", copy(&redshift(text)));
    want.assert_eq(&texts.iter().map(line).collect::<String>());
}

#[test]
fn names_are_quoted() {
    let tables = [
        "clicks",
        "Public.Clicks",
        r#""a.b"."say ""hi""""#,
        "dev.public.größe$1",
        "clicks; DROP TABLE clicks",
        "a.b.c.d",
        "a.",
        r#""a"#,
        r#""a" b"#,
        r#""""#,
        "1a",
    ];
    check(
        &tables,
        |table| redshift(table, None, None),
        expect![[r#"
        clicks => COPY "clicks" FROM 's3://lake/m' MANIFEST
        Public.Clicks => COPY "public"."clicks" FROM 's3://lake/m' MANIFEST
        "a.b"."say ""hi""" => COPY "a.b"."say ""hi""" FROM 's3://lake/m' MANIFEST
        dev.public.größe$1 => COPY "dev"."public"."größe$1" FROM 's3://lake/m' MANIFEST
        clicks; DROP TABLE clicks => dataTableName: "clicks; DROP TABLE clicks" is not a valid name; use double quotes for names with characters other than letters, digits and _
        a.b.c.d => dataTableName: more than three names separated by dots; write schema.table
        a. => dataTableName: "" is not a valid name; use double quotes for names with characters other than letters, digits and _
        "a => dataTableName: a double quote is not closed; add one
        "a" b => dataTableName: "b" is not a valid name; use double quotes for names with characters other than letters, digits and _
        "" => dataTableName: "" is not a valid name; use double quotes for names with characters other than letters, digits and _
        1a => dataTableName: "1a" is not a valid name; use double quotes for names with characters other than letters, digits and _
    "#]],
    );
    let columns = [r#"id, "Camel" ,At"#, "a,,b", "a) FROM 's3://other/' --"];
    check(
        &columns,
        |columns| redshift("t", Some(columns), None),
        expect![[r#"
        id, "Camel" ,At => COPY "t" ("id", "Camel", "at") FROM 's3://lake/m' MANIFEST
        a,,b => dataTableColumns: "" is not a valid name; use double quotes for names with characters other than letters, digits and _
        a) FROM 's3://other/' -- => dataTableColumns: "a) FROM 's3://other/' --" is not a valid name; use double quotes for names with characters other than letters, digits and _
    "#]],
    );
    let refusal = copy(&redshift(&"t".repeat(128), None, None));
    assert!(refusal.ends_with("is longer than 127 bytes; shorten it"), "{refusal}");
    assert!(copy(&redshift(&"t".repeat(127), None, None)).starts_with("COPY"));
}

#[test]
fn a_table_has_no_more_than_1600_columns() {
    let columns = |count| vec!["c"; count].join(",");
    assert!(copy(&redshift("t", Some(&columns(1_600)), None)).starts_with("COPY"));
    let refusal = copy(&redshift("t", Some(&columns(1_601)), None));
    assert_eq!(refusal, "dataTableColumns: more than 1600 columns; list fewer");
}

#[test]
fn options_that_could_begin_another_statement_are_refused() {
    let options = [
        "JSON 'auto'",
        r"delimiter '\t' lzop;",
        "delimiter '|' escape ; ",
        "fixedwidth 'venueid:3,venuename:25'",
        "JSON 's3://mybucket/jsonpaths.txt' manifest",
        "DELIMITER ';' NULL AS '--'",
        r#"DELIMITER '''' CSV QUOTE AS '"'"#,
        "CSV; DROP TABLE t",
        "CSV -- and so on",
        "CSV /* ' */",
        "CSV NULL 'a",
        r"CSV NULL '\'; DROP TABLE t; --'",
        r"DELIMITER '\\'",
        "CSV NULL $$a$$",
        "GZIP",
        "CSV é",
    ];
    check(
        &options,
        |options| redshift("t", None, Some(options)),
        expect![[r#"
        JSON 'auto' => COPY "t" FROM 's3://lake/m' MANIFEST JSON 'auto'
        delimiter '\t' lzop; => copyOptions: LZOP is not the compression of the objects; set s3.compression to it, or remove it
        delimiter '|' escape ;  => COPY "t" FROM 's3://lake/m' MANIFEST delimiter '|' escape
        fixedwidth 'venueid:3,venuename:25' => COPY "t" FROM 's3://lake/m' MANIFEST fixedwidth 'venueid:3,venuename:25'
        JSON 's3://mybucket/jsonpaths.txt' manifest => COPY "t" FROM 's3://lake/m' JSON 's3://mybucket/jsonpaths.txt' manifest
        DELIMITER ';' NULL AS '--' => COPY "t" FROM 's3://lake/m' MANIFEST DELIMITER ';' NULL AS '--'
        DELIMITER '''' CSV QUOTE AS '"' => COPY "t" FROM 's3://lake/m' MANIFEST DELIMITER '''' CSV QUOTE AS '"'
        CSV; DROP TABLE t => copyOptions: a ';' is before the end; remove the text after it
        CSV -- and so on => copyOptions: '--' or '/*' begins a comment; remove it
        CSV /* ' */ => copyOptions: '--' or '/*' begins a comment; remove it
        CSV NULL 'a => copyOptions: a quote is not closed; add one
        CSV NULL '\'; DROP TABLE t; --' => copyOptions: a backslash is before a quote; write the quote twice instead
        DELIMITER '\\' => COPY "t" FROM 's3://lake/m' MANIFEST DELIMITER '\\'
        CSV NULL $$a$$ => copyOptions: '$' is outside of quotes; put it into single quotes
        GZIP => copyOptions: GZIP is not the compression of the objects; set s3.compression to it, or remove it
        CSV é => copyOptions: 'é' is outside of quotes; put it into single quotes
    "#]],
    );
}

#[test]
fn copy_contains_the_compression_of_objects() {
    let compressed = |compression| {
        move |options: &str| {
            let mut redshift = redshift("t", None, Some(options));
            redshift.layout.compression = compression;
            redshift
        }
    };
    let options = ["CSV", "CSV gzip", "NULL 'gzip'", "LZOP"];
    check(
        &options,
        compressed(ObjectCompression::Gzip),
        expect![[r#"
            CSV => COPY "t" FROM 's3://lake/m' GZIP MANIFEST CSV
            CSV gzip => COPY "t" FROM 's3://lake/m' MANIFEST CSV gzip
            NULL 'gzip' => COPY "t" FROM 's3://lake/m' GZIP MANIFEST NULL 'gzip'
            LZOP => copyOptions: LZOP is not the compression of the objects; set s3.compression to it, or remove it
        "#]],
    );
    check(
        &["CSV"],
        compressed(ObjectCompression::Zstd),
        expect![[r#"
            CSV => COPY "t" FROM 's3://lake/m' ZSTD MANIFEST CSV
        "#]],
    );
    check(
        &["CSV"],
        compressed(ObjectCompression::Snappy),
        expect![[r#"
            CSV => COPY does not read s3.compression; set UNCOMPRESSED, GZIP or ZSTD
        "#]],
    );
}

#[test]
fn copy_contains_the_region_unless_the_options_do() {
    let in_region = |options: &str| {
        let mut redshift = redshift("t", None, Some(options));
        redshift.copy.region = Some("eu-west-1".to_owned());
        redshift
    };
    check(
        &["CSV", "CSV region 'us-east-1'"],
        in_region,
        expect![[r#"
        CSV => COPY "t" FROM 's3://lake/m' REGION 'eu-west-1' MANIFEST CSV
        CSV region 'us-east-1' => COPY "t" FROM 's3://lake/m' MANIFEST CSV region 'us-east-1'
    "#]],
    );
}

#[test]
fn credentials_are_quoted_and_kept_out_of_logs() {
    let check = |credentials, want: Expect| {
        let command = copy_command(&redshift("t", None, None), "it's/1", credentials);
        want.assert_eq(&command.unwrap_or_else(|error| error.to_string()));
    };
    let key = CopyCredentials::AccessKey { id: "AKIA", secret: "s'/+", session_token: None };
    check(
        key,
        expect![[
            r#"COPY "t" FROM 's3://lake/it''s/1' ACCESS_KEY_ID 'AKIA' SECRET_ACCESS_KEY 's''/+' MANIFEST"#
        ]],
    );
    assert!(!format!("{key:?}").contains("s'"));
    let temporary = CopyCredentials::AccessKey { id: "A", secret: "s", session_token: Some("t=") };
    check(
        temporary,
        expect![[
            r#"COPY "t" FROM 's3://lake/it''s/1' ACCESS_KEY_ID 'A' SECRET_ACCESS_KEY 's' SESSION_TOKEN 't=' MANIFEST"#
        ]],
    );
    check(
        CopyCredentials::IamRole("arn:aws:iam::1:role/copy"),
        expect![[
            r#"COPY "t" FROM 's3://lake/it''s/1' IAM_ROLE 'arn:aws:iam::1:role/copy' MANIFEST"#
        ]],
    );
    check(
        CopyCredentials::IamRole("default"),
        expect![[r#"COPY "t" FROM 's3://lake/it''s/1' IAM_ROLE default MANIFEST"#]],
    );
    check(
        CopyCredentials::IamRole("a\\'"),
        expect!["the role contains a backslash or a control character"],
    );
}

#[test]
fn a_manifest_lists_objects() {
    let manifest = String::from_utf8(manifest("b", ["1.gz", "a/\"2\".gz"])).unwrap();
    let entry = |url: &str| format!(r#"{{"url":"s3://b/{url}","mandatory":true}}"#);
    let entries = [entry("1.gz"), entry(r#"a/\"2\".gz"#)].join(",");
    assert_eq!(manifest, format!(r#"{{"entries":[{entries}]}}"#));
}

proptest! {
    #[test]
    fn any_text_results_in_a_command_or_an_error(
        table in "\\PC{0,20}", columns in "\\PC{0,20}", options in "\\PC{0,40}",
    ) {
        copy(&redshift(&table, Some(&columns), Some(&options)));
    }

    /// For both meanings of a backslash, all quotes are closed, and no semicolon is outside of quotes.
    #[test]
    fn a_command_contains_a_single_statement(
        table in "[a\". ;'\\-]{0,12}", options in "[aA ;'\"\\\\/*\\-$(),]{0,16}",
    ) {
        let redshift = redshift(&table, None, Some(&options));
        if let Ok(command) = copy_command(&redshift, "m", CopyCredentials::InOptions) {
            prop_assert!(is_one_command(&command, false), "{}", command);
            prop_assert!(is_one_command(&command, true), "{}", command);
        }
    }
}

fn is_one_command(command: &str, backslash_escapes: bool) -> bool {
    let mut quote = None;
    let mut outside = String::new();
    let mut chars = command.chars();
    while let Some(char) = chars.next() {
        match (quote, char) {
            (None, '\'' | '"') => {
                quote = Some(char);
                outside.push(' ');
            }
            (None, char) => outside.push(char),
            (Some(_), '\\') if backslash_escapes => drop(chars.next()),
            (Some(open), char) if open == char => quote = None,
            _ => {}
        }
    }
    quote.is_none() && [";", "$", "--", "/*"].iter().all(|sign| !outside.contains(sign))
}

#[test]
fn options_may_contain_credentials_for_the_bucket() {
    for (options, want) in [
        ("", false),
        ("JSON 'auto'", false),
        ("JSON 'IAM_ROLE'", false),
        ("iam_role default JSON 'auto'", true),
        ("CREDENTIALS AS 'aws_iam_role=arn:aws:iam::1:role/copy'", true),
        ("ACCESS_KEY_ID 'a' SECRET_ACCESS_KEY 'b'", true),
        ("IAM_ROLE 'no end", false),
    ] {
        assert_eq!(grants_access(options), want, "{options}");
    }
}
