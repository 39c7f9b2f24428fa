// Errors of deliveries in plain words. Views show the original text too.

/** The first match counts. */
const FAILURES: [RegExp, string][] = [
  [/^the source stream \S+ does not exist/, "The source stream does not exist. Create it."],
  [/^the function (?:failed|reported|returned)/, "The function fails. Look at its error and its log."],
  [/^records are older/, "Records became too old before the function got them."],
  [/^failureStream/, "The stream for failures accepts no records. Check that it exists."],
  [/^spec\.|^invalid /, "A setting cannot be used. Correct it in the manifest."],
  [/\bSecret\b/, "A Secret is missing or incomplete. Create it, or correct its name in the manifest."],
  [/credentials unavailable/, "Leat has no credentials for the destination. Set them in the manifest or in a binding."],
  [/connection refused/i, "Nothing listens at the address of the destination. Check its port, and that it runs."],
  [/dns error|failed to lookup address/i, "The host name of the destination is unknown. Check its spelling."],
  [/certificate/i, "Leat does not trust the certificate of the destination. Check the setting tls.caRef."],
  [/no space left/i, "The disk of the destination is full."],
  [/permission denied|read-only file system/i, "Leat may not write to the destination. Check its permissions."],
  [/not a directory|file exists/i, "A file is in the place of a directory. Move it, or change the path."],
  [/NoSuchBucket|ContainerNotFound/, "The bucket does not exist. Create it, or correct its name."],
  [
    /\b40[13]\b|AccessDenied|InvalidAccessKeyId|SignatureDoesNotMatch/,
    "The destination refuses the credentials. Check them, and their permissions.",
  ],
  [/\b404\b/, "The destination does not know the path, the bucket or the table. Check its name."],
  [/\b429\b|SlowDown/, "The destination is overloaded, and asks Leat to slow down."],
  [/timed out|no response/i, "The destination does not answer in time. Check the network and its load."],
  [/\b50[0-4]\b/, "The destination reports an error of its own. Look at its log."],
];

/** By the start of the `errorCode` in the backup. */
const REFUSALS: [string, string][] = [
  ["Decompression", "Not compressed as expected, or without log messages"],
  ["RecordDeAggregation", "Could not be split into JSON objects"],
  ["Jq", "The jq program failed"],
  ["DynamicPartitioning.MetadataExtraction", "No valid partition keys for the name of the object"],
  ["DynamicPartitioning.ActivePartitions", "Too many partitions were open at the same time"],
  ["DataFormatConversion.ParseError", "Not valid JSON"],
  ["DataFormatConversion.MalformedData", "A value does not fit its column"],
  ["RetryAttemptsExhausted", "The function failed in each attempt"],
  ["RecordAgeExceeded", "Too old for the function"],
  ["Lambda", "The function or the webhook failed"],
];

export function explainFailure(message: string): string {
  return FAILURES.find(([pattern]) => pattern.test(message))?.[1] ?? "Records cannot be delivered.";
}

export function explainRefusal(code: string): string {
  return REFUSALS.find(([start]) => code.startsWith(start))?.[1] ?? "Not accepted by the destination";
}
