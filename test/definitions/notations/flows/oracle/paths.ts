/** Cooperative threads for the interpreter of flows. A path is a generator that yields the condition on which it goes on. */

export const now = () => true;

export class Paths {
  /** More than one path could move in the last `settle`, so another order might have given another result. */
  hadChoice = false;
  #live = [];

  start(steps) {
    const path = { steps, isReady: now, isOver: false, thrown: undefined };
    this.#live.push(path);
    return path;
  }

  /** Makes one path of the handlers that a flow has left. An `end` among them ends only those. */
  adopt(paths) {
    const path = this.start(until('end', this.join(paths)));
    path.isReady = path.steps.next().value;
    return path;
  }

  /** Interrupts a path, which runs its `finally` blocks. */
  stop(path) {
    if (path.isOver) return;
    path.isOver = true;
    path.steps.return();
  }

  /** Moves paths until all wait. `pick` chooses among those that are ready; the one that moved last is at the end. */
  settle(pick) {
    this.hadChoice = false;
    for (;;) {
      const ready = this.#live.filter((path) => !path.isOver && path.isReady());
      if (ready.length === 0) return;
      this.hadChoice ||= ready.length > 1;
      const path = pick(ready);
      this.#live = [...this.#live.filter((other) => other !== path && !other.isOver), path];
      try {
        const { done, value } = path.steps.next();
        path.isOver = done;
        path.isReady = value;
      } catch (thrown) {
        if (!(thrown instanceof Jump)) throw thrown;
        path.isOver = true;
        path.thrown = thrown;
      }
    }
  }

  /** Waits until `isDone` holds or a path has thrown, and then interrupts the rest. The list may grow meanwhile. */
  *join(paths, isDone = () => paths.every(({ isOver }) => isOver), whenDone = () => {}) {
    const thrown = () => paths.find((path) => path.thrown !== undefined)?.thrown;
    try {
      yield () => thrown() !== undefined || isDone();
      if (thrown() !== undefined) throw thrown();
      whenDone();
    } finally {
      for (const path of paths) this.stop(path);
    }
  }
}

/** Runs the steps, which a jump of this kind may leave. Returns whether one has. */
export function* until(kind, steps) {
  try {
    yield* steps;
    return false;
  } catch (jump) {
    if (jump.kind !== kind) throw jump;
    return true;
  }
}

/** Leaves the steps that run, as an exception does: `error`, `escalation`, `end`, `break` or `next`. */
export class Jump extends Error {
  constructor(kind, code = null) {
    // Nobody reads the stack, which would cost more than the rest of a run.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(kind);
    Error.stackTraceLimit = stackTraceLimit;
    this.kind = kind;
    this.code = code;
  }
}

/** Returns the fork at which two places part, if they are on different branches of it. */
export function forkBetween(one, other) {
  return one.find(([fork, branch]) => other.some(([its, own]) => its === fork && own !== branch))?.[0];
}
