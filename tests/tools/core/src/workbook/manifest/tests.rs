use super::*;

const VALID_LAB: &str = r#"
lab = "toy"
title = "Toy"
points = 20
[[stage]]
number = 1
slug = "sum-up"
title = "Sums"
points = 20
own_tests = true
hints = ["a", "b", "c"]
tests = [
    { name = "one", invariant = "T-I1", points = 15, kind = "scripted" },
    { name = "two", invariant = "T-I2", points = 5, kind = "swarm" },
]
"#;

fn parse_and_validate(text: &str) -> Result<Lab, Error> {
    let lab: Lab = parse(Path::new("lab.toml"), text)?;
    validate(&lab)
        .and_then(|()| validate_points(&lab))
        .map_err(|error| error.in_file(Path::new("lab.toml"), text))?;
    Ok(lab)
}

#[test]
fn own_tests_take_fifteen_percent_and_the_rest_is_shared() {
    let lab = parse_and_validate(VALID_LAB).unwrap();
    let stage = &lab.stages[0];
    assert_eq!(stage.target(), "s1_sum_up");
    assert_eq!(stage.own_points().to_string(), "3");
    let test_points: Vec<String> = stage.test_points().iter().map(Points::to_string).collect();
    assert_eq!(test_points, ["12.75", "4.25"]);
}

#[test]
fn a_missing_field_is_reported_with_its_line() {
    let error = parse_and_validate(&VALID_LAB.replace(", kind = \"swarm\"", "")).unwrap_err();
    assert!(
        error
            .to_string()
            .starts_with("lab.toml:14: missing field `kind`"),
        "{error}"
    );
}

#[test]
fn a_wrong_total_is_reported_with_its_line() {
    let error = parse_and_validate(&VALID_LAB.replace("points = 5", "points = 6")).unwrap_err();
    assert!(
        error
            .to_string()
            .starts_with("lab.toml:9: the tests of stage 1 add up to 21"),
        "{error}"
    );
}

#[test]
fn a_syntax_error_is_reported_with_its_line() {
    let error = parse_and_validate(&VALID_LAB.replace("slug = ", "slug ")).unwrap_err();
    assert!(error.to_string().starts_with("lab.toml:7: "), "{error}");
}
