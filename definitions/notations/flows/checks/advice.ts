/** Finds the places at which a flow of an edition before 5 is likely to use a value that its author did not mean. */
import { shown } from '../../../data/xml/shown.ts';
import { keptMeaning } from '../../../edition.ts';
import { overlap } from '../../../model/variables/accesses.ts';
import { readsAndWrites, takesAnyVariables } from '../../../model/variables/reads-and-writes.ts';
import { findRunScopes } from '../../../model/variables/run-scopes.ts';
import { compensationOf } from '../compensation.ts';
import { allIn } from '../flow-parts.ts';
import type { Flow, Step } from '../flow.ts';
import { isSameVariable, racersOf, racingLevel, type Owns } from './concurrent-uses.ts';
import { unsharedUses, type VariableFinding } from './refusals.ts';
import { isUndo, isWrite, type FlowUses, type Use } from './uses.ts';

export function adviceOf(flow: Flow, uses: FlowUses): readonly VariableFinding[] {
  return new Adviser(flow, uses).advice();
}

class Adviser {
  readonly #flow: Flow;
  readonly #uses: FlowUses;
  readonly #steps: readonly Step[];
  readonly #keptNames: ReadonlyMap<Step, readonly string[]>;
  /** A run has only its item and the variables that the loop collects. */
  readonly #owns: Owns;
  /** Tells whether edition 5 would give the name to each run. */
  readonly #wouldOwn: Owns;

  constructor(flow: Flow, uses: FlowUses) {
    this.#flow = flow;
    this.#uses = uses;
    this.#steps = allIn(flow.steps);
    this.#keptNames = compensationOf(flow).keptNames;
    const { byLoopId } = findRunScopes(uses.process, () => true);
    this.#owns = (loop, name) =>
      loop.verb === 'for-each' &&
      (loop.item.text === name || loop.collect.some(({ value }) => value.text === name));
    this.#wouldOwn = ({ id }, name) => byLoopId.get(id.text)?.outer.has(name) === false;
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
    return use.around.some(isUndo) ? this.#latestInUndo(use) : (this.#overtaken(use) ?? this.#leftOver(use));
  }

  #writesOf(name: string): readonly Use[] {
    return this.#uses.of(name).filter((use) => isWrite(use) && !use.around.some(isUndo));
  }

  /** Another run or branch may write the variable between this path's write and its read. */
  #overtaken(read: Use): string | null {
    const { name, quietLevels } = read;
    const named = this.#writesOf(name);
    const isItem = read.around.some(({ step }) => this.#owns(step, name));
    const isUnnamed =
      named.length === 0 && quietLevels !== undefined && !isItem && !takesAnyVariables(this.#uses.process);
    const open = this.#writesOf('').filter(({ origin }) => origin?.kind !== 'error-report');
    const writes = isUnnamed && open.every(({ around }) => around.length > 0) ? open : named;
    for (const write of writes) {
      const level = racingLevel(this.#uses, write, read, this.#owns);
      if (level >= (quietLevels ?? 0))
        return `${shown(read.id)} may read the ${shown(name)} that ${racersOf(write.around[level]?.step)} has written`;
    }
    return null;
  }

  /** A run that has skipped the write reads the value of an earlier run. */
  #leftOver(read: Use): string | null {
    const { name, around, quietLevels, order } = read;
    const loop = around.findLast(({ step }) => step.verb === 'for-each' && this.#wouldOwn(step, name))?.step;
    if (loop === undefined || quietLevels !== undefined || this.#owns(loop, name)) return null;
    const writes = this.#writesOf(name).filter((each) => each.order < order && isIn(each, loop));
    const isSkipped =
      writes.length > 0 && writes.every((each) => each.kind === 'write' && !isAsLikely(each, read));
    return isSkipped
      ? `a run that does not write ${shown(name)} reads the value of an earlier run here`
      : null;
  }

  /** Several runs or branches write different values, and a later step reads whichever came last. */
  #lastWins(write: Use): string | null {
    if (write.kind !== 'write') return null;
    const writes = this.#writesOf(write.name);
    for (const other of writes.filter(
      (each) => constantOf(each) === null || constantOf(each) !== constantOf(write),
    )) {
      const step = write.around[racingLevel(this.#uses, write, other, this.#owns)]?.step;
      const later =
        step &&
        this.#uses
          .of(write.name)
          .find((use) => this.#uses.isAfter(use, step) && overlap(use.path, write.path));
      if (later !== undefined && later.kind !== 'write' && isSameVariable(write, later, this.#owns))
        return `${racersOf(step)} writes ${shown(write.name)} too, and ${shown(later.id)} reads whichever value came last`;
    }
    return null;
  }

  /** An undo step reads a variable that may have changed since its step finished. */
  #latestInUndo(read: Use): string | null {
    const { name, around } = read;
    const undone = around.findLast(isUndo)?.step;
    const writes = this.#writesOf(name).filter((write) => isSameVariable(write, read, this.#owns));
    if (undone === undefined || this.#keptNames.get(undone)?.includes(name) === true) return null;
    const isUndoWritten = this.#uses.of(name).some((use) => isWrite(use) && use.around.some(isUndo));
    const wasSet = takesAnyVariables(this.#uses.process) || writes.some(({ order }) => order < read.order);
    const loops = around
      .slice(around.findLastIndex(({ step }) => this.#owns(step, name)) + 1)
      .filter(({ step }) => isLoop(step));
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
    const changed = step.input.filter(
      ({ name, value }) => value.text.replace(/^\s*=/, '').trim() !== name.text,
    );
    const overwritten = changed.find(({ name: { text: name } }) => {
      const uses = this.#uses.of(name);
      const exists =
        this.#uses.process.variables.has(name) ||
        echo.around.some(({ step: each }) => this.#owns(each, name)) ||
        uses.some(({ order }) => order < echo.order);
      const again = uses.find((use) =>
        echo.around.some(({ step: each }) => isLoop(each) && isIn(use, each) && !this.#owns(each, name)),
      );
      const next = uses.find((use) => use.order > echo.order && !excludes(use, echo)) ?? again;
      return exists && next !== undefined && next.kind !== 'write';
    })?.name.text;
    const isSent = (name: string): boolean =>
      step.input.length === 0 || step.input.some((each) => each.name.text === name);
    const reverted = this.#uses.all.find(
      (write) =>
        isWrite(write) &&
        write.name !== '' &&
        isSent(write.name) &&
        racingLevel(this.#uses, write, { ...echo, name: write.name }, this.#owns) >= 0 &&
        this.#uses
          .of(write.name)
          .some((use) => isWrite(use) && use.order < Math.min(write.order, echo.order)) &&
        this.#uses.of(write.name).some((use) => !isWrite(use)),
    )?.name;
    const name = overwritten ?? reverted;
    if (name === undefined) return null;
    const cause = step.verb === 'call' ? 'a handler that returns nothing' : 'the called flow';
    return `this step has no output, so ${cause} writes its input over the variable ${shown(name)}`;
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
