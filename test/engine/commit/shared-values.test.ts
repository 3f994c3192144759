/** A commit serialises a large value once, however many instances get it, and not at all if it is stored already. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { testDatabases } from '../../support/database.ts';
import { TestEngine } from '../../support/engine.ts';
import { jsonLengthOf } from '../../support/json-length.ts';
import { flows, packageFiles, start } from '../../support/packages.ts';

const MIB = 2 ** 20;
const alias = '<q:alias name="group" expression="payload.group" multi="true"/>';
const files = packageFiles({
  channels: ['join', 'go']
    .map((name) => `  - { name: ${name}, transport: http, bind: 'POST /${name}', ack-mode: on-persist }`)
    .join('\n'),
  processes: {
    member: `${start('join', alias)}
      <receiveTask id="wait"><extensionElements><q:source channel="go" name="go"/>${alias}</extensionElements></receiveTask>
      <scriptTask id="copy"><extensionElements><q:output variable="text"/></extensionElements><script>go.text</script></scriptTask>
      <endEvent id="end"/>${flows('start -> wait', 'wait -> copy', 'copy -> end')}`,
  },
});

for (const target of testDatabases()) {
  describe(`a large value on ${target.name}`, () => {
    let engine;
    before(async () => {
      engine = await TestEngine.start({ database: await target.open() });
      await engine.deploy(files);
    });
    after(() => engine.stop());

    const join = async (group) => (await engine.post('/join', { group })).body.instanceId;

    it('is serialised as often for eight receivers as for one, as an object and as a string', async () => {
      const copiesFor = async (count) => {
        const message = { group: `of-${count}`, text: String(count).repeat(MIB) };
        const ids = await Promise.all(Array.from({ length: count }, () => join(message.group)));
        const length = await jsonLengthOf(() => engine.post('/go', message));
        for (const id of ids) {
          const { go, text } = (await engine.instance(id)).variables;
          assert.ok(go.text === message.text && text === message.text);
        }
        return Math.round(length / MIB);
      };
      assert.equal(await copiesFor(8), await copiesFor(1));
    });

    it('is not serialised again by a later turn, although the cache has no room for it', async () => {
      const path = `/sutra/instances/${await join('large')}/variables`;
      const write = async (variables) => assert.equal((await engine.post(path, { variables })).status, 200);
      for (const name of 'abcd') await write({ [name]: name.repeat(9 * MIB) });
      // The cache holds three of them, so the turn parses the fourth.
      assert.equal(Math.round((await jsonLengthOf(() => write({ small: 1 }))) / MIB), 9);
    });
  });
}
