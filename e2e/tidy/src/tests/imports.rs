//! Finds circular imports between the files of a crate.
//!
//! A module and its own children may import each other. With any other circle, none of its files
//! can be understood, tested or moved without all the others.

mod parse;

use std::collections::{BTreeMap, BTreeSet};

use parse::File;

/// The module path of a file below the crate's root. The root itself is empty.
pub(super) type Module = Vec<String>;

/// The imports between the files of one crate, without tests.
pub(super) struct Imports(BTreeMap<Module, BTreeSet<Module>>);

impl Imports {
    /// Reads all files that belong to a crate; `read` returns the source of a module.
    pub(super) fn read(read: impl Fn(&[String]) -> Option<String>) -> Imports {
        let mut files = BTreeMap::new();
        let mut open = vec![Module::new()];
        while let Some(module) = open.pop() {
            let Some(text) = read(&module) else { continue };
            let file = File::parse(&text);
            open.extend(file.children.iter().map(|child| below(&module, child)));
            files.insert(module, file);
        }
        let targets = |(module, file): (&Module, &File)| {
            let paths = file.paths.iter();
            let targets = paths.filter_map(|path| resolve(&files, module, path, 0));
            (module.clone(), targets.filter(|target| target != module).collect())
        };
        Imports(files.iter().map(targets).collect())
    }

    /// The largest sets of files that all import each other, directly or through others of the set.
    pub(super) fn circles(&self) -> Vec<BTreeSet<Module>> {
        self.circles_within(self.0.keys().cloned().collect())
    }

    fn circles_within(&self, files: BTreeSet<Module>) -> Vec<BTreeSet<Module>> {
        let reached = files.iter().map(|file| (file, self.reachable(file, &files)));
        let reached: BTreeMap<&Module, BTreeSet<&Module>> = reached.collect();
        let mut circles = Vec::new();
        let mut remaining: BTreeSet<&Module> = files.iter().collect();
        while let Some(file) = remaining.pop_first() {
            let is_mutual = |other: &&&Module| reached[**other].contains(file);
            let circle: BTreeSet<&Module> =
                reached[file].iter().filter(is_mutual).copied().collect();
            remaining.retain(|other| !circle.contains(other));
            if circle.len() < 2 {
                continue;
            }
            let mut circle: BTreeSet<Module> = circle.into_iter().cloned().collect();
            // Without the parent, its children may still have circular imports.
            match parent_of_all(circle.iter()).cloned() {
                Some(parent) => {
                    circle.remove(&parent);
                    circles.extend(self.circles_within(circle));
                }
                None => circles.push(circle),
            }
        }
        circles
    }

    /// The files that a file imports, directly or through other files of the set.
    fn reachable<'a>(&'a self, from: &'a Module, files: &BTreeSet<Module>) -> BTreeSet<&'a Module> {
        let mut reached = BTreeSet::new();
        let mut open = vec![from];
        while let Some(file) = open.pop() {
            let next = self.0[file].iter().filter(|next| files.contains(*next));
            open.extend(next.filter(|next| reached.insert(*next)));
        }
        reached
    }

    /// A shortest path around a circle, as in `a -> b -> a`.
    pub(super) fn shortest(&self, circle: &BTreeSet<Module>) -> String {
        let around = circle.iter().filter_map(|start| self.way_back(start, circle));
        let names = around.min_by_key(Vec::len).unwrap_or_default();
        names.iter().map(|module| module.join("::")).collect::<Vec<_>>().join(" -> ")
    }

    fn way_back(&self, start: &Module, circle: &BTreeSet<Module>) -> Option<Vec<Module>> {
        let mut ways = vec![vec![start.clone()]];
        let mut seen = BTreeSet::new();
        while !ways.is_empty() {
            let mut longer = Vec::new();
            for way in ways {
                for next in self.0[way.last()?].iter().filter(|next| circle.contains(*next)) {
                    let way = [&way[..], std::slice::from_ref(next)].concat();
                    if next == start && parent_of_all(way.iter()).is_none() {
                        return Some(way);
                    }
                    if next != start && seen.insert(next.clone()) {
                        longer.push(way);
                    }
                }
            }
            ways = longer;
        }
        None
    }

    /// The imports of files below one module from files below another, as in `a::b -> c`.
    pub(super) fn between(&self, from: &str, to: &str) -> Vec<String> {
        let is_below =
            |module: &Module, top: &str| module.first().is_some_and(|first| first == top);
        let files = self.0.iter().filter(|(module, _)| is_below(module, from));
        let imports = files.flat_map(|(module, targets)| {
            let targets = targets.iter().filter(|target| is_below(target, to));
            targets.map(|target| format!("{} -> {}", module.join("::"), target.join("::")))
        });
        imports.collect()
    }
}

/// The module that is the parent of all others, if there is one.
fn parent_of_all<'a>(modules: impl Iterator<Item = &'a Module> + Clone) -> Option<&'a Module> {
    let parent = modules.clone().min_by_key(|module| module.len())?;
    modules.clone().all(|module| module.starts_with(parent)).then_some(parent)
}

fn below(module: &[String], child: &str) -> Module {
    [module, &[child.to_owned()]].concat()
}

/// The file that defines the target of a path; `None` for a target in another crate.
fn resolve(
    files: &BTreeMap<Module, File>,
    from: &[String],
    path: &[String],
    depth: usize,
) -> Option<Module> {
    // Re-exports with globs can form a circle.
    const DEPTH_MAX: usize = 8;
    let mut at = from.to_vec();
    let mut rest = path.iter().peekable();
    match path.first()?.as_str() {
        "crate" => at.clear(),
        "super" | "self" => {}
        child if files[from].children.contains(child) => {}
        // A name that the file has imported, such as a module. `use name::name` imports from another crate.
        name => {
            let import = files[from].exports.get(name).filter(|it| it[0] != name)?;
            let whole = [import, &path[1..]].concat();
            return (depth < DEPTH_MAX).then(|| resolve(files, from, &whole, depth + 1))?;
        }
    }
    while let Some(keyword) = rest.next_if(|part| matches!(&***part, "crate" | "self" | "super")) {
        if keyword == "super" {
            at.pop();
        }
    }
    while let Some(child) = rest.next_if(|part| files.contains_key(&below(&at, part))) {
        at.push(child.clone());
    }
    let exported = rest.next().and_then(|name| files.get(&at)?.exports.get(name));
    let exported = exported.filter(|path| depth < DEPTH_MAX && path.as_slice() != [String::new()]);
    exported.and_then(|path| resolve(files, &at, path, depth + 1)).or(Some(at))
}

#[cfg(test)]
mod tests;
