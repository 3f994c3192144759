/**
 * Reports aliases whose values collide.
 *
 * A value that is the same in every instance cannot tell instances apart. Two uses are intended, and not reported: a unique alias
 * at a start lets only one instance run, and `multi` sends a message to all. Only one instance of a module can hold a unique
 * value, whatever its process. So two processes should not share a name, while the starts of one process may.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { constantOf } from '../../model/constant-values.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import { namesWrittenBy } from '../../model/variables/reads-and-writes.ts';
import { familyOf } from './called-processes.ts';
import { labelOf, warning, type LintCheck } from './lint-check.ts';
import { registeredAliasesOf, type RegisteredAlias } from './registered-aliases.ts';

export const checkAliases: LintCheck = (model) => [
  ...[...model.processes.values()].flatMap(constantsIn),
  ...sharedIn(model),
];

function constantsIn(process: ProcessDefinition): readonly Finding[] {
  return registeredAliasesOf(process).flatMap((registered) => constantAt(process, registered) ?? []);
}

function constantAt(process: ProcessDefinition, { node, alias, isAtStart }: RegisteredAlias): Finding | null {
  const { name, isUnique, isMulti, place, expression } = alias;
  // A start's alias is reported at the wait that uses it. A constant unique alias at a wait fails the second instance.
  if (isAtStart || isMulti || !isSameEverywhere(process, node, alias)) return null;
  const label = `q:alias ${quoteText(name)} of ${labelOf(node)}`;
  const message = isUnique
    ? `${label} is unique and has the same value in every instance (${quoteText(expression.text)}), so the second instance that comes there fails; make it of what tells instances apart`
    : `${label} has the same value in every instance (${quoteText(expression.text)}), so a message is refused when two of them wait; make it of what tells instances apart, or write multi="true" if it is for all`;
  return warning('SUTRA.LINT.ALIAS_CONSTANT', place, message);
}

function isSameEverywhere(
  process: ProcessDefinition,
  node: FlowNode,
  alias: RegisteredAlias['alias'],
): boolean {
  const { expression } = alias;
  if (expression.names.length === 0) {
    const value = constantOf(expression);
    return value !== undefined && value !== null;
  }
  // Runs of a loop are counted from 1 in every instance.
  return (
    expression.names.every((name) => name === 'loopCounter') &&
    alias.isUnique &&
    isInLoop(process, node) &&
    ![...process.nodes.values()].some((other) => namesWrittenBy(other).after.includes('loopCounter'))
  );
}

function isInLoop({ nodes }: ProcessDefinition, node: FlowNode): boolean {
  for (let at: FlowNode | undefined = node; at !== undefined; at = nodes.get(at.parentId)) {
    if (isActivity(at) && at.loop !== null) return true;
  }
  return false;
}

function sharedIn(model: Parameters<LintCheck>[0]): readonly Finding[] {
  const processes = [...model.processes.values()];
  const findings: Finding[] = [];
  const first = new Map<string, ProcessDefinition>();
  for (const process of processes) {
    for (const { alias, node } of uniqueStartsOf(process)) {
      const { name, place } = alias;
      const other = first.get(name);
      if (other === undefined) first.set(name, process);
      // A called process belongs to the caller's instance, which may register the same value twice.
      if (other === undefined || other === process || familyOf(model, process)?.includes(other) !== false)
        continue;
      const message = `The unique q:alias ${quoteText(name)} of ${labelOf(node)} is also that of process ${quoteText(other.id)}, so an instance of one refuses the start of the other under the same value; give one of them another name`;
      findings.push(warning('SUTRA.LINT.ALIAS_SHARED', place, message));
    }
  }
  return findings;
}

/** Lists the unique aliases that can refuse a start, one for each name. */
function uniqueStartsOf(process: ProcessDefinition): readonly RegisteredAlias[] {
  const unique = registeredAliasesOf(process).filter(
    ({ alias, isAtStart }) => isAtStart && alias.isUnique && alias.onConflict === 'reject',
  );
  return unique.filter(
    ({ alias }, index) => unique.findIndex((other) => other.alias.name === alias.name) === index,
  );
}
