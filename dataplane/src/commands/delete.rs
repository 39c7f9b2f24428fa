//! `leat delete`: deletes a resource through the AWS API.

use anyhow::Context;
use kinesis_client::{CallError, Client, ClientArgs};
use serde_json::{Value, json};

use super::get::ResourceKind;
use super::output::{confirm, print};

#[derive(Debug, clap::Args)]
pub(crate) struct DeleteArgs {
    /// The kind of the resource, as for `leat get`.
    #[arg(ignore_case = true)]
    kind: ResourceKind,
    /// The name of the resource.
    name: String,
    /// Do not ask for a confirmation.
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    client: ClientArgs,
}

pub(crate) async fn run(args: &DeleteArgs) -> anyhow::Result<()> {
    let (noun, loss) = match args.kind {
        ResourceKind::Streams => ("stream", "all its records and its registered consumers"),
        ResourceKind::Deliveries => {
            ("delivery", "the records that were sent to it and are not delivered yet")
        }
        ResourceKind::Applications => ("application", "its state and its snapshots"),
        ResourceKind::Cameras => ("camera", "all its recordings"),
    };
    let (client, name) = (Client::new(&args.client, args.kind.service())?, &args.name);
    let failed = || format!("delete {noun} {name}");
    let (operation, request) = deletion(&client, args.kind, name).await.with_context(failed)?;
    if !args.yes {
        let effect = format!("This deletes the {noun} {name}, with {loss}.");
        confirm(&effect, "Delete it?", "nothing was deleted")?;
    }
    client.call::<Value>(operation, &request).await.with_context(failed)?;
    print(&format!("{noun}/{name} deleted"));
    if matches!(args.kind, ResourceKind::Streams)
        && deletion(&client, args.kind, name).await.is_ok()
    {
        eprintln!(
            "note: the stream stays DELETING until its data is gone; if this lasts, the server's log says why"
        );
    }
    Ok(())
}

/// Finds the resource, and returns the call that deletes it.
async fn deletion(
    client: &Client,
    kind: ResourceKind,
    name: &str,
) -> Result<(&'static str, Value), CallError> {
    let describe = async |operation, member: &str| {
        client.call::<Value>(operation, &json!({member: name})).await
    };
    Ok(match kind {
        ResourceKind::Streams => {
            describe("DescribeStreamSummary", "StreamName").await?;
            ("DeleteStream", json!({"StreamName": name, "EnforceConsumerDeletion": true}))
        }
        ResourceKind::Deliveries => {
            describe("DescribeDeliveryStream", "DeliveryStreamName").await?;
            ("DeleteDeliveryStream", json!({"DeliveryStreamName": name}))
        }
        ResourceKind::Applications => {
            let found = describe("DescribeApplication", "ApplicationName").await?;
            let created = &found["ApplicationDetail"]["CreateTimestamp"];
            ("DeleteApplication", json!({"ApplicationName": name, "CreateTimestamp": created}))
        }
        ResourceKind::Cameras => {
            let found = describe("DescribeStream", "StreamName").await?;
            ("DeleteStream", json!({"StreamARN": found["StreamInfo"]["StreamARN"]}))
        }
    })
}
