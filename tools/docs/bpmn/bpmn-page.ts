/** Writes `docs/reference/bpmn.md`: what the compiler does with every element, event and restricted attribute of BPMN. */
import { refusedAttributes } from '../../../definitions/notations/bpmn/check/refused-attributes.ts';
import { bpmnCodes } from '../../../definitions/notations/bpmn/codes.ts';
import { bpmnElements, type ElementRow } from '../../../definitions/notations/bpmn/elements.ts';
import { GENERATED, line } from '../markdown.ts';
import { elementNotes, restrictedAttributes, type RestrictedAttribute } from './bpmn-notes.ts';
import { type EventProbe, probeEvents, probeProcess } from './bpmn-probes.ts';

const STATUS_WORDS = { executed: 'executed', descriptive: 'documentation', refused: 'refused' } as const;

export function bpmnPage(): string {
  const counts = Object.entries(STATUS_WORDS).map(
    ([status, word]) => `${[...bpmnElements.values()].filter((row) => row.status === status).length} ${word}`,
  );
  return (
    [
      '# BPMN support',
      GENERATED,
      `The table lists every element of BPMN 2.0.2 (${counts.join(', ')}), then every event type at every
position, then the attribute values that are refused. It is generated from the compiler, so it describes this version exactly.

- **executed**: it behaves as BPMN specifies.
- **documentation**: it is allowed, and has no effect on execution.
- **refused**: the package is not deployed. The finding has a code ([errors.md](errors.md)), a file, line and column, and a remedy.

Nothing that would affect execution is silently ignored. Unknown elements and attributes are refused, and so are events at
positions where BPMN does not allow them.

Expressions are FEEL. [packages.md](packages.md) describes the \`q:\` elements.`,
      [
        line('BPMN', 'where', 'what we do', 'notes'),
        line('---', '---', '---', '---'),
        ...[...bpmnElements].sort(([one], [other]) => one.localeCompare(other)).map(elementLine),
        ...probeEvents()
          .filter(({ isInBpmn, outcome }) => isInBpmn || outcome.isExecuted)
          .map(eventLine),
        ...Object.entries(refusedAttributes).map(([attribute, { executed, remedy }]) =>
          line(`\`${attribute}\``, ownersOf(attribute), 'refused', `${otherThan(executed)}: ${remedy}`),
        ),
        ...restrictedAttributes.map(restrictedLine),
      ].join('\n'),
    ].join('\n\n') + '\n'
  );
}

function elementLine([name, { status, refusal }]: readonly [string, ElementRow]): string {
  const note = refusal === null ? (elementNotes[name] ?? '') : refusal.remedy;
  return line(`\`${name}\``, '', STATUS_WORDS[status], note);
}

function eventLine({ event, kind, position, outcome }: EventProbe): string {
  const where = `\`${event}\`, ${position}`;
  if (outcome.isExecuted) {
    return line(`${kind} event`, where, 'executed', '');
  }
  const { meaning } = bpmnCodes[outcome.code];
  return line(`${kind} event`, where, 'refused', `\`${outcome.code}\`: ${meaning}`);
}

function restrictedLine({ attribute, on, refused, sample }: RestrictedAttribute): string {
  const outcome = probeProcess(sample);
  if (outcome.isExecuted) {
    throw new Error(`the sample of ${attribute} on ${on} is not refused:\n${sample}`);
  }
  return line(inCode(attribute), inCode(on), 'refused', `${refused} (\`${outcome.code}\`)`);
}

function otherThan(executed: string): string {
  return executed === '' ? 'any value' : `other values than \`${executed}\``;
}

/** The elements that have the attribute. */
function ownersOf(attribute: string): string {
  const owners = [...bpmnElements].filter(([, { attributes }]) => attributes?.has(attribute) === true);
  return owners.length > 3 ? 'activities' : owners.map(([name]) => `\`${name}\``).join(', ');
}

/** Formats the names of a comma-separated list as code, and leaves phrases as they are. */
function inCode(list: string): string {
  return list
    .split(', ')
    .map((name) => (name.includes(' ') ? name : `\`${name}\``))
    .join(', ');
}
