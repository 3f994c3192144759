/**
 * Finds the sensitive names of a package's data: the variables that are declared so, and the names that are written from them.
 *
 * In doubt a name is sensitive: any mention in an expression counts as a read, and scopes are ignored. Only names are followed,
 * so a value that a remote service returns under another name is not recognised here. A flattened value, such as `string(order)`,
 * is sensitive, because it may hold anything. The names include `ANYTHING` if a step turns a sensitive value into variables whose
 * names are not known.
 *
 * A variable that is computed from a sensitive one is hidden like a declared one, unless it is declared open.
 * Flattening does not count for that, or `string(order.id)` would hide the id of every order.
 */
import type { Finding } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { quoteText } from '../../base/quote-text.ts';
import { asAdvice } from '../advice.ts';
import { warning } from '../checks/lint/lint-check.ts';
import type { CompiledExpression } from '../feel.ts';
import { argumentValues, type Expression } from '../feel/ast.ts';
import { REDACTED_VALUES } from '../model/messaging.ts';
import {
  messageTriggersOf,
  type FlowNode,
  type ProcessDefinition,
  type VariableDeclaration,
} from '../model/model.ts';
import type { TimerDefinition } from '../model/time/timer-definition.ts';
import type { UserTaskSetting } from '../model/user-task.ts';
import { expressionsIn, readsAndWrites } from '../model/variables/reads-and-writes.ts';
import { SOURCE_TEXT } from '../model/variables/template-names.ts';
import {
  ANYTHING,
  derivationsAt,
  derivationsFromFields,
  derivationsOfResult,
  DISSOLVED,
  mentionsOf,
  spread,
  UNPACKING_FUNCTIONS,
  type Derivation,
} from './derivations.ts';

export { ANYTHING, DISSOLVED, mentionsOf } from './derivations.ts';

type Processes = ReadonlyMap<string, ProcessDefinition>;

/** Adds the sensitive names to the processes. If nothing is sensitive, they stay as they are. */
export function withSensitiveNames(processes: Processes): Processes {
  const all = [...processes.values()];
  const redacted = all.some(hasRedactors) ? [REDACTED_VALUES] : [];
  const declared = [...declaredSensitiveNames(all), ...redacted];
  if (declared.length === 0) return processes;
  const derived = spread([...declared, DISSOLVED], all.flatMap(derivationsIn));
  // Rendered and source texts are hidden whole, because escaping may change a value so that it is not found in them.
  const texts = all.flatMap(({ nodes, messageVariables = [] }) => [
    ...[...nodes.values()].flatMap(renderedNamesOf).filter((name) => derived.has(name)),
    ...messageVariables.filter((name) => name === SOURCE_TEXT),
  ]);
  const computed = computedIn(all).flatMap(({ names }) => names.filter((name) => name !== ANYTHING));
  const sensitiveNames = new Set([...derived, ...texts, ...computed]);
  return new Map(
    [...processes].map(([id, process]) => {
      const open = openNamesOf(process);
      const hiddenNames = [
        ...new Set([...redacted, ...texts, ...computed.filter((name) => !open.includes(name))]),
      ];
      return [
        id,
        Object.freeze({ ...process, ...(hiddenNames.length > 0 && { hiddenNames }), sensitiveNames }),
      ] as const;
    }),
  );
}

/** Warns of each step that turns a sensitive value into variables whose names are not known, and so cannot be hidden. */
export function checkShownValues(processes: Processes): readonly Finding[] {
  return computedIn([...processes.values()])
    .filter(({ names, isCopy }) => isCopy !== true && names.includes(ANYTHING))
    .map(({ node, source }) => {
      const origin = source.includes(':') ? 'a sensitive value' : `the sensitive ${quoteText(source)}`;
      const message = `${quoteText(node.id)} makes variables from ${origin} under names that the model does not tell, so operators are shown them; put its result into one variable`;
      return warning('SUTRA.LINT.SENSITIVE_VALUE_SHOWN', node.place, message);
    });
}

/** Lists of user tasks are filtered and sorted by these settings, or need them to find a form, so they cannot be hidden. */
const SHOWN_SETTINGS: Readonly<Partial<Record<UserTaskSetting, string>>> = {
  assignee: 'assignee',
  candidateUsers: 'candidate users',
  candidateGroups: 'candidate groups',
  due: 'due date',
  followUp: 'follow-up date',
  priority: 'priority',
  formKey: 'form key',
};

/** Returns the node's expressions whose values are shown as they are. A timer's is shown as the time at which it is due. */
export function shownExpressionsOf(node: FlowNode): readonly CompiledExpression[] {
  const settings = node.kind === 'userTask' ? [...(node.details?.settings ?? [])] : [];
  return expressionsIn([settings.filter(([setting]) => setting in SHOWN_SETTINGS), timersOf(node)]);
}

export function timersOf(node: FlowNode): readonly TimerDefinition[] {
  return 'triggers' in node ? node.triggers.flatMap((each) => (each.kind === 'timer' ? each.timer : [])) : [];
}

/** Gives advice about each setting of a user task that is computed from a hidden value, and that is shown all the same. */
export function* checkShownSettings(processes: Processes): Generator<Finding> {
  const sensitive = declaredSensitiveNames(processes.values());
  for (const process of processes.values()) {
    const open = openNamesOf(process);
    for (const node of process.nodes.values()) {
      if (node.kind !== 'userTask') continue;
      for (const [setting, value] of node.details?.settings ?? []) {
        const isMasked = setting === 'title' || setting === 'description';
        const label = isMasked ? setting : SHOWN_SETTINGS[setting];
        if (label === undefined || typeof value === 'string') continue;
        const shown = isMasked ? namesChangedIn(value) : [...mentionsOf(value)];
        const source = sensitive.find((name) => shown.includes(name) && !open.includes(name));
        if (source === undefined) continue;
        const outcome = isMasked
          ? 'so it is withheld'
          : 'and everybody who sees the task is shown the result';
        const message =
          `${quoteText(node.id)} computes its ${label} from the sensitive ${quoteText(source)}, ${outcome}; ` +
          'use another value, or if the result may be seen, put it into a variable with sensitive: false and use that';
        yield asAdvice(warning('SUTRA.LINT.SENSITIVE_VALUE_SHOWN', node.place, message));
      }
    }
  }
}

/** Whether the node's title or description cuts or changes one of the process's hidden values, so that no search finds it there. */
export function changesSecretIn(
  process: ProcessDefinition,
  node: FlowNode,
  text: 'title' | 'description',
): boolean {
  if (process.sensitiveNames === undefined || node.kind !== 'userTask') return false;
  const [, source] = node.details?.settings.find(([setting]) => setting === text) ?? [];
  if (source === undefined || typeof source === 'string') return false;
  const hidden = declaredSensitiveNames([process]);
  return namesChangedIn(source).some((name) => hidden.includes(name));
}

/** A text is masked where it quotes a hidden value whole. This lists the names in its other parts, such as `substring(card, 7)`. */
export function namesChangedIn(text: CompiledExpression): readonly string[] {
  return changingPartsOf(text).flatMap((part) => [...mentionsOf(part)]);
}

/** The parts of a text that do not just quote a value. They can be inspected, but not evaluated. */
export function changingPartsOf(text: CompiledExpression): readonly CompiledExpression[] {
  return operandsOf(text.tree)
    .flatMap(computedPartsOf)
    .map((tree) => ({ ...text, tree }));
}

/** Lists the operands of a chain of `+`, or else the expression itself. */
function operandsOf(tree: Expression): readonly Expression[] {
  return tree.kind === 'arithmetic' && tree.operator === '+'
    ? [tree.left, tree.right].flatMap(operandsOf)
    : [tree];
}

function computedPartsOf(tree: Expression): readonly Expression[] {
  const isConversion =
    tree.kind === 'invocation' && tree.callee.kind === 'name' && tree.callee.name === 'string';
  const parts = isConversion ? argumentValues(tree.arguments) : [tree];
  return parts.filter((part) => part.kind !== 'string' && !isSelection(part));
}

/** `cards[1].number` selects a value that a variable holds, but `born.year` may cut it from a date. */
export function isSelection(tree: Expression): boolean {
  if (tree.kind === 'path' && /^(?:year|month|day|weekday|hour|minute|second)s?$/.test(tree.property.name))
    return false;
  return tree.kind === 'path' || tree.kind === 'filter' ? isSelection(tree.source) : tree.kind === 'name';
}

interface PlacedDerivation extends Derivation {
  readonly process: ProcessDefinition;
  readonly node: FlowNode;
}

/** The `result` has no node of its own, so the first one stands for it. */
function derivationsIn(process: ProcessDefinition): readonly PlacedDerivation[] {
  const open = openNamesOf(process);
  return [...process.nodes.values()].flatMap((node) =>
    [
      ...derivationsAt(node),
      ...derivationsFromFields(node),
      ...(node.id === process.children[0] ? derivationsOfResult(process) : []),
    ].map((each) => ({
      process,
      node,
      ...each,
      names: each.names.filter((name) => !open.includes(name)),
    })),
  );
}

/** Finds the variables that are computed from a sensitive one, each with the sensitive name of its source. */
function computedIn(
  all: readonly ProcessDefinition[],
): readonly (PlacedDerivation & { readonly source: string })[] {
  const declared = all.flatMap(declaredSecretsOf);
  if (declared.length === 0) return [];
  const derivations = derivationsInside(all);
  const reached = spread(declared, derivations);
  return derivations.flatMap((each) => {
    const source = each.reads.find((name) => name !== ANYTHING && reached.has(name));
    if (source === undefined || source.startsWith('any:')) return [];
    const names = each.isMerged === true ? [ANYTHING] : each.names.filter((name) => !name.includes(':'));
    return [{ source, ...each, names }];
  });
}

const innerDerivations = new WeakMap<Processes, readonly Derivation[]>();

/** Returns the given names, and those of the variables that are computed from them. */
export function namesComputedFrom(names: readonly string[], processes: Processes): ReadonlySet<string> {
  return spread(names, innerDerivationsOf(processes));
}

/** Returns the variables that are computed from those of the given names, and are more than copies of them. */
export function namesComposedFrom(names: readonly string[], processes: Processes): ReadonlySet<string> {
  const reached = namesComputedFrom(names, processes);
  const composed = innerDerivationsOf(processes)
    .filter(({ isCopy }) => isCopy !== true)
    .filter(({ reads, isUnpacked }) =>
      reads.some((name) => reached.has(name) && !(isUnpacked && UNPACKING_FUNCTIONS.includes(name))),
    )
    .flatMap((each) => each.names);
  return namesComputedFrom(composed, processes);
}

function innerDerivationsOf(processes: Processes): readonly Derivation[] {
  return getOrAdd(innerDerivations, processes, () => derivationsInside([...processes.values()]));
}

export function derivationsInside(all: readonly ProcessDefinition[]): readonly PlacedDerivation[] {
  return all.flatMap(derivationsIn).filter(({ isOutward }) => isOutward !== true);
}

export function declaredSecretsOf(process: ProcessDefinition): readonly string[] {
  return declaredIn(process).flatMap(({ name, isSensitive }) => (isSensitive ? name : []));
}

export function openNamesOf(process: ProcessDefinition): readonly string[] {
  return declaredIn(process).flatMap(({ name, isOpen }) => (isOpen === true ? [name] : []));
}

function renderedNamesOf(node: FlowNode): readonly string[] {
  return readsAndWrites(node).writes.flatMap(({ origin, path }) =>
    origin.kind === 'template' && origin.gives === 'text' ? path : [],
  );
}

/** Returns the names whose values operators are never shown: the declared ones, and those that the engine hides like them. */
export function declaredSensitiveNames(processes: Iterable<ProcessDefinition>): readonly string[] {
  return [...processes].flatMap((process) => [...declaredSecretsOf(process), ...(process.hiddenNames ?? [])]);
}

function hasRedactors({ nodes }: ProcessDefinition): boolean {
  return [...nodes.values()]
    .flatMap(messageTriggersOf)
    .some(({ source }) => (source.rules?.redactors.length ?? 0) > 0);
}

export function declaredIn({ variables, nodes }: ProcessDefinition): readonly VariableDeclaration[] {
  const inside = [...nodes.values()].flatMap((node) =>
    node.kind === 'subProcess' ? [...node.variables.values()] : [],
  );
  return [...variables.values(), ...inside];
}
