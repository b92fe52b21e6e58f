//! Shortens a trace by merging repeated firings of a timer that had no visible effect.

use super::Line;
use crate::small;
use crate::trace::{Event, Kind, clock_text};

/// Firings of one timer that did nothing, with no other activity on their node in between.
struct Streak {
    /// The index of the last firing, which is the one that we keep.
    index: usize,
    count: u32,
    first_time: u64,
}

impl Streak {
    fn annotate(&self, events: &mut [Event]) {
        if self.count > 1 {
            events[self.index].m += &format!(
                " ({} times since {}, and nothing came of it)",
                self.count,
                clock_text(self.first_time)
            );
        }
    }
}

/// Replaces each streak with its last firing. We never hide a timer completely, because it may have
/// caused what comes next.
pub(super) fn fold(lines: Vec<Line>) -> Vec<Event> {
    let mut group_sizes: small::Map<u64, usize> = small::Map::new();
    for line in &lines {
        *group_sizes.entry(line.group).or_default() += 1;
    }

    // We go backward, so the first firing that we meet is the one to keep. Streaks are keyed by the
    // node and the timer's label.
    let mut streaks: small::Map<(u32, String), Streak> = small::Map::new();
    let mut events: Vec<Event> = Vec::with_capacity(lines.len());
    for line in lines.into_iter().rev() {
        let event = line.event;
        let did_nothing = event.s.is_empty() && event.b.is_none() && group_sizes[&line.group] == 1;
        if event.k == Kind::Timer && did_nothing {
            let key = (event.n, event.m.clone());
            if let Some(streak) = streaks.get_mut(&key) {
                streak.count += 1;
                streak.first_time = event.t;
                continue;
            }
            let streak = Streak {
                index: events.len(),
                count: 1,
                first_time: event.t,
            };
            streaks.insert(key, streak);
        } else {
            streaks.retain(|(node, _), streak| {
                if *node == event.n {
                    streak.annotate(&mut events);
                }
                *node != event.n
            });
        }
        events.push(event);
    }

    for (_, streak) in streaks {
        streak.annotate(&mut events);
    }
    events.reverse();
    events
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn idle_firings_fold_into_the_last_one_with_a_count() {
        let line = |kind, time, node, label: &str, group| {
            let mut event = Event::new(kind, time, node);
            event.m = label.to_string();
            Line { event, group }
        };
        let timer = |time, node, label, group| line(Kind::Timer, time, node, label, group);
        let events = fold(vec![
            timer(1_000, 1, "beat", 1),
            timer(2_000, 1, "look", 2),
            timer(3_000, 1, "beat", 3),
            timer(3_500, 2, "beat", 4),
            timer(4_000, 1, "beat", 5),
            timer(5_000, 1, "beat", 6),
            line(Kind::Note, 5_000, 1, "tired", 6),
            timer(6_000, 1, "beat", 7),
        ]);

        let actual: Vec<_> = events
            .iter()
            .map(|event| (event.t, event.n, event.m.as_str()))
            .collect();
        let expected = [
            (2_000, 1, "look"),
            (3_500, 2, "beat"),
            (
                4_000,
                1,
                "beat (3 times since 1.000 ms, and nothing came of it)",
            ),
            (5_000, 1, "beat"),
            (5_000, 1, "tired"),
            (6_000, 1, "beat"),
        ];
        assert_eq!(actual, expected);
    }
}
