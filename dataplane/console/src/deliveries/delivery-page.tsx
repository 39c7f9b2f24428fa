import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { type DryRunInput, getDeliveryStatus } from "../api/deliveries";
import type { DeliveryStatus } from "../api/replies";
import { sum } from "../streams/load";
import { Figure } from "../ui/figure";
import { formatCount, formatDuration, formatRate } from "../ui/format";
import { LinkList } from "../ui/links";
import { ResourcePage } from "../ui/resource-page";
import { DryRunCard } from "./dry-run";
import { healthOfDelivery, lagOfDelivery } from "./health";
import { RefusalsCard } from "./refusals";

export function DeliveryPage({ name }: { name: string }): VNode {
  return (
    <ResourcePage section="deliveries" name={name} load={getDeliveryStatus} healthOf={healthOfDelivery}>
      {(status) => <Delivery name={name} status={status} />}
    </ResourcePage>
  );
}

function Delivery({ name, status }: { name: string; status: DeliveryStatus }): VNode {
  const { Progress, Refusals, Backup, BufferSeconds } = status;
  const [input, setInput] = useState<DryRunInput>();
  const refused = sum(Refusals.map((refusals) => refusals.Records));
  return (
    <>
      <dl class="figures">
        <Figure label="Incoming records/s" value={formatRate(Progress.RecordsPerSecond)} />
        <Figure label="Backlog" value={formatCount(Progress.Backlog)} />
        <Figure label="Lag" value={formatDuration(lagOfDelivery(status))} />
        <Figure label="Refused records" value={formatCount(refused)} isHot={refused > 0} />
      </dl>
      <div class="columns">
        <div class="stack">
          <section class="card">
            <h2>Route</h2>
            <dl class="settings">
              <dt>Source</dt>
              <dd>
                <LinkList links={status.Inputs} otherwise="Producers, with PutRecord and PutRecordBatch" />
              </dd>
              <dt>Destination</dt>
              <dd>
                <LinkList links={status.Outputs} otherwise="–" />
              </dd>
              <dt>Batches</dt>
              <dd>{BufferSeconds > 0 ? `When full, or after ${formatDuration(BufferSeconds)}` : "At once"}</dd>
              <dt>Backup</dt>
              <dd>
                <LinkList links={Backup ? [Backup.Location] : []} otherwise="None: refused records are lost" />{" "}
                {Backup?.Prefix && <code>{Backup.Prefix}</code>}
              </dd>
            </dl>
          </section>
          <RefusalsCard refusals={Refusals} onTest={(SequenceNumber) => setInput({ SequenceNumber })} />
        </div>
        <DryRunCard name={name} input={input} onInput={setInput} />
      </div>
    </>
  );
}
