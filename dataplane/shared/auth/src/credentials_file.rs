//! Parses the text of an AWS shared credentials file, as botocore does.
//!
//! A profile without `aws_account_id` has the owner's rights, so a mistake must not pass in silence. What could change the
//! rights of a key is an error, and everything else without an effect is a warning. Messages never quote a value or an
//! unknown name, which can be a part of a secret.

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use crate::credentials::{Credential, CredentialStore};
use crate::ini::{IniLine, ini_lines};
use crate::user::User;

#[cfg(test)]
mod tests;

const ACCESS_KEY: &str = "aws_access_key_id";
const SECRET_KEY: &str = "aws_secret_access_key";
const SESSION_TOKEN: &str = "aws_session_token";
/// An older name of the session token, which botocore prefers.
const SECURITY_TOKEN: &str = "aws_security_token";
const ACCOUNT: &str = "aws_account_id";
const KNOWN: [&str; 5] = [ACCESS_KEY, SECRET_KEY, SESSION_TOKEN, SECURITY_TOKEN, ACCOUNT];
/// The settings for clients that `aws configure` asks for.
const FOR_CLIENTS: [&str; 2] = ["region", "output"];
/// Every profile inherits the settings of the section with this name.
const DEFAULTS: &str = "DEFAULT";

/// The content of a credentials file.
#[derive(Debug)]
pub struct CredentialsFile {
    pub store: CredentialStore,
    /// Messages about lines that have no effect, or not the one that they seem to have.
    pub warnings: Vec<String>,
}

/// An error in a credentials file. Lines count from 1.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CredentialsFileError {
    /// A line that is not a profile, a setting or a comment.
    #[error("line {line}: want \"[profile]\" or \"name = value\"")]
    Syntax { line: usize },
    #[error("line {line}: this is the fence of a Markdown code block; remove the line")]
    Fence { line: usize },
    /// A profile without an access key id or a secret, or with an empty one. An empty secret would let anyone
    /// authenticate.
    #[error("line {line}: profile {profile:?} lacks {missing}; add \"{missing} = ...\"")]
    Incomplete { line: usize, profile: String, missing: &'static str },
    #[error(
        "line {line}: profile {profile:?}: {ACCOUNT} is twelve digits, without quotes or a comment"
    )]
    Account { line: usize, profile: String },
    /// An unknown setting that seems to be meant as the account.
    #[error(
        "line {line}: profile {profile:?} would have the owner's rights, because this setting is not {ACCOUNT}; \
         correct its name, or remove it"
    )]
    MisnamedAccount { line: usize, profile: String },
    /// Two profiles with one name, of which only one has an account.
    #[error(
        "line {line}: profile {profile:?} is also above, with another {ACCOUNT}; merge the two"
    )]
    SplitProfile { line: usize, profile: String },
    #[error("line {line}: {name} has another value above in this profile; keep one of the two")]
    Repeated { line: usize, name: &'static str },
    /// One access key with two secrets, session tokens or accounts.
    #[error(
        "line {line}: access key {access_key} has another secret, token or account above; keep one of the two"
    )]
    Contradictory { line: usize, access_key: String },
    /// A file without access keys.
    #[error("no profile with {ACCESS_KEY} and {SECRET_KEY}")]
    Empty,
}

impl CredentialsFile {
    /// # Errors
    /// See [`CredentialsFileError`].
    pub fn parse(text: &str) -> Result<CredentialsFile, CredentialsFileError> {
        let mut warnings = Vec::new();
        let mut profiles = parse_profiles(text, &mut warnings)?;
        inherit_defaults(&mut profiles);
        let mut accounts = HashMap::new();
        let mut by_access_key = HashMap::new();
        for profile in &profiles {
            let (line, account) = (profile.line, profile.account()?);
            if accounts.insert(profile.name, account).is_some_and(|above| above != account) {
                let profile = profile.name.to_owned();
                return Err(CredentialsFileError::SplitProfile { line, profile });
            }
            let Some((access_key, credential)) = profile.credential(account)? else {
                if profile.name != DEFAULTS {
                    warnings.push(format!("line {line}: profile ignored: it has no {ACCESS_KEY}"));
                }
                continue;
            };
            // Profiles often share an access key and differ only in other settings, such as the region.
            match by_access_key.entry(access_key.to_owned()) {
                Entry::Vacant(vacant) => drop(vacant.insert(credential)),
                Entry::Occupied(above) if accept_the_same(above.get(), &credential) => {}
                Entry::Occupied(above) => {
                    let access_key = above.key().clone();
                    return Err(CredentialsFileError::Contradictory { line, access_key });
                }
            }
        }
        if by_access_key.is_empty() {
            return Err(CredentialsFileError::Empty);
        }
        Ok(CredentialsFile {
            store: CredentialStore { by_access_key, signing_key: None },
            warnings,
        })
    }
}

/// True if both accept the same requests for the same account.
fn accept_the_same(one: &Credential, other: &Credential) -> bool {
    one.secret_key == other.secret_key
        && one.session_token == other.session_token
        && one.user.account == other.user.account
}

#[derive(Clone, Default)]
struct Profile<'a> {
    line: usize,
    name: &'a str,
    /// The line and the value of each known setting.
    settings: HashMap<&'static str, (usize, &'a str)>,
    /// The line of an unknown setting that seems to be meant as the account.
    misnamed_account: Option<usize>,
}

fn parse_profiles<'a>(
    text: &'a str,
    warnings: &mut Vec<String>,
) -> Result<Vec<Profile<'a>>, CredentialsFileError> {
    let mut profiles: Vec<Profile<'a>> = Vec::new();
    for (line, content) in ini_lines(text) {
        let syntax = CredentialsFileError::Syntax { line };
        match content {
            IniLine::Section(name) => profiles.push(Profile { line, name, ..Profile::default() }),
            IniLine::Setting { name, value, .. } => {
                let profile = profiles.last_mut().ok_or(syntax)?;
                warnings.extend(profile.set(line, &name.to_lowercase(), value)?);
            }
            IniLine::Fence => return Err(CredentialsFileError::Fence { line }),
            IniLine::Invalid => return Err(syntax),
        }
    }
    Ok(profiles)
}

fn inherit_defaults(profiles: &mut [Profile<'_>]) {
    let defaults: Vec<_> = profiles.iter().filter(|it| it.name == DEFAULTS).cloned().collect();
    for defaults in defaults {
        for profile in &mut *profiles {
            profile.misnamed_account = profile.misnamed_account.or(defaults.misnamed_account);
            for (name, setting) in &defaults.settings {
                profile.settings.entry(name).or_insert(*setting);
            }
        }
    }
}

impl<'a> Profile<'a> {
    /// Adds a setting, and returns a warning if it needs one.
    fn set(
        &mut self,
        line: usize,
        name: &str,
        value: &'a str,
    ) -> Result<Option<String>, CredentialsFileError> {
        let Some(name) = KNOWN.into_iter().find(|known| *known == name) else {
            if resembles_account(name, value) {
                self.misnamed_account = Some(line);
            }
            let known =
                "aws_access_key_id, aws_secret_access_key, aws_session_token and aws_account_id";
            let warning = format!("line {line}: setting ignored: Leat reads only {known}");
            return Ok((!FOR_CLIENTS.contains(&name)).then_some(warning));
        };
        if self.settings.insert(name, (line, value)).is_some_and(|(_, above)| above != value) {
            return Err(CredentialsFileError::Repeated { line, name });
        }
        let is_literal = value.starts_with(['"', '\'']) || value.contains(char::is_whitespace);
        Ok(is_literal.then(|| {
            format!("line {line}: quotes, spaces and a comment on this line are part of the value of {name}")
        }))
    }

    fn get(&self, name: &str) -> Option<&'a str> {
        self.settings.get(name).map(|(_, value)| *value).filter(|value| !value.is_empty())
    }

    /// `None` for the account of the owner.
    fn account(&self) -> Result<Option<&'a str>, CredentialsFileError> {
        let profile = self.name.to_owned();
        match (self.settings.get(ACCOUNT), self.misnamed_account) {
            (Some((_, account)), _) if is_account(account) => Ok(Some(account)),
            (Some(&(line, _)), _) => Err(CredentialsFileError::Account { line, profile }),
            (None, Some(line)) if self.get(ACCESS_KEY).is_some() => {
                Err(CredentialsFileError::MisnamedAccount { line, profile })
            }
            (None, _) => Ok(None),
        }
    }

    /// Returns the access key with its credential, or `None` for a profile without an access key.
    fn credential(
        &self,
        account: Option<&str>,
    ) -> Result<Option<(&'a str, Credential)>, CredentialsFileError> {
        let (line, profile) = (self.line, self.name.to_owned());
        let missing = match (self.get(ACCESS_KEY), self.get(SECRET_KEY)) {
            (Some(access_key), Some(secret_key)) => {
                let token = self.get(SECURITY_TOKEN).or_else(|| self.get(SESSION_TOKEN));
                let credential = Credential {
                    secret_key: secret_key.to_owned(),
                    session_token: token.map(str::to_owned),
                    user: User {
                        account: account.map(str::to_owned),
                        name: profile,
                        cluster_user: None,
                    },
                    expires: None,
                };
                return Ok(Some((access_key, credential)));
            }
            (None, None) => return Ok(None),
            (None, Some(_)) => ACCESS_KEY,
            (Some(_), None) => SECRET_KEY,
        };
        Err(CredentialsFileError::Incomplete { line, profile, missing })
    }
}

fn is_account(text: &str) -> bool {
    text.len() == 12 && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// True for a name such as `account` or `aws-account-id`, and for a value such as `"1111-2222-3333"`.
fn resembles_account(name: &str, value: &str) -> bool {
    let letters: String = name.chars().filter(char::is_ascii_alphabetic).collect();
    let value = value.split(['#', ';']).next().unwrap_or_default();
    let characters: String = value.chars().filter(char::is_ascii_alphanumeric).collect();
    letters.ends_with("account") || letters.ends_with("accountid") || is_account(&characters)
}
