import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sha256 } from '../../../base/sha256.ts';
import { BpmnError } from '../../../server/index.ts';
import { Stage } from '../../features/contracts/stage.ts';
import { anyDatabase } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { doors, JOB } from './doors.ts';
import { everyDoor } from './scene.ts';

const SECRETS = ['made0up1token2value3', 'made-up-pass-77'];
const TEXT = `refused; Authorization: Bearer ${SECRETS[0]} at postgres://app:${SECRETS[1]}@db.example/app`;
const REDACTED = 'refused; Authorization: Bearer *** at postgres://app:***@db.example/app';
const WITH_TEXT = Object.keys(doors).filter((name) => name !== 'weave');

const registered = {
  fails: () => Promise.reject(new Error(`${TEXT}\0`)),
  raises: () => Promise.reject(new BpmnError('NO', {}, TEXT)),
};

async function assertNoSecret(stage) {
  const stored = await stage.dump();
  for (const secret of SECRETS) assert.ok(!stored.includes(secret), secret);
}

for (const target of anyDatabase()) {
  describe(`the text of a failure on ${target.name}`, () => {
    const scene = everyDoor(target, { registered });

    for (const doorName of WITH_TEXT) {
      it(`is redacted and made storable through ${doorName}`, async () => {
        for (const terms of ['plain', 'once']) {
          const { stage, door, start } = await scene.open(doorName, terms);
          await start();
          const task = await door.take();
          assert.equal(await door.fail(task, `${TEXT} \0\ud800`), 'ok');
          assert.equal((await stage.task(task)).lastError, `${REDACTED} \ufffd\ufffd`);
          await start();
          if (door.bpmnError) assert.equal(await door.bpmnError(await door.take(), TEXT), 'ok');
          await assertNoSecret(stage);
        }
      });
    }

    it('is redacted when a registered function throws it', async () => {
      for (const step of [
        { call: 'registered:fails' },
        { call: 'registered:fails', retry: { 'max-attempts': 2 } },
        { call: 'registered:raises' },
      ]) {
        const stage = await Stage.deploy(scene.engine, {}, [step]);
        const id = await stage.start();
        const tells = (row) => row.includes(id) && row.includes(REDACTED);
        await eventually(async () => (await stage.dump()).split('\n').some(tells), JSON.stringify(step));
        await assertNoSecret(stage);
      }
    });

    it('is redacted before it is cut, and compared as earlier releases compare it', async () => {
      const { stage, start } = await scene.open('native', 'contract');
      await start();
      const task = await stage.take(JOB);
      const errorMessage = `${'x'.repeat(3_915)} postgres://app:${SECRETS[1]}@db ${'y'.repeat(100)}`;
      const { body } = await stage.fail(task, 'failed', { errorMessage, errorDetails: TEXT });
      assert.match((await stage.task(task)).lastError, /app:\*\*\*@db y+ \[\d+ more characters were cut]$/);
      const cut = `${errorMessage.slice(0, 3_940)} [${errorMessage.length - 3_940} more characters were cut]`;
      const hash = sha256(`report\n${JSON.stringify([null, cut, TEXT, 'failed', null, 0, null])}`);
      assert.equal(body.receipt.outputHash, hash.toString('hex'));
    });
  });

  describe(`the text of a failure with encryption on ${target.name}`, () => {
    const scene = everyDoor(target, { env: keysEnv('one') });

    it('is sealed, the details too, with and without a turn', async () => {
      for (const terms of ['plain', 'once', 'step']) {
        const { stage, start } = await scene.open('native', terms);
        await start();
        const task = await stage.take(JOB);
        await stage.call(task, 'failure', {
          errorMessage: 'hush: no',
          errorDetails: 'hush: at line 7',
          retries: 0,
        });
        assert.ok(!(await stage.dump()).includes('hush'), terms);
        const { lastError, lastErrorDetails } = await stage.task(task);
        assert.deepEqual([lastError, lastErrorDetails], ['hush: no', 'hush: at line 7']);
      }
    });
  });
}
