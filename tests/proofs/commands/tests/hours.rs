//! A lab's hours stand in its `lab.toml`. The README and the lab's first page repeat them.

use lab_core::workbook::Workbook;
use std::fs;
use std::path::Path;

#[test]
fn the_readme_and_the_book_give_the_hours_of_lab_toml() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let read = |path: &str| fs::read_to_string(root.join(path)).unwrap();
    let readme = read("README.md");
    let mut checked = 0;
    for lab in Workbook::at(root.clone()).unwrap().labs {
        let manifest = read(&format!("tests/graded/{}/lab.toml", lab.name));
        let Some(hours) = manifest.lines().find_map(|it| it.strip_prefix("hours = ")) else {
            continue;
        };
        let page = format!("book/src/{}/README.md", lab.name);
        assert!(read(&page).contains(&format!(" {hours} hours")), "{page}");
        let row = readme
            .lines()
            .find(|it| it.starts_with('|') && it.contains(&page));
        let cells = format!("| {} | {hours} |", lab.stages.len());
        assert!(row.unwrap().ends_with(&cells), "{row:?}");
        checked += 1;
    }
    assert!(checked > 0);
}
