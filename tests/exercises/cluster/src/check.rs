//! `--check`: a measurement, then load and random faults, then rest, and a verdict.

use crate::audit::PAUSE;
use crate::cluster::Cluster;
use crate::findings::Verdict;
use crate::links::Link;
use crate::load::{self, Figures};
use crate::process::Action;
use crate::program::Options;
use node::Addr;
use sim::{Draw, ms};
use std::io;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::time::{sleep, timeout};

/// How long the system may take to come to rest.
const PATIENCE: Duration = ms(30_000);
/// Time for a first election, which is not what the measurement is about.
const WARM_UP: Duration = ms(1_000);
/// The number of kinds of faults.
const KINDS: u64 = 6;
const KILL_ALL: u64 = 1;
const KILL_ONE: u64 = 3;

/// Returns the exit code: 0 all promises are kept, 1 a wrong answer or a panic, 3 no verdict.
pub async fn run(cluster: &Rc<Cluster>, options: &Options) -> io::Result<u8> {
    let has_failed =
        || cluster.findings.borrow().has(Verdict::Broken) || !cluster.exits.borrow().is_empty();
    tokio::select! {
        played = play(cluster, options) => played?,
        () = until(has_failed) => {}
    }
    let (findings, exits) = (cluster.findings.borrow(), cluster.exits.borrow());
    for (card, seat) in cluster.about.cards.iter().zip(&cluster.seats) {
        if let (Some(_), Some(line)) = (card.at_rest, seat.lines.borrow().last()) {
            println!("\nThe last answer to the {}: {line}", card.name);
        }
    }
    println!("\nThe promises, after {} answers:", findings.answers);
    for row in &findings.rows {
        println!("  {:<15} {}: {}", row.status, row.name, row.sentence);
        row.reasons.iter().for_each(|it| println!("{:20}{it}", ""));
    }
    let (code, verdict) = if let Some(exit) = exits.values().next() {
        (1, format!("FAILED: {exit}"))
    } else if findings.has(Verdict::Broken) {
        let command = &options.test_command;
        (
            1,
            format!(
                "FAILED: a client received a wrong answer. You can't replay a real run, so use `{command}` to look for the bug in \
                 the simulator."
            ),
        )
    } else if !findings.is_settled || findings.has(Verdict::Undecided) {
        (3, "NO VERDICT: a promise is still open. The design may be stuck, or this machine may be slow.".into())
    } else if findings.has(Verdict::Late) {
        (
            0,
            "PASSED, but a time limit was missed, which a slow machine can cause.".into(),
        )
    } else if cluster.about.recovery.is_some() {
        (0, "PASSED: no failure found.".into())
    } else {
        (0, "PASSED: no failure found. This doesn't show that your syncs are right. The simulator's power cuts test those.".into())
    };
    println!("\n{verdict}");
    Ok(code)
}

async fn until(holds: impl Fn() -> bool) {
    while !holds() {
        sleep(PAUSE).await;
    }
}

async fn play(cluster: &Rc<Cluster>, options: &Options) -> io::Result<()> {
    cluster.load.is_on.set(true);
    sleep(WARM_UP).await;
    load::measure(cluster.clone()).await;
    print_figures(
        "Measured here, without faults",
        &cluster.load.figures.borrow(),
    );
    print_figures(&options.costs.0, &options.costs.1);
    println!(
        "\nLoad and faults for {} s, with the seed {}:",
        options.seconds, options.seed
    );
    let began = Instant::now();
    for nth in (0..).take_while(|_| began.elapsed().as_secs() < options.seconds) {
        // The kinds take turns, so that a short check has each of them.
        let draw = Draw::new(options.seed, nth);
        let mut kind = nth % KINDS;
        if let (KILL_ALL | KILL_ONE, Some(recovery)) = (kind, cluster.about.recovery) {
            sleep(recovery).await;
            kind = KILL_ONE;
        }
        let (at, (fault, longest_ms)) = (cluster.now(), strike(cluster, kind, draw)?);
        let lasts = ms(longest_ms - draw.again(1).below(longest_ms / 2));
        println!(
            "  at {:>5} ms, for {:>4} ms: {fault}",
            at.as_micros() / 1000,
            lasts.as_millis()
        );
        sleep(lasts).await;
        cluster.heal()?;
        sleep(ms(100 + draw.again(2).below(500))).await;
    }
    cluster.load.is_on.set(false);
    if timeout(PATIENCE, until(|| cluster.findings.borrow().is_settled))
        .await
        .is_err()
    {
        println!(
            "  {} s after the last fault, the work is not finished",
            PATIENCE.as_secs()
        );
    }
    Ok(())
}

/// Begins a fault. Returns it in words, and the milliseconds that it may last.
fn strike(cluster: &Cluster, kind: u64, draw: Draw) -> io::Result<(String, u64)> {
    let names = &cluster.about.nodes;
    let is_spared = |node: &Addr| {
        matches!(kind, KILL_ALL | KILL_ONE) && cluster.about.never_killed.contains(node)
    };
    let running = Vec::from_iter(
        names
            .keys()
            .copied()
            .filter(|it| cluster.process(*it).pid().is_some() && !is_spared(it)),
    );
    let Some(&node) = running.get(draw.below(running.len() as u64) as usize) else {
        return Ok(("no process is running".into(), 500));
    };
    let (name, touches) = (&names[&node], |(one, other)| node == one || node == other);
    let leaders = Vec::from_iter(running.iter().copied().filter(|it| cluster.leads(*it)));
    Ok(match kind {
        0 => {
            cluster.set_links(Link::Slow, |_| true);
            ("all links are slow".into(), 1_500)
        }
        KILL_ALL => {
            running
                .iter()
                .try_for_each(|it| cluster.act(*it, Action::Kill))?;
            ("all processes are killed".into(), 100)
        }
        2 => {
            cluster.set_links(Link::Cut, touches);
            (format!("{name} is cut off"), 1_200)
        }
        KILL_ONE if !leaders.is_empty() => {
            for leader in &leaders {
                cluster.act(*leader, Action::Kill)?;
            }
            let leaders = Vec::from_iter(leaders.iter().map(|it| names[it].as_str()));
            let text = format!("the leaders are killed: {}", leaders.join(", "));
            (text, 2_000)
        }
        KILL_ONE => {
            cluster.act(node, Action::Kill)?;
            (format!("{name} is killed"), 500)
        }
        4 => {
            cluster.act(node, Action::Pause)?;
            (format!("{name} is paused"), 600)
        }
        _ => {
            let mut own = Vec::from_iter(cluster.links.keys().copied().filter(|it| touches(*it)));
            let is_used = |link: &(Addr, Addr)| cluster.used_links.borrow().contains(link);
            if own.iter().any(is_used) {
                own.retain(is_used);
            }
            let link = own[draw.again(3).below(own.len() as u64) as usize];
            cluster.set_links(Link::Cut, |it| it == link);
            (
                format!(
                    "the link between {} and {} is cut",
                    names[&link.0], names[&link.1]
                ),
                1_200,
            )
        }
    })
}

fn print_figures(title: &str, figures: &Figures) {
    if !figures.is_empty() {
        println!("\n{title}:");
        figures
            .iter()
            .for_each(|(name, figure)| println!("  {figure:>8.1}  {name}"));
    }
}
