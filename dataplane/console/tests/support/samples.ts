/**
 * Written by AWS's package aws-kinesis-agg. Its records are `{"n":1}` of alice, 130 times `x` of zoë, and `packed` of
 * alice with gzip.
 */
export const AGGREGATED = Buffer.from(
  "84mawgoFYWxpY2UKBHpvw6saCwgAGgd7Im4iOjF9GocBCAEaggF4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4Gh4IABoaH4sIAAAAAAACAytITM5OTQEAELT2IQYAAAC6Cjnwuch/ZgrB2qVzEAX5",
  "base64",
);

export const MARKUP = `<img src=x onerror="document.title='run'"><script>document.title='run'</script>`;

/** The spec of a delivery from the stream `clicks` to a port on which nothing listens. */
export const UNREACHABLE_DELIVERY = {
  source: { stream: { name: "clicks", startingPosition: "TRIM_HORIZON" } },
  buffering: { intervalSeconds: 0 },
  backup: { directory: { path: "backup" } },
  destination: { httpEndpoint: { url: "http://127.0.0.1:1/" } },
};

/** The spec of a delivery from the stream `clicks` that refuses records whose `price` is no number. */
export const PROCESSING_DELIVERY = {
  source: UNREACHABLE_DELIVERY.source,
  buffering: { intervalSeconds: 1, sizeMiB: 64 },
  processing: {
    transform: { jq: { program: "select(.price != 0) | .price += 1" } },
    metadataExtraction: { query: "{shop: .shop}" },
  },
  dynamicPartitioning: { enabled: true },
  destination: { directory: { path: "lake", prefix: "!{partitionKeyFromQuery:shop}/", errorOutputPrefix: "errors/" } },
};
