/**
 * Every kind of handler is in the middle of its work when its worker's clock ends the lock. Each writes what it does into a
 * ledger, and returns how far it came. No instance may take the result of work that was stopped.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { describe, it } from 'node:test';
import { openPgDatabase } from '../../../engine/store/driver/pg-database.ts';
import { Worker } from '../../../worker/index.ts';
import { TcpProxy } from '../../engine/store/tcp-proxy.ts';
import { hasPython, PYTHON_ENV, pythonFile } from '../../python/python.ts';
import { postgresqlOnly } from '../../support/database.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { pause } from '../../support/fault-load.ts';
import { FaultProxy } from '../../support/fault-proxy.ts';
import { KEPT_LOCK, KEPT_LOCK_MS } from '../../support/locks.ts';

/** A handler that is stopped only after the lock and this grace is too late by more than any slow machine explains. */
const GRACE_MS = 8_000;
/** Every worker has noticed the end of its locks by then. */
const OVERDUE_MS = KEPT_LOCK_MS + 2_000;

const ONCE = ['1 began', '1 finished'];
const STOPPED = ['1 began', '1 stopped', '2 began', '2 finished'];
const KILLED = ['1 began', '2 began', '2 finished'];
/** Nothing can stop a handler that does not look. */
const OVERTAKEN = ['1 began', '2 began', '2 finished', '1 finished'];
const OVERTAKEN_AND_STOPPED = ['1 began', '2 began', '2 finished', '1 stopped'];

const KEPT = { ignores: ONCE, later: ONCE };
const LOST = { ignores: OVERTAKEN, later: OVERTAKEN_AND_STOPPED };
/** These handlers see the abort while the fault lasts, so their ledger is the same for all faults. */
const STOPPABLE = { heeds: STOPPED, late: STOPPED, checks: STOPPED, wrapped: STOPPED, deaf: KILLED };

const loseAnswers = ({ line }) => line.strike('drop-after', ['extend-lock']);
const FAULTS = [
  { name: 'the database is down', strike: ({ link }) => link.takeDown(), ledgers: KEPT, hasStream: true },
  { name: 'the worker is cut off', strike: ({ line }) => line.strike('refused'), ledgers: LOST },
  { name: 'the answers to extensions are lost', strike: loseAnswers, ledgers: KEPT },
  { name: 'those answers are lost without a grace', strike: loseAnswers, ledgers: LOST, graceMs: 0 },
];

/** Each function says whether the first attempt stops. `late` looks while the lock is overdue, and `later` after the fault. */
const STOPS = {
  ignores: (_context, cues) => cues.recovered.then(() => false),
  heeds: ({ signal }) => once(signal, 'abort'),
  late: (context, cues) => cues.overdue.then(() => context.signal.aborted),
  checks: (context, cues) => cues.overdue.then(() => context.lockExpiresAt < new Date()),
  later: (context, cues) => cues.recovered.then(() => context.signal.aborted),
};

const COMMAND = `
note() { echo "ledger $SUTRA_CHANNEL $SUTRA_ATTEMPTS $1" >&2; }
end() { note $1; echo "{\\"attempt\\":$SUTRA_ATTEMPTS,\\"entry\\":\\"$1\\"}"; exit 0; }
if [ $SUTRA_CHANNEL = command-deaf ]; then trap '' TERM; else trap 'end stopped' TERM; fi
note began
if [ $SUTRA_ATTEMPTS = 1 ]; then sleep 300 & wait; fi
end finished`;

const channelsOf = (worker, handlers = Object.keys(STOPS)) => handlers.map((name) => `${worker}-${name}`);
const PYTHON_CHANNELS = hasPython
  ? [...channelsOf('threads'), ...channelsOf('asyncio', ['heeds', 'wrapped'])]
  : [];
const COMMAND_CHANNELS = channelsOf('command', ['heeds', 'deaf']);

function packageOf(names) {
  return {
    'package.yaml': `labels: { tenant: default, module: default, version: '1.0.0' }`,
    'channels.yaml': JSON.stringify({ channels: names.map((name) => ({ name, transport: 'pull' })) }),
    ...Object.fromEntries(
      names.map((name) => [`flows/${name}.yaml`, `steps: [{ call: ${name}, merge: true }]`]),
    ),
  };
}

async function begin(engine, name) {
  const { body } = await engine.post(`/sutra/processes/${name}/start`, {});
  assert.ok(body.instanceId, JSON.stringify(body));
  return body.instanceId;
}

/** Starts an engine with a `link` to its database and a `line` to its workers, which the test can break. */
async function startEngine(target, graceMs, stops) {
  const database = await target.create();
  stops.push(() => database.drop());
  const { proxy: link, url } = await TcpProxy.start(database.url);
  stops.push(() => link.stop());
  const engine = await TestEngine.start({
    database: await openPgDatabase({ url, poolMax: 5 }),
    env: {
      SUTRA_INTAKE_MAX_WAIT: 'PT30S',
      SUTRA_EXTERNAL_TASK_DEFAULT_LOCK_DURATION: KEPT_LOCK,
      SUTRA_EXTERNAL_TASK_OUTAGE_GRACE: `PT${graceMs / 1_000}S`,
    },
  });
  stops.push(() => engine.stop());
  const line = await FaultProxy.start(engine.url);
  stops.push(() => line.stop());
  return { engine, link, line };
}

/** Starts all workers, and returns the function that gives their handlers a cue. */
async function startWorkers(baseUrl, transports, { note, log }, stops) {
  const give = {};
  const cues = Object.fromEntries(
    ['overdue', 'recovered'].map((cue) => [cue, new Promise((resolve) => (give[cue] = resolve))]),
  );
  const pay = async ({ channel, attempts: attempt }, context) => {
    note(channel, attempt, 'began');
    const isStopped = attempt === 1 && (await STOPS[channel.split('-')[1]](context, cues));
    const entry = isStopped ? 'stopped' : 'finished';
    note(channel, attempt, entry);
    return { attempt, entry };
  };
  for (const transport of transports) {
    const channels = Object.fromEntries(channelsOf(transport).map((name) => [name, pay]));
    const options = { transport, concurrency: 10, drainTimeout: 'PT0S', log };
    const worker = new Worker({ baseUrl, channels, ...options });
    stops.push(() => worker.stop());
    await worker.start();
  }
  const run = (program, args, env) => {
    const child = spawn(program, args, { env, stdio: ['pipe', 'ignore', 'pipe'] });
    const closed = once(child, 'close');
    stops.push(() => {
      child.stdin.destroy();
      child.kill('SIGTERM');
      return closed;
    });
    createInterface(child.stderr).on('line', (line) => {
      if (line.startsWith('ledger ')) note(...line.split(' ').slice(1));
      else log(line);
    });
    return child;
  };
  const flags = ['--url', baseUrl, '--concurrency', '4', '--kill-grace', 'PT1S', '--drain-timeout', 'PT0.1S'];
  run(process.execPath, [...sutraCommand, 'work', ...COMMAND_CHANNELS, ...flags, '--exec', COMMAND], {
    PATH: process.env.PATH,
  });
  const args = [pythonFile('payroll_worker.py'), baseUrl, JSON.stringify(PYTHON_CHANNELS)];
  const python = hasPython ? run('python3', args, PYTHON_ENV) : null;
  return (cue) => {
    give[cue]();
    python?.stdin.write(`${cue}\n`);
  };
}

for (const target of postgresqlOnly()) {
  describe('a lock that runs out under a running handler', { concurrency: true, timeout: 240_000 }, () => {
    for (const { name, strike, ledgers, hasStream, graceMs = GRACE_MS } of FAULTS) {
      it(`leaves no work half done if ${name}`, async (t) => {
        const transports = hasStream ? ['poll', 'stream'] : ['poll'];
        const channels = [
          ...transports.flatMap((each) => channelsOf(each)),
          ...PYTHON_CHANNELS,
          ...COMMAND_CHANNELS,
        ];
        const byChannel = (valueOf) => Object.fromEntries(channels.map((each) => [each, valueOf(each)]));
        const expected = byChannel((channel) => ({ ...STOPPABLE, ...ledgers })[channel.split('-')[1]]);
        const [ledger, notedAt, stops] = [byChannel(() => []), {}, []];
        const note = (channel, attempt, entry) => {
          ledger[channel].push(`${attempt} ${entry}`);
          notedAt[`${channel} ${entry}`] ??= performance.now();
        };
        const lines = [];
        const log = (line) => lines.push(line);
        const until = (isTrue) =>
          eventually(isTrue, () => [JSON.stringify(ledger), ...lines, ...engine.log.lines].join('\n'));
        const untilAllHave = (entry, isMeant) =>
          until(() => channels.every((each) => !isMeant(expected[each]) || ledger[each].includes(entry)));
        t.after(async () => {
          for (const stop of stops.reverse()) await stop();
        });
        const { engine, link, line } = await startEngine(target, graceMs, stops);
        await engine.deploy(packageOf(channels));
        const cue = await startWorkers(line.url, transports, { note, log }, stops);
        stops.push(() => link.restore());
        const ids = {};
        // The workers that are slow to start come first, so that no lock is held while they load.
        for (const channel of channels.toReversed()) {
          ids[channel] = await begin(engine, channel);
          await until(() => ledger[channel].length > 0);
        }

        const struckAt = performance.now();
        strike({ link, line });
        await pause(OVERDUE_MS);
        cue('overdue');
        await untilAllHave('1 stopped', (entries) => entries === STOPPED);
        link.restore();
        await line.calm();
        // These attempts begin once the engine has ended every lock that was not extended, so after any grace.
        await untilAllHave('2 finished', (entries) => entries !== ONCE);
        cue('recovered');
        await until(() => channels.every((each) => ledger[each].length >= expected[each].length));

        const results = {};
        for (const channel of channels) results[channel] = (await engine.ended(ids[channel])).variables;
        assert.deepEqual(ledger, expected);
        assert.deepEqual(
          results,
          byChannel((channel) => ({ attempt: expected[channel] === ONCE ? 1 : 2, entry: 'finished' })),
        );
        const isLate = (channel) => notedAt[`${channel} stopped`] - struckAt > KEPT_LOCK_MS + GRACE_MS / 2;
        assert.deepEqual(
          channels.filter((each) => /heeds|wrapped/.test(each) && isLate(each)),
          [],
        );
      });
    }
  });
}
