//! YAML files with resources, in the format of `kubectl apply -f`.

use std::borrow::Cow;

use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube_core::ObjectMeta;
use resources::API_VERSION;
use serde::{Deserialize, Serialize};
use serde_yaml::Value;

use crate::validate::{self, SpecError};
use document::{Document, Fault, documents};

mod document;
mod encoding;
mod pasted;

/// The maximum size of a file, in bytes.
const BYTES_MAX: usize = 1 << 20;
/// More errors would hide the first ones.
const ERRORS_MAX: usize = 20;

/// An error in a manifest file. Lines count from 1 at the start of the file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ManifestError {
    /// The file exceeds the maximum size.
    #[error("the file has {0} bytes; a manifest has at most {BYTES_MAX}")]
    TooLarge(usize),
    /// The file is not in UTF-8 or in marked UTF-16.
    #[error("{0}")]
    Encoding(String),
    /// The file is not valid YAML.
    #[error("line {line}: {what}")]
    Syntax { line: usize, what: String },
    /// The document does not match the schema of the resource.
    #[error("line {line}: {resource}: {what}")]
    Malformed {
        line: usize,
        /// Kind and name, as in `stream/clicks`.
        resource: String,
        /// The field and its error.
        what: String,
    },
    /// The document is a resource of an unsupported API version or kind.
    #[error(
        "line {line}: {api_version} {kind} is not supported by this version; supported: \
         {API_VERSION} {}, and v1 Secret and ConfigMap",
        KINDS.join(", ")
    )]
    Unknown { line: usize, api_version: String, kind: String },
}

impl ManifestError {
    fn line(&self) -> Option<usize> {
        match self {
            ManifestError::TooLarge(_) | ManifestError::Encoding(_) => None,
            ManifestError::Syntax { line, .. }
            | ManifestError::Malformed { line, .. }
            | ManifestError::Unknown { line, .. } => Some(*line),
        }
    }
}

/// Defines [`Manifest`] for these kinds, each with the function that validates it.
macro_rules! manifests {
    ($($kind:ident: $validate:path,)*) => {
        const KINDS: &[&str] = &[$(stringify!($kind)),*];

        /// A resource in a manifest file.
        #[derive(Clone, Debug, Serialize)]
        #[serde(untagged)]
        pub enum Manifest {
            $($kind(Box<resources::$kind>),)*
            /// Credentials and keys that other resources refer to.
            Secret(Box<Secret>),
            /// Files that other resources refer to, such as reference tables.
            ConfigMap(Box<ConfigMap>),
        }

        impl Manifest {
            /// `None` for an unknown kind.
            fn read(document: &Document, of: &TypeMeta) -> Option<Result<Manifest, Fault>> {
                Some(match (of.api_version.as_str(), of.kind.as_str()) {
                    $((API_VERSION, stringify!($kind)) => document.read().map(Manifest::$kind),)*
                    ("v1", "Secret") => document.read().map(Manifest::Secret),
                    ("v1", "ConfigMap") => document.read().map(Manifest::ConfigMap),
                    _ => return None,
                })
            }

            fn kind_and_metadata(&self) -> (&'static str, &ObjectMeta) {
                match self {
                    $(Manifest::$kind(resource) => (stringify!($kind), &resource.metadata),)*
                    Manifest::Secret(secret) => ("Secret", &secret.metadata),
                    Manifest::ConfigMap(config_map) => ("ConfigMap", &config_map.metadata),
                }
            }

            /// Validates the resource.
            ///
            /// # Errors
            /// All errors in the resource.
            pub fn validate(&self) -> Result<(), Vec<SpecError>> {
                match self {
                    $(Manifest::$kind(resource) => {
                        $validate(&**resource)?;
                        validate::validate_tags(&resource.spec)
                    })*
                    Manifest::Secret(_) | Manifest::ConfigMap(_) => Ok(()),
                }
            }
        }
    };
}

manifests! {
    Stream: validate::validate_stream_and_schema,
    DeliveryStream: validate::validate_delivery_stream,
    AnalyticsApp: validate::validate_analytics_app,
    AnalyticsSnapshot: validate::validate_analytics_snapshot,
    VideoStream: validate::validate_video_stream,
    SignalingChannel: validate::validate_by_schema,
    LeaseTable: validate::validate_lease_table,
    FaceCollection: validate::validate_face_collection,
}

impl Manifest {
    /// Decodes a file for [`parse_manifests`]: UTF-8, or UTF-16 with a byte-order mark.
    ///
    /// # Errors
    /// The file has another encoding.
    pub fn decode(file: &[u8]) -> Result<Cow<'_, str>, ManifestError> {
        encoding::decode(file).map_err(ManifestError::Encoding)
    }

    /// Returns the line of a field, as in `spec.detectors[0].name`, or of the innermost field around it that is set.
    /// `number` is the position of the resource in the result of [`parse_manifests`] for the same file.
    #[must_use]
    pub fn line_of(yaml: &str, number: usize, field: &str) -> Option<usize> {
        Some(documents(yaml).map_while(Result::ok).nth(number)?.line_of(field))
    }

    /// The fields that name a directory or a file of the server, with their paths.
    #[must_use]
    pub fn directories(&self) -> Vec<(String, &str)> {
        let mut found = Vec::new();
        match self {
            Manifest::Stream(stream) => {
                let tiered = stream.spec.tiered_storage.iter().flat_map(|it| &it.directory);
                found.extend(tiered.map(|it| ("tieredStorage".to_owned(), &it.path)));
            }
            Manifest::DeliveryStream(stream) => {
                let backup = stream.spec.backup.as_ref().and_then(|it| it.directory.as_ref());
                let destination = stream.spec.destination.directory.as_ref();
                found.extend(destination.map(|it| ("destination".to_owned(), &it.path)));
                found.extend(backup.map(|it| ("backup".to_owned(), &it.path)));
            }
            Manifest::AnalyticsApp(app) => {
                let sources = app.spec.sql.iter().flat_map(|it| &it.reference_data_sources);
                found.extend(sources.flatten().enumerate().filter_map(|(at, source)| {
                    let field = format!("sql.referenceDataSources[{at}]");
                    Some((field, &source.directory.as_ref()?.path))
                }));
            }
            Manifest::VideoStream(stream) => {
                let images = stream.spec.image_generation.iter().flat_map(|it| &it.directory);
                found.extend(images.map(|it| ("imageGeneration".to_owned(), &it.path)));
                let warm = stream.spec.warm_storage.iter().flat_map(|it| &it.directory);
                found.extend(warm.map(|it| ("warmStorage".to_owned(), &it.path)));
            }
            _ => {}
        }
        let found = found.into_iter().map(|(field, path)| (format!("{field}.directory"), path));
        let detectors = match self {
            Manifest::VideoStream(stream) => stream.spec.detectors.as_deref().unwrap_or_default(),
            _ => &[],
        };
        let models = detectors.iter().enumerate().filter_map(|(at, detector)| {
            Some((format!("detectors[{at}].model"), detector.model.as_ref()?.path.as_ref()?))
        });
        let face_models = match self {
            Manifest::FaceCollection(it) => {
                vec![("detection", &it.spec.detection), ("recognition", &it.spec.recognition)]
            }
            _ => Vec::new(),
        };
        let face_models = face_models
            .into_iter()
            .filter_map(|(field, model)| Some((field.to_owned(), model.as_ref()?.path.as_ref()?)));
        found
            .chain(models)
            .chain(face_models)
            .map(|(field, path)| (format!("spec.{field}.path"), &**path))
            .collect()
    }

    /// The kind in lower case, as `kubectl` writes it before a name.
    #[must_use]
    pub fn kind(&self) -> String {
        self.kind_and_metadata().0.to_lowercase()
    }

    /// The name of the resource; empty if it has none.
    #[must_use]
    pub fn name(&self) -> &str {
        self.kind_and_metadata().1.name.as_deref().unwrap_or_default()
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", expecting = "a resource with apiVersion and kind")]
struct TypeMeta {
    api_version: String,
    kind: String,
}

/// Parses a file with one or more YAML documents. Empty documents are skipped.
///
/// # Errors
/// The errors of all documents, up to the first syntax error, and at most [`ERRORS_MAX`].
pub fn parse_manifests(yaml: &str) -> Result<Vec<Manifest>, Vec<ManifestError>> {
    if BYTES_MAX < yaml.len() {
        return Err(vec![ManifestError::TooLarge(yaml.len())]);
    }
    let mut manifests = Vec::new();
    let mut errors = Vec::new();
    for document in documents(yaml) {
        if ERRORS_MAX <= errors.len() {
            break;
        }
        let document =
            document.and_then(|it| pasted::misplaced_key(yaml, &it.value).map_or(Ok(it), Err));
        match document {
            Ok(document) => match parse_document(&document) {
                Ok(manifest) => manifests.push(manifest),
                Err(error) => errors.push(error),
            },
            Err(Fault { line, what }) => {
                errors.push(ManifestError::Syntax { line, what });
                break;
            }
        }
    }
    let Some(first) = errors.first() else { return Ok(manifests) };
    if let Some(Fault { line, what }) = first.line().and_then(|line| pasted::cause(yaml, line)) {
        errors.insert(0, ManifestError::Syntax { line, what });
        errors.dedup();
    }
    Err(errors)
}

fn parse_document(document: &Document) -> Result<Manifest, ManifestError> {
    let malformed = |Fault { line, what }| {
        let resource = resource(&document.value);
        ManifestError::Malformed { line, resource, what }
    };
    let type_meta = document.read().map_err(malformed)?;
    let Some(manifest) = Manifest::read(document, &type_meta) else {
        let TypeMeta { api_version, kind } = type_meta;
        return Err(ManifestError::Unknown { line: document.line_of("kind"), api_version, kind });
    };
    manifest.map_err(malformed)
}

/// Returns kind and name, as `kubectl` writes them.
fn resource(value: &Value) -> String {
    let kind = value.get("kind").and_then(Value::as_str).unwrap_or("resource").to_lowercase();
    let name = value.get("metadata").and_then(|metadata| metadata.get("name"));
    match name.and_then(Value::as_str) {
        Some(name) => format!("{kind}/{name}"),
        None => kind,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn check(yaml: &str, want: &str) {
        let got = match parse_manifests(yaml) {
            Ok(manifests) => manifests.iter().map(Manifest::name).collect::<Vec<_>>().join(" "),
            Err(errors) => errors.iter().map(ToString::to_string).collect::<Vec<_>>().join(" | "),
        };
        assert!(got.starts_with(want), "{got}");
    }

    #[test]
    fn files_with_several_documents_are_parsed() {
        let stream = |name: &str| {
            format!(
                "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata:\n  name: {name}\nspec: {{}}\n"
            )
        };
        check("", "");
        check(&stream("clicks"), "clicks");
        check(&format!("---\n{}---\n---\n{}", stream("a"), stream("b")), "a b");
        let unknown = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: x\n";
        check(
            &format!("{}---\n{unknown}", stream("a")),
            "line 8: v1 Pod is not supported by this version; supported: leat.dev/v1alpha1 Stream",
        );
        check("a: [", "line ");
        let repeated = parse_manifests("a: 1\na: 2").unwrap_err()[0].to_string();
        assert_eq!(repeated, "line 2: duplicate mapping key `a` is not allowed here");
        check("kind: Stream", "line 1: stream: missing field `apiVersion`");
        check(
            "hello",
            "line 1: resource: invalid type: string \"hello\", expected a resource with",
        );
        check(&"#".repeat(BYTES_MAX + 1), "the file has 1048577 bytes");
    }

    /// Two documents. The second one begins in line 6.
    fn two(stream: &str, delivery: &str) -> String {
        format!(
            "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata: {{name: a}}\nspec: {stream}\n---\n\
             apiVersion: leat.dev/v1alpha1\nkind: DeliveryStream\nmetadata:\n  name: b\n\
             spec:\n  destination: {{s3: {{bucket: lake}}}}\n  buffering:\n    {delivery}\n"
        )
    }

    #[test]
    fn errors_name_the_line_the_resource_and_the_field() {
        for (spec, want) in [
            ("{shardCount: '2'}", "spec.shardCount: invalid type: string \"2\", expected u32"),
            ("{shardsCount: 2}", "spec: unknown field `shardsCount`, expected one of"),
            ("{limits: Aws}", "spec.limits: unknown variant `Aws`, expected"),
            ("{tags: {team: 5}}", "spec.tags.team: found a number, expected a string"),
            ("{tags: {team: }}", "spec.tags.team: found nothing, expected a string"),
            ("{tags: {5: a}}", "spec.tags: found a key that is not a string, expected a string"),
            ("{shardBoundaries: ['0', 7]}", "spec.shardBoundaries[1]: found a number, expected"),
        ] {
            check(&two(spec, "sizeMiB: 5"), &format!("line 4: stream/a: {want}"));
        }
        let text = "line 13: deliverystream/b: spec.buffering.sizeMiB: invalid type: string \"5\"";
        check(&two("{}", "sizeMiB: \"5\""), text);
        let both = parse_manifests(&two("{tags: 5}", "sizeMiB: \"5\"")).unwrap_err();
        assert_eq!(both.len(), 2, "{both:?}");
    }

    #[test]
    fn errors_name_tabs_no_break_spaces_and_fences() {
        let yaml = "apiVersion: leat.dev/v1alpha1\nkind: Stream\nmetadata:\n  name: a\n  labels:\n    b: c\nspec:\n  shardCount: 2\n";
        let no_break = "the line has a no-break space";
        for (from, to, want) in [
            ("  name", "\tname", "line 4: the line is indented with a tab".to_owned()),
            ("  shardCount", "\tshardCount", "line 8: the line is indented with a tab".to_owned()),
            ("  ", "\u{a0}\u{a0}", format!("line 4: {no_break}")),
            ("  shardCount", "\u{a0} shardCount", format!("line 8: {no_break}")),
            ("    b", "  \u{a0}\u{a0}b", format!("line 6: {no_break}")),
            (": ", ":\u{a0}", format!("line 1: {no_break}")),
            (": 2", ":\u{a0}2", format!("line 8: {no_break}")),
            (yaml, &format!("```yaml\n{yaml}```\n"), "line 1: this is the fence of".to_owned()),
            (yaml, &format!("{yaml}```\n"), "line 9: this is the fence of".to_owned()),
        ] {
            check(&yaml.replace(from, to), &want);
        }
        let text = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: text}\ndata:\n  a: |\n    b\n    \t\u{a0}c\n    ```\n";
        check(text, "text");
    }

    #[test]
    fn aliases_and_nesting_have_limits() {
        let too_much = "line 4: the file has more than 250000 values or 4 MiB of text, including";
        let text = format!("[&a {}, {}]", "x".repeat(100_000), "*a, ".repeat(4_000));
        let doubled = (1..30).map(|it| format!("&a{it} [*a{0}, *a{0}], ", it - 1));
        let doubled = format!("[&a0 [], {}]", String::from_iter(doubled));
        for (spec, want) in [
            (text, too_much),
            (doubled, too_much),
            (
                "[a,".repeat(100) + &"]".repeat(100),
                "line 4: values are nested more than 64 levels deep",
            ),
            ("[".repeat(1_000_000), "line 4: "),
            ("{tags: {a: &team b, c: *team}, <<: {shardCount: 2}}".to_owned(), "a b"),
        ] {
            check(&two(&spec, "sizeMiB: 5"), want);
        }
    }

    #[test]
    fn a_manifest_has_the_limits_of_the_api() {
        let many = String::from_iter((0..51).map(|it| format!("t{it}: a, ")));
        for (spec, want) in [
            (format!("{{tags: {{{many}}}}}"), "spec.tags: "),
            (
                format!("{{tags: {{a: {}}}}}", "b".repeat(257)),
                "spec.tags.a: a tag has a key of 1 to",
            ),
            ("{tags: {'': b}}".to_owned(), "spec.tags.: a tag has a key of 1 to"),
            ("{shardsPerPod: 1001}".to_owned(), "spec.shardsPerPod: 1001; set"),
        ] {
            let errors = parse_manifests(&two(&spec, "sizeMiB: 5")).unwrap()[0].validate();
            let error = errors.unwrap_err()[0].to_string();
            assert!(error.starts_with(want), "{error}");
        }
    }

    #[test]
    fn texts_need_no_quotes_unless_they_are_numbers_or_booleans() {
        for text in [
            "no",
            "on",
            "y",
            "007",
            "1_000",
            "0X1F",
            "2026-01-02",
            "1.2.3",
            "1:30",
            "nan",
            "12e4567",
        ] {
            let parsed = parse_manifests(&two(&format!("\n  tags:\n    a: {text}"), "sizeMiB: 5"));
            assert_eq!(serde_json::json!(parsed.unwrap()[0])["spec"]["tags"]["a"], text);
        }
    }

    #[test]
    fn the_line_of_a_field_is_found() {
        let yaml =
            two("\n  storage:\n    size: 1Gi\n  shardBoundaries:\n  - '0'\n  - '7'", "sizeMiB: 5");
        for (number, field, want) in [
            (0, "metadata.name", 3),
            (0, "spec", 4),
            (0, "spec.storage", 5),
            (0, "spec.storage.size", 6),
            (0, "spec.storage.className", 5),
            (0, "spec.shardBoundaries[1]", 9),
            (0, "status", 1),
            (1, "spec.destination.s3.prefix", 16),
            (1, "spec.buffering.sizeMiB", 18),
        ] {
            assert_eq!(Manifest::line_of(&yaml, number, field), Some(want), "{field}");
        }
        assert_eq!(Manifest::line_of(&yaml, 2, "spec"), None);
    }

    #[test]
    fn numbers_and_nulls_are_accepted_where_kubernetes_accepts_them() {
        for spec in [
            "{pods: {resources: {requests: {cpu: 1, memory: 1Gi}}}}",
            "{pods: {resources: {requests: {cpu: 0.5}}}}",
            "{tags: null, shardLevelMetrics: ~}",
        ] {
            check(&two(spec, "sizeMiB: 5"), "a b");
        }
    }

    /// Validates the manifests on the pages in a folder of the manual. Returns the kinds in each
    /// YAML block.
    fn check_pages(folder: &str) -> Vec<BTreeSet<String>> {
        let manual = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../docs");
        let entries = std::fs::read_dir(format!("{manual}/{folder}")).unwrap();
        let pages = entries.map(|entry| entry.unwrap().path()).filter(|path| path.is_file());
        let mut kinds = Vec::new();
        for page in pages {
            let page = std::fs::read_to_string(page).unwrap();
            let blocks = page.split("```yaml\n").skip(1);
            let blocks = blocks.map(|block| block.split_once("```").unwrap().0);
            // Blocks without resources of Leat are skipped.
            for yaml in blocks.filter(|yaml| yaml.contains(API_VERSION)) {
                let manifests = parse_manifests(yaml).unwrap();
                for manifest in &manifests {
                    manifest.validate().unwrap_or_else(|errors| panic!("{yaml}: {errors:#?}"));
                }
                kinds.push(manifests.iter().map(Manifest::kind).collect());
            }
        }
        kinds
    }

    #[test]
    fn manifests_in_the_manual_for_destinations_are_valid() {
        let blocks = check_pages("delivery");
        assert!(blocks.iter().all(|kinds| kinds.contains("deliverystream")), "{blocks:?}");
        assert!(5 < blocks.len(), "the pages were not found");
    }

    #[test]
    fn manifests_in_the_manual_are_valid() {
        for folder in ["", "analytics", "video"] {
            assert!(!check_pages(folder).is_empty(), "no manifests were found in docs/{folder}");
        }
    }

    #[test]
    fn the_examples_are_valid() {
        let examples = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../crds/examples");
        let mut kinds = BTreeSet::new();
        for entry in std::fs::read_dir(examples).unwrap() {
            let path = entry.unwrap().path();
            let yaml = std::fs::read_to_string(&path).unwrap();
            assert!(
                yaml.starts_with("# "),
                "{}: start with a comment that explains the example",
                path.display()
            );
            for manifest in parse_manifests(&yaml).unwrap() {
                let name = manifest.name();
                manifest.validate().unwrap_or_else(|errors| {
                    panic!("{}: {name}: {errors:#?}", path.display());
                });
                kinds.insert(manifest.kind());
            }
        }
        // A snapshot needs an application that runs.
        assert_eq!(kinds.len(), KINDS.len() - 1, "an example of each other kind: {kinds:?}");
    }
}
