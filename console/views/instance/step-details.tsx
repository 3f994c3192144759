/** Shows what one step was given and gave, who completed it, and which rule matched. */
import { useState } from 'preact/hooks';
import { hiddenReason, withheldCauseIn } from '../../../base/operate/hidden-words.ts';
import { capitalized } from '../../../base/quote-text.ts';
import { detailIn } from '../../../history/entry-groups.ts';
import type { Visit } from '../../../history/open-visits.ts';
import type { ShownEntry } from '../../../history/shown-entries.ts';
import { lineOf, stepName, type StepLine } from '../../../history/step-lines.ts';
import { formatCount, formatInstant, formatMeasured } from '../../components/format.ts';
import { IconButton } from '../../components/icon.tsx';
import { Card, Facts } from '../../components/layout.tsx';
import { Json } from '../../components/values.tsx';
import { DecisionOf } from './decisions.tsx';
import { describeEntry, oneLineJson } from './describe-entry.ts';
import type { ShownHistory } from './use-history.ts';

/** A step's details list at most this many of its entries, and of the steps inside it. */
const MAX_LISTED = 50;

/** Auditing records the data of an element of one of these kinds, or of one that has one of these events. */
const DATA_KINDS: ReadonlySet<unknown> = new Set(['userTask', 'serviceTask', 'scriptTask', 'callActivity']);
const DATA_EVENTS: ReadonlySet<string> = new Set(['sent', 'messageReceived']);

export function entryName({ calledProcessId, ...entry }: ShownEntry): string {
  return stepName({ calledProcessId, ...entry });
}

export function StepWords(props: {
  line: Pick<StepLine, 'name' | 'notes' | 'text' | 'preview'>;
  hasPreview?: boolean;
}) {
  const { name, notes, text, preview } = props.line;
  return (
    <span class="step-words">
      {name !== '' && <strong>{name} </strong>}
      <span class={name === '' ? undefined : 'muted'}>{capitalized(text)}</span>
      {notes.length > 0 && <small class="muted">{notes.join(' · ')}</small>}
      {props.hasPreview === true && preview !== '' && <code>{preview}</code>}
    </span>
  );
}

interface StepProps {
  instanceId: string;
  visit: Visit;
  history: ShownHistory;
}

export function StepDetails({ instanceId, visit, history }: StepProps) {
  const { fromMs, toMs, entries } = visit;
  const { input, result } = lineOf(visit, oneLineJson);
  const item = entries.find(({ event }) => event === 'entered')?.detail['payload'];
  const decided = entries.findLast(({ event }) => event === 'decided');
  const completion = entries.filter(({ turn }) => turn === entries.at(-1)?.turn);
  const isSubmitted = completion.some(({ event }) => event === 'userTaskCompleted');
  const person = detailIn(completion, 'user') ?? detailIn(completion, 'actor');
  return (
    <div class="stack step-details">
      <Facts
        facts={{
          Began: formatInstant(fromMs),
          Took: toMs !== null && toMs > fromMs && formatMeasured(toMs - fromMs),
          'Decided by': isSubmitted && typeof person === 'string' && person,
        }}
      />
      <Payload title="Item" value={item} />
      <Payload title="Input" value={input} />
      <Payload title="Result" value={result} />
      {decided !== undefined && (
        <DecisionOf instanceId={instanceId} entry={decided} entries={history.entries} />
      )}
      {input === undefined && result === undefined && decided === undefined && lacksAudit(visit) && (
        <p class="muted">
          The input and the result were not recorded. To record them from now on, write{' '}
          <code>audit: true</code> in <code>package.yaml</code> and deploy it. A nearer{' '}
          <code>audit: false</code> wins.
        </p>
      )}
      <Inside visit={visit} history={history} />
      <Entries entries={entries} />
    </div>
  );
}

function lacksAudit({ element, entries, runs, toMs }: Visit): boolean {
  if (toMs === null || runs.length > 0 || element?.isRecorded === true) return false;
  return DATA_KINDS.has(element?.kind) || entries.some(({ event }) => DATA_EVENTS.has(event));
}

function Payload({ title, value }: { title: string; value: unknown }) {
  if (value === undefined) return null;
  const text = oneLineJson(value);
  const cause = withheldCauseIn(value);
  return (
    <div>
      <h3>{title}</h3>
      <Json value={value} />
      {text.includes('{"omitted":') && <small class="muted">An omitted value was too large to keep.</small>}
      {cause !== null && <small class="muted">A value is withheld, because {hiddenReason(cause)}.</small>}
    </div>
  );
}

/** The steps of a called process are on another diagram, so its call lists them. */
function Inside({ visit, history }: Omit<StepProps, 'instanceId'>) {
  if (visit.element?.kind !== 'callActivity') return null;
  const isInside = ({ around }: Visit): boolean => around !== null && (around === visit || isInside(around));
  const steps = history.steps.filter(isInside);
  if (steps.length === 0) return null;
  return (
    <div>
      <h3>Its steps</h3>
      <ol>
        {steps.slice(0, MAX_LISTED).map((each) => (
          <li>
            <StepWords line={lineOf(each, oneLineJson, history.isWhole)} hasPreview />
          </li>
        ))}
        <Rest count={steps.length} />
      </ol>
    </div>
  );
}

function Entries({ entries }: { entries: readonly ShownEntry[] }) {
  if (entries.length === 0) return null;
  return (
    <details>
      <summary>Entries of the history</summary>
      <ol>
        {entries.slice(0, MAX_LISTED).map((entry) => (
          <li>
            <time class="muted">{formatInstant(entry.at)}</time> {describeEntry(entry).text}
          </li>
        ))}
        <Rest count={entries.length} />
      </ol>
    </details>
  );
}

function Rest({ count }: { count: number }) {
  return count > MAX_LISTED ? (
    <li class="muted">{formatCount(count - MAX_LISTED)} more are in the history.</li>
  ) : null;
}

/** Shows the visits to the element that was clicked in the diagram, the latest first. */
export function ChosenStep(props: Omit<StepProps, 'visit'> & { elementId: string; onClose: () => void }) {
  const { instanceId, history, elementId, onClose } = props;
  const [back, setBack] = useState(0);
  const visits = history.steps.filter(
    (each) => each.elementId === elementId && each.calledProcessId === undefined,
  );
  const visit = visits.at(-1 - back);
  if (visit === undefined) return null;
  const actions = (
    <div class="row stepper">
      {visits.length > 1 && (
        <>
          <IconButton
            name="left"
            label="Earlier visit"
            isDisabled={back === visits.length - 1}
            onClick={() => setBack(back + 1)}
          />
          <span class="muted">
            {formatCount(visits.length - back)} of {formatCount(visits.length)}
          </span>
          <IconButton
            name="right"
            label="Later visit"
            isDisabled={back === 0}
            onClick={() => setBack(back - 1)}
          />
        </>
      )}
      <IconButton name="close" label="Close the step" onClick={onClose} />
    </div>
  );
  return (
    <Card title={`Step: ${stepName(visit)}`} actions={actions}>
      <div class="stack boxed">
        <StepWords line={{ ...lineOf(visit, oneLineJson, history.isWhole), name: '' }} />
        <StepDetails instanceId={instanceId} visit={visit} history={history} />
      </div>
    </Card>
  );
}
