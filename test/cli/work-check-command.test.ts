/** A command that is not there is found before any task is fetched. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { checkCommand, checkMachine } from '../../cli/work/check-machine.ts';
import { sutra } from '../support/command.ts';
import { freePort } from '../support/engine-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'sutra-work-test-'));
const plainFile = join(folder, 'plain.sh');
const program = join(folder, 'program.sh');
writeFileSync(plainFile, 'exit 0\n');
writeFileSync(program, '#!/bin/sh\n');
chmodSync(program, 0o755);
after(() => rmSync(folder, { recursive: true, force: true }));
const environment = { PATH: process.env['PATH'] ?? '' };

const good: readonly string[] = [
  'cat',
  ' sort -u | uniq',
  'cd /tmp',
  'exec cat',
  program,
  `sh ${plainFile}`,
  // What only a shell can tell is not looked at.
  'A=1 no-such-program',
  '"no such program"',
  '$PROGRAM -x',
  '(no-such-program)',
];
const bad: readonly string[] = [
  'no-such-program',
  './no-such-program -x',
  plainFile,
  folder,
  `${folder}/`,
  ' ./none',
];

describe('a command', () => {
  for (const command of good) {
    it(`may be begun with: ${command.replace(folder, '')}`, () => checkCommand(command, environment));
  }
  for (const command of bad) {
    it(`is not there: ${command.replace(folder, '')}`, async () => {
      await assert.rejects(checkCommand(command, environment), { code: 'SUTRA.CLI.COMMAND_NOT_FOUND' });
    });
  }
});

describe('the check of a worker before its first fetch', () => {
  it("refuses a script whose interpreter is missing, also because of the first line's CRLF", async () => {
    const script = join(folder, 'script');
    const check = (firstLine) => {
      writeFileSync(script, `${firstLine}\n`, { mode: 0o755 });
      return checkCommand(script, environment);
    };
    for (const line of ['#!/no/such/python', '#!/usr/bin/env no-such-python', '#!/bin/sh\r'])
      await assert.rejects(check(line), { code: 'SUTRA.CLI.COMMAND_NOT_FOUND', message: /needs/ });
    for (const line of ['#! /bin/sh -e', '#!/usr/bin/env sh', '#!/usr/bin/env -S sh -e', 'echo'])
      await check(line);
  });

  it('refuses a machine without a temporary folder or without mkfifo', async () => {
    await checkMachine(environment);
    for (const name of ['TMPDIR', 'PATH']) {
      const args = ['work', 'mail', '--exec', '/bin/cat', '--url', `http://127.0.0.1:${await freePort()}`];
      const { code, stderr } = await sutra(args, { [name]: join(folder, 'missing'), TSX_DISABLE_CACHE: '1' });
      assert.equal(code, 2, stderr);
      assert.match(stderr, /cannot run a command: .*(?:mkdtemp|mkfifo).*MACHINE_UNUSABLE/);
    }
  });
});
