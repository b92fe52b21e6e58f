//! Checks the code against the table of layers in the crate's documentation.

use lab_source::rust_text::words;
use lab_source::skeleton;
use std::path::Path;

/// Returns the top-level modules that `source` names after `crate::`, or after enough `super::`s to
/// leave a module that's `depth` levels below the crate's root.
fn used_modules(source: &str, depth: usize) -> Vec<&str> {
    let mut tokens = words(source);
    tokens.retain(|token| *token != ":");
    let to_root = vec!["super"; depth];

    let mut modules = Vec::new();
    for start in 1..tokens.len() {
        let (before, path) = tokens.split_at(start);
        if !before.ends_with(&["crate"]) && !before.ends_with(&to_root) {
            continue;
        }

        // In a group such as `{a, b::{c, d}}`, each outermost entry starts with a module.
        modules.push(path[0]);
        let mut braces = 0;
        for pair in path.windows(2) {
            braces += i32::from(pair[0] == "{") - i32::from(pair[0] == "}");
            match (braces, pair[0]) {
                (0, _) => break,
                (1, "{" | ",") => modules.push(pair[1]),
                _ => {}
            }
        }
    }
    modules.retain(|name| name.starts_with(char::is_lowercase));
    modules
}

#[test]
fn groups_and_relative_paths_count_but_comments_do_not() {
    let source = "use crate::{a, b::{x, y}}; pub(crate) use super::super::c; // crate::z";
    assert_eq!(used_modules(source, 2), ["a", "b", "c"]);
}

#[test]
fn each_module_only_uses_the_layers_below_it() {
    let sources = skeleton::read_sources(Path::new(env!("CARGO_MANIFEST_DIR"))).unwrap();
    let layers: Vec<&str> = sources[Path::new("src/lib.rs")]
        .lines()
        .filter_map(|line| line.strip_prefix("//! | [`")?.split('`').next())
        .collect();

    for (file, source) in &sources {
        let module_path = file.strip_prefix("src").unwrap().with_extension("");
        let module = module_path.iter().next().unwrap();
        if module == "lib" || module == "layer_tests" {
            continue;
        }

        let Some(row) = layers.iter().position(|layer| module == *layer) else {
            panic!("add {module:?} to the table in lib.rs");
        };
        for used in used_modules(source, module_path.iter().count()) {
            assert!(
                !layers[..row].contains(&used),
                "{file:?} uses `{used}`, which is a higher layer"
            );
        }
    }
}
