/** Finds the places at which a flow of an edition before 5 is likely to use a value that its author did not mean. */
import { shown } from '../../../data/xml/shown.ts';
import { keptMeaning } from '../../../edition.ts';
import type { CompiledExpression } from '../../../feel.ts';
import { overlap } from '../../../model/variables/accesses.ts';
import { readsAndWrites, takesAnyVariables } from '../../../model/variables/reads-and-writes.ts';
import { findRunScopes } from '../../../model/variables/run-scopes.ts';
import { compensationOf } from '../compensation.ts';
import { allIn } from '../flow-parts.ts';
import type { Flow, Step } from '../flow.ts';
import { isSameVariable, racersOf, racingLevel } from './concurrent-uses.ts';
import { canFollow, isAtOnce, isIn, isUndo, type Level, type Position } from './positions.ts';
import { unsharedUses, type VariableFinding } from './refusals.ts';
import { isWrite, ownsIn, type FlowUses, type Owns, type Use } from './uses.ts';

/** Lists the ids of the `compensate` steps that may run the undo steps of a step. */
export type UndoersOf = (stepId: string) => readonly string[];

/** These functions give another value each time. */
const CHANGING = /\b(?:uuid|random number|now|today)\s*\(/;

export function adviceOf(flow: Flow, uses: FlowUses, undoersOf: UndoersOf): readonly VariableFinding[] {
  return new Adviser(flow, uses, undoersOf).advice();
}

/** @param uses has the reads of `sentUsesOf` too */
export function adviceOfSent(flow: Flow, uses: FlowUses, undoersOf: UndoersOf): readonly VariableFinding[] {
  return new Adviser(flow, uses, undoersOf).adviceOfSent();
}

class Adviser {
  readonly #flow: Flow;
  readonly #uses: FlowUses;
  readonly #steps: readonly Step[];
  readonly #undoersOf: UndoersOf;
  readonly #takesAny: boolean;
  readonly #keptNames: ReadonlyMap<Step, readonly string[]>;
  /** Tells whether edition 5 would give the name to each run. */
  readonly #wouldOwn: Owns;

  constructor(flow: Flow, uses: FlowUses, undoersOf: UndoersOf) {
    this.#undoersOf = undoersOf;
    this.#flow = flow;
    this.#uses = uses;
    this.#steps = allIn(flow.steps);
    this.#takesAny = takesAnyVariables(uses.process);
    this.#keptNames = compensationOf(flow).keptNames;
    this.#wouldOwn = ownsIn(findRunScopes(uses.process, () => true));
  }

  advice(): readonly VariableFinding[] {
    const ofUses = unsharedUses(this.#flow, this.#uses).flatMap((use) => {
      const effect = this.#effectAt(use);
      return effect === null ? [] : [{ ...keptMeaning(effect), id: use.id, name: use.name }];
    });
    const ofSteps = this.#steps.flatMap((step) => {
      const effect = this.#overwrites(step) ?? this.#givesUp(step);
      return effect === null ? [] : [{ ...keptMeaning(effect), id: step.id.text, name: '' }];
    });
    return [...ofUses, ...ofSteps];
  }

  /** A step that sends all variables gets advice once, and only for a value of its own run or of the step that it undoes. */
  adviceOfSent(): readonly VariableFinding[] {
    return unsharedUses(this.#flow, this.#uses).flatMap((use) => {
      if (use.isSent !== true) return [];
      const isOwn =
        use.quietLevels !== undefined && use.around.some(({ step }) => this.#wouldOwn(step, use.name));
      const effect = use.isInUndo ? this.#latestInUndo(use) : isOwn ? this.#overtaken(use) : null;
      return effect === null ? [] : [{ ...keptMeaning(effect), id: use.id, name: '' }];
    });
  }

  #effectAt(use: Use): string | null {
    if (use.isDoubtful === true || use.around.length === 0) return null;
    if (isWrite(use)) return this.#lastWins(use);
    return use.isInUndo ? this.#latestInUndo(use) : (this.#overtaken(use) ?? this.#leftOver(use));
  }

  #writesOf(name: string): readonly Use[] {
    return this.#uses.writesOf(name).filter(({ isInUndo }) => !isInUndo);
  }

  /** Another run or branch may write the variable between this path's write and its read. */
  #overtaken(read: Use): string | null {
    const { name, quietLevels } = read;
    const named = this.#writesOf(name);
    const isUnnamed = named.length === 0 && quietLevels !== undefined && read.holder < 0 && !this.#takesAny;
    const open = isUnnamed ? this.#writesOf('').filter(({ origin }) => origin?.kind !== 'error-report') : [];
    const writes = isUnnamed && open.every(({ around }) => around.length > 0) ? open : named;
    for (const write of writes) {
      const level = racingLevel(this.#uses, write, read);
      if (
        level >= (quietLevels ?? 0) &&
        (quietLevels === undefined || !this.#agree(writes, write.around[level]))
      )
        return `${shown(read.id)} may read the ${shown(name)} that ${racersOf(write.around[level]?.step)} has written`;
    }
    return null;
  }

  /** Whether all writes inside the level's step give the same value, so that their order does not matter. */
  #agree(writes: readonly Use[], level: Level | undefined): boolean {
    if (level === undefined) return false;
    const texts = writes
      .filter((write) => isIn(write, level.step))
      .map(({ origin, around }) =>
        origin?.kind === 'mapping' && this.#isSteady(origin.expression, around, level.step)
          ? origin.expression.text
          : null,
      );
    return texts.every((text) => text !== null && text === texts[0]);
  }

  /** Whether an expression has the same value wherever and whenever it is evaluated inside the step. */
  #isSteady({ text, names }: CompiledExpression, around: readonly Level[], step: Step): boolean {
    const depth = around.findIndex((level) => level.step === step);
    const mayBeGiven = this.#uses
      .of('')
      .some((open) => isIn(open, step) && open.origin?.kind !== 'error-report');
    const isSteady = (name: string): boolean => {
      const writes = this.#uses.writesOf(name);
      if (name === 'loopCounter' || this.#uses.placed(name, around).holder >= depth) return false;
      return writes.length === 0 ? !mayBeGiven : !writes.some((write) => isIn(write, step));
    };
    return !CHANGING.test(text) && names.every(isSteady);
  }

  /** Whether all runs of the loop make the write, or none does. */
  #isInAllRunsOrNone({ around }: Use, loop: Step): boolean {
    const { nodes, flows } = this.#uses.process;
    return around.slice(around.findIndex(({ step }) => step === loop) + 1).every(({ step }) => {
      const conditions =
        nodes.get(step.id.text)?.outgoing.flatMap((id) => flows.get(id)?.condition ?? []) ?? [];
      if (step.verb === 'choose') return conditions.every((each) => this.#isSteady(each, around, loop));
      return step.verb === 'parallel'
        ? step.until === 'all'
        : step.verb === 'try' && step.handlers.length === 0;
    });
  }

  /** A run that has skipped the write reads the value of an earlier run. */
  #leftOver(read: Use): string | null {
    const { name, around, quietLevels, order } = read;
    const loop = around.findLast(({ step }) => step.verb === 'for-each' && this.#wouldOwn(step, name))?.step;
    if (loop === undefined || quietLevels !== undefined || this.#uses.owns(loop, name)) return null;
    const writes = this.#writesOf(name).filter((each) => each.order < order && isIn(each, loop));
    const isSkipped =
      writes.length > 0 && writes.every((each) => each.kind === 'write' && !isAsLikely(each, read));
    return isSkipped && !writes.every((each) => this.#isInAllRunsOrNone(each, loop))
      ? `a run that does not write ${shown(name)} reads the value of an earlier run here`
      : null;
  }

  /** Several runs or branches write different values, and a later step reads whichever came last. */
  #lastWins(write: Use): string | null {
    if (write.kind !== 'write' || !write.mayRace || write.isInUndo) return null;
    for (const [index, level] of write.around.entries()) {
      const { step } = level;
      const later = this.#uses
        .of(write.name)
        .find((use) => this.#uses.isAfter(use, step) && overlap(use.path, write.path));
      if (later === undefined || later.kind === 'write' || !isSameVariable(write, later)) continue;
      const isRival = (other: Use): boolean =>
        racingLevel(this.#uses, write, other) === index && !this.#agree([write, other], level);
      if (this.#writesOf(write.name).some(isRival))
        return `${racersOf(step)} writes ${shown(write.name)} too, and ${shown(later.id)} reads whichever value came last`;
    }
    return null;
  }

  /** An undo step reads a variable that may have changed since its step finished. */
  #latestInUndo(read: Use): string | null {
    const { name, around } = read;
    const undone = around.findLast(isUndo)?.step;
    const writes = this.#writesOf(name).filter((write) => isSameVariable(write, read));
    if (undone === undefined || this.#keptNames.get(undone)?.includes(name) === true) return null;
    const isUndoWritten = this.#uses.writesOf(name).some(({ isInUndo }) => isInUndo);
    const wasSet = this.#takesAny || writes.some(({ order }) => order < read.order);
    // The undo steps stand at the end of their step.
    const finish = { ...read, around: around.slice(0, around.findLastIndex(isUndo)) };
    const isChanged = writes.some(
      (write) =>
        canFollow(finish, write, read.holder) &&
        this.#undoersAt(read).some((undoer) => canFollow(write, undoer)),
    );
    if (isUndoWritten || !wasSet || !isChanged) return null;
    return `this undo step reads the latest ${shown(name)}, and not the one that its step saw`;
  }

  /** A step without `output` writes its own input over the variables, unless its result has other properties. */
  #overwrites(step: Step): string | null {
    if ((step.verb !== 'call' && step.verb !== 'flow') || step.isMerged) return null;
    const echo = this.#uses.of('').find(({ id }) => id === step.id.text);
    if (echo === undefined || (echo.isInUndo && this.#undoersAt(echo).length === 0)) return null;
    const names = step.input.map(({ name }) => name.text);
    const changed = names.filter(
      (name, index) => step.input[index]?.value.text.replace(/^\s*=/, '').trim() !== name,
    );
    const name = changed.find((each) => this.#isReadAfter(echo, each)) ?? this.#reverted(echo, names);
    if (name === undefined) return null;
    const cause = step.verb === 'call' ? 'a handler that returns nothing' : 'the called flow';
    return `this step has no output, so ${cause} writes its input over the variable ${shown(name)}`;
  }

  /** Whether the variable exists at the step, and its next use reads it. */
  #isReadAfter(echo: Use, name: string): boolean {
    const uses = this.#uses.of(name);
    const { holder } = this.#uses.placed(name, echo.around);
    const exists =
      holder >= 0 || this.#uses.process.variables.has(name) || (uses[0]?.order ?? Infinity) < echo.order;
    const isReadAfter = (from: Position): boolean => {
      const later = uses.filter((use) => !use.isInUndo && canFollow(from, use, holder));
      return ((later.find(({ order }) => order >= from.order) ?? later[0])?.kind ?? 'write') !== 'write';
    };
    const isReadInUndo = (use: Use): boolean =>
      !isWrite(use) &&
      use.id !== echo.id &&
      this.#undoersAt(use).some((undoer) => echo.isInUndo || canFollow(echo, undoer));
    return (
      exists &&
      ((echo.isInUndo ? this.#undoersAt(echo) : [echo]).some(isReadAfter) || uses.some(isReadInUndo))
    );
  }

  /** Lists the `compensate` steps that may run the undo steps around a use. */
  #undoersAt({ around }: Use): readonly Position[] {
    const undone = around.findLast(isUndo)?.step;
    const ids = undone === undefined ? [] : this.#undoersOf(undone.id.text);
    return ids.flatMap((id) => this.#uses.positionOf(id) ?? []);
  }

  /** Finds a variable that another path changes while the step holds its old value. No names mean all variables. */
  #reverted(echo: Use, names: readonly string[]): string | undefined {
    if (!echo.around.some(isAtOnce)) return undefined;
    return (names.length > 0 ? names : this.#uses.writtenNames()).find((name) => {
      const writes = this.#uses.writesOf(name);
      if (writes.length < 2 || (writes[0]?.order ?? 0) >= echo.order) return false;
      const sent = { ...echo, ...this.#uses.placed(name, echo.around) };
      const isRead = this.#uses.of(name).length > writes.length;
      return isRead && writes.some((write, index) => index > 0 && racingLevel(this.#uses, write, sent) >= 0);
    });
  }

  /** The flow goes on after `at-most` runs, and gives out more work before a `choose` looks at what the runs have found. */
  #givesUp(step: Step): string | null {
    if (step.verb !== 'repeat' || step.condition === null || step.atMost === null) return null;
    const node = this.#uses.process.nodes.get(step.id.text);
    const names = node === undefined ? [] : readsAndWrites(node).expressions.flatMap((each) => each.names);
    const isFound = (name: string): boolean =>
      [...this.#writesOf(name), ...this.#writesOf('')].some((write) => isIn(write, step));
    const later = this.#steps.slice(this.#steps.indexOf(step) + 1 + allIn(step.steps).length);
    const next = later.find(({ verb }) => ['choose', 'call', 'flow', 'user-task'].includes(verb));
    const isChecked =
      next?.verb === 'choose' &&
      names.some((name) => isFound(name) && this.#uses.of(name).some(({ id }) => id === next.id.text));
    return isChecked
      ? null
      : `the flow goes on after ${step.atMost.text} runs as if this repeat had succeeded`;
  }
}

/** Whether the write stands under a condition, and the read under all the same ones. */
function isAsLikely(write: Use, read: Use): boolean {
  const conditionsOf = ({ around }: Use): readonly string[] =>
    around.flatMap(({ step, steps }) =>
      step.verb === 'choose' ? (step.cases.find((each) => each.steps === steps)?.when.text ?? 'else') : [],
    );
  const needed = conditionsOf(write);
  return needed.length > 0 && needed.every((condition) => conditionsOf(read).includes(condition));
}
