//! Random runs in which a transfer gets stuck halfway, and clients then use its accounts one at a
//! time.

use super::super::load::{CLIENTS, Load, own_id};
use super::super::support::{ACCOUNTS, FAULTS_END, OnIdeal, add};
use super::{read_all_shards, tell};
use shards::given::{Account, Ret, SHARDS};
use sim::judge::Story;
use sim::{Test, ms};

const PAYER: u32 = 0;

pub fn judge_single_reads(t: &mut Test, load: Load, handlers: u64) {
    tell(t, load, &[single_reads], handlers);
}

fn single_reads(story: &mut Story<OnIdeal>) {
    for _ in 0..12 {
        story.begin_episode();
        if story.now() > FAULTS_END - ms(200) {
            continue;
        }
        let from = story.draw().below(ACCOUNTS.into()) as Account;
        let to = (from + 1 + story.draw().below((SHARDS - 1).into()) as Account) % ACCOUNTS;
        start_transfer(story, from, to);
        let handlers = story.draw().below(6);
        story.wait_for_handlers(ms(20), handlers);
        let silenced = story.one_of(&story.nodes());
        story.cut(&[silenced], &story.nodes());
        story.wait(ms(5)..ms(20));
        // Each of these starts after the previous one's response, unless that one has to wait.
        let accounts = story.one_of(&[[from, to], [to, from]]);
        for (client, account) in (PAYER + 1..CLIENTS).zip(accounts.into_iter().cycle()) {
            let (server, amount) =
                (story.one_of(&story.nodes()), story.one_of(&[0, 0, 0, 0, 5, -110]));
            story.ask(client, server, &|turn| add(own_id(turn), &[(account, amount)]));
            story.wait_for(ms(30), &|story| story.is_idle(client));
        }
        story.heal();
        story.wait_for(ms(400), &|story| (0..CLIENTS).all(|client| story.is_idle(client)));
    }
    story.begin_episode();
    read_all_shards(story);
}

/// Returns as soon as a group has taken the transfer.
fn start_transfer(story: &mut Story<OnIdeal>, from: Account, to: Account) {
    let server = story.one_of(&story.nodes());
    story.ask(PAYER, server, &|turn| add(own_id(turn), &[(from, -30), (to, 30)]));
    story.wait_for(ms(30), &|story| {
        story.calls().last().is_some_and(|call| call.answer() != Some(&Ret::TryAgain))
    });
}
