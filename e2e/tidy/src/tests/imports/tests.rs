use super::*;

/// Checks the circular imports of these files, given as `(module, source)`.
fn check(sources: &[(&str, &str)], want: &[&str]) {
    let sources: BTreeMap<&str, &str> = sources.iter().copied().collect();
    let imports = Imports::read(|module| Some((*sources.get(&*module.join("::"))?).to_owned()));
    assert_eq!(imports.0.len(), sources.len(), "each file is declared as a module");
    let circles = imports.circles();
    let found: Vec<String> = circles.iter().map(|circle| imports.shortest(circle)).collect();
    assert_eq!(found, want);
}

#[test]
fn files_that_import_each_other_are_a_circle() {
    check(
        &[("", "mod a; mod b;"), ("a", "use crate::b::B;"), ("b", "use crate::a::A;")],
        &["a -> b -> a"],
    );
    check(&[("", "mod a; mod b;"), ("a", "use crate::b::B;"), ("b", "struct B;")], &[]);
}

#[test]
fn the_shortest_path_around_a_circle_is_reported() {
    let a = "use crate::{b::B, c::{self, C}};";
    check(
        &[
            ("", "mod a; mod b; mod c;"),
            ("a", a),
            ("b", "use crate::c::C;"),
            ("c", "fn f() { crate::a::f() }"),
        ],
        &["a -> c -> a"],
    );
}

#[test]
fn a_module_and_its_children_may_use_each_other() {
    let a = "mod b; mod c; pub use b::B; use c::C; pub struct A;";
    check(
        &[("", "mod a;"), ("a", a), ("a::b", "use super::{A, C};"), ("a::c", "use super::A;")],
        &[],
    );
    let b = "use super::c::C;";
    check(
        &[("", "mod a;"), ("a", a), ("a::b", b), ("a::c", "use crate::a::B;")],
        &["a::b -> a::c -> a::b"],
    );
}

#[test]
fn a_circle_through_the_child_of_another_module_is_found() {
    let a = "mod b; use crate::c::C; pub struct A;";
    let c = "use crate::a::b::B;";
    check(
        &[("", "mod a; mod c;"), ("a", a), ("a::b", "use super::A;"), ("c", c)],
        &["a -> c -> a::b -> a"],
    );
}

#[test]
fn a_path_from_an_imported_module_counts_for_its_last_file() {
    let a = "use crate::b; fn f() { b::c::f() }";
    check(
        &[("", "mod a; mod b;"), ("a", a), ("b", "pub mod c;"), ("b::c", "use crate::a::A;")],
        &["a -> b::c -> a"],
    );
}

#[test]
fn an_imported_re_export_counts_for_the_defining_file() {
    let root = "mod a; mod b; mod c; pub use b::B as Renamed; pub use a::A;";
    check(
        &[("", root), ("a", "use crate::Renamed;"), ("b", "use crate::c::C;"), ("c", "struct C;")],
        &[],
    );
    check(
        &[("", root), ("a", "use crate::Renamed;"), ("b", "use crate::A;"), ("c", "")],
        &["a -> b -> a"],
    );
}

#[test]
fn macros_count_but_tests_comments_and_other_crates_do_not() {
    let a = "fn f() { log!(\"{}\", crate::b::f()) }";
    check(&[("", "mod a; mod b;"), ("a", a), ("b", "use crate::a::A;")], &["a -> b -> a"]);
    let b = "//! See [`crate::a::f`].\n use a::f; use std::a::b; #[cfg(test)] use crate::a::g;
        #[cfg(test)] mod tests { use crate::a::f; } pub(crate) fn f() {}";
    check(&[("", "mod a; mod b;"), ("a", a), ("b", b)], &[]);
}

#[test]
fn imports_between_two_modules_are_listed() {
    let sources = [("", "mod a; mod b;"), ("a", "mod c;"), ("a::c", "use crate::b::B;"), ("b", "")];
    let sources = BTreeMap::from(sources);
    let imports = Imports::read(|module| Some((*sources.get(&*module.join("::"))?).to_owned()));
    assert_eq!(imports.between("a", "b"), ["a::c -> b"]);
    assert_eq!(imports.between("b", "a"), [""; 0]);
}
