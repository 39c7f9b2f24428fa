// Writes with the SDK's own retries, and prints each record with its sequence number.
import { Kinesis } from "@aws-sdk/client-kinesis";

const StreamName = "retries";
const kinesis = new Kinesis();
for (let call = 0; call < Number(process.env.CALLS); call++) {
  const texts = Array.from({ length: call % 2 ? 5 : 1 }, (_, at) => `${Math.floor(call / 4)}.${at}`);
  const Records = texts.map((text) => ({ PartitionKey: text, Data: Buffer.from(text) }));
  const results =
    call % 2
      ? (await kinesis.putRecords({ StreamName, Records })).Records
      : [await kinesis.putRecord({ StreamName, ...Records[0] })];
  results.forEach((result, at) => console.log(result.SequenceNumber, texts[at]));
}
kinesis.destroy();
