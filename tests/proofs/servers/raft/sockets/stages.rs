//! A server that was built before the lab's last stages were finished.

use crate::cluster::{folder, leader, local, members, put, refused, settled};
use raft_server::pb::etcdserverpb as pb;
use raft_server::stage::Stage;
use tonic::Code;

#[test]
fn at_stage_4_the_log_is_never_compacted() {
    let folder = folder();
    local(async {
        let cluster = members(1, |config| {
            config.stage = Stage::Store;
            config.data = Some(folder.path().into());
            config.limits.log_bytes = 1;
        })
        .await;
        settled(&cluster).await;
        let written = cluster[0].kv().await.put(put("colour", "green")).await;
        written.expect("is served");

        let mut maintenance = cluster[0].maintenance().await;
        let answer = maintenance.defragment(pb::DefragmentRequest {}).await;
        refused(answer, Code::Unimplemented, "needs stage 5");
        for member in cluster {
            member.stopped().await;
        }
    });
    assert!(!folder.path().join("raft/snapshot").exists());
}

#[test]
fn at_stage_5_the_members_and_the_leader_cannot_be_changed() {
    local(async {
        let cluster = members(3, |config| config.stage = Stage::Snapshots).await;
        settled(&cluster).await;
        let at = leader(&cluster).await;
        let id = cluster[(at + 1) % 3].id;
        let mut admin = cluster[at].cluster().await;
        let mut maintenance = cluster[at].maintenance().await;

        let learner = pb::MemberAddRequest {
            peer_ur_ls: vec![format!("http://127.0.0.1:{}", cluster[at].client)],
            is_learner: true,
        };
        let (code, text) = (Code::Unimplemented, "needs stage 6");
        refused(admin.member_add(learner).await, code, text);
        let promote = pb::MemberPromoteRequest { id };
        refused(admin.member_promote(promote).await, code, text);
        let remove = pb::MemberRemoveRequest { id };
        refused(admin.member_remove(remove).await, code, text);
        let transfer = pb::MoveLeaderRequest { target_id: id };
        refused(maintenance.move_leader(transfer).await, code, text);

        let answer = maintenance.defragment(pb::DefragmentRequest {}).await;
        answer.expect("is served");
    });
}
