/** Folders: the rules of every transport, and their own. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { anyDatabase } from '../../support/database.ts';
import { keysEnv } from '../../support/encryption.ts';
import { eventually } from '../../support/eventually.ts';
import { describeTransport } from './behaviour.ts';
import { farEnds } from './far-ends.ts';
import { deployRows } from './killed-engine.ts';
import { filesOf } from './stage.ts';
import { ORDER_STEPS, sendOrder, untilCompleted } from './waiting-and-order.ts';

for (const end of farEnds.file())
  describeTransport(end, (stage) => {
    const pathIn =
      (place) =>
      (...names) =>
        join(fileURLToPath(end.channel(place, 'inbound').bind), ...names);
    const appears = (path) => eventually(() => fs.existsSync(path), path);

    it('encrypts messages that wait for room, and erases those of an erased instance', async (test) => {
      const [engine] = (await stage.replicas(test, keysEnv('k1'))).replicas;
      const query = async (text) => (await engine.engine.database.knex.raw(text)).rows;
      const channels = { in: { ...end.channel('sealed-in', 'inbound'), 'max-concurrent-instances': 1 } };
      await engine.deploy(filesOf('sealed', channels, ORDER_STEPS));
      await sendOrder(stage, 'sealed', 'Jane-Roe', ['placed']);
      const { id } = await eventually(async () => (await query('SELECT id FROM instance'))[0]);
      await stage.send('sealed', { id: 'Jane-Roe' }, 'again', { 'message-type': 'placed' });
      await sendOrder(stage, 'sealed', 'John-Doe');
      await stage.untilWaiting('sealed', 4, engine);
      const stored = await query(
        "SELECT m::text || encode(body, 'escape') AS text FROM waiting_message AS m",
      );
      assert.doesNotMatch(JSON.stringify(stored), /Jane-Roe|John-Doe/);
      const { body } = await engine.post(`/admin/instances/${id}/erase`, {});
      assert.deepEqual(
        body.messages.map(({ kind }) => kind),
        ['waiting-message'],
      );
      await untilCompleted(query, 'sealed', 1);
    });

    if (anyDatabase()[0].name === 'postgresql')
      it('shows the messages that wait for room on a replica on standby too', async (test) => {
        const { replicas } = await stage.replicas(test, {}, {});
        const channels = { in: { ...end.channel('seen-in', 'inbound'), 'max-concurrent-instances': 1 } };
        await replicas[0].deploy(filesOf('seen', channels, ORDER_STEPS));
        for (const id of [1, 2]) await sendOrder(stage, 'seen', id, ['placed']);
        const seen = await Promise.all(
          replicas.map((replica) =>
            stage.untilInbound('seen', ({ waiting }) => waiting?.count === 1, replica),
          ),
        );
        assert.deepEqual(seen.map(({ state }) => state).sort(), ['standby', 'up']);
      });

    describe('files', { concurrency: true }, () => {
      it('leaves alone a file that still grows, temporary files and links', async () => {
        const out = await stage.relay('slow', { settle: 'PT2S', codec: 'text' });
        const at = pathIn('slow-in');
        for (const name of ['.hidden', 'a.json.part', '~$sheet.xlsx', 'growing.txt'])
          fs.writeFileSync(at(name), 'x');
        fs.symlinkSync(at('.hidden'), at('link.txt'));
        fs.writeFileSync(at('whole.txt'), 'whole');
        // Both files are of one age, so the engine has looked at the growing one when it takes the other.
        const writer = setInterval(() => fs.appendFileSync(at('growing.txt'), 'x'), 20);
        await appears(at('done', 'whole.txt')).finally(() => clearInterval(writer));
        const grown = fs.readFileSync(at('growing.txt'), 'utf8');
        await eventually(() => out.length === 2);
        await appears(at('done', 'growing.txt'));
        assert.deepEqual(out.map(({ body }) => body.payload).sort(), ['whole', grown]);
        assert.deepEqual(fs.readdirSync(at()).sort(), [
          '.hidden',
          '.taken',
          'a.json.part',
          'done',
          'link.txt',
          '~$sheet.xlsx',
        ]);
      });

      it('lets a person decide about a file with the same name and content, and overwrites nothing in done', async () => {
        await stage.relay('again');
        const at = pathIn('again-in');
        const countIn = (folder) => (fs.existsSync(at(folder)) ? fs.readdirSync(at(folder)).length : 0);
        const drops = [
          ['{"n":1}', 'done', 1],
          ['{"n":1}', 'failed', 2],
          ['{"n":2}', 'done', 2],
        ];
        for (const [body, folder, count] of drops) {
          fs.writeFileSync(at('.new'), body);
          fs.renameSync(at('.new'), at('daily.json'));
          await eventually(() => countIn(folder) === count);
        }
        const [{ id, code }] = await stage.deadLetters('again');
        assert.deepEqual([code, await stage.instanceCount('again')], ['SUTRA.INBOUND.FILE_REPEATED', 2]);
        await stage.engine.post(`/admin/dead-letters/${id}/replay`, {});
        assert.equal(await stage.instanceCount('again'), 3);
      });

      it('takes a claim that comes again, as after a kill, for a duplicate', async () => {
        await stage.relay('claim', { singleton: true });
        const at = pathIn('claim-in');
        fs.mkdirSync(at('.taken'), { recursive: true });
        for (const count of [1, 2]) {
          fs.mkdirSync(at('.claim'));
          fs.writeFileSync(at('.claim', 'a.json'), '{}');
          fs.renameSync(at('.claim'), at('.taken', 'abandoned'));
          await eventually(() => fs.readdirSync(at('.taken')).length === 0);
          assert.equal(fs.readdirSync(at('done')).length, count);
        }
        assert.deepEqual([await stage.instanceCount('claim'), await stage.deadLetters('claim')], [1, []]);
      });

      it('notices a repeated file that has waited for room', async () => {
        const channel = { ...end.channel('queued-in', 'inbound'), 'max-concurrent-instances': 1 };
        await stage.engine.deploy(
          filesOf('queued', { in: channel }, [{ start: 'in' }, { wait: { timer: 'P1D' } }]),
        );
        await stage.until('queued', 'up');
        const at = pathIn('queued-in');
        for (const [index, name] of ['a.json', 'b.json', 'b.json'].entries()) {
          fs.writeFileSync(at('.new'), '{}');
          fs.renameSync(at('.new'), at(name));
          await eventually(() => fs.existsSync(at('done')) && fs.readdirSync(at('done')).length > index);
        }
        const [{ id }] = await stage.rows("SELECT id FROM instance WHERE module = 'queued'");
        await stage.engine.post(`/sutra/instances/${id}/cancel`, {});
        const { code } = await eventually(async () => (await stage.deadLetters('queued'))[0]);
        assert.deepEqual([code, await stage.instanceCount('queued')], ['SUTRA.INBOUND.FILE_REPEATED', 2]);
      });

      it('with csv.per-row, fails a repeated file once, and not each of its rows', async () => {
        const { at, drop } = await deployRows(stage, 'rerows');
        for (const path of [at('done', 'a.csv'), at('failed', 'a.csv.error.txt')]) {
          drop('a.csv', 'id,amount\nA,1\nB,2\n');
          await appears(path);
        }
        assert.deepEqual([await stage.instanceCount('rerows'), await stage.deadLetters('rerows')], [2, []]);
      });

      if (process.platform === 'linux')
        it('takes a file whose name is not UTF-8', async () => {
          const out = await stage.relay('latin');
          const at = pathIn('latin-in');
          fs.writeFileSync(at('.new'), '{}');
          fs.renameSync(
            at('.new'),
            Buffer.concat([Buffer.from(at()), Buffer.from('/Müller.json', 'latin1')]),
          );
          assert.equal((await eventually(() => out[0])).body.got['file-name'], 'Müller.json');
          await appears(at('done', 'Müller.json'));
        });

      it('moves what it cannot take to failed, beside the reason', async () => {
        await stage.relay('bad');
        const at = pathIn('bad-in');
        fs.mkdirSync(at('headers'));
        fs.writeFileSync(at('headers', 'headed.json.json'), '[');
        const cases = [
          ['broken.json', '{', /JSON_INVALID/],
          ['headed.json', '{}', /header file is not a JSON object/],
          ['huge.json', Buffer.alloc(10 * 2 ** 20 + 1), /the limit is 10485760/],
        ];
        for (const [name, body, reason] of cases) {
          fs.writeFileSync(at('.new'), body);
          fs.renameSync(at('.new'), at(name));
          const note = at('failed', `${name}.error.txt`);
          await eventually(() => fs.existsSync(note) && reason.test(fs.readFileSync(note, 'utf8')), note);
          assert.equal(fs.statSync(at('failed', name)).size, body.length);
        }
      });

      it('writes under the name that the model chooses, never outside the folder or over another file', async () => {
        await stage.relay('named');
        const at = pathIn('named-out');
        await stage.send('named', { name: '../escape.dat' });
        await stage.deliveryError('named', /not a plain file name/);
        fs.writeFileSync(at('report.dat'), 'not collected yet');
        await stage.send('named', { name: 'report.dat' });
        await stage.deliveryError('named', /another file of this name/);
        fs.rmSync(at('report.dat'));
        await appears(at('report.dat'));
        assert.equal(JSON.parse(fs.readFileSync(at('report.dat'), 'utf8')).payload.name, 'report.dat');
      });

      it('with csv.per-row, makes dead letters of bad rows, and fails only a file that is not its table', async () => {
        const { at, drop } = await deployRows(stage, 'rows');
        drop('a.csv', 'ID;Amount\nA;1,50\nB;much\nC;2\nTotal;3,50\n');
        drop('b.csv', 'id,price\nD,1\n');
        await eventually(
          () => fs.existsSync(at('done', 'a.csv')) && fs.existsSync(at('failed', 'b.csv.error.txt')),
        );
        assert.equal(await stage.instanceCount('rows'), 2);
        const letters = await stage.deadLetters('rows');
        assert.equal(letters.length, 2);
        const { id } = letters.find(({ message }) =>
          /"amount" in the row must be a plain number/.test(message),
        );
        assert.equal((await stage.engine.get(`/admin/dead-letters/${id}`)).body.headers['line-number'], '3');
        const replay = await stage.engine.post(`/admin/dead-letters/${id}/replay`, {
          bodyBase64: btoa('id,amount\nB,7'),
        });
        assert.deepEqual((await stage.engine.instance(replay.body.instanceId)).variables.payload, {
          id: 'B',
          amount: 7,
        });
      });

      it('gives a folder to one module only', async () => {
        const deploy = (module) => {
          const files = stage.relayFiles(module, end.channel('contested', 'inbound'));
          return stage.engine.post('/admin/deployments', {
            files: Object.entries(files).map(([path, text]) => ({ path, text })),
          });
        };
        assert.equal((await deploy('first')).status, 201);
        assert.equal((await deploy('second')).body.code, 'SUTRA.DEPLOYMENT.BIND_CONFLICT');
      });
    });
  });
