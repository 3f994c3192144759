/**
 * Runs a flow as a programmer reads it (docs/reference/flows.md). It shares no code with the compiler or the core.
 *
 * The outside sees what the flow waits for (`open`), what it has sent, and how it has ended. Where the rules leave an order
 * open, as between two branches that can both move, `pick` chooses.
 */
import { Holds, NO_TAIL, tailAt, takeLateReport } from './late-calls.ts';
import { forkBetween, Jump, now, Paths, until } from './paths.ts';
import { Accesses, Scope } from './scope.ts';
import { branchesOf, callLabel, canBeUndone, evaluate, handlerOf, isAny, scopesOf, undoOf } from './steps.ts';

export class Program {
  end = null;
  /** The ids of the steps that have begun. */
  reached = new Set();
  /** The ids of the handlers that have run, of the `compensate` steps that have undone something, and of what they undid. */
  effective = new Set();
  /** The variables on which two paths have raced (rule 2). */
  races = new Set();
  #paths = new Paths();
  #waits = [];
  #sent = [];
  #undoable = [];
  #finishedCount = 0;
  #holds = new Holds();
  #accesses;
  #turn = 0;
  #pick;
  #world;
  #scopes;
  #variables;

  /** @param world has the start's payload, and tells which calls a worker has taken */
  constructor(flow, world) {
    this.#world = world;
    this.#scopes = scopesOf(flow);
    this.#variables = flow.variables ?? {};
    this.#accesses = new Accesses(this.#variables, this.races);
    this.#paths.start(this.#main(flow));
  }

  get open() {
    return this.end === null ? this.#waits.map(({ label }) => label) : [];
  }

  get hadChoice() {
    return this.#paths.hadChoice;
  }

  /** Gives the oldest wait of this label its answer, or starts the flow if there is no label. Returns what is sent. */
  turn(label, answer, pick = ([first]) => first) {
    this.#turn += 1;
    this.#pick = pick;
    if (label !== null) {
      const wait = this.#waits.find((each) => each.label === label);
      this.#close(wait);
      wait.take(answer);
    }
    this.#paths.settle(pick);
    return this.#sent.splice(0);
  }

  *#main(flow) {
    const scope = new Scope(null, this.#scopes.get(flow));
    for (const name of Object.keys(this.#variables)) scope.set(name, null);
    const around = { items: [], forks: [], blocks: [], handling: [], tries: [], ids: [], flows: [] };
    const at = { ...around, scope, parts: [this.#holds.root] };
    // Rule 3: `end` ends the flow, wherever it stands.
    const steps = this.#block(flow, at, (inside) => this.#steps(flow.steps, inside));
    yield* until('end', steps);
    yield this.#isFree(at);
    this.end = 'ended';
  }

  *#steps(steps, at) {
    for (const [index, step] of steps.entries()) {
      const [verb] = Object.keys(step);
      yield verb === 'call' || verb === 'send' ? this.#isFree(at) : now;
      this.reached.add(step.id);
      const inside = { ...at, ids: [...at.ids, step.id], ...tailAt(steps, index, at) };
      const hasFinished = yield* this.#verbs[verb](step, inside) ?? [];
      if (undoOf(step) !== null && hasFinished !== false) this.#remember(step, inside);
    }
    yield now;
  }

  /** A block has finished when its steps have, and the handlers that run beside them. */
  *#block(step, at, body, isDone) {
    const block = { step, paths: [], isRunning: true };
    // In a handler, a block that has nothing to undo does not hide the handler's steps from `compensate: all`.
    const isPassedOn = at.handling.length > 0 && step['for-each'] === undefined && !canBeUndone(step);
    const inside = isPassedOn
      ? { ...at, beside: block.paths }
      : { ...at, beside: block.paths, blocks: [...at.blocks, block], handling: [] };
    at.onBlock?.(block);
    delete inside.onBlock;
    const main = this.#paths.start(body(inside));
    block.paths.push(main);
    try {
      yield* this.#paths.join(block.paths, isDone && (() => main.isOver));
    } finally {
      block.isRunning = false;
    }
  }

  #verbs = {
    start: (step, at) => this.#write(at, step.variable, this.#world.payload),
    set: (step, at) => {
      for (const [name, text] of Object.entries(step.set)) {
        const isUpdate = String(text).startsWith(`=${name} `);
        const value = isUpdate ? this.#computed(text, () => at.scope.get(name)) : this.#value(text, at);
        this.#write(at, name, value, isUpdate ? 'update' : 'write');
      }
    },
    send: (step, at) => this.#send(step, this.#value(step.body, at)),
    signal: (step, at) => this.#send(step, this.#value(step.body, at)),
    reply: (step, at) => this.#send(step, this.#value(step.reply, at)),
    decide: (step, at) => this.#output(step, at, { a: this.#value(step.input.given, at) }),
    render: (step, at) => {
      this.#write(at, 'responseBody', 'text', 'update');
      this.#output(step, at, 'text');
    },
    call: (step, at) => this.#call(step, at),
    flow: (step, at) => (step.signature === undefined ? this.#flow(step, at) : this.#function(step, at)),
    wait: (step, at) => this.#wait(step, at),
    'user-task': (step, at) => this.#userTask(step, at),
    choose: (step, at) => {
      const chosen = step.choose.find(({ when }) => when === undefined || this.#isTrue(when, at));
      return this.#steps(chosen?.steps ?? chosen?.else ?? [], at);
    },
    parallel: (step, at) =>
      isAny(step)
        ? this.#block(step, at, (inside) => this.#parallel(step, inside), true)
        : this.#parallel(step, at),
    'for-each': (step, at) => this.#forEach(step, at),
    repeat: (step, at) => this.#repeat(step, at),
    try: (step, at) => this.#try(step, at),
    compensate: (step, at) => this.#compensate(step, at),
    escalate: (step, at) => this.#escalate(step, at),
    fail: (step, at) => this.#throw(step.fail, at),
    rethrow: (_, at) => this.#throw(at.caught, at),
    end: () => {
      throw new Jump('end');
    },
    break: () => {
      throw new Jump('break');
    },
    next: () => {
      throw new Jump('next');
    },
  };

  // --- variables -----------------------------------------------------------------------------------

  #value(text, at) {
    return this.#computed(text, (name) => {
      this.#accesses.add(at, name, 'read');
      return at.scope.get(name);
    });
  }

  /** A value that cannot be computed fails the instance, and no handler catches that. */
  #computed(text, read) {
    return evaluate(text, read, () => this.#fail());
  }

  #fail() {
    this.end = 'failed';
    throw new Jump('failed');
  }

  /** A condition that gives null fails the instance, and no handler catches that. */
  #isTrue(condition, at) {
    const value = this.#value(condition, at);
    return value === null ? this.#fail() : value === true;
  }

  #inputOf(step, at) {
    // Rule 2: a step that sends all variables does not count as reading them.
    if (step.input === undefined)
      return Object.fromEntries(at.scope.visibleNames().map((name) => [name, at.scope.get(name) ?? null]));
    return Object.fromEntries(
      Object.entries(step.input).map(([name, text]) => [name, this.#value(text, at)]),
    );
  }

  #write(at, name, value, kind = 'write') {
    at.scope.set(name, value);
    this.#accesses.add(at, name, kind);
  }

  /** Rule 4: a step without `output` writes nothing. */
  #output(step, at, value) {
    if (step.output !== undefined) this.#write(at, step.output, value);
    if (step.merge) for (const [name, property] of Object.entries(value)) at.scope.set(name, property);
  }

  // --- the outside ---------------------------------------------------------------------------------

  #send(step, body) {
    this.#sent.push(`${step.id} ${JSON.stringify(body)}`);
  }

  #expect(label, take) {
    const wait = { label, take, turn: this.#turn };
    this.#waits.push(wait);
    return wait;
  }

  #close(wait) {
    this.#waits = this.#waits.filter((other) => other !== wait);
  }

  /** Waits for the first of the labels to be answered. */
  *#first(...labels) {
    let first;
    const waits = labels.map((label, index) => this.#expect(label, (answer) => (first = { index, answer })));
    try {
      yield () => first !== undefined;
      return first;
    } finally {
      for (const wait of waits) this.#close(wait);
    }
  }

  #label(kind, id, at) {
    return `${kind} ${id} ${JSON.stringify(at.items)}`;
  }

  #isUnderWay(label, sentIn) {
    return sentIn < this.#turn && this.#world.isTaken(label);
  }

  /** Rule 6: a call or send waits while a part of the flow around it is held. */
  #isFree({ parts }) {
    return () => this.#holds.callsOf(parts).length === 0;
  }

  *#call(step, at) {
    const label = callLabel(step.id, this.#inputOf(step, at));
    const timers = step.timeout === undefined ? [] : [this.#label('timer', step.id, at)];
    const sentIn = this.#turn;
    const tail = undoOf(step) === null ? at.tail : undefined;
    // Undo steps that cover other steps too cannot follow the call's own timeout, so it waits for its outcome.
    const outlastsTimeout = () => tail?.isAlone === false && this.#isUnderWay(label, sentIn);
    let first;
    try {
      do {
        first = undefined;
        first = yield* this.#first(label, ...timers);
      } while (first.index === 1 && outlastsTimeout());
    } finally {
      const isLate = first?.index !== 0 && this.#isUnderWay(label, sentIn);
      if (isLate && undoOf(step) !== null)
        this.#awaitUndo(step, at, this.#interrupt(label, at, { step, callers: [] }));
      else if (isLate && tail) {
        const call = this.#interrupt(label, at, { step, callers: tail.callers, scope: at.scope });
        if (first !== undefined) this.#awaitUndo(tail.step, tail.at, call);
        else if (at.beside.every(({ isOver }) => isOver)) tail.block.lastCall = call;
      }
    }
    if (first.index === 1) this.#throw('SUTRA.CALL.TIMEOUT', at);
    for (const [name, value] of Object.entries(first.answer.variables ?? {})) at.scope.set(name, value);
    if (first.answer.error !== undefined) this.#throw(first.answer.error, at);
    this.#output(step, at, first.answer.result);
    const thrown = step.throws?.find(({ when }) => this.#isTrue(when, at));
    if (thrown !== undefined) this.#throw(thrown.code, at);
  }

  /** The called flow has one call, and then ends or fails. In the flow `saga`, that call has an undo step. */
  *#flow(step, at) {
    const input = this.#inputOf(step, at);
    const label = callLabel('inner', input);
    yield this.#isFree(at);
    const sentIn = this.#turn;
    let answer;
    try {
      ({ answer } = yield* this.#first(label));
    } finally {
      if (step.flow === 'saga' && answer === undefined && this.#isUnderWay(label, sentIn))
        this.#paths.start(this.#undoInFlow(this.#interrupt(label, at, {}), input));
    }
    if (answer.error !== undefined) this.#throw(answer.error, at);
    for (const name of Object.keys(step.output ?? {})) this.#write(at, name, answer.result);
  }

  /** A flow with inputs has its own variables and its own end. Its steps are undone as if they stood in the caller. */
  *#function(step, at) {
    const scope = new Scope(null, this.#scopes.get(step));
    for (const name of Object.keys(step.signature.inputs))
      scope.set(name, step.input?.[name] === undefined ? null : this.#value(step.input[name], at));
    const flow = { isRunning: true };
    const blocks = undoOf(step) === null ? at.blocks : [...at.blocks, flow];
    const outer = undoOf(step) === null ? at.tail : { step, at, block: flow, callers: [], isAlone: true };
    const tail = outer && { ...outer, callers: [{ step, at }, ...outer.callers] };
    const inside = {
      ...at,
      scope,
      blocks,
      flows: [...at.flows, flow],
      handling: [],
      beside: [],
      tail,
      endTail: tail,
    };
    const main = this.#paths.start(this.#steps(step.steps, inside));
    inside.beside.push(main);
    // Its handlers go on beside the caller, unless its own undo steps make the `flow` step a block.
    const isBlock = undoOf(step) !== null;
    let handlers = [];
    try {
      yield* this.#paths.join(inside.beside, isBlock ? undefined : () => main.isOver, () => {
        handlers = inside.beside.splice(0);
      });
    } catch (jump) {
      if (jump.kind !== 'end') throw jump;
    } finally {
      flow.isRunning = false;
      this.#awaitLastCall(step, at, flow);
    }
    inside.beside.push(...handlers);
    if (handlers.some(({ isOver }) => !isOver)) at.beside.push(this.#paths.adopt(inside.beside));
    // A result that nobody takes is not computed, so it cannot fail.
    if (step.output !== undefined)
      this.#output(step, at, this.#inputOf({ input: step.signature.result }, inside));
    this.#forgetInside(flow);
  }

  *#wait(step, at) {
    const entries = Array.isArray(step.wait) ? step.wait : [{ ...step, timer: step.wait.timer }];
    const labels = entries.map(({ id, timer }) => this.#label(timer ? 'timer' : 'message', id, at));
    const { index, answer } = yield* this.#first(...labels);
    const { variable, steps = [] } = entries[index];
    if (variable !== undefined) this.#write(at, variable, answer.result);
    yield* this.#steps(steps, at);
  }

  *#userTask(step, at) {
    const { answer } = yield* this.#first(this.#label('person', step.id, at));
    at.scope.set(`${step.id}Note`, answer.result);
  }

  // --- blocks --------------------------------------------------------------------------------------

  *#parallel(step, at) {
    const fork = { canRace: !isAny(step) };
    const paths = branchesOf(step).map((steps, index) =>
      this.#paths.start(this.#steps(steps, { ...at, forks: [...at.forks, [fork, index]] })),
    );
    yield* this.#paths.join(paths, isAny(step) ? () => paths.some(({ isOver }) => isOver) : undefined);
  }

  /** Runs the steps of a loop once. Returns true if `break` has left the loop. */
  *#run(step, at) {
    const body = (part) =>
      until(
        'next',
        this.#block(step, { ...at, parts: [...at.parts, part] }, (inside) => this.#steps(step.steps, inside)),
      );
    return yield* until('break', this.#holds.within(at.parts.at(-1), body));
  }

  *#forEach(step, at) {
    const items = this.#value(step.in, at);
    const limit = step['one-by-one'] ? 1 : (step['at-once'] ?? Infinity);
    const fork = { canRace: true };
    const finished = [];
    const paths = [];
    let isLeft = false;
    const run = function* (index) {
      // Rule 1: each run has its own variables.
      const scope = new Scope(at.scope, this.#scopes.get(step));
      scope.set(step['for-each'], items[index]);
      const forks = limit === 1 ? at.forks : [...at.forks, [fork, index]];
      const inside = { ...at, scope, forks, items: [...at.items, items[index]] };
      const isBroken = yield* this.#run(step, inside);
      if (isLeft) return;
      finished[index] = scope;
      isLeft = isBroken || (step.until !== undefined && this.#isTrue(step.until, inside));
      if (!isLeft) startNext();
    }.bind(this);
    const startNext = () => paths.length < items.length && paths.push(this.#paths.start(run(paths.length)));
    while (paths.length < Math.min(limit, items.length)) startNext();
    const loop = { isRunning: true };
    const outer = at;
    at = { ...at, blocks: [...at.blocks, loop] };
    try {
      yield* this.#paths.join(paths, () => isLeft || paths.every(({ isOver }) => isOver));
    } finally {
      loop.isRunning = false;
    }
    for (const [list, name] of Object.entries(step.collect ?? {}))
      this.#write(
        outer,
        list,
        items.map((_, index) => finished[index]?.get(name) ?? null),
      );
  }

  *#repeat(step, outer) {
    const { while: before, until: after, 'at-most': atMost } = step.repeat;
    const loop = { isRunning: true };
    const isPassedOn = outer.handling.length > 0 && !canBeUndone(step);
    const at = isPassedOn ? outer : { ...outer, blocks: [...outer.blocks, loop] };
    try {
      for (let count = 0; count < atMost; count += 1) {
        if (before !== undefined && !this.#isTrue(before, at)) return;
        if (yield* this.#run(step, at)) return;
        if (after !== undefined && this.#isTrue(after, at)) return;
      }
    } finally {
      loop.isRunning = false;
    }
    // Rule 3: a `repeat` that reaches `at-most` before its `until` holds throws an error.
    if (after !== undefined || (before !== undefined && this.#isTrue(before, at)))
      this.#throw('SUTRA.REPEAT.AT_MOST', at);
  }

  // --- errors --------------------------------------------------------------------------------------

  /** An error that nothing catches fails the instance where it stands. */
  #throw(code, at) {
    if (!at.tries.some(({ step }) => handlerOf(step['on-error'], code) !== undefined)) this.#fail();
    throw new Jump('error', code);
  }

  #escalate(step, at) {
    const nearest = at.tries.findLast((each) => handlerOf(each.step['on-escalation'], step.escalate));
    const handler = handlerOf(nearest?.step['on-escalation'], step.escalate);
    if (handler?.continue) nearest.runBeside(handler);
    else if (handler !== undefined) throw new Jump('escalation', step.escalate);
  }

  *#try(step, at) {
    let block;
    let { caught } = at;
    const handle = (handler) => {
      this.effective.add(handler.id);
      return this.#steps(handler.steps, {
        ...at,
        ...(handler.continue && NO_TAIL),
        caught,
        handling: [...at.handling, block],
      });
    };
    const runBeside = (handler) => at.beside.push(this.#paths.start(handle(handler)));
    const inside = { ...at, tries: [...at.tries, { step, runBeside }], onBlock: (own) => (block = own) };
    const tailOf = () => (undoOf(step) === null ? at.tail : { step, at, block, callers: [], isAlone: true });
    const body = this.#paths.start(
      this.#block(step, inside, (own) =>
        this.#steps(step.try, { ...own, tail: tailOf(), endTail: undefined }),
      ),
    );
    let handler;
    const timers = (step['on-timeout'] ?? []).map((each) =>
      this.#expect(this.#label('timer', each.id, at), () =>
        each.continue ? runBeside(each) : (handler = each),
      ),
    );
    try {
      yield* this.#paths.join([body], () => body.isOver || handler !== undefined);
    } catch (jump) {
      handler = handlerOf(step[`on-${jump.kind}`], jump.code);
      if (handler === undefined) throw jump;
      if (jump.kind === 'error') caught = jump.code;
      if (handler['code-variable'] !== undefined) this.#write(at, handler['code-variable'], jump.code);
    } finally {
      for (const timer of timers) this.#close(timer);
      if (block !== undefined) this.#awaitLastCall(step, at, block);
    }
    if (handler !== undefined) {
      // The block around goes on, so it does not finish with a call that this handler has interrupted.
      delete at.tail?.block.lastCall;
      yield* handle(handler);
      return false;
    }
    if (undoOf(step) !== null) this.#forgetInside(block);
    return true;
  }

  // --- undoing -------------------------------------------------------------------------------------

  /** A finished `try` or flow with its own undo steps runs those instead of the ones inside it, except for interrupted calls. */
  #forgetInside(block) {
    this.#undoable = this.#undoable.filter(({ at: { blocks }, call }) => call || !blocks.includes(block));
  }

  /** Rule 5: undo steps see the variables as they are now, except those that are unset or that undo steps write. */
  #remember(step, at) {
    const isKept = (name) => at.scope.get(name) !== undefined && !at.scope.holderOf(name).undone.has(name);
    const scope = new Scope(at.scope, { names: at.scope.visibleNames().filter(isKept) });
    for (const name of scope.names) scope.values.set(name, at.scope.get(name));
    const record = { step, at: { ...at, scope }, number: this.#finishedCount++ };
    this.#undoable.push(record);
    return record;
  }

  /** Rule 6: an interrupted call holds its flow until it has failed, or has succeeded and is undone. */
  #interrupt(label, at, details) {
    const call = this.#holds.add(details, at);
    this.#expect(`late ${label}`, (report) => {
      call.result = report.result;
      call.hasSucceeded = takeLateReport(call, report);
      if (!call.hasSucceeded) call.settle();
    });
    return call;
  }

  /** Rule 6: a late success is undone at once, unless a `compensate` step waits for it. Only its undo steps see the result. */
  #awaitUndo(step, at, call) {
    const record = Object.assign(this.#remember(step, at), { call });
    call.record = record;
    const undo = function* () {
      yield () => call.hasSucceeded === true && this.#undoable.includes(record);
      this.#undoable = this.#undoable.filter((other) => other !== record);
      yield* until('end', this.#undo([record]));
      call.settle();
    };
    this.#paths.start(undo.call(this));
  }

  /** Rule 6: a `try` or a flow would have finished with its interrupted last call, so its undo steps take that call's place. */
  #awaitLastCall(step, at, block) {
    if (block.lastCall === undefined || this.#undoable.some((record) => record.at.blocks.includes(block)))
      return;
    this.#awaitUndo(step, at, block.lastCall);
  }

  /** Rule 6 holds in a called flow too. No `compensate` of the caller covers its call. */
  *#undoInFlow(call, input) {
    yield () => call.hasSucceeded === true;
    call.isUndoing = true;
    yield* this.#first(callLabel('sureBack', { at: input.at, given: call.result }));
    call.settle();
  }

  *#compensate(step, at) {
    const covers = ({ at: { blocks, ids, flows } }) => {
      if (!at.flows.every((flow) => flows.includes(flow))) return false;
      // In a loop, an id means the step of this run.
      const isOfOtherRun = at.blocks.some((block) => ids.includes(block.step?.id) && !blocks.includes(block));
      if (step.compensate !== 'all') return ids.includes(step.compensate) && !isOfOtherRun;
      const index = blocks.indexOf(at.blocks.at(-1));
      const [inner] = blocks.slice(index + 1);
      return index >= 0 && (inner?.isRunning !== true || at.handling.includes(inner));
    };
    const records = this.#undoable.filter(covers);
    this.#undoable = this.#undoable.filter((record) => !records.includes(record));
    try {
      yield* this.#undo(records, at, step.id);
    } finally {
      this.#undoable = [...records, ...this.#undoable].sort((one, other) => one.number - other.number);
    }
  }

  /** Waits for the reports, and undoes one step after another, last finished first. Steps that ran at once have no order. */
  *#undo(records, from, id) {
    yield () => records.every(({ call }) => call === undefined || call.hasSucceeded !== undefined);
    for (const failed of records.filter(({ call }) => call?.hasSucceeded === false))
      records.splice(records.indexOf(failed), 1);
    while (records.length > 0) {
      // The steps before a late success are undone after it.
      if (from) yield () => !this.#holds.callsOf(from.parts).some(({ isUndoing }) => isUndoing);
      const isLast = ({ at }, index) =>
        from === undefined ||
        records.slice(index + 1).every((later) => forkBetween(at.forks, later.at.forks));
      const candidates = records.filter(isLast).reverse();
      this.#paths.hadChoice ||= candidates.length > 1;
      const [record] = records.splice(records.indexOf(this.#pick(candidates)), 1);
      if (record.call) record.call.isUndoing = true;
      this.effective.add(id).add(`${record.step.id}-compensation`);
      const at = { ...record.at, ...NO_TAIL, tries: from?.tries ?? [], isUndoing: true };
      try {
        yield* this.#holds.within(from?.parts.at(-1) ?? this.#holds.root, (part) =>
          this.#block({}, { ...at, parts: [part] }, (inside) => this.#steps(undoOf(record.step), inside)),
        );
      } catch (jump) {
        // If a caller undoes the step, its own flow has ended already.
        if (jump.kind !== 'end' || at.flows.at(-1) === from?.flows.at(-1)) throw jump;
      }
      record.call?.settle();
    }
  }
}
