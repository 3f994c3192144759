/**
 * Finds each step of an earlier edition's flow whose meaning may change under edition 5, and the edit that keeps it.
 *
 * `advice.ts` looks for likely mistakes, and is silent when in doubt. Here the flow is taken to be right, so a doubt gives a finding.
 */
import { shown } from '../../../data/xml/shown.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import { readsAndWrites, takesAnyVariables } from '../../../model/variables/reads-and-writes.ts';
import { findRunScopes, type RunScopes } from '../../../model/variables/run-scopes.ts';
import { compensationOf } from '../compensation.ts';
import { interrupts } from '../early-ends.ts';
import { exitSitesOf, type ExitSite } from '../exits.ts';
import { allIn } from '../flow-parts.ts';
import {
  AT_MOST,
  type EndStep,
  type Flow,
  type ForEachStep,
  type ParallelStep,
  type RepeatStep,
  type Step,
  type TryStep,
} from '../flow.ts';
import { isOpen } from '../read/reach.ts';
import { isItemOrCollected } from './check-variables.ts';
import { racingLevel } from './concurrent-uses.ts';
import { canFollow, isIn, isLoop, isUndo, type Level, type Position } from './positions.ts';
import { FlowUses, type FieldsOf, type Use } from './uses.ts';

export interface StepChange {
  readonly id: string;
  /** This clause says what the step does under edition 5. */
  readonly change: string;
  /** This imperative clause says how to keep what it does today. */
  readonly edit: string;
}

/** @param isCalled another process may read the variables with which the flow ends */
export function stepChangesOf(
  flow: Flow,
  process: ProcessDefinition,
  fieldsOf: FieldsOf,
  isCalled: boolean,
): readonly StepChange[] {
  const search = new ChangeSearch(flow, new FlowUses(flow, process, fieldsOf, isItemOrCollected), isCalled);
  return allIn(flow.steps).flatMap((step) => search.changesAt(step));
}

class ChangeSearch {
  readonly #uses: FlowUses;
  readonly #isCalled: boolean;
  readonly #sites: ReadonlyMap<Step, ExitSite>;
  readonly #keptNames: ReadonlyMap<Step, readonly string[]>;
  readonly #runScopes: RunScopes;
  /** These steps pass all variables on, or show them to a person. */
  readonly #senders: readonly Position[];

  constructor(flow: Flow, uses: FlowUses, isCalled: boolean) {
    this.#uses = uses;
    this.#isCalled = isCalled;
    this.#sites = exitSitesOf(flow);
    this.#keptNames = compensationOf(flow).keptNames;
    this.#runScopes = findRunScopes(uses.process, () => true);
    this.#senders = [...uses.process.nodes.values()]
      .filter((node) => readsAndWrites(node).readsAll)
      .flatMap(({ id }) => uses.positionOf(id) ?? []);
  }

  changesAt(step: Step): readonly StepChange[] {
    if (step.verb === 'end') return this.#end(step);
    if (step.verb === 'parallel') return awaitedBranch(step);
    if (step.verb === 'repeat') return this.#limit(step);
    if (step.verb === 'for-each') return [...this.#ownVariables(step), ...this.#unnamedVariables(step)];
    if (step.verb === 'try') return this.#undoReads(step);
    if (!mergesByDefault(step)) return [];
    const change =
      'the properties of this step’s result no longer become variables, because it has no output';
    return [{ id: step.id.text, change, edit: 'add merge: true' }];
  }

  #around({ id }: Step): readonly Level[] {
    return this.#uses.positionOf(id.text)?.around ?? [];
  }

  #end(step: EndStep): readonly StepChange[] {
    const { isInBlock, hasSequel, isBeside, hasLingeringHandler } = this.#sites.get(step) ?? {};
    const leavesOthers = hasSequel === true || isBeside === true || hasLingeringHandler === true;
    if (step.isTerminating ? isInBlock !== true : !leavesOthers) return [];
    const change = `this end ends the whole flow, and no longer only its ${step.isTerminating ? 'block' : 'path'}`;
    const messages =
      (step.message ?? step.reply) === null ? '' : 'make its message or reply a step of its own, then ';
    return [{ id: step.id.text, change, edit: messages + editOfEnd(step, this.#around(step)) }];
  }

  #limit(step: RepeatStep): readonly StepChange[] {
    if (step.condition === null || step.atMost === null) return [];
    const parent = this.#around(step).at(-1)?.step;
    const isCaught =
      parent?.verb === 'try' &&
      parent.steps.at(-1) === step &&
      parent.handlers.some(
        (each) => each.kind === 'error' && each.code?.text === AT_MOST && each.steps.length === 0,
      );
    const change = `this repeat throws an error after ${step.atMost.text} runs, and no longer lets the flow go on`;
    const edit = `put it alone into a try with on-error: { code: ${AT_MOST}, steps: [] }`;
    return isCaught ? [] : [{ id: step.id.text, change, edit }];
  }

  /** Finds the variables that each run would own, and whose values another run or a later step may see today. */
  #ownVariables(loop: ForEachStep): readonly StepChange[] {
    const names = this.#uses.writtenNames().filter((name) => {
      const writes = this.#sharedWrites(loop, name);
      if (writes.length === 0 || this.#staysOuter(loop, name)) return false;
      const seesOtherRun = (use: Use): boolean =>
        (use.kind !== 'write' || use.path.length > 1) &&
        mayComeAfter(writes, use) &&
        !this.#hasOwnValue(loop, use);
      return this.#isPassedOn(writes) || this.#uses.of(name).some(seesOtherRun);
    });
    return names.map((name) => ({
      id: loop.id.text,
      change: `each run has its own ${shown(name)}, which other runs and later steps no longer see`,
      edit: `declare ${name}: { shared: true } under variables`,
    }));
  }

  /** A merged result, a person or a worker's error can set variables that the flow does not name. */
  #unnamedVariables(loop: ForEachStep): readonly StepChange[] {
    const writes = this.#sharedWrites(loop, '');
    const hasResults = writes.some(({ origin }) => origin?.kind !== 'error-report');
    const mayRead = (use: Use): boolean => {
      const { name, holder, kind } = use;
      if (kind === 'write' || holder >= 0 || this.#staysOuter(loop, name)) return false;
      return (hasResults || this.#uses.writesOf(name).length === 0) && mayComeAfter(writes, use);
    };
    if (writes.length === 0 || (!this.#isPassedOn(writes) && !this.#uses.all.some(mayRead))) return [];
    const ids = [...new Set(writes.map(({ id }) => shown(id)))].join(', ');
    const change = `the new variables that come in at ${ids} belong to each run, so other runs and later steps no longer see them`;
    return [{ id: loop.id.text, change, edit: 'declare each of them with shared: true under variables' }];
  }

  /** Lists the writes inside the loop to a variable that its runs share today. */
  #sharedWrites(loop: Step, name: string): readonly Use[] {
    const depth = this.#around(loop).length;
    return this.#uses.writesOf(name).filter((write) => isIn(write, loop) && write.holder < depth);
  }

  #staysOuter({ id }: Step, name: string): boolean {
    const scope = this.#runScopes.byLoopId.get(id.text);
    if (scope?.outer.has(name) !== true) return false;
    return this.#uses.process.variables.has(name) || !scope.assumed.has(name);
  }

  #isPassedOn(writes: readonly Use[]): boolean {
    return this.#isCalled || this.#senders.some((sender) => mayComeAfter(writes, sender));
  }

  /** Whether the read surely gets what its own run has written. */
  #hasOwnValue(loop: Step, read: Use): boolean {
    const { name, quietLevels, around } = read;
    if (!isIn(read, loop)) return false;
    const undone = around.findLast(isUndo)?.step;
    const mayBeSkipped = ({ step }: Level): boolean =>
      step.verb === 'repeat' && step.condition?.kind === 'while' && !isIn(read, step);
    const writes = this.#uses.writesOf(name);
    if (quietLevels === undefined || writes.some((write) => write.around.some(mayBeSkipped))) return false;
    if (undone !== undefined) return this.#keptNames.get(undone)?.includes(name) === true;
    return writes.every((write) => isIn(write, loop) && racingLevel(this.#uses, write, read) < quietLevels);
  }

  /** Finds the variables of undo steps that may change between the end of their step and its undoing. */
  #undoReads(undone: TryStep): readonly StepChange[] {
    if (undone.compensation === null) return [];
    const isOwn = ({ around }: Position): boolean => around.findLast(isUndo)?.step === undone;
    const named = this.#uses.all.filter((use) => use.kind !== 'write' && isOwn(use));
    const sent = this.#senders
      .filter(isOwn)
      .flatMap((sender) => this.#uses.writtenNames().map((name) => ({ name, ...sender })));
    return [...named, ...sent].flatMap(({ id, name, order }) => {
      const around = this.#around(undone);
      const isUndoWritten = this.#uses.writesOf(name).some(({ isInUndo }) => isInUndo);
      if (this.#keptNames.get(undone)?.includes(name) === true) {
        const change = `this undo step reads the latest ${shown(name)}, because an undo step writes it`;
        return isUndoWritten ? { id, change, edit: 'let undo steps write another variable' } : [];
      }
      const later = isUndoWritten ? undefined : this.#laterWrite({ id, order, around }, name);
      if (later === undefined) return [];
      const cause =
        later.name === ''
          ? `which matters only if ${shown(later.id)} brings a value of that name`
          : `and no longer as ${shown(later.id)} has changed it`;
      const change = `this undo step reads ${shown(name)} as it was when its step finished, ${cause}`;
      return { id, change, edit: `begin the undo steps with set: { ${name}: =${name} }` };
    });
  }

  /** Finds a write that may replace the value which the variable has at the position. One that names the variable comes first. */
  #laterWrite(position: Position, name: string): Use | undefined {
    const { process } = this.#uses;
    const { holder } = this.#uses.placed(name, position.around);
    const unnamed = this.#uses.of('').filter(({ origin }) => origin?.kind !== 'error-report');
    const named = this.#uses.writesOf(name);
    const writes = named.length === 0 && holder < 0 ? this.#uses.of('') : [...named, ...unnamed];
    const isGiven = holder >= 0 || takesAnyVariables(process) || process.variables.has(name);
    const isLater = (write: Use): boolean =>
      write.isInUndo
        ? write.id !== position.id || position.around.some(isLoop)
        : canFollow(position, write, holder);
    return isGiven || mayComeAfter(writes, position) ? writes.find(isLater) : undefined;
  }
}

/** Undo steps may run at any later time. */
function mayComeAfter(writes: readonly Use[], position: Position): boolean {
  return writes.some((write) => write.isInUndo || position.around.some(isUndo) || canFollow(write, position));
}

function mergesByDefault(step: Step): boolean {
  if (step.verb === 'flow') return step.output.length === 0 && step.isMerged !== true;
  if (step.verb === 'call' && step.response?.isMerged === true) return false;
  return (step.verb === 'call' || step.verb === 'decide') && step.output === null && step.isMerged !== true;
}

function editOfEnd(end: EndStep, around: readonly Level[]): string {
  const block = around.findLast(({ step }) => step.verb !== 'choose' && step.verb !== 'wait-first');
  if (block !== undefined && isLoop(block)) return 'write next instead';
  if (end.isTerminating)
    return 'write fail with a code instead, and catch that code with a try around its block';
  if (block?.step.verb === 'parallel' && block.step.until === 'all' && isOpen([block.step]))
    return 'remove it, and move the steps that it skips, also those after the parallel, to the paths that go on';
  const isHandler =
    block?.step.verb === 'try' &&
    block.step.handlers.some((each) => each.steps === block.steps && interrupts(each));
  if (block?.steps.at(-1) === end && !isHandler) return 'remove it';
  return 'remove it, and move the steps that it skips to the paths that go on';
}

/** A branch with an `end` has its own finding, and one with `break` or `next` is awaited under every edition. */
function awaitedBranch(step: ParallelStep): readonly StepChange[] {
  const alwaysFails = step.branches.some(
    ({ steps }) =>
      !isOpen(steps) && !allIn(steps).some(({ verb }) => ['end', 'break', 'next'].includes(verb)),
  );
  if (step.until === 'any' || !alwaysFails || !isOpen([step])) return [];
  const change = 'this parallel waits for its branch that always fails, so the steps after it no longer run';
  return [{ id: step.id.text, change, edit: 'move those steps into the branch that goes on' }];
}
