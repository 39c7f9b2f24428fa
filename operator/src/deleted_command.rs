//! `leat-operator deleted`: lists the deleted resources, or asks the operator to restore or erase them, and shows its progress.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use k8s_openapi::jiff::Timestamp;
use kube::Client;
use model::{Clock, SystemClock};
use operator_core::deleted::{Deleted, Request};

use crate::args::{DeletedAction, DeletedArgs};
use crate::trash::{Entry, Trash};

const POLL_PAUSE: Duration = Duration::from_secs(1);

/// # Errors
/// The arguments name no single resource, the request has failed or is late, or the API server has failed.
pub(crate) async fn run(args: DeletedArgs, out: &mut impl Write) -> anyhow::Result<()> {
    let has_scope =
        args.from.is_some() || args.all_namespaces || args.action == DeletedAction::List;
    ensure!(has_scope, "name a namespace, or give --all-namespaces");
    let trash = Trash::new(
        Client::try_default().await.context("find the cluster")?,
        &args.operator_namespace,
    );
    let list = async || {
        let mut all =
            trash.list(args.from.as_deref()).await.context("list the deleted resources")?;
        all.retain(|it| !it.state.is_restored || it.state.request.is_some());
        anyhow::Ok(all)
    };
    let entries = list().await?;
    let all = Vec::from_iter(entries.iter().map(|it| &it.state));
    let chosen = select(&all, &args.resources)?;
    let request = match args.action {
        DeletedAction::List => return Ok(out.write_all(table(&chosen).as_bytes())?),
        DeletedAction::Restore => Request::Restore,
        DeletedAction::Erase => Request::Erase,
    };
    check(&chosen, request)?;
    let (started, mut notes) = (Instant::now(), BTreeMap::new());
    let (mut open, mut asked, mut failed) = (chosen, Vec::new(), 0);
    loop {
        let mut entries = list().await?;
        for entry in
            entries.iter_mut().filter(|it| open.iter().any(|chosen| is_part_of(&it.state, chosen)))
        {
            if !asked.contains(&entry.state.uid) && ask(&trash, entry, request).await? {
                asked.push(entry.state.uid.clone());
            }
        }
        let mut lines = Vec::new();
        open.retain(|chosen| {
            let mut parts =
                entries.iter().map(|it| &it.state).filter(|it| is_part_of(it, chosen)).peekable();
            let is_done = parts.peek().is_none();
            let failure =
                parts.clone().find(|it| asked.contains(&it.uid) && it.request != Some(request));
            let note = match failure {
                Some(it) => Some(format!(
                    "failed: {}",
                    it.note.as_deref().unwrap_or("somebody has changed the request")
                )),
                None if is_done => {
                    Some(if request == Request::Restore { "restored" } else { "erased" }.to_owned())
                }
                None => parts.find_map(|it| it.note.clone()),
            };
            if let Some(note) =
                note.filter(|it| notes.insert(&chosen.uid, it.clone()).as_ref() != Some(it))
            {
                lines.push(format!("{} in {}: {note}", named(chosen), chosen.namespace));
            }
            failed += usize::from(failure.is_some());
            !is_done && failure.is_none()
        });
        lines.iter().try_for_each(|line| writeln!(out, "{line}"))?;
        if open.is_empty() {
            ensure!(failed == 0, "{failed} of the requests have failed");
            return Ok(());
        }
        ensure!(
            started.elapsed().as_secs() < args.timeout,
            "not finished after {} seconds. The operator continues, and `leat-operator deleted list` shows its progress",
            args.timeout
        );
        tokio::time::sleep(POLL_PAUSE).await;
    }
}

/// Returns false if the entry has changed in the meantime.
async fn ask(trash: &Trash, entry: &mut Entry, request: Request) -> anyhow::Result<bool> {
    let change = |it: &mut Deleted| match request {
        Request::Erase => it.erase(SystemClock.now()),
        Request::Restore if it.request.is_none() => (it.request, it.note) = (Some(request), None),
        Request::Restore => {}
    };
    match trash.update(entry, change).await {
        Err(kube::Error::Api(status)) if status.is_conflict() || status.is_not_found() => Ok(false),
        updated => updated.map(|()| true).context("store the request"),
    }
}

fn named(deleted: &Deleted) -> String {
    format!("{}/{}", deleted.kind.to_lowercase(), deleted.name)
}

/// True for the resource itself, and for the hidden stream with its records.
fn is_part_of(part: &Deleted, whole: &Deleted) -> bool {
    let is_storage = part.is_hidden
        && !whole.is_hidden
        && part.namespace == whole.namespace
        && part.first_uid == whole.first_uid;
    part.uid == whole.uid || is_storage
}

/// The resources that a user names, or all, oldest first. A hidden stream counts only without its owner.
fn select<'a>(all: &[&'a Deleted], wanted: &[String]) -> anyhow::Result<Vec<&'a Deleted>> {
    let mut shown = all.to_vec();
    shown.retain(|it| !all.iter().any(|whole| whole.uid != it.uid && is_part_of(it, whole)));
    shown.sort_by_key(|it| (&it.namespace, it.deleted_ms));
    let is_named =
        |it: &Deleted, text: &String| named(it).eq_ignore_ascii_case(text) || it.id() == *text;
    if let Some(unknown) = wanted.iter().find(|text| !shown.iter().any(|it| is_named(it, text))) {
        bail!(
            "no deleted resource is {unknown}; give KIND/NAME or the id of one of these:\n{}",
            table(&shown)
        );
    }
    shown.retain(|it| wanted.is_empty() || wanted.iter().any(|text| is_named(it, text)));
    Ok(shown)
}

fn check(chosen: &[&Deleted], request: Request) -> anyhow::Result<()> {
    ensure!(request == Request::Erase || !chosen.is_empty(), "no deleted resources are kept there");
    let mut ambiguous = chosen.to_vec();
    ambiguous.retain(|it| {
        chosen.iter().any(|other| {
            other.uid != it.uid && other.namespace == it.namespace && named(other) == named(it)
        })
    });
    ensure!(
        request == Request::Erase || ambiguous.is_empty(),
        "several deleted resources had the same name; give the id of one, or erase the others:\n{}",
        table(&ambiguous)
    );
    Ok(())
}

fn table(all: &[&Deleted]) -> String {
    if all.is_empty() {
        return "No deleted resources are kept.\n".to_owned();
    }
    let time = |ms: u64| {
        Timestamp::from_second(i64::try_from(ms / 1000).unwrap_or_default())
            .unwrap_or_default()
            .to_string()
    };
    let row = |it: &&Deleted| {
        let request =
            it.request.map(|it| if it == Request::Restore { "restoring" } else { "erasing" });
        let note = Vec::from_iter(request.into_iter().chain(it.note.as_deref())).join(": ");
        [it.namespace.clone(), named(it), it.id(), time(it.deleted_ms), time(it.expires_ms), note]
    };
    let head = ["NAMESPACE", "RESOURCE", "ID", "DELETED", "KEPT UNTIL", "NOTE"].map(String::from);
    let rows = Vec::from_iter([head].into_iter().chain(all.iter().map(row)));
    let width = |column: usize| rows.iter().map(|row| row[column].len()).max().unwrap_or(0) + 3;
    let widths: [usize; 6] = std::array::from_fn(width);
    let line = |row: &[String; 6]| {
        let cells = row.iter().zip(widths).map(|(cell, width)| format!("{cell:width$}"));
        String::from_iter(cells).trim_end().to_owned() + "\n"
    };
    rows.iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restore_never_guesses_between_two_resources_with_one_name() {
        let deleted = |kind: &str, name: &str, uid: &str, first_uid: &str| Deleted {
            kind: kind.into(),
            name: name.into(),
            uid: uid.into(),
            first_uid: first_uid.into(),
            is_hidden: uid != first_uid,
            ..Deleted::default()
        };
        let all = [
            &deleted("Stream", "clicks", "a", "a"),
            &deleted("Stream", "clicks", "b", "b"),
            &deleted("VideoStream", "gate", "c", "c"),
            &deleted("Stream", "gate-video", "d", "c"),
        ];
        let restore = |wanted: &[&str]| {
            let chosen = select(&all, &Vec::from_iter(wanted.iter().map(ToString::to_string)))?;
            check(&chosen, Request::Restore)
                .map(|()| String::from_iter(chosen.iter().map(|it| it.id())))
        };
        assert_eq!(select(&all, &[]).unwrap().len(), 3);
        assert!(restore(&["stream/clicks"]).unwrap_err().to_string().starts_with("several"));
        assert!(restore(&["clicks"]).unwrap_err().to_string().contains("videostream/gate"));
        assert_eq!(restore(&["a", "VideoStream/gate"]).unwrap(), "ac");
    }
}
