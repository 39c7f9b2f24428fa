/**
 * Written by AWS's package aws-kinesis-agg. Its records are `{"n":1}` of alice, 130 times `x` of zoë, and `packed` of
 * alice with gzip.
 */
export const AGGREGATED = Buffer.from(
  "84mawgoFYWxpY2UKBHpvw6saCwgAGgd7Im4iOjF9GocBCAEaggF4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4Gh4IABoaH4sIAAAAAAACAytITM5OTQEAELT2IQYAAAC6Cjnwuch/ZgrB2qVzEAX5",
  "base64",
);

export const MARKUP = `<img src=x onerror="document.title='run'"><script>document.title='run'</script>`;
