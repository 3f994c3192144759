import type { TableTrial } from '../../../base/operate/editor.ts';
/** This page edits a DMN file. It is the entry of a chunk of its own, so dmn-js loads only with it. */
import { capitalized } from '../../../base/quote-text.ts';
import { Field, Select } from '../../components/fields.tsx';
import { Notice } from '../../components/layout.tsx';
import { FilePage, Findings, hold, SaveButton, UndoButtons, useSession, useWatched } from '../file-page.tsx';
import type { FileAddress } from '../file-session.ts';
import { TableSession } from './table-session.ts';

const HINTS: Readonly<Record<string, string>> = {
  string: 'Text, without quotes.',
  number: 'A number.',
  boolean: 'Either true or false.',
  date: 'A date, such as 2030-01-31.',
  time: 'A time, such as 14:30:00.',
  'date-time': 'A date and time, such as 2030-01-31T14:30:00Z.',
  'days-time-duration': 'A duration, such as P2DT12H.',
  'years-months-duration': 'A duration, such as P1Y6M.',
};

export function TablePage(address: FileAddress) {
  const session = useSession(() => new TableSession(address));
  const watched = useWatched(session);
  const { content } = session;
  const actions = (
    <>
      {content?.commands && <UndoButtons commands={content.commands} />}
      <SaveButton session={session} isPrimary />
    </>
  );
  return (
    <FilePage session={session} watched={watched} actions={actions}>
      <div class="card workbench table-workbench">
        <div ref={hold(session.canvas)} class="workbench-holder" />
        <Findings session={session} />
        {content && (
          <aside>
            {content.choices.length > 1 && (
              <Select
                label="Decision"
                options={content.choices}
                value={String(content.shownDecision)}
                onChange={(index) => void session.showDecision(Number(index))}
              />
            )}
            <TryValues session={session} />
            {content.showsTable && <Help />}
          </aside>
        )}
      </div>
    </FilePage>
  );
}

function TryValues({ session }: { session: TableSession }) {
  const { trial, values, isTrying, isTrialStale } = session;
  return (
    <section aria-label="Try values">
      <h2>Try values</h2>
      {trial?.inputs.length === 0 && <p class="muted">The inputs appear here once the columns name them.</p>}
      {trial?.inputs.map(({ name, type, fields }) => (
        <Field
          key={name}
          label={name}
          hint={HINTS[type] ?? jsonHint(fields)}
          initial={values.get(name)}
          onChange={(text) => session.tryValue(name, text)}
        />
      ))}
      <div aria-busy={isTrialStale}>{trial && isTrying && <Outcome {...trial} />}</div>
    </section>
  );
}

function jsonHint(fields: readonly string[]): string {
  if (fields.length === 0) return 'JSON, such as 250, "gold" or {"amount": 250}.';
  return `JSON: {${fields.map((field) => `${JSON.stringify(field)}: …`).join(', ')}}`;
}

function Outcome({ rules, result, problem }: TableTrial) {
  return (
    <Notice tone={problem !== null || rules?.length === 0 ? 'warn' : 'good'}>
      {rules !== null && <strong>{matchesInWords(rules)}</strong>}
      {problem === null ? (
        <p>
          The result is <code>{result}</code>
        </p>
      ) : (
        <p>{capitalized(problem)}</p>
      )}
    </Notice>
  );
}

function matchesInWords(rules: readonly number[]): string {
  if (rules.length === 0) return 'No rule matches.';
  const numbers = new Intl.ListFormat('en-GB').format(rules.map(String));
  return rules.length === 1 ? `Rule ${numbers} matches.` : `Rules ${numbers} match.`;
}

function Help() {
  return (
    <section class="muted">
      <h2>Writing rules</h2>
      <p>
        Double-click a column’s head to set its expression and type. Right-click a rule or a head to copy or
        remove it.
      </p>
      <p>
        A test looks like <code>&gt; 1000</code>, <code>[1..5]</code> or <code>"gold", "silver"</code>. An
        empty test matches every value. Text needs double quotes, also in a result.
      </p>
    </section>
  );
}
