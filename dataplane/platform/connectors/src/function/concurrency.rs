//! Limits the concurrent calls of a function.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};

use reqwest::Url;
use tokio::sync::Semaphore;

/// The only path of the emulator in AWS's base images, which crashes if it gets a call while another runs.
const EMULATOR_PATH: &str = "/2015-03-31/functions/function/invocations";

/// All resources of this process with the same URL and the same limit share their permits.
static PERMITS: Mutex<BTreeMap<(Url, u32), Weak<Semaphore>>> = Mutex::new(BTreeMap::new());

/// `None` if there is no limit.
pub(super) fn permits(url: Url, calls_max: Option<u32>) -> Option<Arc<Semaphore>> {
    let calls_max = calls_max.or(url.path().ends_with(EMULATOR_PATH).then_some(1))?;
    let mut all = PERMITS.lock().unwrap_or_else(PoisonError::into_inner);
    all.retain(|_, permits| 0 < permits.strong_count());
    let known = all.entry((url, calls_max)).or_default();
    let permits = known.upgrade().unwrap_or_else(|| Arc::new(Semaphore::new(calls_max as usize)));
    *known = Arc::downgrade(&permits);
    Some(permits)
}
