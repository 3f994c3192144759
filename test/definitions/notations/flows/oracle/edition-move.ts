/** Moves a flow from edition 4 to 5 as its author would: it makes the edits that lint names, and compares the runs before and after. */
import { lintFiles } from '../../../../../definitions/package/report/lint.ts';
import { play, seenOf, worldOf } from './compare.ts';
import { compile, EngineRun, filesOf } from './engine-run.ts';
import { allIn, undoOf } from './steps.ts';

const MAX_ROUNDS = 4;
const RUN_COUNT = 6;

/** These findings are about failed steps, waiting senders and incidents, which the runs do not have. So they excuse no difference. */
const NO_EXCUSE = /around a failed step|A reply never|undo step raises an incident|makes lint fail/;
/** A flow with this finding is compared too, with workers that hold no call when it is interrupted. */
const LATE_RESULTS = /reports of interrupted calls/;

const EDITS = [
  [/add merge: true/, (step) => (step.merge = true)],
  [
    /declare (\w+): \{ shared: true \}/,
    (_, name, flow) => ((flow.variables ??= {})[name] = { shared: true }),
  ],
  [/write next instead/, (step) => replace(step, { next: null, id: step.id })],
  [
    /into a try with on-error: \{ code: ([\w.]+)/,
    (step, code) =>
      replace(step, {
        try: [{ ...step }],
        id: `${step.id}Try`,
        'on-error': [{ code, id: `${step.id}Limit`, steps: [] }],
      }),
  ],
  [
    /begin the undo steps with set: \{ (\w+)/,
    (step, name, flow) => {
      const undo = allIn(flow.steps)
        .map(undoOf)
        .findLast((steps) => steps && allIn(steps).includes(step));
      undo.unshift({ set: { [name]: `=${name}` }, id: `${step.id}Keeps${name}` });
    },
  ],
];

function replace(step, other) {
  for (const key of Object.keys(step)) Reflect.deleteProperty(step, key);
  Object.assign(step, other);
}

/** Returns false if the finding has no edit that a program can make. */
function edit(flow, { message, place }) {
  const [pattern, make] = EDITS.find(([each]) => each.test(message)) ?? [];
  const step = allIn(flow.steps).find(({ id }) => id === place.elementId);
  if (make === undefined || place.file !== 'flows/p.yaml') return false;
  make(step, pattern.exec(message)[1], flow);
  return true;
}

export function judgeMove(flow, seed) {
  const edited = structuredClone(flow);
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    const findings = lintFiles(filesOf(edited, 4), { toEdition: 5 });
    const error = findings.find(({ severity }) => severity === 'error');
    if (error !== undefined)
      return round === 0 ? 'refused' : { kind: 'an edit is refused', story: error.message };
    const changes = findings.filter(
      ({ code, message }) => code === 'SUTRA.DIALECT.EDITION_CHANGE' && !NO_EXCUSE.test(message),
    );
    const open = changes.filter(({ message }) => !LATE_RESULTS.test(message));
    if (open.length === 0) {
      const story = firstDifference(flow, edited, seed, changes.length === 0);
      if (story !== null) return { kind: 'differs without a finding', story };
      return round === 0 ? 'same without an edit' : 'same after the edits';
    }
    if (!open.every((finding) => edit(edited, finding))) break;
  }
  return 'has a finding for a person';
}

function firstDifference(flow, edited, seed, holdsCalls) {
  const [before, after] = [compile(flow, 4).model, compile(edited, 5).model];
  for (let number = 0; number < RUN_COUNT; number += 1) {
    const order = `${seed}.${number}`;
    const world = {
      ...worldOf(flow, order),
      errorRate: number / 15,
      ...(!holdsCalls && { isTaken: () => false }),
    };
    const run = new EngineRun(after, world);
    const lines = [];
    for (const { label, answer, seen } of play(new EngineRun(before, world), world, order)) {
      if (label !== null) lines.push(`  ${label} gets ${JSON.stringify(answer)}`);
      const moved = seenOf(run, run.turn(label, answer));
      if (moved !== seen) return [...lines, `edition 4: ${seen}`, `edition 5: ${moved}`].join('\n');
    }
  }
  return null;
}
