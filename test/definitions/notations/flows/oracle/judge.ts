/** Asks of one flow everything that the program can tell, and reports each fault with the smallest flow that has it. */
import { Random } from '../../../../system/fuzz/random.ts';
import { compare, play, worldOf } from './compare.ts';
import { judgeDeployment } from './deployments.ts';
import { compile, lint, notations, textOf } from './engine-run.ts';
import { generateFlow } from './generate.ts';
import { generateLongLoop } from './long-loops.ts';
import { judgeMigration } from './migrations.ts';
import { Program } from './program.ts';
import { judgeRepairs } from './repairs.ts';
import { shrink } from './shrink.ts';
import { split } from './split.ts';
import { allIn } from './steps.ts';

const UNREACHABLE = 'SUTRA.FLOWS.UNREACHABLE';
/** These findings say that a step or a handler never has an effect. */
const IDLE = /COMPENSATION_EMPTY|COMPENSATION_NEVER_RUNS|BOUNDARY_NEVER_OCCURS|ERROR_NEVER_THROWN/;

const errorsOf = ({ findings }) => findings.filter(({ severity }) => severity === 'error');
const ordersOf = (seed, count) => Array.from({ length: count }, (_, index) => `${seed}.${index}`);
const fault = (kind, story) => ({ kind, story });

function programsOf(flow, seed, count) {
  return ordersOf(seed, count).map((order) => {
    const world = worldOf(order);
    const program = new Program(flow, world);
    play(program, world, order);
    return program;
  });
}

function firstDifference(flow, model, orders) {
  for (const order of orders) {
    const { difference } = compare(flow, model, order);
    if (difference !== null) return difference;
  }
  return null;
}

function meaningOf(flow, seed, notationNames) {
  for (const notation of notationNames) {
    const compiled = compile(flow, notation);
    const [error] = errorsOf(compiled);
    if (error?.code === UNREACHABLE) return 'has a step that cannot be reached';
    if (error !== undefined)
      return fault(`${notation} is refused: ${error.message.slice(0, 60)}`, error.message);
    const difference = firstDifference(flow, compiled.model, ordersOf(seed, 3));
    if (difference !== null) return fault(`${notation} differs`, difference);
  }
  return 'same';
}

/** Each check returns a fault, or a word that says how the flow has passed. */
export const checks = {
  /** The flow does what the program does. */
  meaning: { judge: (flow, seed) => meaningOf(flow, seed, ['flow']) },

  /** So do its BPMN, and the flow that is read back from that. */
  convert: { judge: (flow, seed) => meaningOf(flow, seed, Object.keys(notations)) },

  /** A migration from an earlier version, and the retry of a failed undo step, change no call. */
  repairs: { judge: judgeRepairs },

  /** The flow still does what the program does when blocks of it are moved into flows with inputs. */
  law: {
    options: { endsUndone: true },
    judge(flow, seed) {
      const moved = split(flow, seed);
      if (!allIn(moved.steps).some(({ signature }) => signature)) return 'nothing can be moved';
      const compiled = compile(moved);
      if (compiled.model === null && compile(flow).model === null) return 'refused';
      const story =
        errorsOf(compiled)[0]?.message ?? firstDifference(flow, compiled.model, ordersOf(seed, 3));
      if (story === null) return 'same';
      return fault(
        compiled.model === null ? 'the split flow is refused' : 'the split flow differs',
        `---\n${textOf(moved)}${story}`,
      );
    },
  },

  'meaning-of-long-loops': {
    generate: generateLongLoop,
    judge: (flow, seed) => meaningOf(flow, seed, ['flow']),
  },
  'repairs-of-long-loops': { generate: generateLongLoop, judge: judgeRepairs },

  /** A change to a flow and its schemas harms an old instance only if it has a finding, and a safe one has none. */
  deployments: {
    options: { hasFunctions: true, endsUndone: true },
    judge: judgeDeployment,
  },

  /** The same holds for an instance that is migrated, and the warnings of its migration. */
  migrations: {
    options: { hasFunctions: true, endsUndone: true },
    judge: judgeMigration,
  },

  /** A careless flow is refused, or has no race and does what the program does. */
  races: {
    options: { isCareless: true },
    judge(flow, seed) {
      const compiled = compile(flow);
      if (compiled.model === null) return `refused with ${errorsOf(compiled)[0].code}`;
      const [name] = programsOf(flow, seed, 5).flatMap(({ races }) => [...races]);
      if (name !== undefined) return fault('race is accepted', name);
      const difference = firstDifference(flow, compiled.model, ordersOf(seed, 2));
      return difference === null ? 'same' : fault('flow differs', difference);
    },
  },

  /** A step that lint calls idle or unreachable has no effect in any run. */
  lint: {
    judge(flow, seed) {
      const findings = lint(flow).filter(({ code }) => code === UNREACHABLE || IDLE.test(code));
      if (findings.length === 0) return 'no such finding';
      const programs = programsOf(flow, seed, 40);
      const wrong = findings.find(({ code, place: { elementId } }) =>
        programs.some(({ reached, effective }) =>
          (code === UNREACHABLE ? reached : effective).has(elementId.replace('-try', '')),
        ),
      );
      return wrong === undefined ? 'idle indeed' : fault(`wrong ${wrong.code}`, JSON.stringify(wrong));
    },
  },
};

for (const name of ['meaning', 'convert', 'repairs', 'lint'])
  checks[`${name}-of-functions`] = { ...checks[name], options: { hasFunctions: true, endsUndone: true } };

function verdictOf(check, flow, seed) {
  try {
    return check.judge(flow, seed);
  } catch (error) {
    return fault(`throws ${error.message.slice(0, 30)}`, error.stack);
  }
}

/** Judges flows, and counts the verdicts. The first `maxShrunk` faults are shrunk and reported. */
export function campaign(check, { seed, count, from = 0, maxShrunk = 1 }) {
  const counts = {};
  const reports = [];
  for (let index = from; index < from + count; index += 1) {
    const own = `${seed}-${index}`;
    const flow = (check.generate ?? generateFlow)(new Random(own), check.options);
    const verdict = verdictOf(check, flow, own);
    const { kind = verdict } = verdict;
    counts[kind] = (counts[kind] ?? 0) + 1;
    if (kind === verdict || reports.length >= maxShrunk) continue;
    const small = shrink(flow, (each) => verdictOf(check, each, own).kind === kind);
    const { story } = verdictOf(check, small, own);
    reports.push(`${kind} (seed ${seed}, flow ${index}):\n${textOf(small)}${story}`);
  }
  return { counts, reports };
}
