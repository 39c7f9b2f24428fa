// The records of detectors and alerts. Anybody with the permission can write to their streams, so all members are checked.

/** A record has the place of an object only for its own moment. The box is moved with its speed for this time. */
const SHOWN_MILLIS = { before: 250, after: 1500 };
const OBJECTS_MAX = 50;

/** In percent of the picture. */
export interface Box {
  left: number;
  top: number;
  width: number;
  height: number;
  label: string;
}

interface SeenObject {
  track: string;
  box: Box;
  /** In percent per second. */
  speed: [x: number, y: number];
}

export interface VideoEvent {
  id: string;
  /** The time of the picture in Unix milliseconds, by the server's clock. */
  millis: number;
  /** `alert`, or the `event` of a detection. */
  type: string;
  title: string;
  objects: SeenObject[];
}

function member(value: unknown, name: string): unknown {
  return typeof value === "object" && value !== null ? Reflect.get(value, name) : undefined;
}

function text(value: unknown, name: string): string {
  const found = member(value, name);
  return typeof found === "string" ? found.slice(0, 200) : "";
}

function number(value: unknown, name: string): number {
  const found = member(value, name);
  return typeof found === "number" ? found : 0;
}

/** Returns `undefined` for records of other cameras and in other formats, and for levels of sound. */
export function parseEvent(id: string, json: string, camera: string): VideoEvent | undefined {
  let record: unknown;
  try {
    record = JSON.parse(json);
  } catch {
    return undefined;
  }
  const millis = Date.parse(text(record, "serverTime"));
  const [alert, event] = [text(record, "alert"), text(record, "event")];
  if (text(record, "videoStream") !== camera || !(millis >= 0) || event === "Level" || !(alert || event))
    return undefined;
  const listed = member(record, "objects");
  const objects = (Array.isArray(listed) ? listed.slice(0, OBJECTS_MAX) : [record]).flatMap((object) =>
    parseObject(object, text(record, "detector")),
  );
  const what = [nameOf(record), event.toLowerCase(), text(record, "zone") || text(record, "line")];
  return { id, millis, type: alert ? "alert" : event, title: alert || what.filter(Boolean).join(" "), objects };
}

/** The name of a known person, or else the class. */
function nameOf(object: unknown): string {
  const face = member(object, "face");
  return text(face, "name") || (text(face, "result") === "Stranger" ? "stranger" : text(object, "class"));
}

function parseObject(object: unknown, detector: string): SeenObject[] {
  const [place, speed] = [member(object, "box"), member(object, "speed")];
  if (!place) return [];
  const confidence = number(object, "confidencePercent");
  const box = {
    left: number(place, "leftPercent"),
    top: number(place, "topPercent"),
    width: number(place, "widthPercent"),
    height: number(place, "heightPercent"),
    label: nameOf(object) + (confidence ? ` ${Math.round(confidence)} %` : ""),
  };
  const track = `${detector} ${number(object, "trackId")}`;
  return [{ track, box, speed: [number(speed, "xPercentPerSecond"), number(speed, "yPercentPerSecond")] }];
}

/** The boxes to draw over the picture of this time. `events` are in the order of time. */
export function boxesAt(events: VideoEvent[], millis: number): Box[] {
  const byTrack = new Map<string, Box>();
  for (const event of events) {
    const elapsed = millis - event.millis;
    if (elapsed < -SHOWN_MILLIS.before || elapsed > SHOWN_MILLIS.after) continue;
    for (const { track, box, speed } of event.objects) {
      const moved = {
        ...box,
        left: box.left + (speed[0] * elapsed) / 1000,
        top: box.top + (speed[1] * elapsed) / 1000,
      };
      if (event.type === "Ended") byTrack.delete(track);
      else byTrack.set(track, moved);
    }
  }
  return [...byTrack.values()];
}
