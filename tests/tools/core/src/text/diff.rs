//! Creates unified diffs. To apply one, see [`super::patch`].

/// Returns the hunks of a unified diff, with three lines of context. Line endings are ignored.
pub fn unified(old: &str, new: &str) -> String {
    let [old, new] = [old, new].map(|text| {
        text.lines()
            .flat_map(|line| [line, "\n"])
            .collect::<String>()
    });

    let patch = diffy::create_patch(&old, &new);
    // Like git, start an empty context line with a space.
    let formatter = diffy::PatchFormatter::new().suppress_blank_empty(false);
    let text = formatter.fmt_patch(&patch).to_string();

    // Drop the `---` and `+++` lines, which the caller writes.
    text.split_inclusive('\n').skip(2).collect()
}

#[cfg(test)]
mod tests {
    use super::unified;

    #[test]
    fn a_difference_is_shown_in_hunks() {
        let old = "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n11\n12\n13\n14\n15\n";
        let new = old.replace("2\n3", "2\nx\n3").replace("14\n", "");
        let new = new.replacen("x\n", "two and a half\n", 1);
        assert_eq!(
            unified(old, &new),
            "@@ -1,5 +1,6 @@\n 1\n 2\n+two and a half\n 3\n 4\n 5\n\
             @@ -11,5 +12,4 @@\n 11\n 12\n 13\n-14\n 15\n"
        );
        assert_eq!(unified(old, old), "");
        assert_eq!(
            unified("a\r\n\r\nb", "a\n\nc\n"),
            "@@ -1,3 +1,3 @@\n a\n \n-b\n+c\n"
        );
    }
}
