/**
 * Counts the public models that deploy, for `docs/reference/models.md`, from two tables that a test checks.
 *
 * - Exactly the models that do not deploy are listed, each with a class and a reason.
 * - Only negative tests and drawings are left out of a share, because no engine runs them as they are.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT_DIR } from './code-tables.ts';

/** The reasons why a model does not deploy, each with its explanation. */
export const REFUSAL_CLASSES = {
  'negative test': 'its project uses it to test that invalid models are refused',
  drawing: 'it lacks conditions, messages or timers that it would need to run',
  'other language': 'it has conditions or values in JavaScript, Groovy, Java, MVEL, XPath or JSONPath',
  'code of the host': 'it gets conditions, names or values from beans or functions of the host application',
  'other file missing': 'it needs a file that its project keeps elsewhere',
  'not executed here': 'it uses a feature that Sutra lacks, or that BPMN does not allow',
} as const;

export type RefusalClass = keyof typeof REFUSAL_CLASSES;

/** Classes of models that the engine they were made for does not run either, as they are. */
const RUN_NOWHERE: ReadonlySet<RefusalClass> = new Set(['negative test', 'drawing']);

/** A public model with its outcomes. Each outcome is `deploys`, or the codes of the errors. */
export interface PublicModel {
  readonly path: string;
  readonly isExecutable: boolean;
  /** The outcome in a package without compatibility settings. */
  readonly alone: string;
  /** The outcome in a package with `unbound-tasks: external-task` and `listeners: ignore`. */
  readonly allowed: string;
  /** The outcome under the settings of `allowed`, with stand-ins for missing decision files. */
  readonly withDecisions: string;
}

export interface Refusal {
  readonly path: string;
  readonly refusalClass: RefusalClass;
  readonly reason: string;
}

export const OUTCOMES_FILE = 'test/definitions/notations/bpmn/corpus-outcomes.tsv';
export const REFUSALS_FILE = 'test/definitions/notations/bpmn/corpus-refusals.tsv';
export const DEPLOYS = 'deploys';

export function readPublicModels(): readonly PublicModel[] {
  return rowsOf(OUTCOMES_FILE).map(
    ([path = '', executable, alone = '', allowed = '', withDecisions = '']) => ({
      path,
      isExecutable: executable === 'yes',
      alone,
      allowed,
      withDecisions,
    }),
  );
}

export function readRefusals(): readonly Refusal[] {
  return rowsOf(REFUSALS_FILE).map(([path = '', refusalClass = '', reason = '']) => {
    if (!isRefusalClass(refusalClass)) throw new Error(`${path}: no class ${JSON.stringify(refusalClass)}`);
    return { path, refusalClass, reason };
  });
}

function isRefusalClass(text: string): text is RefusalClass {
  return Object.hasOwn(REFUSAL_CLASSES, text);
}

function rowsOf(file: string): readonly (readonly string[])[] {
  const [, ...lines] = readFileSync(join(ROOT_DIR, file), 'utf8').trimEnd().split('\n');
  return lines.map((line) => line.split('\t'));
}

export interface Share {
  readonly deployed: number;
  readonly of: number;
}

export interface PublicShares {
  readonly alone: Share;
  readonly allowed: Share;
  readonly withDecisions: Share;
  /** The share of `withDecisions`, counted only among the models that their original engine runs. */
  readonly runElsewhere: Share;
}

/** Returns the shares that deploy, among the models that are marked as executable. */
export function publicShares(): PublicShares {
  const models = readPublicModels().filter(({ isExecutable }) => isExecutable);
  const runNowhere = readRefusals().filter(({ refusalClass }) => RUN_NOWHERE.has(refusalClass)).length;
  const shareOf = (column: 'alone' | 'allowed' | 'withDecisions'): Share => ({
    deployed: models.filter((model) => model[column] === DEPLOYS).length,
    of: models.length,
  });
  const withDecisions = shareOf('withDecisions');
  return {
    alone: shareOf('alone'),
    allowed: shareOf('allowed'),
    withDecisions,
    runElsewhere: { deployed: withDecisions.deployed, of: withDecisions.of - runNowhere },
  };
}

/** Rounds down, so that a share is never overstated. */
export function percentOf({ deployed, of }: Share): number {
  return Math.floor((deployed * 100) / of);
}
