import type { TargetedSubmitEvent, VNode } from "preact";
import { useState } from "preact/hooks";
import type { CollectionApi, Enrolment } from "../api/faces";
import { ErrorNotice } from "../ui/notices";

/** Photos of phones can be larger than the API takes. */
const SIDE_MAX = 1600;
const FLAWS: Record<string, string> = {
  SMALL_BOUNDING_BOX: "too small",
  EXTREME_POSE: "turned away, or not upright",
  LOW_BRIGHTNESS: "too dark",
  LOW_SHARPNESS: "blurred",
};

/** Returns a JPEG file in Base64. */
async function scaledDown(file: File): Promise<string> {
  const photo = await createImageBitmap(file).catch(() => Promise.reject(new Error(`${file.name} is no photo.`)));
  const scale = Math.min(1, SIDE_MAX / Math.max(photo.width, photo.height));
  const canvas = document.createElement("canvas");
  [canvas.width, canvas.height] = [Math.ceil(photo.width * scale), Math.ceil(photo.height * scale)];
  canvas.getContext("2d")?.drawImage(photo, 0, 0, canvas.width, canvas.height);
  return canvas.toDataURL("image/jpeg", 0.92).replace(/^[^,]*,/, "");
}

/** Throws if nobody was enrolled. */
function describe(person: string, { FaceRecords, UnindexedFaces }: Enrolment): string {
  const others = UnindexedFaces.length ? " The photo has other faces too; only the largest usable one was taken." : "";
  if (FaceRecords.length) return `${person} is enrolled.${others}`;
  const flaws = UnindexedFaces[0]?.Reasons.map((reason) => FLAWS[reason] ?? "unclear");
  throw new Error(`${flaws ? `The face is ${flaws.join(" and ")}` : "The photo has no face"}. Choose another photo.`);
}

export function EnrolForm({ api }: { api: CollectionApi }): VNode {
  const [{ isBusy, done, error }, setOutcome] = useState<{ isBusy?: boolean; done?: string; error?: unknown }>({});
  const enrol = async (event: TargetedSubmitEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    const [form, fields] = [event.currentTarget, new FormData(event.currentTarget)];
    const [person, photo] = [String(fields.get("person")), fields.get("photo")];
    if (isBusy || !(photo instanceof File)) return;
    setOutcome({ isBusy: true });
    try {
      setOutcome({ done: describe(person, await api.enrol(person, await scaledDown(photo))) });
      form.reset();
    } catch (error) {
      setOutcome({ error });
    }
  };
  return (
    <form class="card stack" aria-label="Enrol a person" onSubmit={enrol}>
      <h2>Enrol a person</h2>
      <p class="muted">
        Faces are biometric data: enrol only people who have agreed. Leat stores an encrypted vector, and not the photo.
      </p>
      <label>
        Name, with the letters A to Z, digits and _ . : -
        <input name="person" required maxLength={255} pattern="[a-zA-Z0-9_.:\-]+" autocomplete="off" />
      </label>
      <label>
        Photo
        <input name="photo" type="file" accept="image/*" required />
      </label>
      <ErrorNotice error={error} title="Not enrolled" />
      {done && (
        <p class="notice" role="status">
          {done}
        </p>
      )}
      <div class="actions">
        <button type="submit" class="primary" aria-disabled={isBusy}>
          {isBusy ? "Enrolling…" : "Enrol"}
        </button>
      </div>
    </form>
  );
}
