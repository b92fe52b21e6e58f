//! The cut links of a network in one sentence.
//!
//! The simulator and the debugger (`tests/tools/debugger`) both compile this file.

use super::format::Lane;

/// `the links between hotel and the others are cut`. A link is a sender and a receiver.
pub fn links_text(cut: &[(u32, u32)], nodes: &[Lane]) -> String {
    let mut working = Vec::new();
    for (from, to) in nodes
        .iter()
        .flat_map(|a| nodes.iter().map(move |b| (a.id, b.id)))
    {
        working.extend((from != to && !cut.contains(&(from, to))).then_some((from, to)));
    }
    let (are_cut, work) = (listed(cut, nodes), listed(&working, nodes));
    match (cut.len(), working.len()) {
        (0, _) => "all links work".into(),
        (_, 0) => "all links are cut".into(),
        _ if work.len() < are_cut.len() => format!("only the links {work} work"),
        _ => format!("the links {are_cut} are cut"),
    }
}

fn listed(links: &[(u32, u32)], nodes: &[Lane]) -> String {
    // The senders that have links to the same receivers, with these receivers.
    let mut blocks: Vec<(Vec<u32>, Vec<u32>)> = Vec::new();
    for from in nodes {
        let mut receivers = Vec::new();
        for to in nodes {
            receivers.extend(links.contains(&(from.id, to.id)).then_some(to.id));
        }
        match blocks.iter_mut().find(|block| block.1 == receivers) {
            Some(block) => block.0.push(from.id),
            None if receivers.is_empty() => {}
            None => blocks.push((vec![from.id], receivers)),
        }
    }
    let names = |ids: &[u32]| {
        let mut names = Vec::new();
        for node in nodes {
            names.extend(ids.contains(&node.id).then_some(node.name.as_str()));
        }
        names.join(", ")
    };
    let mut said = Vec::new();
    for (place, (from, to)) in blocks.iter().enumerate() {
        let (one, other) = if from.len() <= to.len() {
            (from, to)
        } else {
            (to, from)
        };
        let other = match from.len() + to.len() == nodes.len() && other.len() > 1 {
            true => "the others".to_string(),
            false => names(other),
        };
        match blocks.iter().position(|it| it.0 == *to && it.1 == *from) {
            Some(mirror) if mirror < place => {}
            Some(_) => said.push(format!("between {} and {other}", names(one))),
            None => said.push(format!("from {} to {}", names(from), names(to))),
        }
    }
    said.join(", and ")
}
