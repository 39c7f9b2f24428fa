//! Generates a page for each kind of resource from its definition in `crds/`.

use std::fs;

use serde_json::Value;

use super::{check_page, root};

#[derive(Default)]
struct Page<'a> {
    text: String,
    /// The fields of each table with its heading. Objects with the same fields share a table.
    tables: Vec<(&'a Value, String)>,
}

impl<'a> Page<'a> {
    /// Writes the table of an object, and then those of the objects in it.
    fn add(&mut self, path: &str, object: &'a Value) {
        self.text += &format!("\n## {path}\n\n| field | type | meaning |\n|---|---|---|\n");
        let mut children = Vec::new();
        for (name, field) in object["properties"].as_object().into_iter().flatten() {
            let mut kind = self.kind(format!("{path}.{name}"), field, &mut children);
            if list(&object["required"]).iter().any(|it| it == name) {
                kind += ", required";
            }
            self.text += &format!("| `{name}` | {kind} | {} |\n", meaning(field));
        }
        children.into_iter().for_each(|(path, child)| self.add(&path, child));
    }

    fn kind(
        &mut self,
        path: String,
        field: &'a Value,
        new: &mut Vec<(String, &'a Value)>,
    ) -> String {
        for (inner, what) in [("items", "list"), ("additionalProperties", "map")] {
            if field[inner].is_object() {
                return format!("{what} of {}", self.kind(path, &field[inner], new));
            }
        }
        if let Some(fields) = field.get("properties") {
            let known = self.tables.iter().find(|(other, _)| *other == fields);
            let heading = known.map(|(_, heading)| heading.clone()).unwrap_or_else(|| {
                self.tables.push((fields, path.clone()));
                new.push((path.clone(), field));
                path
            });
            return format!("[object](#{})", heading.replace('.', "").to_lowercase());
        }
        let values = list(&field["enum"]).iter().filter_map(Value::as_str);
        let values: Vec<String> = values.map(|value| format!("`{value}`")).collect();
        let name = field["type"].as_str().unwrap_or("integer or string");
        match (field["minimum"].as_f64(), field["maximum"].as_f64()) {
            _ if !values.is_empty() => values.join(", "),
            (Some(min), Some(max)) => format!("{name}, {min} to {max}"),
            (Some(min @ 1.0..), None) => format!("{name}, from {min}"),
            _ => name.to_owned(),
        }
    }
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// The description as one line of Markdown.
fn meaning(field: &Value) -> String {
    let words: Vec<&str> = field["description"].as_str().unwrap_or("").split_whitespace().collect();
    let mut parts: Vec<String> = words.join(" ").split('`').map(str::to_owned).collect();
    for prose in parts.iter_mut().step_by(2) {
        *prose = prose.replace('<', "\\<").replace('*', "\\*");
    }
    parts.join("`").replace('|', "\\|")
}

#[test]
fn the_pages_of_resources_are_current() {
    let files = fs::read_dir(root().join("crds")).unwrap().map(|entry| entry.unwrap().path());
    for file in files.filter(|file| file.to_string_lossy().ends_with(".leat.dev.yaml")) {
        let crd: Value = serde_yaml::from_str(&fs::read_to_string(file).unwrap()).unwrap();
        let kind = crd["spec"]["names"]["kind"].as_str().unwrap();
        let schema = &crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
        let text =
            format!("# The fields of {kind}\n\n{}\n", meaning(&schema["properties"]["spec"]));
        let mut page = Page { text, ..Page::default() };
        for part in ["spec", "status"] {
            schema["properties"].get(part).into_iter().for_each(|it| page.add(part, it));
        }
        check_page(&format!("{}.md", kind.to_lowercase()), &page.text);
    }
}
