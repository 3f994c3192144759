/**
 * Plays the same story on an engine with and without a change, and asks whether the engine foresaw each difference.
 * It knows the checks only by their answers.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Ajv } from 'ajv';
import { DEPLOY_ANYWAY } from '../../support/accept.ts';
import { sutra } from '../../support/command.ts';
import { TestEngine } from '../../support/engine.ts';
import { eventually } from '../../support/eventually.ts';
import { migrate, unnotedRules, unnotedSteps, unwarnedLosses } from './migration.ts';
import { REFUSED, SECRETS, Shop, STARTED } from './shop.ts';
import { beginWork, endOldWork, endWork, future, openOrders, past, unusualSenders } from './story.ts';
import { bookingSchemaOf, filesOf, versionOf } from './versions.ts';

/** At the deployment, the old instances stay on their version, are migrated, or have all ended. */
export const COURSES = ['drained', 'migrated', 'idle'];

const ajv = new Ajv({ validateSchema: false });
const ofChanges = (findings) =>
  findings.flatMap(({ code, message }) => (code.startsWith('SUTRA.CHANGE.') ? message : []));

/** A sender that was refused loses nothing, unless the refusal kept an order from starting twice. */
function differences(control, changed) {
  return [...changed.seen].flatMap(([label, outcome]) => {
    const usual = control.seen.get(label) ?? outcome;
    const isRepeat = /^\w+ (?:repeat|twin) of/.test(label);
    if (usual === outcome || (usual === REFUSED && !(isRepeat && outcome === STARTED))) return [];
    // A buffer keeps a type that no wait takes, in place of refusing it. So a wait that takes more types does no harm.
    const [, order] = /^pay (paid by \w+ type)$/.exec(label) ?? [];
    if (order !== undefined && usual === 'buffered' && outcome === `reached ${order}`) return [];
    return `"${label}" was ${usual}, and is ${outcome}`;
  });
}

/** The worker and the bank are those of the new version. */
function outdatedRequests(tasks, bankRequests, version) {
  const isValid = ajv.compile(bookingSchemaOf(version));
  const isMisplaced = (body) => (version.note.startsWith('nested') ? body.note : body.details?.note);
  const bodies = tasks.map(({ body }) => body).filter((body) => !isValid(body) || isMisplaced(body));
  return [
    ...bodies.map((body) => `the worker gets ${JSON.stringify(body)}`),
    ...(bankRequests.size > 1 ? [`the bank gets ${[...bankRequests].join(' and ')}`] : []),
  ];
}

export class Judge {
  #engine;
  #tenantCount = 0;
  #controls = new Map();
  /** The different requests that the bank has got from each tenant since its deployment. */
  #bankRequests = new Map();
  #bank = createServer((request, response) => void this.#charge(request, response));

  async #charge(request, response) {
    const { method, url, headers } = request;
    const parts = [method, url, headers['x-version'], headers.authorization, await text(request)];
    this.#bankRequests.get(url.split('/')[1])?.add(parts.join(' '));
    response.end();
  }

  async start(database) {
    await once(this.#bank.listen(0, '127.0.0.1'), 'listening');
    const env = { ...SECRETS, SUTRA_SECRETS_ALLOW: 'env:SHOP_*', SUTRA_DEPLOYMENTS_POLL_INTERVAL: 'PT0.3S' };
    this.#engine = await TestEngine.start({ database, env });
  }

  async stop() {
    await this.#engine.stop();
    this.#bank.closeAllConnections();
    await once(this.#bank.close(), 'close');
  }

  /** Returns the kind of the outcome, and each way in which it breaks the law. */
  async judge(trial) {
    const linted = await this.#lint(trial);
    if (linted === null) return { kind: 'invalid', faults: [] };
    const [control, { shop, findings, requests, migrations, faults }] = await Promise.all([
      this.#control(trial),
      this.#play(trial),
    ]);
    const [harm] = [...differences(control, shop), ...requests];
    for (const [check, [finding]] of Object.entries({ 'the dry run': findings, lint: linted })) {
      if (harm && !finding) faults.push(`${check} misses that ${harm}`);
      if (trial.isSafe && finding) faults.push(`${check} warns of a safe change: ${finding}`);
    }
    const [warning] = [...migrations.values()].flatMap(({ warnings }) => warnings);
    if (trial.isSafe && warning) faults.push(`the migration warns of a safe change: ${warning}`);
    return {
      kind: `${findings.length > 0 ? 'reported' : 'silent'} and ${harm ? 'harmful' : 'harmless'}`,
      faults,
    };
  }

  #packagesOf({ before, after }, tenant) {
    const bankUrl = `http://127.0.0.1:${this.#bank.address().port}`;
    return [before, after].map((choices, index) =>
      filesOf(versionOf(choices), { tenant, bankUrl, label: `v${index + 1}` }),
    );
  }

  /** Returns null if the traits of a version do not go together. */
  async #lint(trial) {
    const root = mkdtempSync(join(tmpdir(), 'sutra-changes-'));
    try {
      const [before, after] = this.#packagesOf(trial, 'linted').map((files, index) => {
        const folder = join(root, String(index));
        for (const [path, content] of Object.entries(files)) {
          mkdirSync(dirname(join(folder, path)), { recursive: true });
          writeFileSync(join(folder, path), content);
        }
        return folder;
      });
      const { stdout, stderr } = await sutra(['lint', after, '--against', before, '--format', 'json']);
      if (stderr.includes('SUTRA.DEPLOYMENT.INVALID')) return null;
      assert.notEqual(stdout, '', stderr);
      const { findings } = JSON.parse(stdout);
      return findings.some(({ severity }) => severity === 'error') ? null : ofChanges(findings);
    } finally {
      rmSync(root, { recursive: true });
    }
  }

  async #begin(trial) {
    const tenant = `t${(this.#tenantCount += 1)}`;
    const [first, second] = this.#packagesOf(trial, tenant);
    const oldId = await this.#engine.deploy(first);
    const shop = new Shop(this.#engine, tenant, versionOf(trial.before));
    await past(shop);
    return { shop, second, oldId, held: trial.course === 'idle' ? [] : await beginWork(shop) };
  }

  async #end(shop, { title }, deploymentId) {
    await future(shop);
    // These senders cost as much as the rest of the story, and differ only in what a channel sees.
    if (hasUnusualSenders(title)) await unusualSenders(shop);
    await this.#engine.call('DELETE', `/admin/deployments/${deploymentId}`);
    await shop.cancelAll();
  }

  /** Plays the story without a second deployment, once for all trials that begin alike. */
  #control(trial) {
    const isIdle = trial.course === 'idle';
    const key = JSON.stringify([versionOf(trial.before), hasUnusualSenders(trial.title), isIdle]);
    const play = async () => {
      const { shop, held, oldId } = await this.#begin(trial);
      assert.equal(shop.seen.get('order ended'), STARTED);
      await openOrders(shop, 'fresh');
      if (!isIdle) await endOldWork(shop);
      await endWork(shop, held);
      await this.#end(shop, trial, oldId);
      return shop;
    };
    if (!this.#controls.has(key)) this.#controls.set(key, play());
    return this.#controls.get(key);
  }

  async #play(trial) {
    const { shop, second, oldId, held } = await this.#begin(trial);
    const files = Object.entries(second).map(([path, content]) => ({ path, text: content }));
    const findings = ofChanges(
      (await this.#engine.post(`${DEPLOY_ANYWAY}&dryRun=true`, { files })).body.warnings,
    );
    // After a finding, an effect that is only late breaks no law.
    if (findings.length > 0) shop.patienceMs = 1000;
    const newId = await this.#engine.deploy(second);
    const bankRequests = new Set();
    this.#bankRequests.set(shop.tenant, bankRequests);
    shop.tasks = [];
    const migrations = trial.course === 'migrated' ? await migrate(shop, newId) : new Map();
    if ((await shop.instances(`status=running&deploymentId=${oldId}`)).length === 0)
      await this.#retired(shop, oldId);
    await openOrders(shop, 'fresh');
    const faults = await unnotedRules(shop, migrations);
    if (trial.course !== 'idle') await endOldWork(shop);
    await endWork(shop, held);
    faults.push(...unwarnedLosses(shop, migrations), ...(await unnotedSteps(shop, migrations)));
    await shop.cancelAll();
    await this.#retired(shop, oldId);
    await this.#end(shop, trial, newId);
    const requests = outdatedRequests(shop.tasks, bankRequests, versionOf(trial.after));
    return { shop, findings, requests, migrations, faults };
  }

  /** The log is cheap to poll, but the replica drops the version's routes a moment later. */
  async #retired({ tenant }, id) {
    await eventually(() =>
      this.#engine.log.lines.includes(`info deployment-retired {"deploymentId":"${id}"}`),
    );
    await eventually(
      async () =>
        !JSON.stringify((await this.#engine.get(`/sutra/processes?tenant=${tenant}`)).body).includes(id),
    );
  }
}

function hasUnusualSenders(title) {
  return /^(?:secondKey|\w+\.(?:schema|codec|cap|events|type|validators))/.test(title);
}
