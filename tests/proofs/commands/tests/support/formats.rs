//! Results as the documentation of other graders describes them.
//!
//! Gradescope: <https://gradescope-autograders.readthedocs.io/en/latest/specs/>.
//! GitLab: <https://docs.gitlab.com/ci/testing/unit_test_reports/>.
//! Classroom 50: <https://github.com/foundation50/classroom50/wiki/Advanced-Autograding#the-resultjson-contract>.

use serde_json::Value;
use std::collections::BTreeSet;

type Check = fn(&Value) -> bool;

/// Fails on a field that the documentation does not have, or that has another type or value there.
#[track_caller]
fn check_fields(object: &Value, known: &[(&str, Check)]) {
    for (name, value) in object.as_object().expect("an object") {
        let (_, is_right) = known
            .iter()
            .find(|(known, _)| known == name)
            .unwrap_or_else(|| panic!("no field {name} in the documentation"));
        assert!(is_right(value), "{name}: {value}");
    }
}

fn is_visibility(value: &Value) -> bool {
    ["hidden", "after_due_date", "after_published", "visible"]
        .contains(&value.as_str().unwrap_or(""))
}

fn is_text_format(value: &Value) -> bool {
    ["text", "simple_format", "html", "md", "ansi"].contains(&value.as_str().unwrap_or(""))
}

/// `results.json` of Gradescope.
#[track_caller]
pub fn check_gradescope(result: &Value) {
    check_fields(
        result,
        &[
            ("score", Value::is_number),
            ("execution_time", Value::is_number),
            ("output", Value::is_string),
            ("output_format", is_text_format),
            ("test_output_format", is_text_format),
            ("test_name_format", is_text_format),
            ("visibility", is_visibility),
            ("stdout_visibility", is_visibility),
            ("extra_data", Value::is_object),
            ("tests", Value::is_array),
            ("leaderboard", Value::is_array),
        ],
    );
    // By default, this text is HTML. It has the compiler's words, and those of the student.
    assert_eq!(result["output_format"], "text");
    assert!(result["score"].is_number(), "needed where a test has none");
    for test in result["tests"].as_array().into_iter().flatten() {
        check_fields(
            test,
            &[
                ("score", Value::is_number),
                ("max_score", Value::is_number),
                ("status", |value| value == "passed" || value == "failed"),
                ("name", Value::is_string),
                ("name_format", is_text_format),
                ("number", Value::is_string),
                ("output", Value::is_string),
                ("output_format", is_text_format),
                ("tags", Value::is_array),
                ("visibility", is_visibility),
                ("extra_data", Value::is_object),
            ],
        );
    }
}

/// `result.json` of Classroom 50. Its runner adds the owner and the kind of assignment.
#[track_caller]
pub fn check_classroom50(result: &Value) {
    let is_told: Check = |value| value.as_str().is_some_and(|text| !text.is_empty());
    let fields: [(&str, Check); 11] = [
        ("schema", |value| value == "classroom50/result/v1"),
        ("classroom", is_told),
        ("assignment", is_told),
        ("submission", is_told),
        ("commit", is_told),
        ("release", is_told),
        ("review", is_told),
        ("datetime", |value| {
            let text = value.as_str().unwrap_or("");
            text.len() == "2026-06-01T14:32:01Z".len() && text.ends_with('Z')
        }),
        ("score", Value::is_u64),
        ("max-score", Value::is_u64),
        ("tests", Value::is_array),
    ];
    check_fields(result, &fields);
    assert_eq!(
        result.as_object().map(|object| object.len()),
        Some(fields.len())
    );
    let tests = result["tests"].as_array().expect("tests");
    for test in tests {
        check_fields(
            test,
            &[
                ("test-name", Value::is_string),
                ("passed", Value::is_boolean),
                ("score", Value::is_u64),
                ("max-score", Value::is_u64),
            ],
        );
    }
    for name in ["score", "max-score"] {
        let sum: u64 = tests.iter().filter_map(|test| test[name].as_u64()).sum();
        assert_eq!(result[name], sum, "{name}");
    }
}

/// The part of JUnit that GitLab reads. Of two tests with the same class and name it takes only the first one, so `seen` has those of
/// the other reports of the same job.
#[track_caller]
pub fn check_gitlab(xml: &str, seen: &mut BTreeSet<(String, String)>) {
    assert!(xml.len() < 30_000_000, "a report has less than 30 MB");
    let mut open: Vec<&str> = Vec::new();
    for part in xml.split('<').skip(1).filter(|part| !part.starts_with('?')) {
        let (tag, text) = part.split_once('>').expect("the end of a tag");
        if let Some(name) = tag.strip_prefix('/') {
            assert_eq!(open.pop(), Some(name));
            continue;
        }
        let name = tag.split([' ', '/']).next().unwrap_or_default();
        let attribute = |name: &str| {
            let (_, rest) = tag
                .split_once(&format!(" {name}=\""))
                .unwrap_or_else(|| panic!("no {name} in {tag}"));
            rest.split('"').next().unwrap_or_default().to_string()
        };
        let parent = match name {
            "testsuites" => None,
            "testsuite" => Some("testsuites"),
            "testcase" | "properties" => Some("testsuite"),
            "property" => Some("properties"),
            "failure" | "error" | "skipped" => Some("testcase"),
            other => panic!("GitLab does not know {other}"),
        };
        assert_eq!(open.last().copied(), parent, "{tag}");
        if name == "testcase" {
            assert!(attribute("time").parse::<f64>().is_ok(), "{tag}");
            assert!(
                seen.insert((attribute("classname"), attribute("name"))),
                "twice: {tag}"
            );
        }
        let is_empty = tag.ends_with('/');
        if parent == Some("testcase") {
            // The content is shown, and no attribute.
            assert!(!is_empty && !text.trim().is_empty(), "{tag}");
        }
        if !is_empty {
            open.push(name);
        }
    }
    assert!(open.is_empty() && !seen.is_empty(), "{open:?}");
}
