//! A lab whose stages are modules of generated programs. The fixture's labs have the other layout, in which each stage is a program.

use crate::support::Copy;

/// The solved toy lab, in which stage 1 uses `common`, and stage 2 also `lists`.
fn with_modules(name: &str) -> Copy {
    let copy = Copy::solved(name);
    let graded = |file: &str| format!("tests/graded/toy/{file}");
    for (slug, modules) in [("sum", r#""common""#), ("own", r#""common", "lists""#)] {
        let slug = format!("slug = \"{slug}\"\n");
        copy.edit(
            &graded("lab.toml"),
            &slug,
            &format!("{slug}support = [{modules}]\n"),
        );
    }
    copy.write(
        &graded("support/common.rs"),
        "pub mod numbers;\npub const FOUR: u64 = 4;\n",
    );
    copy.write(
        &graded("support/common/numbers.rs"),
        "pub const TWO: u64 = 2;\n",
    );
    copy.write(
        &graded("support/lists.rs"),
        "pub const ONE: [u64; 1] = [super::support::FOUR];\n",
    );
    copy.edit(&graded("s1_sum.rs"), "== 4", "== crate::support::FOUR");
    copy.lab("check generated --write").ends_with(0);
    copy
}

#[test]
fn a_stage_compiles_without_the_modules_of_later_stages() {
    let copy = with_modules("modules_later");
    copy.lab("test toy 2").has("3 tests");
    copy.write(
        "tests/graded/toy/support/lists.rs",
        "use toy::not_yet_written;",
    );
    copy.lab("test toy 1").ends_with(0);
    copy.lab("test toy 2").ends_with(1).has("not_yet_written");
}

#[test]
fn own_and_hidden_tests_include_the_shared_code_by_its_path() {
    let copy = with_modules("modules_own");
    let test = |folder: &str| {
        format!(
            "#[path = \"{folder}/support.rs\"]\nmod support;\n#[path = \"{folder}/support/lists.rs\"]\nmod lists;\n#[test]\n\
             fn twice_two() {{ sim::grade(\"T-I1\", |t| t.check(toy::sum(&[support::numbers::TWO; 2]) == lists::ONE[0], \"4\")); }}\n"
        )
    };
    copy.write("labs/toy/tests/mine.rs", &test("../../../tests/graded/toy"));
    copy.lab("test toy --mine").has("1 test passes");
    copy.write("tests/graded/toy/hidden/tests.rs", &test(".."));
    let row = r#"tests = [{ name = "twice_two", stage = 1, points = 2 }]"#;
    copy.write("tests/graded/toy/hidden/tests.toml", row);
    copy.write("in/ann/src/lib.rs", &copy.read("labs/toy/src/lib.rs"));
    copy.lab("course grade in toy --no-sandbox")
        .has("ann  29 of 32 points");
}
