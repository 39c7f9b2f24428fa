import type { TargetedSubmitEvent } from "preact";

/** Returns a handler that passes the fields of a form to `action`, instead of sending them. */
export function onSubmit(
  action: (field: (name: string) => string) => unknown,
): (event: TargetedSubmitEvent<HTMLFormElement>) => void {
  return (event) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget);
    action((name) => String(fields.get(name) ?? ""));
  };
}
