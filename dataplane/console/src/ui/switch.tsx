import type { VNode } from "preact";

interface Props<Choice> {
  choices: Choice[];
  chosen?: Choice;
  onChoose: (choice: Choice) => void;
}

export function Switch<Choice extends string>({ choices, chosen, onChoose }: Props<Choice>): VNode {
  return (
    <div class="switch">
      {choices.map((choice) => (
        <button key={choice} type="button" aria-pressed={choice === chosen} onClick={() => onChoose(choice)}>
          {choice}
        </button>
      ))}
    </div>
  );
}
