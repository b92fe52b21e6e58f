//! What a learner's tasks can do with `Accounts`.

use crate::support::*;
use dist_commit::Accounts;

/// Task 1.5 may read its checkpoint again, and compare it with the bank's accounts.
#[test]
fn accounts_equal_their_stored_copy() {
    let [account, _] = accounts(A);
    let mut live = Accounts::new(&[(account.clone(), START)]);
    live.commit(&account, Some(90), tx(1));
    let bytes = postcard::to_vec(&live).expect("accounts can be stored");
    assert_eq!(postcard::from_bytes(&bytes), Ok(live));
}
