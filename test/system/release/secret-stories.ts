/**
 * Release 0.7.0 is the first to store the former names of a migrated instance, and to mark the short fields of a secret.
 * Release 0.8.0 is the first to store what is computed from a secret, and the masked form of a failure that quotes one.
 */
import assert from 'node:assert/strict';
import { inEdition, packageOf, type Client, type Story } from './story.ts';

const name = 'renamed-secret';
const declaring = (secret: string) => ({
  name,
  files: {
    [`flows/${name}.yaml`]: `variables: { ${secret}: { sensitive: true } }\nsteps: [{ call: ${name} }]`,
  },
});
const card = { year: 2027, code: 123 };

async function shownOf(client: Client, id: string): Promise<string> {
  const paths = ['', '/history', '/attempts'].map((rest) => `/sutra/instances/${id}${rest}`);
  return JSON.stringify([await Promise.all(paths.map((path) => client.get(path))), await client.events(id)]);
}

export const secretStories: readonly Story[] = [
  {
    ...declaring('card'),
    format: 7,
    hasSecrets: true,
    begin: async (client) => {
      const id = await client.start({ card, order: 'ORD-1' });
      const deploymentId = await client.deploy(packageOf(declaring('wallet'), '2.0.0'));
      await client.post(`/admin/instances/${id}/migrate`, { deploymentId });
      return { id };
    },
    finish: async (client) => assert.deepEqual((await client.work()).body.card, card),
    variables: { card: undefined, order: 'ORD-1' },
  },
  {
    name: 'computed-secret',
    format: 8,
    hasSecrets: true,
    files: {
      ...inEdition(6, 'computed-secret'),
      'channels.yaml': 'channels: [{ name: computed-secret, transport: pull, task: { effect: idempotent } }]',
      'flows/computed-secret.yaml': `variables: { person: { sensitive: true } }
steps:
  - set: { tail: '=substring(person.account, 7)' }
  - try: [{ call: computed-secret, id: check, input: { person: =person }, retry: 1 }]
    on-error:
      code: SUTRA.EXTERNAL_TASK.TERMINAL
      code-variable: why
      steps: [{ call: computed-secret, id: tell, input: { tail: =tail, why: =why } }]`,
    },
    begin: async (client) => {
      const id = await client.start({ person: { account: 'DE4455XKQZWVJ', code: 'q83920' }, order: 'ORD-2' });
      const failure = { errorMessage: 'G-q83920 is wrong', code: 'E-q83920', outcome: 'failed' };
      await client.report('failure', await client.fetch(), failure);
      await client.tokenAt(id, 'tell');
      return { id };
    },
    finish: async (client, { id }) => {
      assert.doesNotMatch(await shownOf(client, id), /XKQZWVJ|q83920/);
      assert.deepEqual((await client.work()).body, { tail: 'XKQZWVJ', why: 'E-q83920' });
      assert.doesNotMatch(await shownOf(client, id), /XKQZWVJ|q83920/);
    },
    variables: { person: undefined, tail: undefined, order: 'ORD-2' },
  },
];
