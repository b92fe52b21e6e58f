//! The scripts that CI calls, and the `cargo test` commands in them.

use super::Texts;

pub const CI: &str = ".ci/run";

/// The shell and browser scripts. A tool finds its `*.config.mjs` by itself.
pub fn all(texts: &Texts) -> impl Iterator<Item = &String> {
    let is_script = |path: &&String| path.ends_with(".sh") || path.ends_with(".mjs");
    texts
        .keys()
        .filter(is_script)
        .filter(|path| !path.ends_with(".config.mjs"))
}

/// [`CI`] and each script that it leads to, with their code.
pub fn called(texts: &Texts) -> Texts {
    let mut called = Texts::from([(CI.to_string(), of_parts(&code(CI, &texts[CI])))]);
    let mut open = vec![CI.to_string()];
    while let Some(caller) = open.pop() {
        let calls = called[&caller].clone();
        let words = calls.split(|c: char| !c.is_alphanumeric() && !"$/._-".contains(c));
        for path in words.filter_map(|word| named(texts, &caller, word)) {
            if called
                .insert(path.clone(), code(path, &texts[path]))
                .is_none()
            {
                open.push(path.clone());
            }
        }
    }
    called
}

/// The script that a word such as `$browser/live.mjs` names. If several paths end with the word, the caller's neighbour counts.
fn named<'t>(texts: &'t Texts, caller: &str, word: &str) -> Option<&'t String> {
    if !word.ends_with(".sh") && !word.ends_with(".mjs") {
        return None;
    }
    let parts = word
        .split('/')
        .filter(|part| !part.contains('$') && !["", ".", ".."].contains(part));
    let end: String = parts.map(|part| format!("/{part}")).collect();
    // The word can also begin with the folder of a clone.
    let fits = |path: String| !end.is_empty() && (path.ends_with(&end) || end.ends_with(&path));
    let found = all(texts).filter(|path| fits(format!("/{path}")));
    let shared = |path: &str| {
        path.split('/')
            .zip(caller.split('/'))
            .take_while(|(a, b)| a == b)
            .count()
    };
    found.max_by_key(|path| (shared(path), usize::MAX - path.len()))
}

/// The text without comments, and with continued lines joined.
fn code(path: &str, text: &str) -> String {
    let marks: &[&str] = match path.ends_with(".mjs") {
        true => &[" // ", " /*", " * "],
        false => &[" # "],
    };
    let without_comment = |line: &str| {
        let spaced = format!(" {line}");
        let comment = marks.iter().filter_map(|mark| spaced.find(mark)).min();
        format!("{}\n", &line[..comment.unwrap_or(line.len())])
    };
    text.replace("\\\n", " ")
        .lines()
        .map(without_comment)
        .collect()
}

/// The shell functions of a script: the name and the whole definition of each.
fn functions(code: &str) -> impl Iterator<Item = (&str, &str)> {
    code.match_indices("() {").map(|(at, _)| {
        let start = code[..at].rfind('\n').map_or(0, |end| end + 1);
        let rest = &code[start..];
        let first = rest.lines().next().unwrap_or(rest);
        let definition = match first.trim_end().ends_with('}') {
            true => first,
            false => rest.split("\n}").next().unwrap_or(rest),
        };
        (code[start..at].trim(), definition)
    })
}

/// The code of [`CI`] without each function `run_NAME` whose name is not among the `parts`.
fn of_parts(code: &str) -> String {
    let list = code
        .split_once("\nparts=(")
        .and_then(|(_, rest)| rest.split_once(')'));
    let parts: Vec<&str> = list
        .expect(".ci/run lists its parts")
        .0
        .split_whitespace()
        .collect();
    let is_no_part = |name: &str| {
        name.strip_prefix("run_")
            .is_some_and(|part| !parts.contains(&part))
    };
    let unused = functions(code).filter(|(name, _)| is_no_part(name));
    unused.fold(code.to_string(), |code, (_, definition)| {
        code.replace(definition, "")
    })
}

/// The words after each `cargo test` in a script. The command may be an array that later lines extend, or the call of a function
/// that has `cargo "$1"`, in any of the `called` scripts.
pub fn test_commands(code: &str, called: &Texts) -> Vec<Vec<String>> {
    let mut programs = vec![("cargo", Vec::new()), ("cargo --quiet", Vec::new())];
    for (name, definition) in called.values().flat_map(|code| functions(code)) {
        programs.extend(
            definition
                .split_once("cargo \"$1\"")
                .map(|(_, rest)| (name, words(rest))),
        );
    }
    let mut commands = Vec::new();
    for (program, options) in programs {
        for (at, start) in code.match_indices(&format!("{program} test")) {
            let (before, rest) = (&code[..at], &code[at + start.len()..]);
            if before.ends_with(['`', '"', '\'']) || rest.starts_with(char::is_alphanumeric) {
                continue;
            }
            let mut command = [options.clone(), words(rest)].concat();
            if let Some(array) = before
                .strip_suffix("=(")
                .and_then(|it| it.split_whitespace().last())
            {
                command.extend(rest.split(&format!("{array}+=(")).skip(1).flat_map(words));
            }
            commands.push(command);
        }
    }
    commands
}

/// The words up to the end of the command, without their quotes. A word that is only a variable could be anything, and is left out.
fn words(text: &str) -> Vec<String> {
    let command = text
        .split(['\n', ')', ';', '|', '&', '>', '<'])
        .next()
        .unwrap_or(text);
    let command = command.strip_suffix(" 2").unwrap_or(command);
    let mut words: Vec<String> = Vec::new();
    for word in command
        .split_whitespace()
        .map(|word| word.replace(['"', '\''], ""))
    {
        let is_value = words
            .last()
            .is_some_and(|last| super::selection::has_value(last));
        if is_value || !word.starts_with('$') {
            words.push(word);
        }
    }
    words
}
