//! Makes the code that a mistake changes report in which steps it runs.
//!
//! A probe prints [`MARK`], and the simulator turns what a handler prints into an event of its step.

use lab::rust_text::{code_only, functions};
use lab::skeleton::Sources;

/// What a probe prints.
pub const MARK: &str = "~probe";

/// `changed` with a probe in each function that differs from `right`. No line gets another number.
pub fn with_probes(right: &Sources, mut changed: Sources) -> Sources {
    // Only a replay needs the marks, and a search would print millions.
    let probe = format!(
        "{{ static IS_ON: std::sync::OnceLock<bool> = std::sync::OnceLock::new(); \
         if *IS_ON.get_or_init(|| std::env::var_os(\"LAB_DETAILED\").is_some()) {{ println!({MARK:?}); }} }}"
    );
    for (path, text) in &mut changed {
        for place in places(&right[path], text).into_iter().rev() {
            text.insert_str(place, &probe);
        }
    }
    changed
}

/// For each changed function, the beginning of the innermost match arm around its first change, or else of its body.
fn places(right: &str, changed: &str) -> Vec<usize> {
    let (right, changed) = (code_only(right), code_only(changed));
    let originals = functions(&right);
    let mut places = Vec::new();
    for function in functions(&changed) {
        let code = &changed[function.start..function.end];
        let is_const = changed[..function.start].trim_end().ends_with("const");
        let Some((body, _)) = function.body.filter(|_| !is_const && !right.contains(code)) else {
            continue;
        };
        let unchanged = originals
            .iter()
            .map(|original| common_prefix(&right[original.start..], code))
            .max();
        let change = function.start + unchanged.unwrap_or(0);
        places.push(open_arm(&changed, body, change).unwrap_or(body) + 1);
    }
    places
}

fn common_prefix(one: &str, other: &str) -> usize {
    let pairs = one.bytes().zip(other.bytes());
    pairs.take_while(|(left, right)| left == right).count()
}

/// The brace of the last match arm that begins after `from`, and has not ended at `to`.
fn open_arm(code: &str, from: usize, to: usize) -> Option<usize> {
    let mut open = Vec::new();
    for place in from..to {
        match code.as_bytes()[place] {
            b'{' => open.push(place),
            b'}' => _ = open.pop(),
            _ => {}
        }
    }
    let is_arm = |brace: &usize| code[..*brace].trim_end().ends_with("=>");
    open.into_iter().rfind(is_arm)
}

#[cfg(test)]
mod tests {
    use super::places;

    #[test]
    fn a_probe_stands_in_the_changed_arm_or_else_in_the_changed_function() {
        let right = "fn a() { one } fn b() { match c { D => { two } E => { if f { three } } } }";
        let behind_probe = |word| {
            let changed = right.replace(word, "new");
            let places = places(right, &changed).into_iter();
            Vec::from_iter(places.map(|place| changed[place..place + 5].to_string()))
        };
        assert_eq!(behind_probe("one"), [" new "]);
        assert_eq!(behind_probe("three"), [" if f"]);
        assert!(behind_probe("absent").is_empty());
    }
}
