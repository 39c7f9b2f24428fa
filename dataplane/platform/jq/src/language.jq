# The functions of jq 1.6 that are not native. The names that begin with `unguarded_` are native functions for this
# file only: they expect input that was checked here.

def empty: {}[] as $none | .;
def error: unguarded_error as $none | .;
def error($message): $message | error;
def not: if . then false else true end;
def select(condition): if condition then . else empty end;
def values: select(. != null);
def nulls: select(. == null);
def booleans: select(type == "boolean");
def numbers: select(type == "number");
def strings: select(type == "string");
def arrays: select(type == "array");
def objects: select(type == "object");
def iterables: select(type | . == "array" or . == "object");
def scalars: select(type | . != "array" and . != "object");
def tostring: "\(.)";
def tonumber:
  if type == "number" then .
  elif type == "string" then
    fromjson as $number
    | if ($number | type) == "number" then $number
      else unguarded_problem("cannot be parsed as a number") end
  else unguarded_problem("cannot be parsed as a number") end;

# What depends on the process: there is one record and no environment, and the time zone is UTC.
def env: {};
def debug: .;
def debug(message): .;
def stderr: .;
def input_filename: null;
def input_line_number: 0;
def input: error("No more inputs");
def inputs: empty;

# Paths and assignments
def getpath($path): reduce $path[] as $key (.; .[$key]);
def setpath($path; $value): unguarded_change([$path]; $value);
def paths: path(..) | select(0 < length);
def paths(condition): . as $it | paths | select(. as $path | $it | getpath($path) | condition);
def leaf_paths: paths(scalars);
def del(parts): delpaths([path(parts)]);
def _assign(parts; $value): unguarded_change([path(parts)]; $value);
def _modify(parts; change): unguarded_change([path(parts)]; change);
def map(change): [.[] | change];
def to_entries: [keys_unsorted[] as $key | {$key, value: .[$key]}];
def from_entries:
  reduce .[] as $entry ({};
    . + ($entry | {(.key // .name // .Name // .Key): (if has("value") then .value else .Value end)}));
def with_entries(change): to_entries | map(change) | from_entries;
def map_values(change): .[] |= change;
def walk(change):
  if type == "object" then reduce keys_unsorted[] as $key (.; .[$key] |= walk(change)) | change
  elif type == "array" then map(walk(change)) | change
  else change end;
def tostream:
  def events($path):
    if type | . == "array" or . == "object" then
      keys_unsorted as $keys
      | if $keys == [] then [$path, .]
        else ($keys[] as $key | .[$key] | events($path + [$key])), [$path + $keys[-1:]] end
    else [$path, .] end;
  events([]);
def fromstream(events):
  {value: null, isDone: false} as $start
  | foreach events as $event ($start;
      (if .isDone then $start else . end)
      | if 1 < ($event | length) then
          setpath(["value"] + $event[0]; $event[1]) | .isDone = ($event[0] | length == 0)
        else .isDone = ($event[0] | length == 1) end;
      if .isDone then .value else empty end);
def truncate_stream(events):
  . as $depth | null | events | if $depth < (.[0] | length) then .[0] |= .[$depth:] else empty end;
def truncate_stream($depth; events): $depth | truncate_stream(events);

# Generators
def range($to): range(0; $to; 1);
def range($from; $to): range($from; $to; 1);
def repeat(values): def again: values, again; again;
def while(condition; change):
  def again: if condition then ., (change | again) else empty end; again;
def until(condition; change): def again: if condition then . else change | again end; again;
def recurse(change): def again: ., (change | again); again;
def recurse(change; condition): def again: ., (change | select(condition) | again); again;
def recurse: recurse(.[]?);
def recurse_down: recurse;
def limit($count; values):
  if $count < 0 then values else unguarded_limit(if $count < 1 then 1 else $count end; values) end;
def nth($index; values):
  if $index < 0 then error("nth doesn't support negative indices")
  else last(limit($index + 1; values)) end;
def isempty(values): first((values | false), true);
def any(values; condition): isempty(values | condition or empty) | not;
def all(values; condition): isempty(values | condition and empty);
def any(condition): any(.[]; condition);
def all(condition): all(.[]; condition);
def any: any(.);
def all: all(.);
def IN(values): . as $it | any(values; . == $it);
def IN(these; values): any(these; IN(values));
def INDEX(rows; key): reduce rows as $row ({}; .[$row | key | tostring] |= $row);
def INDEX(key): INDEX(.[]; key);
def JOIN($index; key): [.[] | [., $index[key]]];
def JOIN($index; rows; key): rows | [., $index[key]];
def JOIN($index; rows; key; joined): rows | [., $index[key]] | joined;

# Arrays
def first: .[0];
def last: .[-1];
def nth($index): .[$index];
def keys: keys_unsorted | unguarded_sort;
def add: reduce .[] as $item (null; . + $item);
def _sorted_by(order): if type == "array" then order else unguarded_problem("cannot be sorted, as it is not an array") end;
def sort: _sorted_by(unguarded_sort);
def sort_by(key): _sorted_by(unguarded_sort_by(key));
def group_by(key):
  if type == "array" then unguarded_group_by(key)
  else unguarded_problem("cannot be grouped, as it is not an array") end;
def unique_by(key): [group_by(key)[] | .[0]];
def unique: unique_by(.);
def min_by(key): reduce min_by_or_empty(key) as $it (null; $it);
def max_by(key): reduce max_by_or_empty(key) as $it (null; $it);
def min: min_by(.);
def max: max_by(.);
def reverse: [.[length - 1 - range(0; length)]];
def flatten($depth):
  def flat($depth):
    reduce .[] as $item ([];
      . + ($item | if type == "array" and 0 < $depth then flat($depth - 1) else [.] end));
  if $depth < 0 then error("flatten depth must not be negative") else flat($depth) end;
def flatten: flatten(1e9);
def transpose:
  if . == [] then [] else . as $rows | (map(length) | max) as $width | [range(0; $width) as $at | [$rows[][$at]]] end;
def combinations: if length == 0 then [] else .[0][] as $first | (.[1:] | combinations) as $rest | [$first] + $rest end;
def combinations($count): . as $items | [range($count)] | map($items) | combinations;
def in(container): . as $key | container | has($key);
def inside(container): . as $part | container | contains($part);
def index($part): indices($part) | .[0];
def rindex($part): indices($part) | .[-1:][0];

# Strings
def implode: if type == "array" then unguarded_implode else error("implode input must be an array") end;
def ascii: [.] | implode;

# Regular expressions. An expression and its flags can be in one array.
def _with_flags($pattern; apply):
  $pattern
  | if type == "string" then [., null] | apply
    elif type == "array" and 0 < length then apply
    else error(type + " not a string or array") end;
def match($pattern; $flags): unguarded_matches($pattern; $flags)[];
def match($pattern): . as $text | _with_flags($pattern; . as [$pattern, $flags] | $text | match($pattern; $flags));
def test($pattern; $flags): unguarded_test($pattern; $flags);
def test($pattern): . as $text | _with_flags($pattern; . as [$pattern, $flags] | $text | test($pattern; $flags));
def _named: reduce (.captures[] | select(.name != null)) as {$name, $string} ({}; . + {($name): $string});
def capture($pattern; $flags): match($pattern; $flags) | _named;
def capture($pattern): match($pattern) | _named;
def scan($pattern): match($pattern; "g") | if .captures == [] then .string else [.captures[].string] end;
def split($pattern; $flags): [unguarded_split($pattern; $flags + "g")[] | strings];
def splits($pattern; $flags): split($pattern; $flags)[];
def splits($pattern): splits($pattern; null);
def sub($pattern; new; $flags):
  # Without named groups, all matches have the same replacement.
  def same($new):
    if ($new | map(type)) == ["string"] then join($new[0]) else reduce .[1:][] as $text (.[0]; . + $new[] + $text) end;
  unguarded_split($pattern; $flags)
  | if (.[1] | type) == "string" then same([{} | new])
    else reduce .[] as $part (""; . + ($part | if type == "string" then . else new end)) end;
def sub($pattern; new): sub($pattern; new; "");
def gsub($pattern; new; $flags): sub($pattern; new; $flags + "g");
def gsub($pattern; new): sub($pattern; new; "g");

# Formats
def @text: tostring;
def @json: tojson;
def @html: tostring | escape_html;
def @uri: tostring | unguarded_uri;
def @base64: tostring | encode_base64;
def @base64d: tostring | unguarded_base64d;
def @sh:
  def word:
    if type == "string" then "'" + escape_sh + "'"
    elif type == "array" or type == "object" then unguarded_problem("can not be escaped for shell")
    else tojson end;
  if type == "array" then map(word) | join(" ") else word end;
def _row($format; text):
  def cell:
    if . == null then ""
    elif type == "string" then text
    elif type == "array" or type == "object" then unguarded_problem("is not valid in a csv row")
    else tojson end;
  if type == "array" then map(cell) else unguarded_problem("cannot be \($format)-formatted, only array") end;
def @csv: _row("csv"; "\"" + (split("\"") | join("\"\"")) + "\"") | join(",");
def @tsv:
  def escape($from; $to): split($from) | join($to);
  _row("tsv"; escape("\\"; "\\\\") | escape("\t"; "\\t") | escape("\n"; "\\n") | escape("\r"; "\\r")) | join("\t");
def format($name):
  if $name == "text" then @text elif $name == "json" then @json elif $name == "csv" then @csv
  elif $name == "tsv" then @tsv elif $name == "html" then @html elif $name == "uri" then @uri
  elif $name == "sh" then @sh elif $name == "base64" then @base64 elif $name == "base64d" then @base64d
  else error("\($name) is not a valid format") end;

# Numbers
def nan: unguarded_nan;
def infinite: 1e1000;
def isnan: type == "number" and . != .;
def isinfinite: . == infinite or . == -infinite;
def isfinite: type == "number" and (isinfinite | not);
def isnormal: type == "number" and (. == 0 or isnan or isinfinite | not);
def finites: select(isfinite or isnan);
def normals: select(isnormal);
def abs: if . < 0 then -. else . end;
def logb: if . == 0 then -infinite elif isinfinite then infinite elif isnan then . else ilogb end;
def gamma: lgamma;
def lgamma_r: [lgamma, if 0 < . or (floor % 2) == 0 then 1 else -1 end];
def significand: if . == 0 or isinfinite or isnan then . else scalbln(.; -ilogb) end;
def drem($x; $y): remainder($x; $y);
def nexttoward($x; $y): nextafter($x; $y);
def scalb($x; $exponent): $x * pow(2; $exponent);
def pow10: exp10;
# These two loop as often as their order.
def jn($order; $x): if 10000 < ($order | abs) then error("jn: the order is too large") else unguarded_jn($order; $x) end;
def yn($order; $x): if 10000 < ($order | abs) then error("yn: the order is too large") else unguarded_yn($order; $x) end;

# Time
def gmtime: if type == "number" then unguarded_gmtime else error("gmtime() requires numeric inputs") end;
def localtime: gmtime;
def mktime:
  if type == "array" and 6 <= length and all(.[:6][]; type == "number") then unguarded_mktime | floor
  else error("mktime requires parsed datetime inputs") end;
def strftime($format):
  (if type == "number" then gmtime else . end)
  | if type != "array" or length < 6 or any(type != "number") then
      error("strftime/1 requires parsed datetime inputs")
    elif ($format | type) != "string" then error("strftime/1 requires a string format")
    # Each character of a format can result in 255 characters.
    elif 4096 < ($format | utf8bytelength) then error("strftime: the format is too long")
    else unguarded_strftime($format) end;
def strflocaltime($format): strftime($format);
def todateiso8601: strftime("%Y-%m-%dT%H:%M:%SZ");
# Fractions of seconds and other time zones are accepted, too.
def fromdateiso8601:
  . as $text
  | try (strptime("%Y-%m-%dT%H:%M:%SZ") | mktime)
    catch (. as $problem | $text | try unguarded_fromdateiso8601 catch error($problem));
def todate: todateiso8601;
def fromdate: fromdateiso8601;
def date: todate;
def dateadd(unit; $seconds): . + $seconds;
def datesub(unit; $seconds): . - $seconds;

# Functions of later versions
def add(values): reduce values as $item (null; . + $item);
def pick(parts): . as $it | reduce path(parts) as $path (null; setpath($path; $it | getpath($path)));
def toboolean: if type == "string" then fromjson else . end
  | if type == "boolean" then . else unguarded_problem("cannot be parsed as a boolean") end;
def isboolean: type == "boolean";
def isnumber: type == "number";
def isstring: type == "string";
def isarray: type == "array";
def isobject: type == "object";
def @urid: tostring | decode_uri;
def @htmld: tostring | unescape_html;
