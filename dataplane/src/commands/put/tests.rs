use std::path::Path;

use clap::Parser;

use super::input::{Input, InputArgs};

#[derive(Parser)]
struct Options {
    #[command(flatten)]
    input: InputArgs,
}

/// Each record as `KEY=DATA`, and then the error. `options` begins with the name of the file.
fn read(options: &str, content: impl AsRef<[u8]>) -> Vec<String> {
    let file = options.split(' ').next().map(Path::new);
    let args = Options::parse_from(options.split(' ')).input;
    let (mut input, mut lines) = (Input::new(content.as_ref(), args, file), Vec::new());
    loop {
        let mut records = Vec::new();
        let has_more = input.read_chunk(&mut records);
        let shown = records.iter().map(|it| format!("{}={}", it.key, it.data.escape_ascii()));
        lines.extend(shown.map(|line| line.replace("\\\"", "\"")));
        if !matches!(has_more, Ok(true)) {
            lines.extend(has_more.err().map(|error| format!("{error:#}")));
            return lines;
        }
    }
}

#[track_caller]
fn check_error(options: &str, content: impl AsRef<[u8]>, records_before: usize, want: &str) {
    let lines = read(options, content);
    assert!(
        lines.len() == records_before + 1 && lines[records_before].starts_with(want),
        "{lines:?}"
    );
}

#[test]
fn csv_as_people_save_it_gives_the_same_records() {
    let plain = "id,city,note\n1,Oslo,\"a,b\"\n2,Rome,\"say \"\"hi\"\"\n\nbye\"\n";
    let semicolons = "id;city;note\n1;Oslo;a,b\n2;Rome;\"say \"\"hi\"\"\n\nbye\"\n";
    for file in [
        plain.to_owned(),
        plain.trim_end().to_owned(),
        format!("\u{feff}{}", plain.replace('\n', "\r\n")),
        plain.replace('\n', "\r"),
        format!("\n \n{plain}\n,,\n"),
        plain.replace("\n2,", "\n\u{feff}id,city,note\n2,"),
        plain.replace("id,city", "\"ID\", City "),
        semicolons.to_owned(),
        format!("sep=;\n;;\n{semicolons}"),
        semicolons.replace(';', "\t"),
    ] {
        let want = [r#"Oslo=1,Oslo,"a,b""#, r#"Rome=2,Rome,"say ""hi""\n\nbye""#];
        assert_eq!(read("- --key city", &file), want, "{file:?}");
    }
}

#[test]
fn options_choose_the_format_the_key_and_the_first_line() {
    assert_eq!(read("-", b"a,b\r\n\n\xff \"x\n"), ["1=a,b", r#"3=\xff "x"#]);
    assert_eq!(read("a.CSV", "a,b\n1,2\n"), ["2=1,2"]);
    assert_eq!(read("a.csv --format lines --partition-key k", "a;b\n"), ["k=a;b"]);
    assert_eq!(read("- --no-header --key 2", "1,a\n1,a\n"), ["a=1,a", "a=1,a"]);
    assert_eq!(read("- --delimiter : --key b", "a:b\n1,5:x\n"), [r#"x="1,5",x"#]);
    assert_eq!(read("- --key a --from-line 3", "a\n1\n2\n"), ["2=2"]);
    assert_eq!(read("- --key a --partition-key none", "a,b\n,1\n"), ["none=,1"]);
    assert_eq!(read("- --key b", "a, b\n1, x\n"), ["x=1, x"]);
    assert_eq!(read("- --key a --from-line 4", b"a\n1,too many\n\xff\n2\n"), ["2=2"]);
    assert_eq!(read("a.tsv --no-header --key 1", "a, b\t1\n"), [r#"a, b="a, b",1"#]);
    assert_eq!(read("-", "a\rb\nc\r\n \r"), ["1=a", "2=b", "3=c", "4= "]);
    assert_eq!(read("-", "a\nb\rc\n"), ["1=a", r"2=b\rc"]);
    assert!(read("a.csv", "").is_empty());
}

#[test]
fn a_json_key_keeps_its_digits_and_can_be_nested() {
    for (key, line, want) in [
        ("id", r#"{"idea": 1, "id": 18446744073709551617}"#, "18446744073709551617"),
        ("id", r#" {"id": "a\u0042"}"#, "aB"),
        ("user.id", r#"{"id": 1, "user": {"id": 1.50}}"#, "1.50"),
        ("user.id", r#"{"user.id": true, "user": {"id": 2}}"#, "true"),
    ] {
        let records = read(&format!("- --key {key}"), line);
        assert_eq!(records[0].split_once('=').unwrap().0, want, "{records:?}");
    }
}

#[test]
fn errors_name_the_line_and_the_cause() {
    check_error("- --key a", "{\"a\": 1}\n\n{\"a\": null}\n", 1, "line 3: a is missing or empty");
    check_error("- --key a", "{\"a\": {}}", 0, "line 1: a is an object");
    check_error("a.jsonl", "[\n  {\"a\": 1}\n]", 0, "line 1: invalid JSON at byte 2");
    check_error("a.json", "{} {}", 0, "line 1: invalid JSON at byte 4");
    check_error("- --key a", "Sales 2026\na,b\n", 0, "line 1: the header has no column \"a\"");
    check_error("a.csv", "a,b\n1,2\n3\n", 1, "line 3: the number of columns is 1, but 2");
    check_error("a.csv", "a,b\n1,\"2\n3,4\n", 0, "line 2: a quote is not closed");
    check_error("a.csv", b"a\nZ\xfcrich\n", 0, "line 2: the text is not encoded in UTF-8");
    check_error("-", b"\xff\xfea\0\n\0", 0, "line 1: the file is encoded in UTF-16");
    check_error("-", b"\x1f\x8b\x08\0", 0, "line 1: the file is compressed");
    check_error(
        "- --key a",
        format!("a\n{}", "k".repeat(257)),
        0,
        "line 2: the partition key has 257",
    );
    check_error(
        "-",
        format!("a\n{}", "x".repeat(11 << 20)),
        1,
        "line 2: the line has more than 10 MiB",
    );
    check_error("- --format lines --key a", "a", 0, "--key needs --format");
}

#[test]
fn each_element_of_an_array_is_a_record() {
    let indented = "[\n  {\"k\": \"a, ]\\\"\", \"v\": [1.50, {}]},\n  {\"k\": \"b\"}\n]\n";
    for file in [
        indented.to_owned(),
        indented.replace('\n', ""),
        format!("\u{feff}\n{}", indented.replace('\n', "\r\n")),
    ] {
        assert_eq!(read("a.json", &file), [r#"1={"k":"a, ]\\"","v":[1.50,{}]}"#, r#"2={"k":"b"}"#]);
        assert_eq!(read("- --key k --from-line 2", &file), [r#"b={"k":"b"}"#]);
    }
    assert_eq!(read("a.json", "[1, 2]\n\n[3]\n"), ["1=[1, 2]", "3=[3]"]);
    assert_eq!(read("a.jsonl", "[1, 2]"), ["1=[1, 2]"]);
    assert!(read("a.json", "[ ]").is_empty());
    check_error("a.json", "[1,\n23", 1, "line 2: the array is not closed");
    check_error("a.json", "[1, 2 3]", 1, "line 2: invalid JSON");
    check_error("a.json", "[1] 2", 1, "line 2: text follows");
}

#[test]
fn rows_become_json_with_their_digits() {
    let file =
        "zip;n;n; ;ok\r\n02134;.50;12345678901234567890;\"a\r\nb\";TRUE\r\n10001; -2 ;;;false\r\n";
    let want = [
        r#"2={"zip":"02134","n":0.50,"n_2":12345678901234567890,"column3":"a\\r\\nb","ok":true}"#,
        r#"4={"zip":"10001","n":-2,"n_2":null,"column3":null,"ok":false}"#,
    ];
    assert_eq!(read("- --to-json", file), want);
    check_error("a.json --to-json", "[{}]", 0, "line 1: the file is JSON already");
    check_error("- --to-json --format json", "{}", 0, "--delimiter, --no-header and --to-json are");
}

#[test]
fn an_export_gives_back_its_records_and_keys() {
    let line = |data| {
        format!(r#"{{"shard":"s","sequenceNumber":"1","time":"t","partitionKey":" k",{data}}}"#)
    };
    let json = line(r#""data":"a\nb""#) + "\n" + &line(r#""dataBase64":"/w==""#);
    assert_eq!(read("-", &json), [r" k=a\nb", r" k=\xff"]);
    assert_eq!(read("a.jsonl --partition-key p --from-line 2", &json), [r"p=\xff"]);
    assert!(read("- --format json", &json)[0].starts_with("1={"));
    let csv = "\u{feff}time,shard,sequenceNumber,partitionKey,data,dataBase64\r\n\
        t,s,1,'-1,\"''=a\r\nb\nc\",\r\nt,s,2,'k,,'+w==\r\n";
    assert_eq!(read("a.csv", csv), [r"-1=\'=a\r\nb\nc", r"'k=\xfb"]);
}
