//! Describes a set of cut links in one short sentence, by grouping nodes that have the same links.

use crate::format::Lane;

/// Describes the network, as in `the links between hotel and the others are cut`. If it's shorter
/// to list the working links, it does that instead. Each link is (sender, receiver).
pub fn links_text(cut: &[(u32, u32)], nodes: &[Lane]) -> String {
    let mut working = Vec::new();
    for from in nodes {
        for to in nodes {
            if from.id != to.id && !cut.contains(&(from.id, to.id)) {
                working.push((from.id, to.id));
            }
        }
    }

    if cut.is_empty() {
        return "all links work".into();
    }
    if working.is_empty() {
        return "all links are cut".into();
    }

    let cut_text = listed(cut, nodes);
    let working_text = listed(&working, nodes);
    if working_text.len() < cut_text.len() {
        format!("only the links {working_text} work")
    } else {
        format!("the links {cut_text} are cut")
    }
}

/// The links from every one of `senders` to every one of `receivers`. Both are in the order of the
/// lanes.
struct Block<'n> {
    senders: Vec<&'n Lane>,
    receivers: Vec<&'n Lane>,
}

/// Groups together the senders that have links to the same receivers.
fn group_into_blocks<'n>(links: &[(u32, u32)], nodes: &'n [Lane]) -> Vec<Block<'n>> {
    let mut blocks: Vec<Block<'n>> = Vec::new();
    for from in nodes {
        let is_linked = |to: &&Lane| links.contains(&(from.id, to.id));
        let receivers: Vec<&Lane> = nodes.iter().filter(is_linked).collect();
        match blocks.iter_mut().find(|block| block.receivers == receivers) {
            Some(block) => block.senders.push(from),
            None if receivers.is_empty() => {}
            None => blocks.push(Block {
                senders: vec![from],
                receivers,
            }),
        }
    }
    blocks
}

/// Describes `links` with phrases such as `between hotel and the others` or `from A to B, C`.
pub fn listed(links: &[(u32, u32)], nodes: &[Lane]) -> String {
    let blocks = group_into_blocks(links, nodes);
    let mut phrases = Vec::new();
    for (index, Block { senders, receivers }) in blocks.iter().enumerate() {
        let reverse = blocks
            .iter()
            .position(|other| other.senders == *receivers && other.receivers == *senders);
        match reverse {
            // The earlier block's phrase already covers both directions.
            Some(reverse) if reverse < index => {}
            Some(_) => phrases.push(describe_two_way(senders, receivers, nodes.len())),
            None => phrases.push(format!(
                "from {} to {}",
                join_names(senders),
                join_names(receivers)
            )),
        }
    }
    phrases.join(", and ")
}

/// Describes two-way links between the groups `a` and `b`, smaller group first. `total` is the
/// number of nodes in the network.
fn describe_two_way(a: &[&Lane], b: &[&Lane], total: usize) -> String {
    if a.len() > b.len() {
        describe_two_way(b, a, total)
    } else if a.len() + b.len() == total && b.len() > 1 {
        format!("between {} and the others", join_names(a))
    } else {
        format!("between {} and {}", join_names(a), join_names(b))
    }
}

fn join_names(nodes: &[&Lane]) -> String {
    let names: Vec<&str> = nodes.iter().map(|node| node.name.as_str()).collect();
    names.join(", ")
}
