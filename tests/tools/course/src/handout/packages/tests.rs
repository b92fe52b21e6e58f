//! Tests of the manifest rewriting, on manifests in memory.

use super::*;

#[test]
fn pruning_removes_dependent_features_targets_and_packages() {
    let manifest = r#"
            package = { name = "real" }
            [dependencies]
            a = { path = "../gone", optional = true }
            b = "1"
            [features]
            default = ["all", "plain"]
            all = ["one", "plain"]
            one = ["dep:a"]
            plain = []
            client = ["all", "plain"]
            [[test]]
            name = "clients"
            required-features = ["all"]
        "#;
    let mut table: Table = manifest.parse().unwrap();
    let removed = BTreeSet::from([PathBuf::from("tests/gone")]);

    assert!(prune(Path::new("tests/real"), &mut table, &removed));
    assert_eq!(
        table["features"].to_string(),
        "{ client = [\"plain\"], default = [\"plain\"], plain = [] }"
    );
    assert_eq!(table["test"].as_array().unwrap().len(), 0);

    let mut requires_removed: Table = "[dependencies]\na = { path = \"../gone\" }"
        .parse()
        .unwrap();
    assert!(!prune(
        Path::new("tests/real"),
        &mut requires_removed,
        &removed
    ));
}

/// Returns the workspace manifest `text` without the member `a`.
fn without_member_a(text: &str) -> String {
    let mut manifest = text.parse().unwrap();
    set_members(&mut manifest, &|member| match member {
        "a" => Vec::new(),
        _ => vec![member.into()],
    });
    manifest.to_string()
}

#[test]
fn the_members_may_have_any_layout() {
    for text in [
        "[workspace]\r\nmembers=[\r\n  'a', # One, two.\r\n  \"b\",\r\n]\r\n",
        "workspace.members = ['a', 'b']\nworkspace.lints.rust.unexpected_cfgs = 'warn'",
    ] {
        let rewritten = without_member_a(text);
        let expected = "[workspace]
            members = ['b']
            lints.rust.unexpected_cfgs = 'allow'";
        assert_eq!(
            rewritten.parse::<Table>().unwrap(),
            expected.parse::<Table>().unwrap()
        );
    }
}

#[test]
fn the_workspace_keeps_its_comments() {
    let text = "[workspace]\n# Why.\nmembers = [\"a\", \"b\"]\n[workspace.lints.rust]\n";
    let rewritten = without_member_a(text);
    assert_eq!(
        rewritten,
        "[workspace]\n\
         # Why.\n\
         members = [\"b\"]\n\
         [workspace.lints.rust]\n\
         unexpected_cfgs = \"allow\"\n"
    );
}

#[test]
fn the_workspace_keeps_the_dependencies_that_a_package_inherits() {
    let package = "dependencies = { a.workspace = true, b = '1' }
        target.'cfg(unix)'.dev-dependencies.c.workspace = true";
    let used = inherited_dependencies(&package.parse().unwrap());
    let text = "[workspace.dependencies]\na = '1'\n# Why b.\nb = '1'\nc = '1'\n";
    let mut manifest = text.parse().unwrap();

    retain_dependencies(&mut manifest, &used);
    assert_eq!(
        manifest.to_string(),
        "[workspace.dependencies]\na = '1'\nc = '1'\n"
    );
}

#[test]
fn a_server_runs_the_students_lab_where_the_reference_is_gone() {
    let lab = "package = { name = \"a-lab\" }";
    let server = r#"
            [dependencies]
            a = { package = "a-solution", path = "../../solutions/a", optional = true }
        "#;
    let both = r#"
            [dependencies]
            mine = { package = "a-lab", path = "../graded/a" }
            reference = { package = "a-solution", path = "../../solutions/a", optional = true }
        "#;
    let manifests = [
        ("tests/graded/a", lab),
        ("labs/server", server),
        ("tests/real", both),
    ];
    let parsed = manifests.map(|(dir, text)| (PathBuf::from(dir), text.parse().unwrap()));
    let mut packages = Packages {
        manifests: BTreeMap::from(parsed),
    };

    packages.use_student_labs(&|dir| dir.starts_with("solutions"));
    let package_and_path = |dir: &str, name: &str| {
        let dependency = &packages.manifests[Path::new(dir)]["dependencies"][name];
        (
            dependency["package"].as_str().unwrap().to_string(),
            dependency["path"].as_str().unwrap().to_string(),
        )
    };
    let student_lab = ("a-lab".to_string(), "../../tests/graded/a".to_string());
    assert_eq!(package_and_path("labs/server", "a"), student_lab);
    assert_eq!(package_and_path("tests/real", "reference").0, "a-solution");
}
