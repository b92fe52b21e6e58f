//! A scene as a sentence, for the report of a failure.

use super::plan::{Links, Nodes, Plan};

/// What a scene does to the nodes, which have these `names`, and to their links.
pub(super) fn scene_text(plan: &Plan, names: &[String]) -> String {
    let list = |nodes: Nodes| {
        let mut names: Vec<String> = nodes.places().map(|place| names[place].clone()).collect();
        let last = names.pop().unwrap_or_default();
        match names.is_empty() {
            true => last,
            false => format!("{} and {last}", names.join(", ")),
        }
    };
    let mut parts = Vec::new();
    for (nodes, one, many) in [
        (plan.restarted, "crashes and restarts", "crash and restart"),
        (plan.down, "is down", "are down"),
        (plan.paused, "is paused", "are paused"),
    ] {
        match nodes.len() {
            0 => {}
            1 => parts.push(format!("{} {one}", list(nodes))),
            _ => parts.push(format!("{} {many}", list(nodes))),
        }
    }
    let mut links = match plan.links {
        Links::Same => "the links stay as they are".to_string(),
        Links::All => "all links work".to_string(),
        Links::Star(hub) => format!("only the links of {} work", names[hub]),
        Links::Random(_) => "some links are cut".to_string(),
        Links::Within(one, other) => {
            let groups = [one, other].into_iter().filter(|group| group.len() > 1);
            match groups.map(list).collect::<Vec<_>>().join(", and between ") {
                groups if groups.is_empty() => "all links are cut".to_string(),
                groups => format!("only the links between {groups} work"),
            }
        }
    };
    if plan.spared.len() > 0 && !matches!(plan.links, Links::Same | Links::All) {
        links += &format!(", but all nodes reach {}", list(plan.spared));
    }
    parts.push(links);
    parts.join("; ")
}
