use proptest::prelude::*;

use super::*;

fn skip(text: &str) -> Result<usize, SyntaxError> {
    let mut scanner = Scanner::new(text);
    scanner.skip(&mut String::new())?;
    let end = scanner.position();
    match scanner.peek() {
        None => Ok(end),
        Some(_) => Err(scanner.error("expected the end")),
    }
}

fn check_string(text: &str, want: &str) {
    let mut scratch = String::new();
    let found = match Scanner::new(text).string(&mut scratch) {
        Ok(found) => found.to_owned(),
        Err(error) => format!("{} at {}", error.what, error.position),
    };
    assert_eq!(found, want, "{text}");
}

#[test]
fn escapes_in_strings_are_decoded() {
    check_string(r#""""#, "");
    check_string(r#" "plain and longer than eight bytes, größer" "#, {
        "plain and longer than eight bytes, größer"
    });
    check_string(r#""a\"b\\c\/d\b\f\n\r\t""#, "a\"b\\c/d\u{8}\u{c}\n\r\t");
    check_string(r#""\u00e9\u20AC\ud83d\ude00!""#, "é€😀!");
    check_string(r#""\ud83d""#, "wrong \\u escape in a string at 1");
    check_string(r#""\ude00\ude00""#, "wrong \\u escape in a string at 1");
    check_string(r#""\ud83d\u0041""#, "wrong \\u escape in a string at 1");
    check_string(r#""\u00e""#, "wrong \\u escape in a string at 1");
    check_string(r#""\x""#, "unknown escape in a string at 1");
    check_string("\"abc", "unfinished string at 4");
    check_string("\"abcdefgh\\", "unknown escape in a string at 9");
    check_string("\"a\u{1}\"", "control character in a string at 2");
    check_string("\"abcdefghij\n\"", "control character in a string at 11");
    check_string("1", "expected a string at 0");
}

#[test]
fn common_numbers_are_read_in_one_pass() {
    let double = |text: &str| Scanner::new(text).take_double();
    assert_eq!(double("84.74,"), Some(84.74));
    assert_eq!(double("0.00000000000000001"), Some(1e-17));
    assert!(double("-0").is_some_and(|zero| zero == 0.0 && zero.is_sign_negative()));
    assert_eq!(double("9007199254740993"), None);
    let integer = |text: &str| Scanner::new(text).take_integer::<i8>();
    assert_eq!((integer("-128}"), integer("127"), integer("0 ")), (Some(-128), Some(127), Some(0)));
    for text in ["128", "1.0", "1e1", "01", "-", ""] {
        assert_eq!(integer(text), None, "{text}");
    }
}

#[test]
fn a_text_is_taken_only_if_each_byte_is_next() {
    for length in 1..40 {
        let text = "a".repeat(length);
        assert!(Scanner::new(&text).take_text(text.as_bytes()));
        assert!(!Scanner::new(&text[1..]).take_text(text.as_bytes()));
        for place in 0..length {
            let mut other = text.clone().into_bytes();
            other[place] = b'b';
            assert!(!Scanner::new(&text).take_text(&other), "byte {place} of {length}");
        }
    }
}

#[test]
fn the_depth_of_nesting_is_limited() {
    assert!(skip(&("[".repeat(128) + &"]".repeat(128))).is_ok());
    let error = skip(&"[".repeat(100_000)).unwrap_err();
    assert_eq!(error, SyntaxError { position: 128, what: "nested deeper than 128 levels" });
    assert!(skip(&format!("[{}]", vec!["[]"; 1000].join(","))).is_ok());
}

#[test]
fn the_first_special_byte_of_a_word_is_found() {
    for special in (0..0x20).chain(*b"\"\\") {
        for place in 0..8 {
            for other in [b' ', b'!', b'#', b'a', 0x7f, 0x80, 0xa2, 0xdc, 0xff] {
                let mut word = [other; 8];
                word[place] = special;
                let found = special_bytes(u64::from_le_bytes(word)).trailing_zeros() / 8;
                assert_eq!(found as usize, place, "{special} among {other}");
            }
        }
    }
    assert_eq!(special_bytes(u64::from_le_bytes(*b"abc!#\x7f\xff\x80")), 0);
}

/// Texts that are valid or almost valid JSON.
fn json_like() -> impl Strategy<Value = String> {
    let parts = prop_oneof![
        Just("{"),
        Just("}"),
        Just("["),
        Just("]"),
        Just(","),
        Just(":"),
        Just("\""),
        Just("a"),
        Just("\\"),
        Just("\\u00e9"),
        Just("\\n"),
        Just("1"),
        Just("0"),
        Just("-"),
        Just("."),
        Just("e5"),
        Just("true"),
        Just("false"),
        Just("null"),
        Just(" "),
        Just("\n"),
        Just("\"k\":"),
        Just("\"v\""),
        Just("[1,2]"),
        Just("{\"k\":1}"),
        Just("é"),
    ];
    proptest::collection::vec(parts, 0..16).prop_map(|parts| parts.concat())
}

proptest! {
    #[test]
    fn validation_agrees_with_serde_json(text in json_like()) {
        let ours = skip(&text).is_ok();
        let theirs = serde_json::from_str::<serde::de::IgnoredAny>(&text).is_ok();
        prop_assert_eq!(ours, theirs, "{}", text);
    }

    #[test]
    fn numbers_are_the_same_in_one_pass(text in "-?[0-9]{0,20}(\\.[0-9]{0,12})?(e-?[0-9])?[,.} ]?") {
        let (mut scratch, mut scanner) = (String::new(), Scanner::new(&text));
        let number = scanner.scalar(&mut scratch).ok().and_then(|scalar| match scalar {
            Scalar::Number(number) => Some(number),
            _ => None,
        });
        let end = scanner.position();
        let mut integers = Scanner::new(&text);
        match integers.take_integer::<i64>() {
            Some(value) => {
                prop_assert_eq!(number.and_then(|number| number.parse().ok()), Some(value));
                prop_assert_eq!(integers.position(), end);
            }
            None => prop_assert_eq!(integers.position(), 0),
        }
        let mut doubles = Scanner::new(&text);
        match doubles.take_double() {
            Some(value) => {
                let want = number.and_then(|number| number.parse::<f64>().ok());
                prop_assert_eq!(want.map(f64::to_bits), Some(value.to_bits()));
                prop_assert_eq!(doubles.position(), end);
            }
            None => prop_assert_eq!(doubles.position(), 0),
        }
    }

    #[test]
    fn strings_are_the_same_in_one_pass(text in "\"([ -~é\n]|\\\\n){0,40}\"[ -~]{0,20}") {
        let (mut scratch, mut scanner) = (String::new(), Scanner::new(&text));
        let string = scanner.string(&mut scratch).ok();
        let mut plain = Scanner::new(&text);
        let mut out = b"earlier".to_vec();
        if plain.take_plain_string(&mut out) {
            prop_assert_eq!(string.map(str::as_bytes), Some(&out[7..]));
            prop_assert_eq!(plain.position(), scanner.position());
        } else {
            prop_assert!(string.is_none() || text.contains('\\'));
            prop_assert_eq!((plain.position(), &out[..]), (0, &b"earlier"[..]));
        }
    }

    #[test]
    fn strings_agree_with_serde_json(
        text in "\"(\\\\u[0-9a-f]{4}|\\\\[bnrt\"/]|[ -~]|é|😀){0,20}\"",
    ) {
        let mut scratch = String::new();
        let mut scanner = Scanner::new(&text);
        let ours = scanner.string(&mut scratch).ok().map(str::to_owned);
        let ours = ours.filter(|_| scanner.position() == text.len());
        prop_assert_eq!(ours, serde_json::from_str::<String>(&text).ok());
    }
}

#[test]
fn the_first_special_byte_is_found_at_each_position() {
    let plain: Vec<u8> = (b' '..=u8::MAX).filter(|byte| !b"\"\\".contains(byte)).collect();
    for length in 0..plain.len() {
        assert_eq!(plain_length(&plain[..length]), length);
        for special in [b'"', b'\\', 0, 0x1f] {
            assert_eq!(plain_length(&[&plain[..length], &[special], &plain].concat()), length);
        }
    }
}
