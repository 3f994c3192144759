/**
 * A text field that completes names and spells out durations. The library's FEEL editor is not used, because it checks Camunda's
 * FEEL and writes style sheets into the page, which the console's content security policy forbids.
 */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { KnownPath, ModelCheck } from '../../../base/operate/editor.ts';
import { durationInWords } from '../fields/duration-words.ts';
import type { Field } from '../fields/section.ts';

/** Typing reaches the model after such a pause, so that one undo takes back more than a letter. */
const PAUSE_MS = 300;
const MAX_SUGGESTIONS = 50;

export function TextInput({ id, field, check }: { id: string; field: Field; check: ModelCheck | null }) {
  const input = useRef<HTMLTextAreaElement>(null);
  const { text, type, commit } = useTypedText(field);
  const [caret, setCaret] = useState<number | null>(null);
  const [chosen, setChosen] = useState(0);
  const isExpression = field.kind === 'expression' || field.kind === 'script' || text.startsWith('=');
  const { word, paths } = suggestionsFor(
    caret === null ? null : text.slice(0, caret),
    isExpression,
    field,
    check,
  );
  const read = (): void => {
    type(input.current?.value ?? '');
    setCaret(input.current?.selectionStart ?? null);
    setChosen(0);
  };
  const accept = ({ path }: KnownPath): void => {
    input.current?.setRangeText(path, (caret ?? 0) - word.length, caret ?? 0, 'end');
    read();
    setCaret(null);
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const { key } = event;
    const current = paths[chosen];
    if (key === 'Enter' && current) accept(current);
    else if (key === 'Enter' && field.kind !== 'script') commit();
    else if (key === 'ArrowDown' && current) setChosen((chosen + 1) % paths.length);
    else if (key === 'ArrowUp' && current) setChosen((chosen + paths.length - 1) % paths.length);
    else return setCaret(null);
    event.preventDefault();
  };
  return (
    <>
      <textarea
        ref={input}
        id={id}
        class={isExpression ? undefined : 'is-text'}
        rows={1}
        value={text}
        placeholder={field.kind === 'duration' ? 'such as PT5M' : ''}
        spellcheck={false}
        aria-activedescendant={paths.length > 0 ? `${id}-${chosen}` : undefined}
        onInput={read}
        onKeyDown={onKeyDown}
        onFocus={() => setCaret(text === '' ? 0 : null)}
        onBlur={() => {
          commit();
          setCaret(null);
        }}
      />
      {durationInWords(text) !== '' && <output for={id}>{durationInWords(text)}</output>}
      {paths.length > 0 && <Suggestions id={id} paths={paths} chosen={chosen} accept={accept} />}
    </>
  );
}

function Suggestions({
  id,
  paths,
  chosen,
  accept,
}: {
  id: string;
  paths: readonly KnownPath[];
  chosen: number;
  accept: (path: KnownPath) => void;
}) {
  useLayoutEffect(
    () => document.getElementById(`${id}-${chosen}`)?.scrollIntoView({ block: 'nearest' }),
    [chosen],
  );
  return (
    <ul
      class="panel-suggestions"
      role="listbox"
      aria-label="Suggestions"
      tabIndex={-1}
      onMouseDown={(event) => event.preventDefault()}
    >
      {paths.map((each, index) => (
        <li id={`${id}-${index}`} role="option" aria-selected={index === chosen} onClick={() => accept(each)}>
          <code>{each.path}</code> <small class="muted">{each.type}</small>
        </li>
      ))}
    </ul>
  );
}

/** Holds what was typed until a pause, or until the field loses the focus or leaves the panel. */
function useTypedText(field: Field): { text: string; type: (text: string) => void; commit: () => void } {
  const [typed, setTyped] = useState<string | null>(null);
  const pending = useRef<{ write: () => void; timer: number } | null>(null);
  const commit = (): void => {
    const { current } = pending;
    pending.current = null;
    clearTimeout(current?.timer);
    current?.write();
    setTyped(null);
  };
  useLayoutEffect(() => commit, []);
  const type = (text: string): void => {
    clearTimeout(pending.current?.timer);
    pending.current = { write: () => field.set(text), timer: setTimeout(commit, PAUSE_MS) };
    setTyped(text);
  };
  return { text: typed ?? field.value, type, commit };
}

/** @param before the text before the caret, or null while no list is wanted */
function suggestionsFor(
  before: string | null,
  isExpression: boolean,
  { offers, sees = 'before' }: Field,
  check: ModelCheck | null,
): { word: string; paths: readonly KnownPath[] } {
  if (before === null || check === null) return { word: '', paths: [] };
  const word = isExpression ? (before.split(/[^\p{L}\p{N}_.]/u).at(-1) ?? '') : before;
  const isInString = before.replace(/\\./g, '').split('"').length % 2 === 0;
  if (isInString || (word === '' && !/^=?$/.test(before))) return { word, paths: [] };
  const processes =
    offers === 'processes'
      ? check.processes
          .toSorted((one, other) => Number(one.isInFile) - Number(other.isInFile))
          .map(({ id }) => ({ path: id, type: '' }))
      : [];
  const known = isExpression
    ? check.variables[sees].filter(({ path }) => !path.includes('.', word.length))
    : processes;
  const paths = known.filter(({ path }) => path.toLowerCase().startsWith(word.toLowerCase()));
  // Enter after a whole name must not replace it by a longer one.
  return { word, paths: paths.some(({ path }) => path === word) ? [] : paths.slice(0, MAX_SUGGESTIONS) };
}
