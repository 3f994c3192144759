/**
 * Reports variables that nothing reads.
 *
 * Only declarations and the results of scripts and decisions are reported, because a message's payload must go somewhere. A
 * variable counts as read if it may be passed on with all the others, shown to a person, or returned to a calling process.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { namesReadIn, namesWrittenBy, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import type { VariableDeclaration } from '../../model/variables/variable-declaration.ts';
import { labelOf, warning, type ProcessCheck } from './lint-check.ts';

export const checkUnusedVariables: ProcessCheck = (process) => {
  const nodes = [...process.nodes.values()];
  if (nodes.some((node) => readsAndWrites(node).readsAll)) return [];
  const read = namesReadIn(process);
  return [
    ...[...process.variables.values()].flatMap(
      (declaration) => unusedDeclaration(process, declaration, read) ?? [],
    ),
    ...nodes.flatMap((node) => unusedResult(process, node, read) ?? []),
  ];
};

/** A declaration counts as used if a caller outside may set the variable. */
function unusedDeclaration(
  process: ProcessDefinition,
  { name }: VariableDeclaration,
  read: ReadonlySet<string>,
): Finding | null {
  if (read.has(name) || process.start.length > 0) return null;
  const isWritten = [...process.nodes.values()]
    .map(namesWrittenBy)
    .some(({ before, after, isOpen }) => isOpen || before.includes(name) || after.includes(name));
  if (isWritten) return null;
  const message = `Nothing writes or reads the variable ${quoteText(name)}, which the process declares; use it or remove the declaration`;
  return warning('SUTRA.LINT.VARIABLE_UNUSED', process.place, message);
}

function unusedResult(process: ProcessDefinition, node: FlowNode, read: ReadonlySet<string>): Finding | null {
  const name = resultOf(node);
  // A process with a none start may be called, and then its variables are its results.
  if (name === null || read.has(name) || process.start.length > 0) return null;
  if (readsAndWrites(node).locals.includes(name)) return null;
  const message = `${labelOf(node)} writes the variable ${quoteText(name)}, and nothing in the process reads it; use it or take the element out`;
  return warning('SUTRA.LINT.VARIABLE_UNUSED', node.place, message);
}

function resultOf(node: FlowNode): string | null {
  const result = readsAndWrites(node).writes.find(
    ({ origin }) =>
      origin.kind === 'script' || (origin.kind === 'decision' && node.kind === 'businessRuleTask'),
  );
  return result?.path[0] ?? null;
}
