/** Calendar timers and the examples, through the whole engine with a simulated clock. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { readPackageFolder } from '../../../definitions/package/folder.ts';
import { lintPackage } from '../../../definitions/package/report/lint.ts';
import { assertPassed, closeDatabase, runAll } from './run.ts';

after(closeDatabase);

for (const [name, count] of Object.entries({
  saga: 3,
  'nightly-batch': 3,
  claim: 7,
  booking: 8,
  'expense-approval': 3,
  payment: 4,
  'payment-message': 3,
})) {
  test(`examples/${name} has no findings, and its scenarios pass`, async () => {
    const folder = fileURLToPath(new URL(`../../../examples/${name}/`, import.meta.url));
    assert.deepEqual(await lintPackage(folder), []);
    const files = (await readPackageFolder(folder)).filter(({ path }) => !path.startsWith('scenarios/'));
    const texts = Object.fromEntries(
      files.map(({ path, content }) => [path, new TextDecoder().decode(content)]),
    );
    const scenarios = readdirSync(`${folder}scenarios`).map((file) => [
      file.replace('.yaml', ''),
      readFileSync(`${folder}scenarios/${file}`, 'utf8'),
    ]);
    const results = await runAll(texts, Object.fromEntries(scenarios), {}, { isNamed: true });
    assert.equal(results.size, count);
    results.forEach(assertPassed);
  });
}

const tell = '{ send: log, body: "={ at: now() }" }';

/** Runs a process for `span`. It must send at these times of UTC, and then `instances` must have started. */
async function assertSends(
  file: Record<string, string>,
  begin: string,
  span: string,
  times: string,
  instances: number,
) {
  const sent = times.split(' ').map((time) => ({ channel: 'log', body: { at: `${time}:00Z` } }));
  const texts = {
    'package.yaml': 'labels: { tenant: test, module: main, version: 1.0.0 }',
    'channels.yaml': 'channels: [{ name: log, transport: pull }]',
    ...file,
  };
  const scenario = `${begin}\nlater: [{ after: ${span} }]\nexpect: ${JSON.stringify({ instances, sent })}`;
  assertPassed((await runAll(texts, { run: scenario })).get('run'));
}

const flow = (steps: string) => ({ 'flows/p.yaml': `steps: [${steps}]` });
const started = (at: string) => `at: ${at}\nstart: { process: p }`;

for (const every of ['R3/P1M', '\'="R3/" + string(now()) + "/P1M"\'']) {
  test(`the start timer ${every} returns to the 31st after February`, async () => {
    const times = every.startsWith('R')
      ? '2030-02-28T09:00 2030-03-31T09:00 2030-04-30T09:00'
      : '2030-01-31T09:00 2030-02-28T09:00 2030-03-31T09:00';
    await assertSends(
      flow(`{ start: { timer: { every: ${every} } } }, ${tell}`),
      'at: 2030-01-31T09:00:00Z',
      'P1Y',
      times,
      3,
    );
  });
}

test('a wait in a loop fires once for each time of its cycle', async () => {
  const loop = `{ repeat: { at-most: 3 }, steps: [{ wait: { timer: "R/2030-03-30T09:00:00[Europe/Berlin]/P1D" } }, ${tell}] }`;
  await assertSends(
    flow(loop),
    started('2030-03-01T00:00:00Z'),
    'P2M',
    '2030-03-30T08:00 2030-03-31T07:00 2030-04-01T07:00',
    1,
  );
});

test('a handler repeats by a cron expression that the instance has computed', async () => {
  const steps = `{ set: { zone: '="America/New_York"' } },
    { try: [{ wait: { timer: P1Y } }], on-timeout: { every: '="0 0 17 L * ? " + zone', continue: true, steps: [${tell}] } }`;
  await assertSends(
    flow(steps),
    started('2030-02-01T00:00:00Z'),
    'P3M',
    '2030-02-28T22:00 2030-03-31T21:00 2030-04-30T21:00',
    1,
  );
});

test('a wait takes a FEEL date in a zone, and months', async () => {
  const steps = `{ wait: { timer: { at: '=date and time("2030-01-31T09:00:00+01:00[Europe/Berlin]") + @"P6M"' } } }, ${tell},
    { wait: { timer: { after: '=@"P2M"' } } }, { id: again, send: log, body: "={ at: now() }" }`;
  await assertSends(
    flow(steps),
    started('2030-01-01T00:00:00Z'),
    'P1Y',
    '2030-07-31T07:00 2030-09-30T07:00',
    1,
  );
});

const guide = readFileSync(new URL('../../../docs/messages-and-people.md', import.meta.url), 'utf8');
const [, complaint] = /### A deadline in business days.*?```yaml\n(.*?)```/s.exec(guide);

for (const [what, at, due] of [
  ['on a Monday', '2030-01-07T10:00:00Z', '2030-01-10T16:00'],
  ['on a Tuesday in UTC that is a Wednesday in Berlin', '2030-01-08T23:30:00Z', '2030-01-14T16:00'],
  ['on a Saturday', '2030-01-12T10:00:00Z', '2030-01-16T16:00'],
  ['before the clocks change', '2030-03-29T10:00:00Z', '2030-04-03T15:00'],
]) {
  test(`the guide's complaint that arrives ${what} is overdue on the third business day`, async () => {
    const file = { 'flows/p.yaml': complaint.replace('- end: overdue', `- ${tell}`) };
    await assertSends(file, started(at), 'P14D', due, 1);
  });
}
