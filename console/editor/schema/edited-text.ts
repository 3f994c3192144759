/** Holds the undo steps of a schema's text, and connects the inputs to it. */
import { useRef, useState } from 'preact/hooks';
import { asError } from '../../api/use-api.ts';

const MAX_UNDO_STEPS = 100;

export interface EditedText {
  readonly text: string;
  /** @param continues the change belongs to the undo step of the one before it */
  readonly change: (text: string, continues?: boolean) => void;
  /** Each is null if there is no such step. */
  readonly undo: (() => void) | null;
  readonly redo: (() => void) | null;
}

export function useEditedText(text: string, onChange: (text: string) => void): EditedText {
  const { past, future } = useRef<Record<'past' | 'future', string[]>>({ past: [], future: [] }).current;
  const step = (from: string[], to: string[]) => (): void => {
    to.push(text);
    onChange(from.pop() ?? text);
  };
  return {
    text,
    change(next, continues = false) {
      if (next === text) return;
      if (!continues) past.push(text);
      else if (past.at(-1) === next) past.pop();
      if (past.length > MAX_UNDO_STEPS) past.shift();
      future.length = 0;
      onChange(next);
    },
    undo: past.length === 0 ? null : step(past, future),
    redo: future.length === 0 ? null : step(future, past),
  };
}

/** Returns the schema's text with an input's value in it. @throws Error if the value is refused */
export type Write = (typed: string) => string;

interface Typing {
  /** These two are from the time of the first key. */
  readonly write: Write;
  readonly before: { readonly text: string; readonly value: string };
  readonly typed: string;
  readonly result: string;
  readonly problem: string;
}

/**
 * Applies each value of an input to the text as it was when the typing began. So the values on the way leave no trace:
 * neither half of a name, nor a type that the arrow keys pass and that would drop the fields of a group.
 */
export function useTyping(
  edited: EditedText,
  value: string,
  write: Write,
): { shown: string; problem: string; enter: (typed: string) => void } {
  const [typing, setTyping] = useState<Typing | null>(null);
  const current = typing?.result === edited.text ? typing : null;
  // A refused value stays in sight, with its reason, while the author edits other fields.
  const visible = current ?? (typing?.problem && typing.before.value === value ? typing : null);
  const enter = (typed: string): void => {
    const start = current ?? { write, before: { text: edited.text, value } };
    let result = start.before.text;
    let problem = '';
    try {
      result = start.write(typed);
    } catch (thrown) {
      problem = asError(thrown).message;
    }
    setTyping({ ...start, typed, result, problem });
    edited.change(result, edited.text !== start.before.text);
  };
  return { shown: visible?.typed ?? value, problem: visible?.problem ?? '', enter };
}
