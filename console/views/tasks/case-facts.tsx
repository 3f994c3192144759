/** Shows the variables of a user task as labelled facts. Long, deep and binary values are folded. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { exactTextOf } from '../../api/json.ts';
import { download } from '../../components/download.ts';
import { formatCount, plural } from '../../components/format.ts';

interface Place {
  path: string;
  labels: Readonly<Record<string, unknown>>;
}

type Entry = readonly [label: string, value: unknown, place: Place];

const MAX_SHORT_TEXT = 200;
/** More entries than this are folded, so that the form stays within reach. */
const MAX_ENTRIES = 24;
/** A fold shows this many entries, and folds the rest again. */
const FOLD_ENTRIES = 200;
/** Objects below this depth are folded. */
const OPEN_DEPTH = 3;

/** Turns a name such as `claimId` or `claim_id` into "Claim id". An abbreviation keeps its capitals. */
export function labelOf(name: string): string {
  const words = name
    .replaceAll(/(?<=[\p{Ll}\d])\p{Lu}(?!\p{Lu})/gu, (letter) => ` ${letter.toLowerCase()}`)
    .replaceAll(/(?<=\p{Ll})(?=\p{Lu})|_+/gu, ' ')
    .trim();
  return words.replace(/^./u, (letter) => letter.toUpperCase()) || name;
}

/** A number under such a name identifies something, so it gets no separators. */
const IDENTIFIER = /\b(?:ids?|key|no|nr|number|code|zip|postcode|year|phone|account|pin|sku|reference)$/i;

/** Writes every digit of a number, in the way of the browser's locale. */
function numberText(digits: string, name: string): string {
  const [match, part = ''] = /^-?\d{1,100}(?:\.(\d{1,20}))?$/.exec(digits) ?? [];
  if (match === undefined || IDENTIFIER.test(labelOf(name))) return digits;
  return new Intl.NumberFormat(undefined, { minimumFractionDigits: part.length }).format(
    digits as `${number}`,
  );
}

/** Returns null for a value that has parts. */
export function factText(value: unknown, name = ''): string | null {
  if (value === null || value === undefined || value === '') return '–';
  if (typeof value === 'boolean') return value ? 'Yes' : 'No';
  if (typeof value === 'string') return value;
  const digits = typeof value === 'number' ? String(value) : exactTextOf(value);
  if (digits !== null) return numberText(digits, name);
  if (Object.keys(value).length === 0) return '–';
  return Object.keys(value).join() === 'withheld' ? '[withheld]' : null;
}

interface Fact {
  name: string;
  value: unknown;
  label?: string | undefined;
  choice?: string | undefined;
}

export function factLine(facts: readonly Fact[], separator = ' '): string {
  const parts = facts.flatMap(({ name, value, label = labelOf(name), choice }) => {
    const text = choice ?? factText(value, name);
    if (text === null) return [];
    return label + separator + (text.length > MAX_SHORT_TEXT ? `${text.slice(0, MAX_SHORT_TEXT)}…` : text);
  });
  return parts.join(' · ');
}

/** @param labels the titles of the variables, by their dotted paths without the positions of rows */
export function CaseFacts({
  variables,
  labels = {},
}: {
  variables: object;
  labels?: Place['labels'] | undefined;
}) {
  return <Entries entries={entriesOf(variables, { path: '', labels })} depth={0} />;
}

function entriesOf(value: object, place: Place): readonly Entry[] {
  if (Array.isArray(value)) return value.map((item: unknown, index) => [String(index + 1), item, place]);
  // Plain values come first, because they fit on one line.
  const rank = ([, part]: Entry): number => Number(typeof part === 'object' && factText(part) === null);
  return Object.entries(value)
    .map(([name, part]): Entry => {
      const path = place.path === '' ? name : `${place.path}.${name}`;
      const title = place.labels[path];
      return [typeof title === 'string' ? title : labelOf(name), part, { ...place, path }];
    })
    .toSorted((one, other) => rank(one) - rank(other));
}

function Entries(props: { entries: readonly Entry[]; depth: number; limit?: number }) {
  const { entries, depth, limit = MAX_ENTRIES } = props;
  const rest = entries.slice(limit);
  return (
    <>
      <dl class="case-facts">
        {entries.slice(0, limit).map(([label, value, place]) => (
          <div>
            <dt>{label}</dt>
            <dd>
              <FactValue value={value} place={place} depth={depth} />
            </dd>
          </div>
        ))}
      </dl>
      {rest.length > 0 && (
        <Fold summary={`${formatCount(rest.length)} more`}>
          {() => <Entries entries={rest} depth={depth} limit={FOLD_ENTRIES} />}
        </Fold>
      )}
    </>
  );
}

function FactValue({ value, place, depth }: { value: unknown; place: Place; depth: number }) {
  const text = factText(value, place.path);
  if (text !== null) return <Text text={text} />;
  const { name, base64 } = value as Record<string, unknown>;
  if (typeof name === 'string' && typeof base64 === 'string' && /^[\w+/]*={0,2}$/.test(base64))
    return <StoredFile name={name} base64={base64} />;
  const isList = Array.isArray(value);
  if (isList && value.length === 1)
    return <FactValue value={value[0] as unknown} place={place} depth={depth} />;
  const entries = entriesOf(value as object, place);
  const texts =
    isList && entries.length <= MAX_SHORT_TEXT
      ? entries.map(([, item]) => factText(item, place.path))
      : [null];
  if (!texts.includes(null) && texts.join(', ').length <= MAX_SHORT_TEXT) return <>{texts.join(', ')}</>;
  if (depth < OPEN_DEPTH && (!isList || entries.length <= 3))
    return <Entries entries={entries} depth={depth + 1} />;
  return (
    <Fold summary={plural(entries.length, isList ? 'item' : 'value')}>
      {() => <Entries entries={entries} depth={OPEN_DEPTH - 1} limit={FOLD_ENTRIES} />}
    </Fold>
  );
}

function Text({ text }: { text: string }) {
  const isBinary = /[^\P{Cc}\t\n\r]|^data:[^,]*;base64,|^[\w+/=-]{100,}$/u.test(text.slice(0, 1_000));
  if (!isBinary && text.length <= MAX_SHORT_TEXT && text.split('\n').length <= 5) return <>{text}</>;
  const start = isBinary ? 'Encoded data' : `${text.slice(0, 80).replaceAll(/\s+/g, ' ')}…`;
  return (
    <Fold summary={`${start} (${plural(text.length, 'character')})`}>
      {() => <pre tabIndex={0}>{text}</pre>}
    </Fold>
  );
}

function StoredFile({ name, base64 }: { name: string; base64: string }) {
  const save = (): void => {
    const binary = atob(base64.replaceAll('_', '/'));
    download(new File([Uint8Array.from(binary, (byte) => byte.charCodeAt(0))], name));
  };
  return (
    <button type="button" class="quiet" onClick={save}>
      Save {name} ({formatCount(Math.ceil((base64.length * 0.75) / 1_000))} kB)
    </button>
  );
}

/** The content is rendered only while it is open, because it may be megabytes. */
function Fold({ summary, children }: { summary: string; children: () => ComponentChildren }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{summary}</summary>
      {isOpen && children()}
    </details>
  );
}
