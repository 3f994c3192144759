/** Finds the places at which a flow of an edition before 5 is likely to use a value that its author did not mean. */
import { shown } from '../../../data/xml/shown.ts';
import { keptMeaning } from '../../../edition.ts';
import { overlap } from '../../../model/variables/accesses.ts';
import { readsAndWrites, takesAnyVariables } from '../../../model/variables/reads-and-writes.ts';
import { findRunScopes } from '../../../model/variables/run-scopes.ts';
import { compensationOf } from '../compensation.ts';
import { allIn } from '../flow-parts.ts';
import type { Flow, Step } from '../flow.ts';
import { isSameVariable, racersOf, racingLevel } from './concurrent-uses.ts';
import { unsharedUses, type VariableFinding } from './refusals.ts';
import { isAtOnce, isUndo, isWrite, ownsIn, type FlowUses, type Owns, type Use } from './uses.ts';

export function adviceOf(flow: Flow, uses: FlowUses): readonly VariableFinding[] {
  return new Adviser(flow, uses).advice();
}

class Adviser {
  readonly #flow: Flow;
  readonly #uses: FlowUses;
  readonly #steps: readonly Step[];
  readonly #takesAny: boolean;
  readonly #keptNames: ReadonlyMap<Step, readonly string[]>;
  /** Tells whether edition 5 would give the name to each run. */
  readonly #wouldOwn: Owns;

  constructor(flow: Flow, uses: FlowUses) {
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
      if (level >= (quietLevels ?? 0))
        return `${shown(read.id)} may read the ${shown(name)} that ${racersOf(write.around[level]?.step)} has written`;
    }
    return null;
  }

  /** A run that has skipped the write reads the value of an earlier run. */
  #leftOver(read: Use): string | null {
    const { name, around, quietLevels, order } = read;
    const loop = around.findLast(({ step }) => step.verb === 'for-each' && this.#wouldOwn(step, name))?.step;
    if (loop === undefined || quietLevels !== undefined || this.#uses.owns(loop, name)) return null;
    const writes = this.#writesOf(name).filter((each) => each.order < order && isIn(each, loop));
    const isSkipped =
      writes.length > 0 && writes.every((each) => each.kind === 'write' && !isAsLikely(each, read));
    return isSkipped
      ? `a run that does not write ${shown(name)} reads the value of an earlier run here`
      : null;
  }

  /** Several runs or branches write different values, and a later step reads whichever came last. */
  #lastWins(write: Use): string | null {
    if (write.kind !== 'write' || !write.mayRace || write.isInUndo) return null;
    const constant = constantOf(write);
    for (const [index, { step }] of write.around.entries()) {
      const later = this.#uses
        .of(write.name)
        .find((use) => this.#uses.isAfter(use, step) && overlap(use.path, write.path));
      if (later === undefined || later.kind === 'write' || !isSameVariable(write, later)) continue;
      const isRival = (other: Use): boolean =>
        (constant === null || constantOf(other) !== constant) &&
        racingLevel(this.#uses, write, other) === index;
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
    const loops = around.slice(read.holder + 1).filter(({ step }) => isLoop(step));
    const last = this.#steps.findLast(({ verb }) => verb === 'compensate');
    const isChanged = writes.some(
      (write) =>
        loops.some(({ step }) => isIn(write, step)) ||
        (write.order > read.order &&
          !excludes(write, read) &&
          last !== undefined &&
          !this.#uses.isAfter(write, last)),
    );
    if (isUndoWritten || !wasSet || !isChanged) return null;
    return `this undo step reads the latest ${shown(name)}, and not the one that its step saw`;
  }

  /** A step without `output` writes its own input over the variables, unless its result has other properties. */
  #overwrites(step: Step): string | null {
    if ((step.verb !== 'call' && step.verb !== 'flow') || step.isMerged) return null;
    const echo = this.#uses.of('').find(({ id }) => id === step.id.text);
    if (echo === undefined) return null;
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
    const loop = echo.around.slice(holder + 1).find(({ step }) => isLoop(step))?.step;
    const next =
      uses.find((use) => use.order > echo.order && !excludes(use, echo)) ??
      uses.find((use) => loop !== undefined && isIn(use, loop));
    return exists && next !== undefined && next.kind !== 'write';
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

  /** The flow goes on after `at-most` runs, and no later `choose` looks at what the condition reads. */
  #givesUp(step: Step): string | null {
    if (step.verb !== 'repeat' || step.condition === null || step.atMost === null) return null;
    const { nodes } = this.#uses.process;
    const node = nodes.get(step.id.text);
    const names = node === undefined ? [] : readsAndWrites(node).expressions.flatMap((each) => each.names);
    const isChecked = names.some((name) =>
      this.#uses
        .of(name)
        .some((use) => this.#uses.isAfter(use, step) && nodes.get(use.id)?.kind === 'exclusiveGateway'),
    );
    return isChecked
      ? null
      : `the flow goes on after ${step.atMost.text} runs as if this repeat had succeeded`;
  }
}

function isLoop({ verb }: Step): boolean {
  return verb === 'for-each' || verb === 'repeat';
}

function isIn({ around }: Use, step: Step): boolean {
  return around.some((level) => level.step === step);
}

/** Whether the two uses stand in different cases of one `choose`. */
function excludes(one: Use, other: Use): boolean {
  return one.around.some(({ step, steps }, index) => {
    const level = other.around[index];
    return step.verb === 'choose' && level?.step === step && level.steps !== steps;
  });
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

function constantOf({ origin }: Use): string | null {
  return origin?.kind === 'mapping' && origin.expression.names.length === 0 ? origin.expression.text : null;
}
