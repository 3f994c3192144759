/** Release 0.7.0 is the first to store the former names of a migrated instance, and to mark the short fields of a secret. */
import assert from 'node:assert/strict';
import { packageOf, type Story } from './story.ts';

const name = 'renamed-secret';
const declaring = (secret: string) => ({
  name,
  files: {
    [`flows/${name}.yaml`]: `variables: { ${secret}: { sensitive: true } }\nsteps: [{ call: ${name} }]`,
  },
});
const card = { year: 2027, code: 123 };

export const secretStories: readonly Story[] = [
  {
    ...declaring('card'),
    format: 7,
    begin: async (client) => {
      const id = await client.start({ card, order: 'ORD-1' });
      const deploymentId = await client.deploy(packageOf(declaring('wallet'), '2.0.0'));
      await client.post(`/admin/instances/${id}/migrate`, { deploymentId });
      return { id };
    },
    finish: async (client) => assert.deepEqual((await client.work()).body.card, card),
    variables: { card: undefined, order: 'ORD-1' },
  },
];
