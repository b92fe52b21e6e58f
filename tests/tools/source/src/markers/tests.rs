use super::*;

fn skeleton(text: &str) -> String {
    Marked::read(text).unwrap().skeleton().unwrap()
}

#[test]
fn an_item_is_omitted_with_its_docs_and_attributes() {
    let items = [
        "// lab: yours\n/// A.\n#[derive(Debug)]\nstruct A {\n    b: u8,\n}\n",
        "/// A.\n#[derive(\n    Debug,\n)]\n// lab: yours\nstruct A;\n",
        "// lab: yours\nfn f<T>(t: T) -> &str\nwhere\n    T: Copy,\n{\n    \"}\"\n}\n",
        "// lab: yours\nconst A: [u8; 2] = [\n    1, 2,\n];\n",
        "// lab: yours begin\nuse a::B;\n\nmod c;\n// lab: yours end\n",
    ];
    for item in items {
        let between = format!("fn a() {{}}\n\n{item}\nfn b() {{}}\n");
        assert_eq!(skeleton(&between), "fn a() {}\n\nfn b() {}\n", "{item}");
        assert_eq!(skeleton(&format!("{item}\nfn b() {{}}\n")), "fn b() {}\n");
        assert_eq!(skeleton(&format!("fn a() {{}}\n\n{item}")), "fn a() {}\n");
    }
}

#[test]
fn omitting_a_field_variant_arm_or_statement_keeps_its_neighbors() {
    let parts = [
        "table: BTreeMap<u8, u8>,",
        "table: BTreeMap<\n        u8,\n        u8,\n    >,",
        "Ack {\n        id: u8,\n    },",
        "A { .. }\n    | B => {\n        go();\n    }",
        "let a = b\n        .c()\n        .d();",
        "if a {\n        b();\n    } else {\n        c();\n    }",
    ];
    for part in parts {
        let text = format!("x {{\n    before,\n    // lab: yours\n    {part}\n    after,\n}}\n");
        assert_eq!(
            skeleton(&text),
            "x {\n    before,\n    after,\n}\n",
            "{part}"
        );

        let alone = format!("struct X {{\n    // lab: yours\n    {part}\n}}\n");
        assert_eq!(skeleton(&alone), "struct X {}\n", "{part}");
    }
}

#[test]
fn starter_code_replaces_its_marker_and_keeps_the_line_endings() {
    let reference = "\
fn f() -> u8 {
    // lab: starter if a {
    // lab: starter     b();
    // lab: starter }
    // lab: starter
    // lab: starter 0
    // lab: yours
    1 + 1
}
";
    let expected = "fn f() -> u8 {\n    if a {\n        b();\n    }\n\n    0\n}\n";
    assert_eq!(skeleton(reference), expected);

    let with_crlf = |text: &str| text.replace('\n', "\r\n");
    assert_eq!(skeleton(&with_crlf(reference)), with_crlf(expected));
    assert_eq!(strip(reference), "fn f() -> u8 {\n    1 + 1\n}\n");
}

#[test]
fn a_whole_file_can_be_the_learners() {
    let text = "// lab: yours file\n//! A.\nfn a() {}\n";
    let marked = Marked::read(text).unwrap();
    assert!(marked.skeleton().is_none() && marked.is_learners(3));
    assert_eq!(strip(text), "//! A.\nfn a() {}\n");
}

#[test]
fn markers_in_strings_and_block_comments_are_ignored() {
    let text = "const A: &str = \"\n// lab: yours\n\";\n/*\n// lab: yours\n*/\n/// lab: a word\n\
                fn a() {}\n";
    assert!(!any(text));
    assert_eq!(skeleton(text), text);
}

#[test]
fn a_wrong_marker_is_reported_with_its_line() {
    let cases = [
        ("\n// lab: mine\n", 2, "is not a marker"),
        ("\n//lab: yours\nfn a() {}\n", 2, "is not a marker"),
        ("/// lab: yours\nfn a() {}\n", 1, "is not a marker"),
        ("fn a() {} // lab: yours\n", 1, "on its own line"),
        ("\n// lab: yours file\n", 2, "the first line"),
        ("// lab: yours file\n// lab: yours\n", 2, "whole file"),
        ("\n// lab: yours begin\n", 2, "has no `// lab: yours end`"),
        (
            "\n// lab: yours end\n",
            2,
            "no matching `// lab: yours begin`",
        ),
        ("// lab: yours begin\n// lab: yours\n", 2, "still open"),
        (
            "fn a() {\n    // lab: yours\n}\n",
            2,
            "isn't followed by a whole item",
        ),
        (
            "fn a() {}\n// lab: yours\n",
            2,
            "isn't followed by a whole item",
        ),
    ];
    for (text, expected_line, expected_text) in cases {
        let (line, message) = Marked::read(text).err().expect(text);
        assert!(
            line == expected_line && message.contains(expected_text),
            "{text}: {message}"
        );
    }
}
