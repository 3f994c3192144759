/**
 * Reports a correlation key that only the instance or only the message can compute, so that the two never match.
 *
 * In Camunda a model names only the instance's side, and the sender gives the key. Here the model names both.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { valueOfNothing } from '../../model/constant-values.ts';
import { isComputedFromMessage, namesBeyondMessage } from '../../model/messaging.ts';
import {
  messageTriggersOf,
  startPointsOf,
  type AliasDefinition,
  type FlowNode,
  type MessageTrigger,
  type ProcessDefinition,
} from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { familyOf } from '../lint/called-processes.ts';
import { labelOf, warning, type LintCheck } from '../lint/lint-check.ts';
import { checkMessageWaits } from '../lint/message-waits.ts';
import { registeredAliasesOf } from '../lint/registered-aliases.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';

/** This is one alias of one wait. */
interface WaitKey extends MessageTrigger {
  readonly process: ProcessDefinition;
  readonly node: FlowNode;
  readonly alias: AliasDefinition;
}

export const checkOneSidedAliases: LintCheck = (model, context) => {
  const keys = [...model.processes.values()].flatMap(waitKeysOf);
  const typesOf = VariableTypes.ofPackage(PackageFacts.forCheck(model, 'a key that never matches'));
  const readable = keys.filter(({ alias, source }) => isComputedFromMessage(alias, source.variable));
  const valueless = new Set(
    keys.filter((key) => readsOnlyMessage(key, typesOf(key.process))).map(({ alias }) => alias),
  );
  const found = keys.flatMap((key) => {
    const { process, node, alias } = key;
    if (process.isForeign === true) return [];
    const problem = messageProblem(key, readable) ?? instanceProblem(key, valueless, model);
    if (problem === null) return [];
    const message = `q:alias ${quoteText(alias.name)} of ${labelOf(node)} can never match: ${problem}`;
    return { node, finding: warning('SUTRA.LINT.ALIAS_NEVER_MATCHES', alias.place, message) };
  });
  if (found.length === 0) return [];
  const reported = new Set(checkMessageWaits(model, context).map(({ place }) => place));
  return found.filter(({ node }) => !reported.has(node.place)).map(({ finding }) => finding);
};

function waitKeysOf(process: ProcessDefinition): readonly WaitKey[] {
  const startIds = new Set(startPointsOf(process).map(({ nodeId }) => nodeId));
  return [...process.nodes.values()]
    .filter(({ id }) => !startIds.has(id))
    .flatMap((node) =>
      messageTriggersOf(node).flatMap((wait) =>
        wait.aliases.map((alias) => ({ ...wait, process, node, alias })),
      ),
    );
}

/** @param readable the keys of the package that a message can give */
function messageProblem({ node, alias, source }: WaitKey, readable: readonly WaitKey[]): string | null {
  const [name] = namesBeyondMessage(alias, source.variable);
  if (name === undefined) return null;
  const field = /\.(\w+)\s*$/.exec((alias.messageExpression ?? alias.expression).text)?.[1] ?? name;
  const example = quoteText(`${source.variable}.${field}`);
  if (alias.messageExpression !== null)
    return `its message reads ${quoteText(name)}, but sees only the arriving message; write the instance's key as its expression, and one such as ${example} as its message`;
  // A message is read by the aliases of all waits on its channel. A wait that is found otherwise may only register this key.
  const isFound = readable.some(
    (other) =>
      other.node === node ||
      (other.alias.name === alias.name &&
        (other.source.channel === source.channel || 'implementation' in node)),
  );
  return isFound
    ? null
    : `its expression is also computed from each arriving message, where ${quoteText(name)} is null; add a message that reads the key there, such as ${example}`;
}

function instanceProblem(
  { process, alias }: WaitKey,
  valueless: ReadonlySet<AliasDefinition>,
  model: PackageModel,
): string | null {
  if (!valueless.has(alias)) return null;
  const registered = familyOf(model, process)?.flatMap(registeredAliasesOf);
  if (registered?.some((other) => other.alias.name === alias.name && !valueless.has(other.alias)) !== false)
    return null;
  return `its expression reads only the awaited message, so the waiting instance has no key; write ${quoteText(alias.expression.text)} as its message, and the instance's key as its expression`;
}

/** The names are cached, because each key of a process asks about every node. */
const namesAtBegin = new WeakMap<FlowNode, readonly string[]>();

function namesAtBeginOf(node: FlowNode): readonly string[] {
  return getOrAdd(namesAtBegin, node, () => readsAndWrites(node).atBegin.flatMap(({ names }) => names));
}

/** Tells whether the alias's expression reads nothing that the instance has before the message comes. */
function readsOnlyMessage(
  { process, node, source, alias: { expression } }: WaitKey,
  types: VariableTypes,
): boolean {
  const { graph } = types;
  const isReadEarlier = (name: string): boolean =>
    [...process.nodes.values()].some(
      (other) =>
        namesAtBeginOf(other).includes(name) && types.lookUp(name, graph.beginOf(other)) === 'unlisted',
    );
  const isUnset = (name: string): boolean => {
    const isWrittenElsewhere = graph.writesByName.get(name)?.some(({ write }) => write?.node !== node);
    if (isWrittenElsewhere === true || process.variables.has(name)) return false;
    const atStart = types.lookUp(name, { points: [graph.at(process.id).begun], scopeId: process.id });
    const isPassed = types.facts.callsOf(process).length > 0 && atStart !== 'missing';
    return !isPassed && process.inputs?.has(name) !== true && !isReadEarlier(name);
  };
  const { names } = expression;
  return (
    names.length > 0 &&
    names.every((name) => [source.variable, 'payload', 'header'].includes(name) && isUnset(name)) &&
    valueOfNothing(expression) === null
  );
}
