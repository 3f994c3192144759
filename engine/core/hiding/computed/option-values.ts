/** Collects the values among which a secret has chosen. Those that it has not taken count too, or the hiding would tell the choice. */
import { isFeelNumber } from '../../../../definitions/data/values/number.ts';
import { isContext, ownProperty, Temporal, type Value } from '../../../../definitions/data/values/value.ts';
import type { Decision } from '../../../../definitions/dmn/decisions.ts';
import { constantOutputsOf } from '../../../../definitions/dmn/written-text.ts';
import { partOf, TurnBudget } from '../../../../definitions/feel.ts';
import type { Expression } from '../../../../definitions/feel/ast.ts';
import { constantOf } from '../../../../definitions/feel/compile/constants.ts';
import { ALL_VARIABLES } from '../../../../definitions/model/variables/template-names.ts';
import { writesOf, type Write } from '../../../../definitions/model/variables/variable-writes.ts';
import type { Path } from '../../../../definitions/package/neighbours.ts';
import { openNamesOf } from '../../../../definitions/package/sensitive-names.ts';
import type { LiveScope } from '../../state/live-state.ts';
import { NO_NAMES } from '../quoted-values.ts';
import type { CutSecrets } from '../read-secrets.ts';
import { namesIn } from '../scope-names.ts';
import { searchableText, SensitiveValues } from '../sensitive-values.ts';
import { runsIn } from '../short-fields.ts';
import { MIN_CHARACTERS } from '../text-search.ts';
import { optionsChosenBy, type Option } from './choices.ts';
import { inputOf, quotedIn } from './computation-inputs.ts';
import { entryOf, MAX_OPTIONS, type ChosenOption } from './listed-options.ts';
import { calculates, type Evaluation } from './sendable-results.ts';

/** An expression reads a secret under these names. */
export interface Reads {
  readonly names: readonly string[];
  /** The sensitive name that a view gives as the cause. */
  readonly secret: string;
}

/** Of a table with more values, only the selected ones count. No answer is likely to list the others. */
const MAX_TABLE_VALUES = 100;

/** Notes the options that a search can find. Returns them all, or null if no secret chooses anything that is hidden. */
export function noteOptions(
  cuts: CutSecrets,
  evaluation: Evaluation,
  { names, secret }: Reads,
  isSent: boolean,
): readonly Value[] | null {
  const { scope, elementId, expression } = evaluation;
  const options = optionsChosenBy(names, expression);
  if (options.length === 0) return null;
  const target = isSent ? 'other' : targetOf(evaluation);
  if (target === 'open') return null;
  const hidden = new Set([...namesIn(scope), ...names]);
  const collected = options.map((option) => ({ ...option, scalars: scalarsOf(option, evaluation, hidden) }));
  const all = collected.flatMap(({ scalars }) => scalars ?? []);
  const isSecret = secretTestAmong(all.map(searchableText), cuts, evaluation);
  const literals = collected.filter(({ node }) => constantOf(node) !== undefined);
  const constants = new Set(literals.flatMap(({ scalars }) => scalars ?? []).map(searchableText));
  const site = { secret, elementId, processId: scope.graph.process.id };
  const mayBeTransient = touchesTransient(evaluation);
  // The answer to a tiny option is hidden in another way.
  const isMixed = all.some((each) => each !== '' && !isListable(searchableText(each)));
  for (const { node, scalars, isTable, isJoined } of collected) {
    const isHidden = !isJoined && (target === 'hidden' || isMixed);
    if (scalars === null && !isTable) addOption(cuts, { ...site, text: null, isHidden, origin: 'data' });
    for (const scalar of scalars ?? []) {
      const text = searchableText(scalar);
      const origin = constants.has(text)
        ? 'constant'
        : !mayBeTransient && isCalculated(scalar, node)
          ? 'calculation'
          : 'data';
      if (isListable(text) && (origin === 'constant' || !isSecret(text)))
        addOption(cuts, { ...site, text, isHidden, origin });
    }
  }
  return all;
}

/** Notes the outputs of a decision's table, if a sensitive variable gets its result, and returns them. */
export function noteOutputs(
  cuts: CutSecrets,
  { scope, elementId }: Pick<Evaluation, 'scope' | 'elementId'>,
  decision: Decision,
  secret: string,
): readonly string[] {
  const texts = constantOutputsOf(decision);
  if (texts.length > MAX_TABLE_VALUES || kindOf(writesAt(scope, elementId), scope) !== 'hidden') return [];
  const site = { secret, elementId, processId: scope.graph.process.id };
  for (const text of texts.filter(isListable))
    addOption(cuts, { ...site, text, isHidden: true, origin: 'constant' });
  return texts;
}

/** Whether the element writes a transient variable, or the expression reads one that is no secret. */
function touchesTransient({ scope, elementId, expression }: Evaluation): boolean {
  const written = writesAt(scope, elementId).map(({ path }) => path[0]);
  return scope.graph.transientVariables.some(
    (name) => written.includes(name) || (expression.names.includes(name) && !namesIn(scope).has(name)),
  );
}

function isCalculated(scalar: Value, node: Expression): boolean {
  return typeof scalar !== 'string' && ['arithmetic', 'invocation'].includes(node.kind) && calculates(node);
}

function addOption({ options }: CutSecrets, option: ChosenOption): void {
  const fitting = options.size < MAX_OPTIONS ? option : { ...option, text: null };
  const entry = entryOf(option);
  if (!options.has(entry)) options.set(entryOf(fitting), fitting);
}

/** A shorter option is a tiny secret, which is hidden by its shape (tiny-results.ts). */
function isListable(text: string): boolean {
  return text.length >= MIN_CHARACTERS - (runsIn(text).length > 0 ? 1 : 0);
}

/** Says whether a value goes into a variable that is sensitive, or that has `sensitive: false`. */
type Target = 'hidden' | 'open' | 'other';

function targetOf({ scope, elementId, expression }: Evaluation): Target {
  const writes = writesAt(scope, elementId);
  const own = writes.filter(({ origin }) => 'expression' in origin && origin.expression === expression);
  if (own.length > 0) return kindOf(own, scope);
  const results = writes.filter(({ origin }) => origin.kind === 'template' || origin.kind === 'decision');
  return kindOf(results, scope) === 'open' ? 'open' : 'other';
}

export function writesAt({ graph }: LiveScope, elementId: string): readonly Write[] {
  const node = graph.process.nodes.get(elementId);
  return node === undefined ? [] : writesOf(node);
}

function kindOf(writes: readonly Write[], scope: LiveScope): Target {
  const names = writes.map(({ path }) => path.at(-1) ?? '');
  if (names.some((name) => namesIn(scope).has(name))) return 'hidden';
  const open = openNamesOf(scope.graph.process);
  return names.length > 0 && names.every((name) => open.includes(name)) ? 'open' : 'other';
}

/** Returns a test for the texts that quote a secret or are computed from one. They must not be kept longer than it. */
function secretTestAmong(
  texts: readonly string[],
  { computed }: CutSecrets,
  { step, scope, elementId }: Evaluation,
): (text: string) => boolean {
  const secrets = new SensitiveValues();
  const quoted = quotedIn(step, scope, [inputOf(texts, [], NO_NAMES, null)]).flat();
  // The name that gets the result may hold an option already.
  const targets = writesAt(scope, elementId).map(({ path }) => path.at(-1));
  secrets.addQuoted(quoted.filter(([text, name]) => !targets.includes(name) || !texts.includes(text)));
  return (text) => (!secrets.isEmpty && secrets.quotedIn(text).length > 0) || computed.has(text);
}

/** Returns null if the option has too many values. */
function scalarsOf(
  { node, keys, isTable, isBranch, isJoined, sharedKeys }: Option,
  evaluation: Evaluation,
  hidden: ReadonlySet<string>,
): readonly Value[] | null {
  const { find, calls } = evaluation;
  const [scalars, limit] = [new Set<Value>(), isTable ? MAX_TABLE_VALUES : MAX_OPTIONS];
  const add = (value: Value | undefined, path: Path): void => {
    const [key, ...rest] = path;
    if (Array.isArray(value)) {
      for (const item of value as readonly Value[]) if (scalars.size <= limit) add(item, path);
    } else if (isContext(value)) {
      for (const name of key === undefined ? Object.keys(value) : [key])
        if (scalars.size <= limit && !hidden.has(name) && !sharedKeys.includes(name))
          add(ownProperty(value, name), rest);
    } else if (key === undefined && isScalar(value)) scalars.add(value);
  };
  if (node.kind === 'string' && isJoined) add(phrasesIn(node.value), []);
  else if (node.kind === 'name' && node.name !== ALL_VARIABLES) add(find(node.name), keys);
  else if (node.kind !== 'list') add(constantOf(node) as Value | undefined, keys);
  const taken = calls.takenAt(node);
  if (node.kind !== 'string') add(taken, keys);
  if (isBranch && taken.length === 0) add(untakenValueOf(node, evaluation), keys);
  return scalars.size > limit ? null : [...scalars];
}

/** A branch that was not taken has a budget of its own, so that hiding never makes a turn fail. */
const UNTAKEN_UNITS = 10_000;

function untakenValueOf(node: Expression, { step, expression, find }: Evaluation): Value {
  if (!['arithmetic', 'invocation', 'context'].includes(node.kind)) return null;
  const budget = new TurnBudget(step.budget, { ...step.budget.limits, turnUnits: UNTAKEN_UNITS });
  try {
    return partOf(expression, node).evaluate(find, budget);
  } catch {
    // The flow has avoided this branch, perhaps because it has no value.
    return null;
  }
}

function isScalar(value: Value | undefined): value is Value {
  if (typeof value === 'string' || typeof value === 'boolean') return true;
  return value !== undefined && (value instanceof Temporal || isFeelNumber(value));
}

/** The name of an XML element, or a key before its value. A bare word before a colon may be a value itself. */
const FIELD_NAME = /<\/?[\w:.-]+|(?<![\p{L}\p{N}_-])\p{L}[\p{L}\p{N}_-]*(?:["']\s?:|\s?=)/gu;
const PHRASE = /[\p{L}\p{N}]+(?:[-_./@ ][\p{L}\p{N}]+)*/gu;
const MARKUP = /["{},;\n]|<\/?\w|\w>/;

/** A longer phrase is a sentence, whose words are in any text. */
const MAX_SPLIT_WORDS = 3;

/** A constant may be a piece of a document, such as `"tier": "gold",`, from which a worker takes only the value. */
function phrasesIn(constant: string): readonly string[] {
  const phrases = constant.replace(FIELD_NAME, '\0').match(PHRASE) ?? [];
  const words = phrases
    .map((phrase) => phrase.split(' '))
    .flatMap((own) => (own.length > MAX_SPLIT_WORDS ? [] : own))
    .filter(({ length }) => length >= MIN_CHARACTERS);
  return [...(MARKUP.test(constant) ? [] : [constant.trim()]), ...phrases, ...words];
}
