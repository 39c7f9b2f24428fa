use super::*;

const OWNER: &str = "[default]\naws_access_key_id = AKID\naws_secret_access_key=se=c:ret\n";
const PARTNER: &str = "[partner]\naws_access_key_id = AK2\naws_secret_access_key = s2\n";

/// Each key with its secret, token and user, then the warnings; or the error.
fn parsed(text: &str) -> String {
    let CredentialsFile { store, warnings } = match CredentialsFile::parse(text) {
        Ok(file) => file,
        Err(error) => return error.to_string(),
    };
    let describe = |(id, Credential { secret_key, session_token, user, .. }): (String, _)| {
        let (token, account) =
            (session_token.unwrap_or_default(), user.account.unwrap_or_default());
        format!("{id}/{secret_key}/{token} {account}:{}", user.name)
    };
    let mut keys: Vec<String> = store.by_access_key.into_iter().map(describe).collect();
    keys.sort();
    [keys, warnings].concat().join(" | ")
}

#[track_caller]
fn check(text: &str, want: &str) {
    assert_eq!(parsed(text), want, "{text:?}");
}

#[track_caller]
fn check_start(text: &str, want: &str) {
    let got = parsed(text);
    assert!(got.starts_with(want), "{text:?}: {got}");
}

#[test]
fn every_spelling_that_botocore_reads_keeps_a_partner_in_its_account() {
    let file = format!(
        "# keys\n{OWNER}region = eu-west-1\n\n; theirs\n{PARTNER}aws_account_id = 111122223333\n"
    );
    for text in [
        file.clone(),
        file.replace("aws_account_id", "AWS_ACCOUNT_ID"),
        file.replace("aws_", "Aws_"),
        file.replace(" = ", ": "),
        file.replace(" = ", "\t=\u{a0}"),
        file.replace('\n', "\r\n"),
        file.replace('\n', "\r"),
        file.replace("\naws", "\n  aws"),
        file.replace("[partner]", "[partner] # since May"),
        format!("\u{feff}{file}"),
        format!("{file}aws_account_id = 111122223333"),
        format!("{file}{}", OWNER.replace("default", "again")),
    ] {
        check(&text, "AK2/s2/ 111122223333:partner | AKID/se=c:ret/ :default");
    }
}

#[test]
fn profiles_inherit_defaults_and_tokens_have_two_names() {
    let defaults = "[DEFAULT]\naws_account_id = 111122223333\n";
    check(&format!("{PARTNER}{defaults}"), "AK2/s2/ 111122223333:partner");
    check(&OWNER.replace("default", "DEFAULT"), "AKID/se=c:ret/ :DEFAULT");
    check(&format!("{PARTNER}aws_session_token = t"), "AK2/s2/t :partner");
    check(&format!("{PARTNER}aws_security_token = u\naws_session_token = t"), "AK2/s2/u :partner");
}

#[test]
fn a_mistake_in_the_account_is_refused() {
    for value in ["", "12", "\"111122223333\"", "111122223333 # theirs", "1111-2222-3333"] {
        let want = "line 4: profile \"partner\": aws_account_id is twelve digits";
        check_start(&format!("{PARTNER}aws_account_id = {value}"), want);
    }
    for setting in [
        "aws_acount_id = 111122223333",
        "aws_acount_id = \"1111-2222-3333\" # theirs",
        "aws-account-id = theirs",
        "account: 12",
        "aws_account_id\u{200b} = 111122223333",
        "export AWS_ACCOUNT_ID=111122223333",
    ] {
        let want = "line 4: profile \"partner\" would have the owner's rights";
        check_start(&format!("{PARTNER}{setting}"), want);
    }
    let split = format!("{PARTNER}[partner]\naws_account_id = 111122223333");
    check_start(&split, "line 4: profile \"partner\" is also above");
    check_start(&PARTNER.replace("]\n", "] aws_account_id = 111122223333\n"), "line 1: want");
}

#[test]
fn errors_name_the_line_and_the_remedy() {
    check("", "no profile with aws_access_key_id and aws_secret_access_key");
    check("key = value", "line 1: want \"[profile]\" or \"name = value\"");
    check("[a]\r\nnonsense", "line 2: want \"[profile]\" or \"name = value\"");
    check_start(&format!("```ini\n{OWNER}```"), "line 1: this is the fence of a Markdown");
    let no_secret =
        "line 2: profile \"a\" lacks aws_secret_access_key; add \"aws_secret_access_key = ...\"";
    check("\n[a]\naws_access_key_id = x", no_secret);
    check("\n[a]\naws_access_key_id = x\naws_secret_access_key =", no_secret);
    check_start("[a]\naws_secret_access_key = x", "line 1: profile \"a\" lacks aws_access_key_id");
    let without_header = format!("{OWNER}{}", PARTNER.replace("[partner]\n", ""));
    check_start(&without_header, "line 4: aws_access_key_id has another value above");
    let same_key = format!("{OWNER}{}", PARTNER.replace("AK2", "AKID"));
    check_start(&same_key, "line 4: access key AKID has another secret");
    let other_account = OWNER.replace("default]", "b]\naws_account_id = 111122223333");
    check_start(&format!("{OWNER}{other_account}"), "line 4: access key AKID has another");
}

#[test]
fn lines_without_an_effect_are_warned_of() {
    for (more, want) in [
        ("aws_sesion_token = t", "line 4: setting ignored: Leat reads only aws_access_key_id,"),
        ("[sso]\nsso_account_id = 111122223333", "line 5: setting ignored"),
        ("[empty]\nregion = eu-west-1", "line 4: profile ignored: it has no aws_access_key_id"),
    ] {
        check_start(&format!("{PARTNER}{more}"), &format!("AK2/s2/ :partner | {want}"));
    }
    let want =
        "AK2/s2 # new/ :partner | line 3: quotes, spaces and a comment on this line are part";
    check_start(&PARTNER.replace("s2", "s2 # new"), want);
}
