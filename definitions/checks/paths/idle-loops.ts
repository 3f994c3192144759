/** Reports loops whose rounds cannot differ: nothing in them changes the condition, or reads the item. */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { compileExpression, isFeel, type CompiledExpression } from '../../feel.ts';
import type { Expression } from '../../feel/ast.ts';
import { callsChanging } from '../../model/constant-values.ts';
import { isActivity, type FlowNode } from '../../model/model.ts';
import { allAccessesOf, overlap, readsIn } from '../../model/variables/accesses.ts';
import { readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import { reachedFrom, type PlacedWrite, type Point } from '../../model/variables/write-graph.ts';
import { labelOf, warning } from '../lint/lint-check.ts';
import { callOf } from '../nulls/guards.ts';
import { conditionalLoopsOf, type Loop } from './loops.ts';
import { isResult, type ProcessPaths } from './process-paths.ts';

export function* checkIdleLoops(paths: ProcessPaths): Generator<Finding> {
  for (const loop of conditionalLoopsOf(paths)) {
    const whole = fixedValuesOf(paths, loop);
    const ofPart = (part: CompiledExpression): readonly string[] =>
      fixedValuesOf(paths, { ...loop, conditions: [part] });
    const names = whole.length > 0 ? whole : changingPartsOf(paths, loop).flatMap(ofPart);
    if (names.length === 0) continue;
    const fixed = whole.length > 0 ? 'its condition' : 'that part of its condition';
    const message = `The loop of ${labelOf(loop.node)} depends on ${names.map((name) => quoteText(name)).join(' and ')}, which no step in it writes, so ${fixed} never changes; write that value in each round, for example as the output of the step that gets it`;
    yield warning('SUTRA.LINT.LOOP_CONDITION_FIXED', loop.node.place, message);
  }
  for (const node of paths.process.nodes.values()) {
    const item = unreadItemOf(paths, node);
    if (item === null) continue;
    const message = `${labelOf(node)} never reads its item ${quoteText(item)}, so every run does the same; use the item, or begin its name with _ if only the number of runs matters`;
    yield warning('SUTRA.LINT.ITEM_UNUSED', node.place, message);
  }
}

/** In `job.isDone or tries > 9`, a counter is meant to change, and so is the only result that is tested. Other parts may be settings. */
function changingPartsOf({ graph }: ProcessPaths, { conditions }: Loop): readonly CompiledExpression[] {
  const parts = conditions
    .filter(({ dialect }) => dialect === 'standard')
    .flatMap(({ tree, text }) => operandsOf(tree).map(({ from, to }) => text.slice(from, to)))
    .flatMap((text) => (isFeel(text) ? compileExpression(text) : []));
  const writesOf = ({ names }: CompiledExpression): readonly PlacedWrite[] =>
    names.flatMap((name) => graph.writesByName.get(name) ?? []).flatMap(({ write }) => write ?? []);
  const beginsCount = ({ origin }: PlacedWrite): boolean =>
    'expression' in origin && ['0', '1'].includes(origin.expression?.text ?? '');
  const ofResults = parts.filter((part) => writesOf(part).some(isResult));
  return parts.filter(
    (part) => writesOf(part).some(beginsCount) || (ofResults.length === 1 && ofResults[0] === part),
  );
}

/** A flow's `until` becomes `(…) != true`. */
function operandsOf(node: Expression): readonly Expression[] {
  if (node.kind === 'comparison' && node.right.kind === 'boolean') return operandsOf(node.left);
  const [name, denied] = callOf(node);
  if (name === 'not' && denied !== undefined) return operandsOf(denied);
  return 'operands' in node ? node.operands : [];
}

/** Lists the values that the conditions read, if none of them can change. A constant condition reads none, and is meant. */
function fixedValuesOf(paths: ProcessPaths, { node, body, conditions }: Loop): readonly string[] {
  const { graph, process } = paths;
  const reads = readsIn(conditions).map(({ path }) => path);
  // Other dialects can call code.
  if (conditions.some(({ tree, dialect }) => dialect !== 'standard' || callsChanging(tree))) return [];
  // A declared variable that no step writes comes from outside.
  const isSetOutside = (name: string): boolean =>
    process.variables.has(name) && process.inputs?.has(name) !== true && !graph.writesByName.has(name);
  if (paths.isExhausted || reads.some(([name = '']) => isSetOutside(name))) return [];
  paths.types.facts.spend(paths.writes.length);
  const writes = paths.writes.filter(
    ([, write]) =>
      reads.some(([name = '']) => paths.mayMerge(write, name)) ||
      paths.targetsOf(write).some((target) => reads.some((read) => overlap(read, target))),
  );
  if (writes.some(([point, write]) => body.has(write.node) || graph.untimed.has(point))) return [];
  const { entry } = graph.at(node.id);
  const ordered = [reachedFrom([entry], 'previous'), reachedFrom([entry], 'next')];
  paths.types.facts.spend(ordered.reduce((sum, { size }) => sum + size, 0));
  const isBeside = (point: Point): boolean =>
    graph.untimed.has(entry) || (graph.hasParallelPaths && !ordered.some((points) => points.has(point)));
  return writes.some(([point]) => isBeside(point)) ? [] : [...new Set(reads.map((path) => path.join('.')))];
}

function unreadItemOf(paths: ProcessPaths, node: FlowNode): string | null {
  if (!isActivity(node) || node.loop?.kind !== 'multiInstance' || paths.process.isForeign === true)
    return null;
  const { itemVariable: item, collection } = node.loop;
  // A range, or a list that is written out, only counts the runs.
  if (item === null || item.startsWith('_') || collection === null) return null;
  if (collection.names.length === 0 || collection.tree.kind === 'for') return null;
  const usesItem = (each: FlowNode): boolean => {
    const { readsAll, expressions } = readsAndWrites(each);
    const reads = allAccessesOf(paths.process, each).filter(({ kind }) => kind !== 'write');
    const names = [...reads, ...readsIn(expressions)].map(({ path }) => path[0]);
    return readsAll || names.includes(item) || names.includes('loopCounter');
  };
  return [...paths.withInner([node])].some(usesItem) ? null : item;
}
