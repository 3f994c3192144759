/**
 * Release 0.8.0 ran each package by the rules of its edition. Generated flows that it has left half-way go on after the upgrade with
 * the effects that it would have given them, or stop with an incident. Both sides use only their compiler and their core.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { writeBpmn } from '../../../definitions/notations/flows/convert/write-bpmn.ts';
import { readFlow } from '../../../definitions/notations/flows/read/read-flow.ts';
import { PackageParts } from '../../../definitions/package/package-parts.ts';
import { compilePackage } from '../../../definitions/package/package.ts';
import { advance } from '../../../engine/core/advance.ts';
import * as codec from '../../../engine/core/state/snapshot-codec.ts';
import { oldDocumentOf } from '../../../engine/store/upgrades/flows/old-document.ts';
import { rewritePackage } from '../../../engine/store/upgrades/rewrite-packages.ts';
import { filesOf } from '../../definitions/notations/flows/oracle/engine-run.ts';
import { generateFlow } from '../../definitions/notations/flows/oracle/generate.ts';
import { allIn } from '../../definitions/notations/flows/oracle/steps.ts';
import { firingOf } from '../../engine/core/firing.ts';
import { DEPLOYMENT_ID, directory, inbound, INSTANCE_ID, START_MS } from '../../engine/core/instance.ts';
import { contentsOf } from '../../engine/core/invariants.ts';
import { recordEvidence } from '../../support/evidence.ts';
import { isFullRun } from '../../support/full-run.ts';
import { Random } from '../fuzz/random.ts';
import { hasRelease, releases } from './release-build.ts';

const FLOW_COUNT = isFullRun ? 1500 : 120;
const MAX_TURNS = 60;

const { dir } = releases.find(({ version }) => version === '0.8.0');
const ofRelease = async (...paths) =>
  Object.assign(
    {},
    ...(await Promise.all(paths.map((path) => import(pathToFileURL(join(dir, `dist/${path}.js`)).href)))),
  );

const flowOf = (seed) =>
  generateFlow(new Random(seed, 'flow'), { isCareless: true, endsUndone: seed % 2 === 0 });

/** Names the edition, and leaves out the `=` of some values, as every edition allowed. */
function oldPackageOf(seed, edition) {
  const [flow, random] = [flowOf(seed), new Random(seed, 'equals')];
  for (const values of allIn(flow.steps).flatMap(({ input, set }) => input ?? set ?? []))
    for (const [name, value] of Object.entries(values))
      if (typeof value === 'string' && random.chance(0.3)) values[name] = value.replace(/^=/, '');
  return filesOf(flow).map(({ path, content }) => ({
    path,
    content:
      path === 'package.yaml' ? Buffer.concat([content, Buffer.from(`\nedition: ${edition}`)]) : content,
  }));
}

/** One instance. The answer of each turn depends only on the seed, the turn's number and the open waits. */
class Run {
  snapshot = null;
  /** The sorted effects of each turn. */
  turns = [];
  /** The effect that each idempotency key was given to. */
  effects = new Map();

  constructor(seed, core, model) {
    Object.assign(this, { seed, core, model });
  }

  get hasFailed() {
    return this.snapshot?.status === 'failed';
  }

  play(lastTurn = MAX_TURNS) {
    while (this.turns.length < lastTurn && (this.snapshot?.status ?? 'running') === 'running') {
      const stimulus = this.#nextStimulus();
      if (stimulus === null) break;
      const processes = this.model.processes;
      const calls = directory({ [DEPLOYMENT_ID]: [...processes.values()] });
      const context = { instanceId: INSTANCE_ID, deploymentId: DEPLOYMENT_ID, nowMs: START_MS, calls };
      const outcome = this.core.advance(processes.get('p'), this.snapshot, stimulus, context);
      assert.equal(outcome.kind, 'advanced', `seed ${this.seed}: ${outcome.message}`);
      this.snapshot = outcome.snapshot;
      this.turns.push(outcome.effects.flatMap((effect) => this.#note(effect)).sort());
    }
    return this;
  }

  /** The snapshot passes as the texts that the release has stored. */
  upgrade(model) {
    const main = codec.decodeSnapshot(this.core.encodeSnapshot(this.snapshot));
    const parts = this.snapshot.parts?.map((part) =>
      codec.decodePart(this.core.encodePart(part, this.snapshot), main),
    );
    return Object.assign(this, { core: { advance }, model, snapshot: parts ? { ...main, parts } : main });
  }

  #note({ kind, elementId, body, payload, idempotencyKey }) {
    if (!['send', 'reply', 'signalThrown'].includes(kind)) return [];
    const effect = `${elementId} ${JSON.stringify(body ?? payload ?? null)}`;
    if (kind !== 'send') return effect;
    assert.ok(!this.effects.has(idempotencyKey), `seed ${this.seed}: two effects have one key`);
    this.effects.set(idempotencyKey, effect);
    return effect;
  }

  #nextStimulus() {
    const random = new Random(this.seed, `turn ${this.turns.length}`);
    const message = inbound({ ok: random.chance(0.5), a: this.turns.length });
    if (this.snapshot === null)
      return { kind: 'start', startEventId: 'begin', message, variables: {}, replyTo: null };
    const waits = contentsOf(this.snapshot).waits.toSorted((one, other) => one.id - other.id);
    if (waits.length === 0) return null;
    const { kind, id, tokenId, elementId, channel, idempotencyKey: key = null } = random.pick(waits);
    if (kind === 'timer') return firingOf(waits, id);
    if (kind === 'message') return { kind, channel, key, aliases: [], isAddressed: true, message };
    if (kind !== 'call') return { kind: 'completeUserTask', tokenId, variables: { note: 1 } };
    return !elementId.startsWith('sure') && random.chance(0.1)
      ? { kind: 'callError', key, code: 'E', message: null, variables: {} }
      : { kind: 'message', channel, key, aliases: [], message };
  }
}

const compileStored = (files) => compilePackage(files, { parts: new PackageParts(new Map(), true) });

if (hasRelease('0.8.0')) {
  it('a flow below edition 5 becomes the very BPMN that release 0.8.0 built', async () => {
    const flows = 'definitions/notations/flows';
    const old = await ofRelease(`${flows}/read/read-flow`, `${flows}/build/document`);
    recordEvidence('release');
    for (let seed = 1; seed <= FLOW_COUNT; seed += 1) {
      const [file] = filesOf(flowOf(seed));
      const [flow, oldFlow] = [readFlow(file).flow, old.readFlow(file).flow];
      for (const edition of [1, 2, 4])
        assert.equal(
          writeBpmn(oldDocumentOf(flow, edition)),
          writeBpmn(old.buildDocument(oldFlow, [], edition).root),
          `seed ${seed}, edition ${edition}`,
        );
    }
  });

  it('an instance that was stopped half-way has the same effects, or an incident', async (t) => {
    const old = await ofRelease(
      'definitions/package/package',
      'engine/core/advance',
      'engine/core/state/snapshot-codec',
    );
    const counts = { same: 0, incident: 0, wrongUnlessRewritten: 0 };
    for (let seed = 1; seed <= FLOW_COUNT; seed += 1) {
      const random = new Random(seed, 'stop');
      const edition = random.pick([1, 2, 3, 3.5, 3.5, 4, 5, 6]);
      const files = oldPackageOf(seed, edition);
      const { model } = old.compilePackage(files);
      if (model === null) continue;
      const expected = new Run(seed, old, model).play();
      const stop = random.between(1, Math.ceil(expected.turns.length / 2));
      const goOnWith = (later) => new Run(seed, old, model).play(stop).upgrade(later).play();

      const rewritten = compileStored((await rewritePackage(files, 8)).files);
      assert.ok(rewritten.model, `seed ${seed}: ${JSON.stringify(rewritten.findings)}`);
      const found = goOnWith(rewritten.model);
      // A turn that fails stops in its middle.
      const whole = found.hasFailed ? found.turns.length - 1 : MAX_TURNS;
      const sure = expected.hasFailed ? Math.min(whole, expected.turns.length - 1) : whole;
      assert.deepEqual(found.turns.slice(0, sure), expected.turns.slice(0, sure), `seed ${seed}, ${edition}`);
      counts[found.hasFailed && !expected.hasFailed ? 'incident' : 'same'] += 1;

      const plain = goOnWithoutRewrite(goOnWith, seed);
      if (plain?.hasFailed === false && String(plain.turns) !== String(expected.turns))
        counts.wrongUnlessRewritten += 1;
    }
    t.diagnostic(JSON.stringify(counts));
    assert.ok(counts.same > FLOW_COUNT / 2 && counts.wrongUnlessRewritten > 0, JSON.stringify(counts));
  });
}

/** This shows that the comparison can fail. Returns null if the snapshot does not even fit today's reading of the flow. */
function goOnWithoutRewrite(goOnWith, seed) {
  try {
    return goOnWith(compileStored(filesOf(flowOf(seed))).model);
  } catch {
    return null;
  }
}
