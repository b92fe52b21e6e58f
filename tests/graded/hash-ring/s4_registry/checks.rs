//! Health checks and their deadlines.

use super::*;

#[test]
fn the_status_follows_streaks_of_successes_and_failures() {
    grade("B-I6 RegistryTruth", |t| {
        let spec = CheckSpec {
            success_before_passing: 2,
            failures_before_warning: 2,
            failures_before_critical: 3,
            ..CheckSpec::reported()
        };
        let mut check = Check::new(spec, at(0));
        use Report::{Fail, Pass, Warn};
        use Status::{Critical, Passing, Warning};
        let story = [
            (Pass, Critical, false, "this is only the first of two successes"),
            (Fail, Critical, false, "a failure never improves the status"),
            (
                Fail,
                Critical,
                false,
                "two failures in a row mean warning, but a failure never improves the status",
            ),
            (Pass, Critical, false, "the failures in between ended the streak of successes"),
            (Pass, Passing, true, "these are two successes in a row"),
            (Fail, Passing, false, "one failure changes nothing"),
            (Fail, Warning, true, "two failures in a row lead to warning"),
            (Pass, Warning, false, "this is only the first of two successes"),
            (Fail, Warning, false, "the success in between ended the streak of failures"),
            (
                Fail,
                Warning,
                false,
                "two failures in a row mean warning, which is already the status",
            ),
            (Fail, Critical, true, "three failures in a row lead to critical"),
            (Fail, Critical, false, "it's already critical"),
            (
                Warn,
                Critical,
                false,
                "a reported problem is a success, and this is the first of two",
            ),
            (Warn, Warning, true, "the second success in a row reports a problem"),
            (Pass, Passing, true, "the third success in a row reports no problem"),
            (Warn, Warning, true, "the fourth success in a row reports a problem again"),
            (Pass, Passing, true, "the fifth success in a row reports no problem"),
            (Fail, Passing, false, "one failure changes nothing"),
            (
                Warn,
                Passing,
                false,
                "this is only the first of two successes, and a reported problem is one too",
            ),
            (
                Fail,
                Passing,
                false,
                "the reported problem was a success, so this is one failure in a row",
            ),
        ];
        for (i, (report, wanted, changes, why)) in story.into_iter().enumerate() {
            let changed = check.report(at(i as u64), report);
            let text = format!("the status after report {}, {report:?} ({why})", i + 1);
            t.check_eq(check.status, wanted, &text);
            t.check_eq(changed, changes, format!("whether this report changed {text}"));
        }
    });
}

#[test]
fn a_threshold_of_0_means_1() {
    grade("B-I6 RegistryTruth", |t| {
        let spec = CheckSpec {
            success_before_passing: 0,
            failures_before_warning: 0,
            failures_before_critical: 0,
            ..CheckSpec::reported()
        };
        let mut check = Check::new(spec, at(0));
        check.report(at(1), Report::Pass);
        t.check_eq(
            check.status,
            Status::Passing,
            "the status after one success, with a threshold of 0",
        );
        check.report(at(2), Report::Fail);
        t.check_eq(
            check.status,
            Status::Critical,
            "the status after one failure, with thresholds of 0",
        );
    });
}

#[test]
fn each_ttl_without_a_report_is_a_failure() {
    grade("B-I6 RegistryTruth", |t| {
        let mut check = Check::new(check(), at(0));
        check.report(at(10), Report::Pass);
        let stays = "before the TTL of 300 ms has passed, no heartbeat is missed";
        t.check_eq(check.elapse(at(309)), Fate::Stays, stays);
        t.check_eq(check.failures, 0, stays);
        let first = "300 ms after the last heartbeat, the first one is missed, and it takes two to become critical";
        t.check_eq(check.elapse(at(310)), Fate::Stays, first);
        t.check_eq(check.failures, 1, first);
        t.check_eq(
            check.elapse(at(609)),
            Fate::Stays,
            "the second heartbeat is missed at 610 ms, and it's only 609 ms",
        );
        t.check_eq(
            check.failures,
            1,
            "the second heartbeat is missed at 610 ms, and it's only 609 ms",
        );
        t.check_eq(
            check.elapse(at(610)),
            Fate::Changed,
            "at 610 ms, two heartbeats in a row are missed",
        );
        t.check_eq(check.status, Status::Critical, "at 610 ms, two heartbeats in a row are missed");
        let stays =
            "the instance has been critical since 610 ms, and must be removed 1,000 ms later";
        t.check_eq(check.elapse(at(1_609)), Fate::Stays, stays);
        t.check_eq(check.elapse(at(1_610)), Fate::Reaped, stays);
        let early = CheckSpec {
            failures_before_warning: 1,
            failures_before_critical: 3,
            ..support::check()
        };
        let mut check = Check::new(early, at(0));
        check.report(at(0), Report::Pass);
        for (time, fate, status) in [
            (300, Fate::Changed, Status::Warning),
            (600, Fate::Stays, Status::Warning),
            (900, Fate::Changed, Status::Critical),
        ] {
            let text = format!(
                "there was no heartbeat for {time} ms, and the TTL is 300 ms. The first missed one leads to warning, the third to critical"
            );
            t.check_eq(check.elapse(at(time)), fate, &text);
            t.check_eq(check.status, status, &text);
        }
    });
}

#[test]
fn a_good_heartbeat_stops_the_countdown_to_removal() {
    grade("B-I6 RegistryTruth", |t| {
        let mut check = Check::new(check(), at(0));
        check.report(at(100), Report::Fail);
        t.check_eq(
            check.status,
            Status::Critical,
            "the initial status of a check is critical, and one failure doesn't change that",
        );
        check.report(at(900), Report::Pass);
        t.check_eq(check.status, Status::Passing, "one good heartbeat is enough for passing");
        check.report(at(950), Report::Fail);
        check.report(at(960), Report::Fail);
        t.check_eq(check.status, Status::Critical, "two failures in a row lead to critical");
        let text = "it became passing at 900 ms, so it has only been critical since 960 ms";
        t.check_eq(check.elapse(at(1_800)), Fate::Stays, text);
        check.report(at(1_850), Report::Fail);
        let text =
            "it has been critical since 960 ms, and more failures don't restart the countdown";
        t.check_eq(check.elapse(at(1_960)), Fate::Reaped, text);
    });
}

#[test]
fn only_a_better_status_stops_the_countdown_to_removal() {
    grade("B-I6 RegistryTruth", |t| {
        // An instance without a TTL is removed too.
        let slow = CheckSpec {
            success_before_passing: 2,
            deregister_critical_service_after: Some(ms(1_000)),
            ..CheckSpec::reported()
        };
        let mut check = Check::new(slow, at(0));
        check.report(at(900), Report::Pass);
        let text =
            "it has been critical since 0 ms, and it takes two successes to change that, not one";
        t.check_eq(check.elapse(at(999)), Fate::Stays, text);
        t.check_eq(check.elapse(at(1_000)), Fate::Reaped, text);
        check.report(at(1_001), Report::Warn);
        t.check_eq(check.status, Status::Warning, "the second success in a row reports a problem");
        let text = "it was critical until 1,001 ms, and has only reported a problem since";
        t.check_eq(check.elapse(at(9_000)), Fate::Stays, text);
        let mut silent = Check::new(support::check(), at(0));
        let text = "it has been critical since 0 ms, so it must be removed, even though it also missed a heartbeat";
        t.check_eq(silent.elapse(at(1_000)), Fate::Reaped, text);
    });
}

#[test]
fn a_reported_failure_isnt_a_missed_heartbeat() {
    grade("B-I6 RegistryTruth", |t| {
        let mut check = Check::new(check(), at(0));
        check.report(at(10), Report::Pass);
        check.report(at(200), Report::Fail);
        let text = "the last report arrived at 200 ms. It was a failure, and the next report is due at 500 ms";
        t.check_eq(check.elapse(at(310)), Fate::Stays, text);
        t.check_eq(check.elapse(at(499)), Fate::Stays, text);
        t.check_eq(check.status, Status::Passing, text);
        let text = "one failure was reported, and at 500 ms a heartbeat is missed";
        t.check_eq(check.elapse(at(500)), Fate::Changed, text);
        // A single failure would make the instance critical, but a warning isn't a failure.
        let strict = CheckSpec::ttl(TTL);
        let mut check = Check::new(strict, at(0));
        for time in [0, 200, 400] {
            check.report(at(time), Report::Warn);
            let text = "it reports a problem every 200 ms, so the TTL of 300 ms never passes without a report";
            t.check_eq(check.elapse(at(time + 199)), Fate::Stays, text);
            t.check_eq(check.status, Status::Warning, text);
        }
        // It takes five good reports to become passing, but the first four already prove that the
        // instance is running.
        let slow = CheckSpec { success_before_passing: 5, ..CheckSpec::ttl(TTL) };
        let mut check = Check::new(slow, at(0));
        for nth in 1..=5 {
            check.report(at(nth * 200), Report::Pass);
            let text = format!(
                "there is a good report every 200 ms, the TTL is 300 ms, and five in a row lead to passing. After report {nth}"
            );
            t.check_eq(check.elapse(at(nth * 200 + 199)), Fate::Stays, &text);
            let wanted = if nth < 5 { Status::Critical } else { Status::Passing };
            t.check_eq(check.status, wanted, text);
        }
        a_late_report_counts_no_missed_heartbeat(t);
    });
}

fn a_late_report_counts_no_missed_heartbeat(t: &mut Test) {
    let spec = CheckSpec { success_before_passing: 2, ..check() };
    let mut check = Check::new(spec, at(0));
    check.report(at(10), Report::Pass);
    check.report(at(900), Report::Pass);
    let text = "two good reports are 890 ms apart, and `elapse` was not called in between";
    t.check_eq(check.status, Status::Passing, text);
    check.report(at(1_800), Report::Fail);
    let text = "one failure was reported 900 ms later, and it takes two to become critical";
    t.check_eq(check.status, Status::Passing, text);
}

#[test]
fn a_long_registry_pause_counts_as_only_one_missed_heartbeat() {
    grade("B-I6 RegistryTruth", |t| {
        let mut check = Check::new(check(), at(0));
        check.report(at(0), Report::Pass);
        let text = "the registry was paused for an hour, which counts as one missed heartbeat";
        t.check_eq(check.elapse(at(3_600_000)), Fate::Stays, text);
        t.check_eq(check.failures, 1, text);
        let text = "the next heartbeat is missed 300 ms after the one that was counted last";
        t.check_eq(check.elapse(at(3_600_299)), Fate::Stays, text);
        t.check_eq(check.elapse(at(3_600_300)), Fate::Changed, text);
    });
}
