//! Which targets a `cargo test` command runs, and with which features, by `cargo metadata`.

use serde_json::Value;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

const WITH_VALUE: &str = "-p --package --exclude --features --test --bin --skip --profile --target-dir --config \
    --message-format --format --test-threads";

const WITHOUT_VALUE: &str = "-- --workspace --all-features --no-default-features --lib --bins --tests --all-targets --doc --no-run \
    --ignored --include-ignored --exact --locked --offline --quiet --release --no-fail-fast --nocapture";

fn has_value(option: &str) -> bool {
    WITH_VALUE.split(' ').any(|known| known == option)
}

/// Each option of a command with its value. A filter for the tests' names is the value of the option "".
#[derive(Clone)]
pub struct Options(Vec<(String, String)>);

impl Options {
    fn of(command: &[String]) -> Options {
        let (mut options, mut words) = (Vec::new(), command.iter().cloned());
        while let Some(word) = words.next() {
            let is_flag = WITHOUT_VALUE.split_whitespace().any(|known| known == word);
            options.push(match has_value(&word) {
                true => (
                    word.replace("--package", "-p"),
                    words.next().unwrap_or_default(),
                ),
                false if is_flag => (word, String::new()),
                false if word.starts_with('-') => {
                    panic!("{} does not know `{word}` in {command:?}", file!())
                }
                false => (String::new(), word),
            });
        }
        Options(options)
    }

    fn values(&self, option: &str) -> Vec<&str> {
        let given = self.0.iter().filter(|(name, _)| name == option);
        given.map(|(_, value)| value.as_str()).collect()
    }

    fn has(&self, option: &str) -> bool {
        !self.values(option).is_empty()
    }

    /// Whether the test harness runs the test with this full name.
    pub fn runs(&self, name: &str, is_ignored: bool) -> bool {
        let fits = |filter: &&str| name == *filter || !self.has("--exact") && name.contains(filter);
        (is_ignored == self.has("--ignored") || self.has("--include-ignored"))
            && (!self.has("") || self.values("").iter().any(fits))
            && !self.values("--skip").iter().any(fits)
    }
}

/// One test program that a command runs.
pub struct Run {
    /// The root file of the target.
    pub file: String,
    pub is_doc: bool,
    pub features: BTreeSet<String>,
    pub options: Options,
}

pub struct Workspace {
    root: PathBuf,
    metadata: Value,
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

impl Workspace {
    pub fn read(root: &Path) -> Workspace {
        let words = ["metadata", "--no-deps", "--offline", "--format-version=1"];
        let output = Command::new(env!("CARGO"))
            .args(words)
            .current_dir(root)
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
        Workspace {
            root: text(&metadata["workspace_root"]).into(),
            metadata,
        }
    }

    fn packages(&self) -> impl Iterator<Item = &Value> {
        list(&self.metadata["packages"]).iter()
    }

    fn file(&self, target: &Value) -> String {
        let path = Path::new(text(&target["src_path"])).strip_prefix(&self.root);
        super::sources::normal(path.unwrap())
    }

    /// The root files of the targets `[[test]]`.
    pub fn test_programs(&self) -> BTreeSet<String> {
        let targets = self
            .packages()
            .flat_map(|package| list(&package["targets"]));
        targets
            .filter(|target| target["kind"][0] == "test")
            .map(|target| self.file(target))
            .collect()
    }

    /// What `cargo test` runs with these words.
    pub fn runs(&self, command: &[String]) -> Vec<Run> {
        let options = Options::of(command);
        let selected: Vec<&Value> = self
            .packages()
            .filter(|it| self.is_selected(it, &options))
            .collect();
        let enabled = self.features(&selected, &options);
        let mut runs = Vec::new();
        for package in selected.iter().filter(|_| !options.has("--no-run")) {
            let own = enabled.iter().filter(|(name, _)| package["name"] == **name);
            let features: BTreeSet<String> = own.map(|(_, feature)| feature.clone()).collect();
            for target in list(&package["targets"]) {
                let required = list(&target["required-features"]);
                let is_built = required
                    .iter()
                    .all(|feature| features.contains(text(feature)));
                for is_doc in [false, true] {
                    if is_built && is_chosen(target, is_doc, &options) {
                        let (features, options) = (features.clone(), options.clone());
                        runs.push(Run {
                            file: self.file(target),
                            is_doc,
                            features,
                            options,
                        });
                    }
                }
            }
        }
        runs
    }

    fn is_selected(&self, package: &Value, options: &Options) -> bool {
        let name = text(&package["name"]);
        let is_named = |word: &&str| super::matches(word, name);
        match (options.has("--workspace"), options.has("-p")) {
            (true, _) => !options.values("--exclude").iter().any(is_named),
            (false, true) => options.values("-p").iter().any(is_named),
            (false, false) => {
                list(&self.metadata["workspace_default_members"]).contains(&package["id"])
            }
        }
    }

    /// Pairs of a package and a feature: those that the command asks for, and those that its packages ask of each other. The
    /// feature "" means that the package is built.
    fn features(&self, selected: &[&Value], options: &Options) -> BTreeSet<(String, String)> {
        let mut open: Vec<(&str, &str)> = Vec::new();
        for package in selected {
            let name = text(&package["name"]);
            open.push((name, ""));
            open.extend((!options.has("--no-default-features")).then_some((name, "default")));
            let all = package["features"]
                .as_object()
                .filter(|_| options.has("--all-features"));
            open.extend(
                all.into_iter()
                    .flatten()
                    .map(|(feature, _)| (name, feature.as_str())),
            );
            let asked = options
                .values("--features")
                .into_iter()
                .flat_map(|it| it.split(','));
            open.extend(asked.map(|feature| feature.split_once('/').unwrap_or((name, feature))));
        }
        let mut enabled = BTreeSet::new();
        while let Some((name, feature)) = open.pop() {
            let package = self.packages().find(|package| package["name"] == name);
            let Some(package) = package.filter(|_| enabled.insert((name.into(), feature.into())))
            else {
                continue;
            };
            open.extend(
                list(&package["features"][feature])
                    .iter()
                    .map(|more| (name, text(more))),
            );
            let (needed, of_needed) = feature.trim_start_matches("dep:").split_once('/').unzip();
            let needed = needed.or(feature.strip_prefix("dep:"));
            for dependency in list(&package["dependencies"]) {
                let other = text(&dependency["name"]);
                let is_used = match needed {
                    Some(needed) => dependency["rename"].as_str().unwrap_or(other) == needed,
                    None => feature.is_empty() && dependency["optional"] == false,
                };
                if is_used && (dependency["kind"] != "dev" || selected.contains(&package)) {
                    let default =
                        (dependency["uses_default_features"] == true).then_some("default");
                    let asked = list(&dependency["features"]).iter().map(text);
                    open.extend(
                        asked
                            .chain([""])
                            .chain(default)
                            .chain(of_needed)
                            .map(|it| (other, it)),
                    );
                }
            }
        }
        enabled
    }
}

/// Whether the options choose the target's tests, or the examples in its documentation.
fn is_chosen(target: &Value, is_doc: bool, options: &Options) -> bool {
    let kinds = [
        "--lib",
        "--bin",
        "--bins",
        "--test",
        "--tests",
        "--all-targets",
        "--doc",
    ];
    let is_plain = !kinds.iter().any(|kind| options.has(kind));
    if is_doc {
        return target["doctest"] == true && (options.has("--doc") || is_plain && !options.has(""));
    }
    let is_named = |option| {
        options
            .values(option)
            .iter()
            .any(|it| super::matches(it, text(&target["name"])))
    };
    let is_asked = match text(&target["kind"][0]) {
        "lib" => options.has("--lib"),
        "bin" => options.has("--bins") || is_named("--bin"),
        "test" => is_named("--test"),
        _ => false,
    };
    is_asked
        || options.has("--all-targets")
        || target["test"] == true && (is_plain || options.has("--tests"))
}
