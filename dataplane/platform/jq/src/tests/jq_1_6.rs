//! Compares the results of programs with those of jq 1.6, which AWS uses and Debian 12 has.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value as Json;

use super::*;

/// Programs, each with an input and the results of jq 1.6. The last line is `error` if the program fails.
const PROGRAMS: &str = include_str!("programs.txt");

/// Programs of jq's own tests with other results, and why.
const DIFFERENT: [(&str, &str); 4] = [
    ("path(.a | map(select(.b == 0)", "the text of an error about paths"),
    ("map(select(.a == 1))[]", "the text of an error about paths"),
    ("def x: reverse; x=10", "the text of an error about paths"),
    ("modulemeta", "there are no modules"),
];
/// The same for inputs.
const DIFFERENT_INPUTS: [(&str, &str); 3] = [
    ("[1,null,Infinity,-Infinity,NaN,-NaN]", "it is not JSON"),
    ("12345678909876543212345", "integers keep all digits"),
    ("10000000000000000000000000000001", "integers keep all digits"),
];

/// The results of a program as JSON, and whether it fails after them.
#[derive(Debug, PartialEq)]
struct Outcome {
    results: Vec<Json>,
    has_failed: bool,
}

/// Parses JSON with the precision of floats. Other text stays as it is.
fn from_json(text: &str) -> Json {
    fn round(json: Json) -> Json {
        match json {
            Json::Number(number) => number.as_f64().map_or(Json::Null, |it| Json::from(it + 0.0)),
            Json::Array(items) => items.into_iter().map(round).collect(),
            Json::Object(fields) => {
                fields.into_iter().map(|(name, it)| (name, round(it))).collect()
            }
            it => it,
        }
    }
    round(serde_json::from_str(text).unwrap_or_else(|_| Json::from(text)))
}

fn ours(program: &str, input: &str) -> Result<Outcome, String> {
    let program = Program::new(program)?;
    let mut results = Vec::new();
    let run = || {
        program.run(input.as_bytes(), ARRIVAL, |value| {
            let mut out = Out::new(1 << 20);
            super::super::json::write_json(&value, &mut out, 0)?;
            results.push(from_json(&String::from_utf8_lossy(&out.into_bytes())));
            Ok(())
        })
    };
    let has_failed = on_deep_stack(run).unwrap().is_err();
    Ok(Outcome { results, has_failed })
}

/// Runs jq. Returns `None` if it refuses the program.
fn theirs(program: &str, input: &str) -> Option<Outcome> {
    let mut command = Command::new("jq");
    command.args(["-c", program]).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut jq = command.stderr(Stdio::null()).spawn().unwrap();
    // If jq refuses the program, it ends without reading its input.
    let _ = std::io::Write::write_all(&mut jq.stdin.take().unwrap(), input.as_bytes());
    let output = jq.wait_with_output().unwrap();
    let results = String::from_utf8_lossy(&output.stdout).lines().map(from_json).collect();
    let has_failed = match output.status.code() {
        Some(0) => false,
        Some(5) => true,
        _ => return None,
    };
    Some(Outcome { results, has_failed })
}

/// Fails with all differences.
fn compare<'a>(cases: impl Iterator<Item = (&'a str, &'a str, Outcome)>) -> usize {
    let (mut count, mut wrong) = (0, String::new());
    for (program, input, expected) in cases {
        count += 1;
        let found = ours(program, input);
        if found.as_ref() != Ok(&expected) {
            wrong += &format!("{program}\n  {input}\n  jq   {expected:?}\n  ours {found:?}\n");
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
    count
}

#[test]
fn results_are_those_of_jq_1_6() {
    let cases = PROGRAMS.split("\n\n").map(|group| {
        let mut lines = group.lines();
        let (program, input) = (lines.next().unwrap(), lines.next().unwrap());
        let mut results: Vec<&str> = lines.collect();
        let has_failed = results.pop_if(|last| *last == "error").is_some();
        let results = results.into_iter().map(from_json).collect();
        (program, input, Outcome { results, has_failed })
    });
    assert!(300 < compare(cases));
}

/// Runs jq's own tests, whose programs are outside of the repository.
#[test]
#[ignore = "needs jq 1.6 and its test files; e2e/test.sh checks for both"]
fn results_of_other_programs_are_those_of_the_installed_jq() {
    assert_eq!(Command::new("jq").arg("--version").output().unwrap().stdout, b"jq-1.6\n");
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../../shared/cases/jq");
    let [first, second] =
        ["jq.test", "man.test"].map(|name| fs::read_to_string(folder.join(name)).unwrap());
    let groups = first.split("\n\n").chain(second.split("\n\n"));
    let cases = groups.filter(|group| !group.contains("%%FAIL")).filter_map(|group| {
        let mut lines = group.lines().filter(|line| !line.starts_with('#') && !line.is_empty());
        let (program, input) = (lines.next()?, lines.next()?);
        let is_different = DIFFERENT.iter().any(|it| program.contains(it.0))
            || DIFFERENT_INPUTS.iter().any(|it| input == it.0);
        let expected = if is_different { None } else { theirs(program, input) };
        Some((program, input, expected?))
    });
    assert!(500 < compare(cases));
}
