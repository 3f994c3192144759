/**
 * Rule 7: nobody who only reads sees a sensitive value. Each flow and each run of a loop gets one, and passes it to its calls. The
 * workers quote it in all that they report, and the flow clears it at its end.
 */
import { FuzzFailure } from '../fuzz-failure.ts';
import type { Plan } from './plan.ts';
import type { Attempt, World } from './world.ts';

/** Adds the sensitive variables to a flow's file. Below edition 5, the runs of a loop would share theirs. */
export function withSecrets({ edition }: Plan, id: string, flow) {
  if ((edition ?? 0) < 5) return flow;
  const variables = { ...flow.variables, secret: { sensitive: true } };
  const setting = (name: string, value: string) => ({ set: { [name]: `=${value}` }, id: `hide-${name}` });
  const passing = (node, name: string) => {
    if (Array.isArray(node)) return node.map((item) => passing(item, name));
    if (node === null || typeof node !== 'object') return node;
    if ('for-each' in node) {
      const own = `secret_${node.id}`;
      variables[own] = { sensitive: true, 'per-run': true };
      const value = `"HUSH-${node.id}-" + string(loopCounter + 0) + "!"`;
      return { ...node, steps: [setting(own, value), ...passing(node.steps, own)] };
    }
    const copy = Object.fromEntries(Object.entries(node).map(([key, inner]) => [key, passing(inner, name)]));
    return 'call' in node && 'input' in node ? { ...copy, input: { ...node.input, told: `=${name}` } } : copy;
  };
  const steps = passing(flow.steps, 'secret');
  steps.splice(steps[0]?.start === undefined ? 0 : 1, 0, setting('secret', `"HUSH-${id}!"`));
  if (canEnd(steps)) steps.push({ set: { secret: '=null' }, id: 'clear-secret' });
  return { ...flow, variables, steps };
}

/** A step that follows a `fail` on every path would be refused. */
const canEnd = (steps): boolean => !JSON.stringify(steps).includes('"fail":');

/** Returns the words with which a worker quotes the sensitive value of its task, if it has one. */
export function quoteOf({ body }: Attempt): string {
  return typeof body?.told === 'string' ? ` for ${body.told}` : '';
}

export async function checkSecrets({ notation, edition }: Plan, world: World): Promise<void> {
  if (notation !== 'flow' || (edition ?? 0) < 5) return;
  for (const [place, shown] of Object.entries(await world.readAll())) {
    const found = /HUSH-[\w-]+!/i.exec(JSON.stringify(shown));
    if (found !== null) throw new FuzzFailure(`rule 7: ${place}`, `a reader sees ${found[0]}`);
  }
}

const call = (id: string) => ({ id, kind: 'call', blocks: [] });

/** The replicas play few random plans, which may all lack a sensitive value. */
export const QUOTING_STORY = {
  plan: {
    notation: 'flow',
    edition: 5,
    jobs: [],
    steps: [
      { id: 'each1', kind: 'each', blocks: [[call('call2')]] },
      { id: 'child3', kind: 'child', blocks: [[call('call4')]] },
    ],
  },
  events: ['fetch call2', 'fail call2'],
};
