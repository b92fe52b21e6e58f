//! Decides which mixes of the learner's functions and ours to try, and what their results prove.
//!
//! We only blame a function on two independent pieces of evidence. The failed tests have to pass
//! once we replace it, and it has to fail a test even when the other candidates are ours. Either
//! one alone could mislead: our version of a correct function may happen to avoid the faulty one,
//! and a function may be wrong without causing today's failures.

use lab_base::error::Error;
use std::collections::BTreeSet;

/// The functions for which a run uses the learner's version. All the others are ours.
pub type Mix = BTreeSet<usize>;

/// The tests and functions to experiment with.
pub struct Search<'a, T> {
    /// The functions that could be at fault.
    pub candidates: &'a [usize],
    /// The tests that failed. We mostly run the first one, so the quickest should come first.
    pub failed: &'a [T],
    /// Some quick tests that passed.
    pub passed: &'a [T],
    /// Whether every mix has our version of a task that the learner may have started.
    pub has_unfinished: bool,
    /// We give up once there are more faulty functions than this.
    pub max_faulty: usize,
}

impl<T: Copy> Search<'_, T> {
    /// Returns the functions that make the tests fail, or `None` if we can't be sure. `failing`
    /// runs some tests on a mix, and returns those that don't pass.
    pub fn run(
        &self,
        mut failing: impl FnMut(&Mix, &[T]) -> Result<Vec<T>, Error>,
    ) -> Result<Option<Vec<usize>>, Error> {
        // Replace functions until the tests pass. Each comes with the test that led us to it.
        let mut suspects: Vec<(usize, T)> = Vec::new();
        let mut others: Mix = self.candidates.iter().copied().collect();
        let mut unexplained = self.failed.to_vec();
        while let Some(&test) = unexplained.first() {
            if suspects.len() == self.max_faulty {
                return Ok(None);
            }
            let fails = |mix: &Mix| Ok(!failing(mix, &[test])?.is_empty());
            let Some(suspect) = bisect(&others, fails)? else {
                return Ok(None);
            };
            suspects.push((suspect, test));
            others.remove(&suspect);
            unexplained = failing(&others, self.failed)?;
        }

        // A correct function can fail next to one of ours, if the learner divided the work
        // differently. The last suspect is needed, because the tests failed until we replaced it.
        let mut faulty = Vec::new();
        for (index, &(suspect, test)) in suspects.iter().enumerate() {
            let with_suspect = with(&others, suspect);
            if index + 1 < suspects.len() && failing(&with_suspect, self.failed)?.is_empty() {
                others = with_suspect;
            } else if failing(&Mix::from([suspect]), &[test])?.is_empty() {
                return Ok(None);
            } else {
                faulty.push(suspect);
            }
        }

        // Two functions may only work with each other, for example if one reads a file in a format
        // that the other writes. Separating them then breaks tests that used to pass.
        if faulty.len() > 1 || self.has_unfinished {
            for &function in &faulty {
                if !failing(&with(&others, function), self.passed)?.is_empty() {
                    return Ok(None);
                }
            }
        }
        faulty.sort_unstable();
        Ok(Some(faulty))
    }
}

fn with(mix: &Mix, function: usize) -> Mix {
    mix.iter().copied().chain([function]).collect()
}

/// Imagines adding the `candidates` to an empty mix one by one, and returns the one with which the
/// test starts to fail. Returns `None` if it fails without any of them, or passes with them all.
fn bisect(
    candidates: &Mix,
    mut fails: impl FnMut(&Mix) -> Result<bool, Error>,
) -> Result<Option<usize>, Error> {
    // Find the smallest number of candidates with which it fails.
    let mut low = 0;
    let mut high = candidates.len() + 1;
    while low < high {
        let middle = low.midpoint(high);
        if fails(&candidates.iter().copied().take(middle).collect())? {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    let index = high.checked_sub(1);
    Ok(index.and_then(|index| candidates.iter().copied().nth(index)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Searches ten functions. `fails` says whether one of the failed `tests`, or the passed test
    /// `p`, fails on a mix.
    fn search(tests: &[char], fails: impl Fn(&Mix, char) -> bool) -> Option<Vec<usize>> {
        let has_unfinished = false;
        search_with(has_unfinished, tests, fails)
    }

    fn search_with(
        has_unfinished: bool,
        tests: &[char],
        fails: impl Fn(&Mix, char) -> bool,
    ) -> Option<Vec<usize>> {
        let candidates: Vec<usize> = (0..10).collect();
        let failing = |mix: &Mix, tests: &[char]| {
            let failing = tests.iter().filter(|&&test| fails(mix, test));
            Ok(failing.copied().collect())
        };
        let search = Search {
            candidates: &candidates,
            failed: tests,
            passed: &['p'],
            has_unfinished,
            max_faulty: 3,
        };
        search.run(failing).unwrap()
    }

    #[test]
    fn any_one_or_two_mistakes_are_found() {
        for a in 0..10 {
            assert_eq!(search(&['x'], |mix, _| mix.contains(&a)), Some(vec![a]));
            for b in a + 1..10 {
                let same_test = search(&['x'], |mix, test| {
                    test == 'x' && (mix.contains(&a) || mix.contains(&b))
                });
                assert_eq!(same_test, Some(vec![a, b]));
                let own_tests = search(&['x', 'y'], |mix, test| {
                    test != 'p' && mix.contains(if test == 'x' { &b } else { &a })
                });
                assert_eq!(own_tests, Some(vec![a, b]));
            }
        }
    }

    #[test]
    fn a_correct_function_that_only_exposes_the_mistake_is_not_blamed() {
        // Our version of 7 happens not to call the faulty 2.
        let fails = |mix: &Mix, _| mix.contains(&2) && mix.contains(&7);
        assert_eq!(search(&['x'], fails), None);
    }

    #[test]
    fn a_function_that_leaves_work_to_another_is_not_blamed() {
        // The learner's 1 relies on their 8 to do something that our 1 does itself.
        let fails = |mix: &Mix, _| mix.contains(&5) || (mix.contains(&1) && !mix.contains(&8));
        assert_eq!(search(&['x'], fails), Some(vec![5]));
    }

    #[test]
    fn two_functions_that_only_work_together_are_not_both_blamed() {
        // 3 and 4 share a format of their own, and only 4 has a mistake.
        let fails = |mix: &Mix, test| {
            mix.contains(&3) != mix.contains(&4) || (test == 'x' && mix.contains(&4))
        };
        assert_eq!(search(&['x'], fails), None);
    }

    #[test]
    fn a_function_that_only_works_with_an_unfinished_one_is_not_blamed() {
        // The unfinished one is ours in every mix, so 3 also fails a test that used to pass.
        let has_unfinished = true;
        assert_eq!(
            search_with(has_unfinished, &['x'], |mix, _| mix.contains(&3)),
            None
        );

        let only_x = |mix: &Mix, test| test == 'x' && mix.contains(&3);
        assert_eq!(search_with(has_unfinished, &['x'], only_x), Some(vec![3]));
    }

    #[test]
    fn nothing_is_blamed_if_the_mistake_is_somewhere_else() {
        // The mistake is in code that we can't replace.
        assert_eq!(search(&['x'], |_, _| true), None);
        // It's in an unfinished task, which is ours in every mix.
        assert_eq!(search(&['x'], |mix, _| *mix == Mix::from([9])), None);
    }

    #[test]
    fn many_faulty_functions_are_not_listed() {
        assert_eq!(
            search(&['x'], |mix, _| mix.iter().any(|n| n % 2 == 0)),
            None
        );
    }
}
