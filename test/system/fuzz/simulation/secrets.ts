/**
 * Rule 7: nobody who only reads sees a secret, or a value that came from one. Each flow and each run of a loop gets one, and passes it to its calls. The
 * workers quote it in all that they report, and the flow clears it at its end.
 *
 * Calls also get a value that is computed from it, and one that it chooses. The first call of a flow or a run gets a transient secret, and
 * the later calls get its answer, from which the worker takes that secret.
 *
 * Its converse: data that no secret has reached is never hidden. Called flows and runs also get a card, and the main flow has
 * data that resembles it. `../secrets` checks the same on more kinds of data, and this file among more kinds of events.
 */
import { isDeepStrictEqual } from 'node:util';
import { FuzzFailure } from '../fuzz-failure.ts';
import type { Plan } from './plan.ts';
import { ADDED_STEP } from './versions.ts';
import type { Attempt, World } from './world.ts';

const CARD = { colour: 'plum', word: 'shush' };
const ONCE = '7~7~7~once';
const MUM = '0~0~mum-';
const CHOSEN = 'quietly';
export const SECRETS = new RegExp(`HUSH-[\\w-]+!|shush|${ONCE}|${MUM}|${CHOSEN}`, 'gi');
const ORDINARY = { id: 'ORD-plum-0042', colour: CARD.colour, state: 'beside a card' };

/** Adds the sensitive variables to a flow's file. */
export function withSecrets(plan, id: string, flow) {
  const variables = { ...flow.variables, secret: { sensitive: true } };
  const cardBeside = (name: string) => {
    // A called flow that does not clear its card would return it.
    if (name === 'secret' && (id === 'main' || !canEnd(flow.steps))) return {};
    variables[`card_${name}`] = variables[name];
    return {
      [`card_${name}`]: `=${JSON.stringify(CARD)}`,
      [`bundle_${name}`]: `={held: card_${name}, state: "${ORDINARY.state}"}`,
    };
  };
  const setting = (name: string, value: string) => ({
    set: { [name]: `=${value}`, ...cardBeside(name) },
    id: `hide-${name}`,
  });
  const withTransient = (steps, name: string) => {
    const at = steps.findIndex((step) => 'call' in step);
    if (at === -1) return steps;
    const [once, call] = [`once_${name}`, steps[at]];
    variables[once] = { sensitive: true, transient: true, shared: true };
    return [
      ...steps.slice(0, at),
      { set: { [once]: `="${ONCE}"` }, id: `hide-${once}` },
      // A call that is repeated finds no transient value.
      withInput(call, { once: `=if ${once} = null then null else ${once}` }),
      ...withInputs(steps.slice(at + 1), {
        heard: `=if pause = null then ${call.output}.onceNote else null`,
      }),
    ];
  };
  const passing = (node, name: string) => {
    if (Array.isArray(node)) return node.map((item) => passing(item, name));
    if (node === null || typeof node !== 'object') return node;
    if ('for-each' in node) {
      const own = `secret_${node.id}`;
      variables[own] = { sensitive: true, 'per-run': true };
      const value = `"HUSH-${node.id}-" + string(loopCounter + 0) + "!"`;
      return { ...node, steps: [setting(own, value), ...withTransient(passing(node.steps, own), own)] };
    }
    const copy = Object.fromEntries(Object.entries(node).map(([key, inner]) => [key, passing(inner, name)]));
    const secrets = {
      told: `=${name}`,
      ...(`card_${name}` in variables && { word: `=card_${name}.word` }),
      changed: `=if ${name} = null then null else replace(${name}, "HUSH-", "${MUM}")`,
      chosen: `=if ${name} = "" then "loudly" else "${CHOSEN}"`,
    };
    return 'call' in node && 'input' in node ? withInput(copy, secrets) : copy;
  };
  const first = setting('secret', `"HUSH-${id}!"`);
  const steps = withTransient(passing(flow.steps, 'secret'), 'secret');
  steps.splice(steps[0]?.start === undefined ? 0 : 1, 0, first);
  const cleared = Object.fromEntries(Object.keys(first.set).map((name) => [name, '=null']));
  if (canEnd(steps)) steps.push({ set: cleared, id: 'clear-secret' });
  if (id === 'main') {
    // Each version has another name for this secret, so every migration renames it.
    const renamed = plan.steps.at(-1)?.id === ADDED_STEP.id ? 'newName' : 'oldName';
    variables[renamed] = { sensitive: true };
    Object.assign(first.set, { [renamed]: '="HUSH-renamed!"', ordinary: `=${JSON.stringify(ORDINARY)}` });
  }
  return { ...flow, variables, steps };
}

const withInput = (call, more) => ({ ...call, input: { ...call.input, ...more } });

function withInputs(node, more) {
  if (Array.isArray(node)) return node.map((item) => withInputs(item, more));
  if (node === null || typeof node !== 'object') return node;
  if ('call' in node) return withInput(node, more);
  return Object.fromEntries(Object.entries(node).map(([key, inner]) => [key, withInputs(inner, more)]));
}

/** A step that follows a `fail` on every path would be refused. */
const canEnd = (steps): boolean => !JSON.stringify(steps).includes('"fail":');

function quoteOf(...secrets): string {
  return secrets.map((secret) => (typeof secret === 'string' ? ` for ${secret}` : '')).join('');
}

/** Returns the fields in which a worker quotes the sensitive values of its task. */
export function quotesIn({ body }: Attempt): Record<string, string> {
  return {
    note: quoteOf(body?.told, body?.word),
    ...(body?.changed && { changedNote: quoteOf(body.changed) }),
    ...(body?.chosen && { chosenNote: quoteOf(body.chosen), chosenEcho: body.chosen }),
    ...(body?.once && { onceNote: quoteOf(body.once) }),
    ...(body?.heard?.includes(ONCE) && { takenOut: ONCE }),
  };
}

export function quoteInError(attempt: Attempt): string {
  return Object.values(quotesIn(attempt)).join('');
}

export async function checkSecrets(plan: Plan, world: World): Promise<void> {
  if (plan.notation !== 'flow') return;
  const views = await world.readAll();
  for (const [place, shown] of Object.entries(views)) {
    const found = JSON.stringify(shown).match(SECRETS);
    if (found !== null) throw new FuzzFailure(`rule 7: ${place}`, `a reader sees ${found[0]}`);
  }
  const { ordinary } = views.instance.variables;
  if (!isDeepStrictEqual(ordinary, ORDINARY))
    throw new FuzzFailure('rule 7: ordinary data', `a reader sees only ${JSON.stringify(ordinary)}`);
}

const call = (id: string) => ({ id, kind: 'call', blocks: [] });

/** The replicas play few random plans, which may all lack a sensitive value. */
export const QUOTING_STORY = {
  plan: {
    notation: 'flow',
    jobs: [],
    steps: [
      { id: 'each1', kind: 'each', blocks: [[call('call2')]] },
      { id: 'child3', kind: 'child', blocks: [[call('call4')]] },
    ],
  },
  events: ['fetch call2', 'fail call2'],
};
