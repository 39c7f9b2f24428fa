// The few settings that most users need, in their words.

import type { VNode } from "preact";
import type { Json, Schema } from "../api/manifests";
import { link } from "../frame/route";
import { formatConstant } from "../ui/format";
import { labelOf } from "../ui/links";
import { Field } from "./fields";
import type { Section } from "./kinds";
import { initialValue, schemaAt, valueAt, withValue } from "./values";

/** These destinations join records to files. */
const FILE_DESTINATIONS = ["directory", "s3", "gcs", "azureBlob"];
/** Optional fields that many users of a destination need. */
const USUAL_FIELDS = ["endpoint", "prefix"];
const DELIMITER = "processing.appendDelimiter";

interface FormProps {
  schema: Schema;
  spec: Json;
  onChange: (spec: Json) => void;
}

interface SettingProps extends FormProps {
  path: string;
  label: string;
  /** Replaces the description of the schema. */
  help?: string;
  /** An optional field is removed when it is empty. */
  isRequired?: boolean;
}

export function MainFields({ section, ...form }: FormProps & { section: Section }): VNode {
  const has = (path: string): boolean => valueAt(form.spec, path) !== undefined;
  switch (section) {
    case "streams":
      return (
        <>
          {valueAt(form.spec, "mode") !== "OnDemand" && (
            <Setting
              {...form}
              path="shardCount"
              label="Shards"
              help="Consumers read the shards in parallel. You can change their number later."
            />
          )}
          <Setting
            {...form}
            path="retentionPeriodHours"
            label="Hours to keep records"
            help="24 if you leave it empty."
          />
        </>
      );
    case "deliveries":
      return <DeliveryFields {...form} />;
    case "applications":
      return (
        <>
          {has("sql") && <Setting {...form} path="sql.code" label="SQL" help="" isRequired />}
          <p class="muted">
            You can also <a href={link(["query"])}>try a query</a> first, and make an application of it.
          </p>
        </>
      );
    case "video":
      return (
        <>
          <Setting
            {...form}
            path="ingest.rtsp.url"
            label="Address of the camera"
            help="It begins with rtsp://. Leave it empty if a program sends the video."
          />
          <Setting
            {...form}
            path="retentionHours"
            label="Hours to keep video"
            help="The console plays only video that is kept."
          />
        </>
      );
  }
}

function DeliveryFields(form: FormProps): VNode {
  const { schema, spec, onChange } = form;
  const offered = Object.keys(schemaAt(schema, "destination").properties ?? {});
  const [chosen = ""] = Object.keys(valueAt(spec, "destination") ?? {});
  const { required = [], properties = {} } = schemaAt(schema, `destination.${chosen}`);
  const joinsRecords = (type: string): boolean =>
    FILE_DESTINATIONS.includes(type) && !valueAt(spec, "formatConversion");
  const isFunction = chosen === "function";
  const usual = isFunction ? [valueAt(spec, "destination.function.functionArn") ? "functionArn" : "url"] : USUAL_FIELDS;
  const needsBackup =
    (chosen && ![...FILE_DESTINATIONS, "stream", "function"].includes(chosen)) || valueAt(spec, "backup");
  const [backup, backupLabel] =
    offered.includes("directory") && !valueAt(spec, "backup.s3")
      ? ["directory.path", "Directory"]
      : ["s3.bucket", "S3 bucket"];
  const choose = (type: string): void => {
    const changed = withValue(spec, "destination", { [type]: initialValue(schemaAt(schema, `destination.${type}`)) });
    const isSame = joinsRecords(type) === joinsRecords(chosen);
    onChange(isSame ? changed : withValue(changed, DELIMITER, joinsRecords(type) ? "\n" : undefined));
  };
  return (
    <>
      <Setting
        {...form}
        path="source.stream.name"
        label="Stream to read"
        help="Leave it empty if programs send records to the delivery itself. You cannot change it later."
      />
      <label class="field">
        Destination
        <select value={chosen} onChange={(event) => choose(event.currentTarget.value)}>
          {!chosen && <option value="">Choose one…</option>}
          {offered.map((type) => (
            <option key={type} value={type}>
              {labelOf(type)}
            </option>
          ))}
        </select>
      </label>
      {[...new Set([...required, ...usual.filter((name) => name in properties)])].map((name) => (
        <Setting
          {...form}
          key={`${chosen}.${name}`}
          path={`destination.${chosen}.${name}`}
          label={inWords(name) + (isFunction || required.includes(name) ? "" : " (optional)")}
          isRequired={required.includes(name)}
        />
      ))}
      {needsBackup && (
        <Setting
          {...form}
          key={backup}
          path={`backup.${backup}`}
          label={`${backupLabel} for refused records`}
          help=""
        />
      )}
      {joinsRecords(chosen) && (
        <label class="check">
          <input
            type="checkbox"
            checked={valueAt(spec, DELIMITER) === "\n"}
            onChange={(event) => onChange(withValue(spec, DELIMITER, event.currentTarget.checked ? "\n" : undefined))}
          />
          Add a line break after each record
        </label>
      )}
      <Setting
        {...form}
        key={isFunction}
        path={isFunction ? "destination.function.batchingWindowSeconds" : "buffering.intervalSeconds"}
        label="Seconds to collect records (optional)"
      />
    </>
  );
}

/** "indexName" becomes "Index name". */
function inWords(name: string): string {
  return formatConstant(name.replace(/[A-Z]/g, "_$&").toUpperCase()).replace(/\b(?:arn|url|hec)\b/gi, (it) =>
    it.toUpperCase(),
  );
}

function Setting({ schema, spec, onChange, path, label, help, isRequired }: SettingProps): VNode {
  const [name = "", parent] = path.split(".").reverse();
  const own = schemaAt(schema, path);
  return (
    <Field
      name={name}
      parent={parent}
      label={label}
      schema={{ ...own, description: help ?? own.description }}
      value={valueAt(spec, path) ?? ""}
      onChange={(value) => onChange(withValue(spec, path, value === "" && !isRequired ? undefined : value))}
    />
  );
}
