//! A member that's started on a directory in which another Raft has left its files.

use crate::cluster::{folder, local, members, settled};
use crate::restore::fixture;
use raft_server::format::{self, Sample};
use raft_server::net::NetConfig;
use raft_server::restore::restore;
use raft_server::stage::Stage;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Lets a member of stage 4 write to `data`.
async fn run_once(data: &Path) {
    let cluster = members(1, |config| {
        config.stage = Stage::Store;
        config.data = Some(data.into());
    })
    .await;
    settled(&cluster).await;
    for member in cluster {
        member.stopped().await;
    }
}

/// Changes the log in `data` and in its samples, as if its Raft had another format.
fn change_format(data: &Path, name: &str, change: fn(Vec<u8>) -> Vec<u8>) {
    let log = fs::read(data.join("raft/log")).expect("is there");
    fs::remove_file(data.join("raft/log")).expect("is removed");
    fs::write(data.join("raft").join(name), change(log)).expect("is written");

    let path = data.join(format::FILE);
    let bytes = fs::read(&path).expect("is there");
    let mut samples: Vec<Sample> = postcard::from_bytes(&bytes).expect("decodes");
    for sample in &mut samples {
        let log = sample.files.remove("log").expect("is there");
        sample.files.insert(name.into(), change(log));
    }
    fs::write(path, postcard::to_vec(&samples).expect("encodes")).expect("is written");
}

fn contents(data: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    [data.into(), data.join("raft")]
        .iter()
        .flat_map(|dir| fs::read_dir(dir).expect("is listed"))
        .map(|entry| entry.expect("is listed").path())
        .filter(|path| path.is_file())
        .map(|path| (path.clone(), fs::read(path).expect("is read")))
        .collect()
}

fn assert_refused(name: &str, change: fn(Vec<u8>) -> Vec<u8>) {
    let folder = folder();
    let data = folder.path();
    local(async {
        run_once(data).await;
        change_format(data, name, change);
        let before = contents(data);

        let mut cluster = members(1, |config| config.data = Some(data.into())).await;
        cluster[0].stop();
        let err = cluster.remove(0).ended().await.expect_err("is refused");
        assert!(err.to_string().contains("another disk format"), "{err}");
        assert_eq!(contents(data), before);
    });
}

#[test]
fn a_log_under_another_name_is_not_taken_for_an_empty_one() {
    assert_refused("journal", |log| log);
}

#[test]
fn a_log_in_another_format_is_not_cut_off_as_a_torn_record() {
    assert_refused("log", |log| log.iter().map(|byte| byte | 0x80).collect());
}

#[test]
fn a_log_that_makes_raft_panic_is_not_called_a_broken_disk() {
    assert_refused("log", |log| node::record(&log));
}

#[test]
fn a_restore_does_not_mix_two_formats() {
    let folder = folder();
    let data = folder.path();
    local(async {
        let config = NetConfig::new(1, BTreeMap::from([(1, String::new())]));
        let backup = fixture("etcd-3.4.23.db");
        restore(&backup, data, &config).await.expect("is restored");
        change_format(data, "journal", |log| log);

        let err = restore(&backup, data, &config).await;
        let err = err.expect_err("is refused").to_string();
        assert!(err.contains("another disk format"), "{err}");
    });
}

#[test]
fn a_directory_from_stage_4_opens_at_stage_6() {
    let folder = folder();
    local(async {
        run_once(folder.path()).await;
        let cluster = members(1, |config| config.data = Some(folder.path().into())).await;
        let value = crate::restore::value(&cluster[0], "settled", 0).await;
        assert_eq!(value, Some(b"yes".to_vec()));
    });
}

#[test]
fn a_directory_from_stage_6_does_not_open_at_stage_4() {
    let folder = folder();
    let data = folder.path();
    local(async {
        for member in members(1, |config| config.data = Some(data.into())).await {
            member.stopped().await;
        }
        let err = format::check(data, Stage::Store).expect_err("is refused");
        assert!(err.to_string().contains("needs stage 6"), "{err}");
    });
}
