//! Sends random requests one at a time, and compares what happens with the contracts.

use super::*;
use sim::Draw;

const SEQUENCES: u64 = 40;
const REQUESTS: u64 = 12;

/// For each request, each backend answers, refuses or stays silent at random. The user cancels any
/// request that reaches a silent backend.
pub fn only_a_failed_try_counts_against_its_backend(t: &mut Test) {
    let cfg = BalancerConfig { probe_every: ms(60_000), ..roomy() };
    let ways = Vec::from_iter((0..8).map(|key| way_of(key, &FOUR)));
    let manners = [Answering::Yes, Answering::Refusing, Answering::Refusing, Answering::Silent];
    for seed in 0..SEQUENCES {
        t.script(&four(cfg.clone()), judged(&cfg), |w| {
            w.run_for(SOON);
            serves(w, ways[0][0], 0, "all four backends are healthy");
            // `Ejections` can serve as the model, because other tests in this stage check it
            // separately.
            let mut model = Ejections::default();
            for nth in 0..REQUESTS {
                let draw = Draw::new(seed, nth);
                let key = draw.below(ways.len() as u64);
                let mut way = ways[key as usize].clone();
                way.retain(|addr| model.is_in(&id(*addr)));
                let mut tries = Vec::new();
                for addr in way.into_iter().take(cfg.tries as usize) {
                    let manner = manners[draw.again(addr.0.into()).below(4) as usize];
                    set(w, addr, manner);
                    tries.push(record_try(&mut model, &cfg, &id(addr), manner));
                    if manner != Answering::Refusing {
                        break;
                    }
                }
                let request = w.op(FRONT, get(key));
                w.run_for(ms(10));
                if w.answer(request).is_none() {
                    w.cancel(request);
                }
                let out = Vec::from_iter(FOUR.into_iter().filter(|it| !model.is_in(&id(*it))));
                let why = format!("in the last request, {}", tries.join(", then "));
                are_out(w, &out, &format!("{why}. Each refused connection counts as one failure"));
                rests(w, &format!("after this: {why}"));
            }
        });
    }
}

/// Records a try in the model, and returns a description of it.
fn record_try(
    model: &mut Ejections,
    cfg: &BalancerConfig,
    backend: &Member,
    manner: Answering,
) -> String {
    match manner {
        Answering::Yes => {
            model.answered(backend);
            format!("{backend} answered")
        }
        Answering::Refusing => {
            model.failed(backend, FOUR.len(), cfg.eject_after);
            format!("{backend} refused")
        }
        _ => format!("the user abandoned the try at {backend}"),
    }
}
