//! Declares the shapes of AWS's service models with their constraints.
//!
//! AWS often has three shapes for a thing: its configuration, its update and its description. They differ only in the
//! required members and in a few names, so one declaration covers all three.

mod text;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use crate::error::ApiError;
use crate::validate::{MapPart, Violations};

pub use crate::shapes;
pub use text::TextRule;

/// The violations of the model found so far, and the kind of request that is checked.
#[derive(Default)]
pub struct Checks {
    pub violations: Violations,
    /// True for updates, in which some members have other names.
    is_update: bool,
    /// True when the request must have all members that creating a destination requires.
    is_create: bool,
}

/// The requests in which a member is required.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Required {
    /// In every request.
    Always,
    /// In requests that create a destination, or replace one of another kind.
    OnCreate,
    /// The member is optional.
    Never,
}

impl Checks {
    /// Checks for a request that creates a destination.
    #[must_use]
    pub fn of_configuration() -> Checks {
        Checks { violations: Violations::new(), is_update: false, is_create: true }
    }

    /// Checks for an update. `is_create` is true when the destination in the request replaces the current one.
    #[must_use]
    pub fn of_update(is_create: bool) -> Checks {
        Checks { violations: Violations::new(), is_update: true, is_create }
    }

    /// Returns one error with all violations, if there are any.
    ///
    /// # Errors
    /// `ValidationException`.
    pub fn finish(self) -> Result<(), ApiError> {
        self.violations.finish()
    }

    /// The name of a member in this kind of request.
    #[must_use]
    pub fn name<'a>(&self, name: &'a str, in_update: Option<&'a str>) -> &'a str {
        in_update.filter(|_| self.is_update).unwrap_or(name)
    }

    /// Checks that a member is present if this kind of request requires it.
    pub fn require(&mut self, required: Required, path: &str, is_present: bool) {
        let is_required = match required {
            Required::Always => true,
            Required::OnCreate => self.is_create,
            Required::Never => false,
        };
        if is_required {
            self.violations.required(path, is_present.then_some(()));
        }
    }
}

/// The path of a member in AWS's error messages.
#[must_use]
pub fn member(path: &str, name: &str) -> String {
    let (first, rest) = name.split_at(1);
    let dot = if path.is_empty() { "" } else { "." };
    format!("{path}{dot}{}{rest}", first.to_ascii_lowercase())
}

/// A structure whose members have constraints.
pub trait Shape {
    fn check(&self, checks: &mut Checks, path: &str);
}

impl<T: Shape + ?Sized> Shape for Box<T> {
    fn check(&self, checks: &mut Checks, path: &str) {
        (**self).check(checks, path);
    }
}

/// A constraint of the model on the value of a member.
pub trait Rule<T> {
    fn check(&self, checks: &mut Checks, path: &str, value: &T);
}

impl<T, R: Rule<T>> Rule<T> for &R {
    fn check(&self, checks: &mut Checks, path: &str, value: &T) {
        (**self).check(checks, path, value);
    }
}

/// Accepts every value.
pub struct Anything;

impl<T> Rule<T> for Anything {
    fn check(&self, _: &mut Checks, _: &str, _: &T) {}
}

/// Applies the constraints of a nested shape.
pub struct Nested;

impl<T: Shape> Rule<T> for Nested {
    fn check(&self, checks: &mut Checks, path: &str, value: &T) {
        value.check(checks, path);
    }
}

/// Like [`Nested`], but always requires the members that a configuration requires, even in an update.
pub struct NestedOnCreate;

impl<T: Shape> Rule<T> for NestedOnCreate {
    fn check(&self, checks: &mut Checks, path: &str, value: &T) {
        let is_create = std::mem::replace(&mut checks.is_create, true);
        value.check(checks, path);
        checks.is_create = is_create;
    }
}

/// Accepts numbers in a range.
pub struct Within<N>(pub RangeInclusive<N>);

impl<N: Copy + PartialOrd + std::fmt::Display> Rule<N> for Within<N> {
    fn check(&self, checks: &mut Checks, path: &str, value: &N) {
        checks.violations.range(path, Some(*value), self.0.clone());
    }
}

/// Accepts numbers from `least` on.
#[must_use]
pub const fn at_least(least: i64) -> Within<i64> {
    Within(least..=i32::MAX as i64)
}

/// Accepts the values of an AWS enum.
pub struct OneOf(pub &'static [&'static str]);

impl Rule<String> for OneOf {
    fn check(&self, checks: &mut Checks, path: &str, value: &String) {
        let set: Vec<(&str, ())> = self.0.iter().map(|name| (*name, ())).collect();
        checks.violations.one_of(path, Some(value), &set);
    }
}

/// Applies a rule to each item of a list.
pub struct Each<R>(pub R);

impl<T, R: Rule<T>> Rule<Vec<T>> for Each<R> {
    fn check(&self, checks: &mut Checks, path: &str, items: &Vec<T>) {
        for (at, item) in items.iter().enumerate() {
            self.0.check(checks, &format!("{path}.{}.member", at + 1), item);
        }
    }
}

/// Limits the number of items of a list, and applies a rule to each.
pub struct Counted<R>(pub RangeInclusive<usize>, pub R);

impl<T, R: Rule<T>> Rule<Vec<T>> for Counted<R> {
    fn check(&self, checks: &mut Checks, path: &str, items: &Vec<T>) {
        checks.violations.list_length(path, items.len(), self.0.clone());
        for (at, item) in items.iter().take(*self.0.end()).enumerate() {
            self.1.check(checks, &format!("{path}.{}.member", at + 1), item);
        }
    }
}

/// Limits the lengths of the keys and values of a map.
pub struct Mapping(pub RangeInclusive<usize>);

impl Rule<BTreeMap<String, String>> for Mapping {
    fn check(&self, checks: &mut Checks, path: &str, map: &BTreeMap<String, String>) {
        let violations = &mut checks.violations;
        violations.map_lengths(path, MapPart::Keys, map.keys(), self.0.clone());
        violations.map_lengths(path, MapPart::Values, map.values(), self.0.clone());
    }
}

/// Declares shapes: `Member / "name in updates" / "name in descriptions": Type, Required, Rule;`.
#[macro_export]
macro_rules! shapes {
    ($(
        $(#[$meta:meta])*
        $name:ident {
            $(
                $(#[$member_meta:meta])*
                $member:ident $(/ $update:literal / $described:literal)?: $type:ty, $required:ident, $rule:expr;
            )*
        }
    )*) => {$(
        $(#[$meta])*
        #[expect(non_snake_case, reason = "the names are AWS's")]
        #[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
        #[serde(default)]
        pub(crate) struct $name {
            $(
                $(#[$member_meta])*
                $(#[serde(alias = $update, rename(serialize = $described))])?
                #[serde(skip_serializing_if = "Option::is_none")]
                pub(crate) $member: Option<$type>,
            )*
        }

        impl $crate::shapes::Shape for $name {
            fn check(&self, checks: &mut $crate::shapes::Checks, path: &str) {
                use $crate::shapes::{Required, Rule, member};
                $({
                    let in_update: &[&str] = &[$($update)?];
                    let name = checks.name(stringify!($member), in_update.first().copied());
                    let path = member(path, name);
                    checks.require(Required::$required, &path, self.$member.is_some());
                    if let Some(value) = &self.$member {
                        Rule::<$type>::check(&$rule, checks, &path, value);
                    }
                })*
            }
        }
    )*};
}
