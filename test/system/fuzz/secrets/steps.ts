/** Makes random steps. Each writes new variables, so that a name has one level, and adds them to the terms of its place. */
import { decisionModel, inputData, literal, table } from '../../../support/decisions.ts';
import type { Random } from '../random.ts';
import { Plan, type Ending } from './plan.ts';
import { anything, CLEAN, levelOf, pickTerm, randomTerm, SECRET, SHOWN, text, type Term } from './terms.ts';

export interface Place {
  readonly plan: Plan;
  readonly random: Random;
  readonly terms: Term[];
  readonly depth: number;
  /** Whether the main flow's variables are visible here. */
  readonly hasAll: boolean;
  readonly loop?: 'sequential' | 'parallel';
  readonly without: readonly string[];
}

const termAt = ({ random, terms }: Place): Term => randomTerm(random, terms);
const textAt = ({ random, terms }: Place): Term => pickTerm(random, terms, 'text');
const valuesOf = (terms: Record<string, Term>) =>
  Object.fromEntries(Object.entries(terms).map(([name, { feel }]) => [name, `=${feel}`]));
const inside = (place: Place, more: Partial<Place> = {}): Place => ({
  ...place,
  terms: [...place.terms],
  depth: place.depth + 1,
  ...more,
});

function assignment(place: Place): object[] {
  const [id, term] = [place.plan.newId('v'), termAt(place)];
  place.terms.push({ ...term, feel: id });
  return [{ id, set: { [id]: `=${term.feel}` } }];
}

function context(place: Place): object[] {
  const [id, a, b] = [place.plan.newId('v'), termAt(place), termAt(place)];
  place.terms.push(anything(id, levelOf([a, b])), { ...a, feel: `${id}.a` }, { ...b, feel: `${id}.b` });
  const set = place.random.pick([
    { [id]: `={a: ${a.feel}, b: ${b.feel}}` },
    { [id]: `={a: ${a.feel}}`, [`${id}.b`]: `=${b.feel}` },
  ]);
  return [{ id, set }];
}

/** Both cards have 16 digits. A worker that gets this reference looks the card up. */
function opening({ plan, terms }: Place): object[] {
  const id = plan.newId('v');
  plan.openings[id] = { sensitive: false };
  terms.push(text(id, SHOWN));
  return [{ id, set: { [id]: '="card-ref-" + string(string length(card.number))' } }];
}

/** Returns the call without an output, with its inputs and the level of its answer. */
function request(place: Place, ending: Ending, channel = 'work') {
  const { plan, random, loop, hasAll } = place;
  const id = plan.newId('c');
  const hasInput = loop === 'parallel' || !hasAll || random.chance(0.8);
  const inputs = { [`${id}a`]: termAt(place), ...(random.chance(0.3) && { [`${id}b`]: termAt(place) }) };
  const headers = random.chance(0.15) ? { 'x-note': textAt(place) } : {};
  const isClean = hasInput && levelOf([...Object.values(inputs), ...Object.values(headers)]) === CLEAN;
  plan.calls.set(id, { ending, isClean });
  plan.kinds.add(hasInput ? 'input' : 'no input').add(ending);
  const input = { ...valuesOf(inputs), ...(loop === 'parallel' && { run: '=loopCounter' }) };
  const step = {
    id,
    call: channel,
    ...(hasInput && { input }),
    ...('x-note' in headers && { headers: valuesOf(headers) }),
  };
  return { id, step, inputs: hasInput ? inputs : {}, level: isClean ? CLEAN : SECRET };
}

function call(place: Place, channel = 'work'): object[] {
  const ending = channel === 'work' && place.random.chance(0.2) ? 'flaky' : 'result';
  const { id, step, level } = request(place, ending, channel);
  place.terms.push(anything(id, level), text(`${id}.${id}text`, level));
  return [{ ...step, output: id }];
}

function shownFields(place: Place): object[] {
  const { id, step, level } = request(place, 'result');
  place.plan.openings[id] = { shows: ['status'] };
  place.terms.push(anything(id, level), text(`${id}.status`, Math.min(level, SHOWN)));
  return [{ ...step, output: id }];
}

function merge(place: Place): object[] {
  const isRepeated = place.random.chance(0.3);
  const { id, step, inputs, level } = request(place, isRepeated ? 'repeat' : 'result');
  if (isRepeated) place.terms.push(...Object.entries(inputs).map(([feel, term]) => ({ ...term, feel })));
  else place.terms.push(text(`${id}text`, level));
  return [{ ...step, merge: true }];
}

function httpChannel({ plan, random }: Place): string {
  const name = plan.newId('api');
  const connector = random.chance(0.5) && { response: { result: '=body' } };
  plan.channels.push({ name, transport: 'http', bind: `$API/${name}`, ...connector });
  return name;
}

function caughtError(place: Place): object[] {
  const ending = place.random.pick<Ending>(['named-error', 'own-error', 'failure']);
  const { id, step, level } = request(place, ending);
  const [why, code] = [`${id}why`, `${id}code`];
  place.terms.push(text(code, level), text(why, level));
  const caught = { 'named-error': 'DECLINED', failure: 'SUTRA.EXTERNAL_TASK.TERMINAL' }[ending];
  const steps = randomSteps(inside(place), 1);
  const handler = { code: caught, 'message-variable': why, 'code-variable': code, steps };
  return [{ id: `${id}try`, try: [{ ...step, retry: { attempts: 1 } }], 'on-error': handler }];
}

function uncaughtError(place: Place): object[] {
  const { random } = place;
  if (random.chance(0.25)) return [request(place, 'failure', httpChannel(place)).step];
  if (random.chance(0.7)) return [request(place, random.pick(['named-error', 'own-error', 'failure'])).step];
  // The engine's own message is about a value that is no list.
  const id = place.plan.newId('each');
  const list = `=get value({x: ${textAt(place).feel}}, lower case("X"))`;
  return [{ id, 'for-each': `${id}item`, in: list, steps: assignment(inside(place)) }];
}

function loop(place: Place, kind: 'sequential' | 'parallel'): object[] {
  const { plan, random, terms } = place;
  const [id, list] = [plan.newId('each'), pickTerm(random, terms, 'texts')];
  const inner = inside(place, { loop: kind });
  inner.terms.push(text(`${id}item`, list.level));
  const steps = [...randomSteps(inner, random.between(1, 2)), ...assignment(inner)];
  const kept = inner.terms.at(-1);
  // This shows nothing, and must not make the iterations share their variables.
  for (const { feel } of inner.terms.slice(terms.length))
    if (!feel.includes('.')) plan.openings[feel] ??= { shows: ['absent'] };
  terms.push(anything(id, levelOf([kept, list])));
  const collect = { [id]: kept.feel };
  return [
    { id, 'for-each': `${id}item`, in: `=${list.feel}`, 'one-by-one': kind === 'sequential', steps, collect },
  ];
}

function flowWithInputs(place: Place): object[] {
  const { plan, random, terms } = place;
  const id = plan.newId('f');
  const given = { one: textAt(place), two: termAt(place), list: pickTerm(random, terms, 'texts') };
  const own = Object.entries(given).map(([feel, term]) => ({ ...term, feel }));
  const inner = inside(place, { terms: own, hasAll: false });
  const steps = randomSteps(inner, random.between(1, 3));
  const result = { [`${id}x`]: termAt(inner), [`${id}y`]: termAt(inner) };
  plan.flows[id] = { inputs: { one: 'Any', two: 'Any', list: 'Any' }, steps, result: valuesOf(result) };
  const taking = random.pick([{ output: id }, { merge: true }, { output: valuesOf(result) }]);
  const prefix = taking.output === id ? `${id}.` : '';
  terms.push(...Object.entries(result).map(([name, term]) => ({ ...term, feel: prefix + name })));
  return [{ id, flow: id, input: valuesOf(given), ...taking }];
}

/** It gets all variables, and gives all back. */
function flowWithoutInputs(place: Place): object[] {
  const id = place.plan.newId('f');
  place.plan.flows[id] = { steps: randomSteps(inside(place, { terms: place.terms }), 2) };
  return [{ id, flow: id, merge: true }];
}

function decision(place: Place): object[] {
  const [id, given] = [place.plan.newId('d'), textAt(place)];
  const logic = place.random.pick([
    literal(id, '"for " + given', { inputs: ['given'] }),
    table(id, ['< "5" -> "low"', '["5".."F"] -> "middle"', '> "F" -> "high"'], { inputs: ['given'] }),
  ]);
  place.plan.files[`rules/${id}.dmn`] = decisionModel(inputData('given') + logic, id);
  place.terms.push(text(id, given.level));
  return [{ id, decide: id, input: valuesOf({ given }), output: id }];
}

function template(place: Place): object[] {
  const [id, given, read] = [place.plan.newId('t'), textAt(place), textAt(place)];
  place.plan.files[`templates/${id}.hbs`] = `Dear {{given}}, see {{${read.feel}}}`;
  // A template counts as reading all of a variable, apart from the declared names that it does not mention.
  const whole = place.terms.filter(({ feel }) => feel !== 'order' && read.feel.startsWith(`${feel}.`));
  place.terms.push(text(id, levelOf([given, read, ...whole])));
  return [{ id, render: `${id}.hbs`, input: valuesOf({ given }), output: id }];
}

function userTask(place: Place): object[] {
  const [id, title, read] = [place.plan.newId('u'), textAt(place), textAt(place)];
  const components = [
    { type: 'textfield', key: `${id}typed` },
    { type: 'expression', key: `${id}sum`, expression: `="of " + ${read.feel}` },
  ];
  place.plan.files[`forms/${id}.form`] = JSON.stringify({ id, type: 'default', components });
  const level = levelOf([title, read]) === CLEAN ? CLEAN : SECRET;
  const isMerged = place.random.chance(0.5);
  const prefix = isMerged ? '' : `${id}.`;
  place.terms.push(...components.map(({ key }) => text(prefix + key, level)));
  const step = { id, 'user-task': 'Check', title: `="Check " + ${title.feel}`, form: id };
  return [{ ...step, ...(!isMerged && { output: id }) }];
}

/** Another instance gets the message or signal, and answers with a signal. */
function roundTrip(place: Place, way: 'local' | 'signal'): object[] {
  const { plan, terms } = place;
  const [id, a, b] = [plan.newId('m'), termAt(place), textAt(place)];
  if (way === 'local') plan.channels.push({ name: id, transport: 'local' });
  plan.flows[id] = {
    steps: [
      { start: way === 'local' ? id : { signal: id }, variable: 'got' },
      { set: { loud: '=upper case(got.b)' } },
      { signal: `${id}back`, body: '={a: got.a, b: loud}' },
    ],
  };
  terms.push({ ...a, feel: `${id}.a` }, text(`${id}.b`, b.level));
  return [
    { id, [way === 'local' ? 'send' : 'signal']: id, body: `={a: ${a.feel}, b: ${b.feel}}` },
    { id: `${id}wait`, wait: { signal: `${id}back` }, variable: id },
  ];
}

/** A service finds the instance by a secret key, repeats all that workers have got, and gets a reply. */
function callback(place: Place): object[] {
  const id = place.plan.newId('back');
  place.plan.channels.push({
    name: id,
    transport: 'http',
    bind: `POST /$TENANT/${id}`,
    'ack-mode': 'on-complete',
  });
  const alias = { [id]: { expression: '=card.number', message: '=get value(payload, "card").number' } };
  place.terms.push(text(`${id}.text`, SECRET));
  return [
    { id, wait: id, variable: id, alias },
    { id: `${id}reply`, reply: { body: `={told: ${termAt(place).feel}}` } },
  ];
}

const anywhere = (): boolean => true;
const isInTurn = ({ loop: around }: Place): boolean => around !== 'parallel';
const canNest = (place: Place): boolean => place.depth < 2 && isInTurn(place);
const canLoop = (place: Place): boolean => place.depth < 2 && place.loop === undefined;
const isTop = ({ depth }: Place): boolean => depth === 0;

const KINDS = [
  { kind: 'assignment', weight: 6, fits: anywhere, make: assignment },
  { kind: 'context', weight: 4, fits: anywhere, make: context },
  { kind: 'call', weight: 6, fits: anywhere, make: call },
  { kind: 'decision', weight: 2, fits: anywhere, make: decision },
  { kind: 'merge', weight: 4, fits: isInTurn, make: merge },
  { kind: 'http', weight: 2, fits: isInTurn, make: (place) => call(place, httpChannel(place)) },
  { kind: 'template', weight: 2, fits: isInTurn, make: template },
  { kind: 'user task', weight: 3, fits: isInTurn, make: userTask },
  { kind: 'local', weight: 2, fits: isInTurn, make: (place) => roundTrip(place, 'local') },
  { kind: 'signal', weight: 2, fits: isInTurn, make: (place) => roundTrip(place, 'signal') },
  { kind: 'uncaught', weight: 1, fits: isInTurn, make: uncaughtError },
  { kind: 'caught', weight: 4, fits: canNest, make: caughtError },
  { kind: 'flow', weight: 3, fits: canNest, make: flowWithInputs },
  { kind: 'open flow', weight: 2, fits: canNest, make: flowWithoutInputs },
  { kind: 'sequential', weight: 2, fits: canLoop, make: (place) => loop(place, 'sequential') },
  { kind: 'parallel', weight: 2, fits: canLoop, make: (place) => loop(place, 'parallel') },
  { kind: 'opening', weight: 2, fits: isTop, make: opening },
  { kind: 'shows', weight: 2, fits: isTop, make: shownFields },
  { kind: 'callback', weight: 2, fits: isTop, make: callback },
];

export const STEP_KINDS = KINDS.map(({ kind }) => kind);

/** @param without kinds of steps to leave out */
export function randomPlan(random: Random, without: readonly string[] = []): Plan {
  const plan = new Plan(random);
  const place: Place = { plan, random, terms: plan.terms, depth: 0, hasAll: true, without };
  const steps = randomSteps(place, random.between(3, 7));
  // Its request tells the final variables.
  plan.calls.set('last', { ending: 'result', isClean: false });
  plan.flows['main'] = { steps: [...steps, { call: 'work', id: 'last' }] };
  return plan;
}

function randomSteps(place: Place, count: number): object[] {
  const kinds = KINDS.filter(({ kind, fits }) => fits(place) && !place.without.includes(kind));
  return Array.from({ length: count }, () => {
    const { kind, make } = place.random.weighted(kinds);
    place.plan.kinds.add(kind);
    return make(place);
  }).flat();
}
