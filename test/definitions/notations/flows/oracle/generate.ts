/**
 * Random flows of all verbs, as the data of a YAML file. The verb is the first key of a step.
 *
 * A place knows which names its steps may read and write, so a flow has no race and reads nothing after its loop.
 * A careless flow ignores that now and then.
 * Only `hasFunctions` brings flows with `inputs`, and `rethrow`.
 * With `endsUndone`, most flows undo their steps near the end, which shows an undo step that was lost.
 */
import { allIn, undoOf } from './steps.ts';

const MAX_DEPTH = 3;

export function generateFlow(random, { isCareless = false, hasFunctions = false, endsUndone = false } = {}) {
  const at = {
    reads: ['order'],
    writes: [],
    items: [],
    depth: 0,
    readsCount: true,
    updatesCount: true,
    loop: null,
  };
  const generator = new Generator(random, isCareless);
  generator.hasFunctions = hasFunctions;
  const first = { set: { count: 0, ...(random.chance(0.7) && { a: 1 }) }, id: 'first' };
  if (first.set.a !== undefined) learn(at, 'a');
  const isShared = random.chance(0.2);
  generator.sharedNames = isShared ? ['seen'] : [];
  const steps = generator.steps(at, 2, 4, true);
  if (JSON.stringify(steps).includes('later'))
    steps.splice(random.below(steps.length), 0, { set: { later: 7 }, id: 'setLater' });
  if (endsUndone && random.chance(0.7)) steps.splice(-1, 0, { compensate: 'all', id: 'undoLast' });
  return {
    ...(isShared && { variables: { seen: { shared: true } } }),
    steps: [{ start: 'orders', id: 'begin', variable: 'order' }, first, ...steps],
  };
}

function learn(at, name) {
  if (!at.reads.includes(name)) at.reads.push(name);
  if (!at.writes.includes(name)) at.writes.push(name);
  return name;
}

class Generator {
  #counts = new Map();
  #undoableIds = [];
  /** These names have ended with their loops. */
  #endedNames = [];
  #allNames = ['order'];

  constructor(random, isCareless) {
    this.random = random;
    this.isCareless = isCareless;
  }

  steps(at, min = 1, max = 3, isTop = false) {
    const steps = Array.from({ length: this.random.between(min, max) }, () => this.#step(at));
    if (isTop) return [...steps, this.#call({ ...at, isUndo: true }), ...this.#maybe(0.3, () => this.#end())];
    return steps;
  }

  #maybe(probability, make) {
    return this.random.chance(probability) ? [make()] : [];
  }

  #id(prefix) {
    this.#counts.set(prefix, (this.#counts.get(prefix) ?? 0) + 1);
    return `${prefix}${this.#counts.get(prefix)}`;
  }

  #step(at) {
    const nests = at.depth < MAX_DEPTH && !at.isUndo ? MAX_DEPTH - at.depth : 0;
    const waits = at.isUndo ? 0 : 1;
    const verbs = [
      [14, () => this.#call(at)],
      [5, () => this.#set(at)],
      [2, () => this.#undoable(at, { send: 'out', id: this.#id('send'), body: this.#list(at) })],
      [1, () => ({ signal: 'news', id: this.#id('signal'), body: this.#list(at) })],
      [1, () => this.#decide(at)],
      [at.readsCount ? 1 : 0, () => this.#render(at)],
      [at.readsCount && at.depth === 0 ? 1 : 0, () => ({ reply: this.#list(at), id: this.#id('reply') })],
      [1, () => this.#flow(at)],
      [this.hasFunctions ? 9 >> (at.callDepth ?? 0) : 0, () => this.#function(at)],
      [waits * 2, () => this.#timedFlow(at)],
      [waits * 2, () => this.#wait(at)],
      [waits, () => this.#userTask(at)],
      [at.canEscalate ? 3 : 0, () => ({ escalate: 'LATE', id: this.#id('escalate') })],
      [at.isUndo || at.isBeside ? 0 : 1, () => this.#compensate(at)],
      [at.isUndo ? 0 : 2 + nests, () => this.#choose(at)],
      [nests, () => this.#parallel(at)],
      [nests * 2, () => this.#forEach(at)],
      [nests, () => this.#repeat(at)],
      [nests * 3, () => this.#try(at)],
      [Math.min(nests, 1), () => this.#waitFirst(at)],
    ];
    return this.random.weighted(verbs.map(([weight, make]) => ({ weight, make }))).make();
  }

  // --- names and expressions -----------------------------------------------------------------------

  #read(at) {
    if (this.isCareless && this.random.chance(0.15)) return this.random.pick(this.#allNames);
    // Recent names are the likeliest to be wrong.
    const names = [...at.reads, ...at.reads.slice(-2), ...at.items, ...this.sharedNames];
    if (at.readsCount) names.push('count');
    return this.random.pick(names);
  }

  #written(at) {
    if (this.isCareless && this.random.chance(0.15))
      return learn(at, this.random.pick(['a', ...this.#allNames.slice(1)]));
    if (this.sharedNames.length > 0 && this.random.chance(0.15)) return this.random.pick(this.sharedNames);
    if (at.writes.length > 0 && this.random.chance(0.45)) return this.random.pick(at.writes);
    const name = (at.depth === 0 && !at.isUndo ? this.#endedNames.shift() : undefined) ?? this.#id('v');
    this.#allNames.push(name);
    return learn(at, name);
  }

  #list(at) {
    return `=[${[...at.items, this.#read(at), this.#read(at)].join(', ')}]`;
  }

  #input(at) {
    return { at: `=[${at.items.join(', ')}]`, given: `=[${this.#read(at)}, ${this.#read(at)}]` };
  }

  #condition(at) {
    const name = this.#read(at);
    if (name === 'count') return `=count > ${this.random.below(2)}`;
    if (at.items.includes(name)) return `=${name} = ${this.random.between(1, 2)}`;
    return `=${name}.ok = ${this.random.chance(0.5)}`;
  }

  /** Steps inside a step, whose new names the steps after it can use too. */
  #inner(at, more = {}) {
    return { ...at, depth: at.depth + 1, ...more };
  }

  /** Steps that may not lead to the later ones, which therefore only read their new names. A later loop would own such a name. */
  #aside(at) {
    return this.#inner(at, { writes: [...at.writes] });
  }

  // --- single steps --------------------------------------------------------------------------------

  #undoable(at, step, probability = 0.2) {
    if (at.isUndo || at.isBeside || !this.random.chance(probability)) return step;
    if (at.items.length === 0) this.#undoableIds.push(step.id);
    const inside = {
      ...at,
      isUndo: true,
      canEscalate: false,
      reads: [...at.reads],
      writes: [],
      readsCount: false,
    };
    const steps = this.steps(inside, 1, 2);
    // Undo steps may read a name that a later step writes.
    const seesLater = at.readsCount && at.items.length === 0 && !at.callDepth;
    if (seesLater && steps[0].call && steps[0].input && this.random.chance(0.3))
      steps[0].input.given = '=[later]';
    if (this.random.chance(0.05))
      steps.push({
        choose: [{ when: this.#condition(inside), steps: [this.#end()] }],
        id: this.#id('choose'),
      });
    return { ...step, compensate: steps };
  }

  #call(at) {
    const isSure = this.random.chance(at.isTried && !at.isUndo ? 0 : 0.85);
    const step = {
      call: 'work',
      id: this.#id(isSure ? 'sure' : at.callDepth ? 'inner' : 'call'),
      input: this.#input(at),
    };
    if (this.random.chance(0.1)) step.input.a = 9;
    if ((at.readsCount || at.isUndo) && this.random.chance(0.08)) delete step.input;
    if (this.random.chance(0.7)) step.output = this.#written(at);
    if (at.isUndo) return step;
    if (at.depth === 0 && step.output === undefined && this.random.chance(0.3))
      return { ...step, merge: true };
    if (at.isTried && this.random.chance(0.15)) step.timeout = 'P1D';
    if (at.isTried && step.output !== undefined && this.random.chance(0.1))
      step.throws = [{ code: 'E', when: `=${step.output}.ok = false` }];
    return this.#undoable(at, step, at.isTried ? 0.5 : 0.2);
  }

  #set(at) {
    const id = this.#id('set');
    if (at.updatesCount && this.random.chance(0.35)) return { set: { count: '=count + 1' }, id };
    const value = this.random.chance(0.5) ? `=${this.#read(at)}` : this.#list(at);
    return this.#undoable(at, { set: { [this.#written(at)]: value }, id }, 0.1);
  }

  #decide(at) {
    const step = { decide: 'Rule', id: this.#id('decide'), input: { given: this.#list(at) } };
    return this.random.chance(0.6) ? { ...step, output: this.#written(at) } : step;
  }

  #render(at) {
    return { render: 'text.txt.hbs', id: this.#id('render'), output: this.#written(at) };
  }

  #flow(at) {
    if (at.isUndo) return this.#call(at);
    const id = this.#id('flow');
    const input = this.#input(at);
    // The steps that run the called flow differ in what they give it.
    const step = {
      flow: this.random.chance(0.6) ? 'saga' : 'called',
      id,
      input: { ...input, at: `=[${[...at.items, id.slice(4)].join(', ')}]` },
    };
    return this.#undoable(
      at,
      this.random.chance(0.6) ? { ...step, output: { [this.#written(at)]: '=got' } } : step,
    );
  }

  /** Makes a flow with inputs, and the step that calls it. Some of its names are the caller's too, but mean other variables. */
  #function(at) {
    const id = this.#id('flow');
    const input = {
      order: '=order',
      count: 0,
      a: `=${this.#read(at)}`,
      ...Object.fromEntries(at.items.map((item) => [item, `=${item}`])),
    };
    const inputs = {
      ...Object.fromEntries(Object.keys(input).map((name) => [name, 'number'])),
      order: 'context',
      a: 'Any',
      note: { type: 'string', optional: true },
    };
    const own = {
      reads: ['order', 'note', 'a'],
      writes: ['a'],
      readsCount: true,
      updatesCount: true,
      loop: null,
      canRethrow: false,
    };
    const inside = { ...at, ...own, depth: Math.max(at.depth, 1), callDepth: (at.callDepth ?? 0) + 1 };
    const outer = [this.#undoableIds, this.sharedNames];
    [this.#undoableIds, this.sharedNames] = [[], []];
    const steps = this.steps(inside);
    [this.#undoableIds, this.sharedNames] = outer;
    const signature = { inputs, result: { ok: '=order.ok = true', a: this.#list(inside) } };
    const step = { flow: `of-${id}`, id, input, signature, steps };
    if (this.random.chance(0.7)) step.output = this.#written(at);
    const undone = this.#undoable(at, step);
    if (undone !== step) steps.push({ send: 'out', id: this.#id('send'), body: '=order' });
    else if (at.items.length === 0 && allIn(steps).some(undoOf)) this.#undoableIds.push(id);
    return undone;
  }

  /** A timer races with a called flow whose call has an undo step. */
  #timedFlow(at) {
    const branches = [
      [{ ...this.#flow(at), flow: 'saga' }],
      [{ wait: { timer: 'PT1M' }, id: this.#id('wait') }],
    ];
    return { parallel: { any: branches }, id: this.#id('parallel') };
  }

  #wait(at) {
    const id = this.#id('wait');
    if (this.random.chance(0.5)) return { wait: { timer: 'PT1M' }, id };
    return { wait: this.#id('inbox'), id, variable: this.#written(at) };
  }

  #userTask(at) {
    const id = this.#id('task');
    at.reads.push(`${id}Note`);
    return { 'user-task': 'Look', id };
  }

  #compensate(at) {
    const isNamed = at.items.length === 0 && this.#undoableIds.length > 0 && this.random.chance(0.3);
    return { compensate: isNamed ? this.random.pick(this.#undoableIds) : 'all', id: this.#id('undo') };
  }

  #end() {
    return { end: null, id: this.#id('end') };
  }

  /** A step that leaves its list. */
  #jump(at) {
    const jumps = [
      () => this.#end(),
      () => ({ fail: this.random.pick(['E', 'E', 'F']), id: this.#id('fail') }),
    ];
    if (at.isTried) jumps.push(jumps[1]);
    if (at.canRethrow && this.random.chance(0.6)) return { rethrow: null, id: this.#id('rethrow') };
    if (at.loop !== null) jumps.push(() => ({ next: null, id: this.#id('next') }));
    if (at.loop === 'sequence') jumps.push(() => ({ break: null, id: this.#id('break') }));
    return this.random.pick(jumps)();
  }

  // --- steps with steps ----------------------------------------------------------------------------

  #choose(at) {
    const id = this.#id('choose');
    const when = this.#condition(at);
    if (at.depth >= MAX_DEPTH || this.random.chance(0.6))
      return {
        choose: [{ when, steps: [...this.#maybe(0.3, () => this.#call(this.#aside(at))), this.#jump(at)] }],
        id,
      };
    const first = { when, steps: this.steps(this.#aside(at), 1, 2) };
    return { choose: [first, ...this.#maybe(0.5, () => ({ else: this.steps(this.#aside(at), 1, 2) }))], id };
  }

  #waitFirst(at) {
    const id = this.#id('wait');
    const entry = (trigger) => ({
      ...trigger,
      id: this.#id('entry'),
      steps: this.steps(this.#aside(at), 1, 2),
    });
    return { wait: [entry({ timer: 'PT1M' }), entry({ timer: 'PT2M' })], id };
  }

  /** Paths that run at once either all read the counter or all update it. */
  #atOnce(at) {
    const updatesCount = at.updatesCount && (!at.readsCount || this.random.chance(0.7));
    return { updatesCount, readsCount: false };
  }

  #parallel(at) {
    const id = this.#id('parallel');
    const isAny = this.random.chance(0.4);
    const count = this.random.between(2, 3);
    const atOnce = this.#atOnce(at);
    const owners = new Map(at.writes.map((name) => [name, this.random.below(count + 1)]));
    const places = Array.from({ length: count }, (_, index) => {
      const reads = at.reads.filter((name) => isAny || [index, count, undefined].includes(owners.get(name)));
      const writes = at.writes.filter((name) => isAny || owners.get(name) === index);
      return this.#inner(at, { ...atOnce, reads, writes });
    });
    const branches = places.map((place) => this.steps(place, 1, 2));
    for (const { writes } of places) for (const name of writes) learn(at, name);
    return { parallel: isAny ? { any: branches } : branches, id };
  }

  #forEach(at) {
    const item = this.#id('item');
    const step = {
      'for-each': item,
      id: this.#id('each'),
      in: this.random.pick(['=[1, 2]', '=[1, 2]', '=[1, 2, 3]']),
    };
    if (this.random.chance(0.04)) step.in = '=[]';
    const isSequence = this.random.chance(0.35);
    if (isSequence) step['one-by-one'] = true;
    else if (this.random.chance(0.3)) step['at-once'] = 2;
    const inside = this.#inner(at, {
      reads: [...at.reads],
      writes: isSequence ? [...at.writes] : [],
      items: [...at.items, item],
      loop: isSequence ? 'sequence' : 'at once',
      ...(!isSequence && this.#atOnce(at)),
    });
    step.steps = this.steps(inside);
    if (this.random.chance(0.15)) step.until = this.#condition(inside);
    const own = inside.reads.filter((name) => /^(?:v|list)\d/.test(name) && !at.reads.includes(name));
    const collected = own.filter(() => this.random.chance(0.6)).slice(0, 2);
    if (collected.length > 0)
      step.collect = Object.fromEntries(collected.map((name) => [learn(at, this.#id('list')), name]));
    // A later step may use such a name again, for a variable of its own.
    if (own.length > 0 && at.readsCount && this.random.chance(0.3)) this.#endedNames.push(own[0]);
    return step;
  }

  #repeat(at) {
    const id = this.#id('repeat');
    const repeat = { 'at-most': this.random.between(2, 3) };
    if (this.random.chance(0.2)) repeat.while = this.#condition(at);
    const steps = this.steps(this.#inner(at, { loop: 'sequence' }), 1, 2);
    if (repeat.while === undefined && this.random.chance(at.isTried ? 0.7 : 0.3))
      repeat.until = this.#condition(at);
    return { repeat, id, steps };
  }

  #try(at) {
    const id = this.#id('try');
    const hasErrors = this.random.chance(0.85);
    const hasEscalation = this.random.chance(0.15);
    const more = { isTried: at.isTried || hasErrors, canEscalate: at.canEscalate || hasEscalation };
    const step = { try: this.steps(this.#inner(at, more)), id };
    const handler = (keys) => {
      const own = { id: this.#id('on'), ...keys };
      if (keys.continue) {
        const reads = ['order'];
        const alone = {
          reads,
          writes: [],
          readsCount: false,
          updatesCount: false,
          isBeside: true,
          loop: null,
        };
        return { ...own, steps: this.steps(this.#inner(at, alone), 1, 1) };
      }
      const undo = at.isBeside ? [] : this.#maybe(0.6, () => this.#compensate(at));
      const inside =
        this.hasFunctions && keys.after === undefined && keys.code !== 'LATE'
          ? { ...at, canRethrow: true }
          : at;
      const steps = this.steps(this.#aside(inside), undo.length > 0 ? 0 : 1, 1);
      return { ...own, steps: [...undo, ...steps, ...this.#maybe(0.25, () => this.#jump(inside))] };
    };
    if (hasErrors) {
      // A worker's error brings a variable along.
      for (const { call, id: callId } of step.try)
        if (call && this.random.chance(0.3)) at.reads.push(`${callId}Why`);
      const codes = this.random.pick([[{}], [{}], [{ code: 'E' }], [{ code: 'E' }, {}]]);
      const withCode = (keys) =>
        this.random.chance(0.2) ? { ...keys, 'code-variable': this.#written(this.#aside(at)) } : keys;
      step['on-error'] = codes.map((keys) => handler(withCode(keys)));
    }
    const beside = () => (this.random.chance(0.4) ? { continue: true } : {});
    if (this.random.chance(hasErrors ? 0.2 : 0.8))
      step['on-timeout'] = [handler({ after: 'P2D', ...beside() })];
    if (hasEscalation) step['on-escalation'] = [handler({ code: 'LATE', ...beside() })];
    const undone = this.#undoable(at, step, 0.1);
    // The interpreter leaves out a timeout of the only call of such a `try`.
    if (undone !== step) step.try.push({ send: 'out', id: this.#id('send'), body: '=order' });
    return undone;
  }
}
