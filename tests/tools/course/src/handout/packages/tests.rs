use super::*;

#[test]
fn what_needs_a_removed_package_goes_with_it() {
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
    let mut needs: Table = "[dependencies]\na = { path = \"../gone\" }"
        .parse()
        .unwrap();
    assert!(!prune(Path::new("tests/real"), &mut needs, &removed));
}

fn with_members(text: &str, left: &dyn Fn(&str) -> Vec<String>) -> String {
    let mut manifest = text.parse().unwrap();
    set_members(&mut manifest, left);
    manifest.to_string()
}

#[test]
fn the_members_may_have_any_layout() {
    for text in [
        "[workspace]\r\nmembers=[\r\n  'a', # One, two.\r\n  \"b\",\r\n]\r\n",
        "workspace.members = ['a', 'b']\nworkspace.lints.rust.unexpected_cfgs = 'warn'",
    ] {
        let kept = with_members(text, &|it| Vec::from_iter((it != "a").then(|| it.into())));
        let wanted = "[workspace]
            members = ['b']
            lints.rust.unexpected_cfgs = 'allow'";
        assert_eq!(
            kept.parse::<Table>().unwrap(),
            wanted.parse::<Table>().unwrap()
        );
    }
}

#[test]
fn the_workspace_keeps_its_comments() {
    let text = "[workspace]\n# Why.\nmembers = [\"a\", \"b\"]\n[workspace.lints.rust]\n";
    let kept = with_members(text, &|member| {
        Vec::from_iter((member != "a").then(|| member.into()))
    });
    assert_eq!(
        kept,
        "[workspace]\n# Why.\nmembers = [\"b\"]\n[workspace.lints.rust]\nunexpected_cfgs = \"allow\"\n"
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
    let all = manifests.map(|(dir, text)| (PathBuf::from(dir), text.parse().unwrap()));
    let mut packages = Packages(BTreeMap::from(all));
    packages.use_student_labs(&|dir| dir.starts_with("solutions"));
    let of = |dir: &str, name: &str| {
        let one = &packages.0[Path::new(dir)]["dependencies"][name];
        (
            one["package"].as_str().unwrap().to_string(),
            one["path"].as_str().unwrap().to_string(),
        )
    };
    let own = ("a-lab".to_string(), "../../tests/graded/a".to_string());
    assert_eq!(of("labs/server", "a"), own);
    assert_eq!(of("tests/real", "reference").0, "a-solution");
}
