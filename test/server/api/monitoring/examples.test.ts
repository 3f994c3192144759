/** The alert rules and the dashboard of examples/monitoring. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { parse } from 'yaml';
import { metricTable } from '../../../../engine/telemetry/metric-table.ts';
import { recordEvidence } from '../../../support/evidence.ts';

const folder = fileURLToPath(new URL('../../../../examples/monitoring/', import.meta.url));
const read = (name: string) => readFileSync(join(folder, name), 'utf8');
const alerts = parse(read('alerts.yaml')).groups.flatMap(({ rules }) => rules);
const panelQueries = JSON.parse(read('dashboard.json')).panels.flatMap(({ targets }) =>
  targets.map(({ expr }) => expr),
);

const promtool = (...args: string[]) => spawnSync('promtool', args, { cwd: folder, encoding: 'utf8' });

describe('the monitoring examples', () => {
  it('use only metrics and labels that the engine has', () => {
    for (const query of [...alerts.map(({ expr }) => expr), ...panelQueries]) {
      const name = /sutra_\w+/.exec(query)?.[0].replace(/_bucket$/, '');
      if (name === undefined) continue;
      assert.ok(name in metricTable, query);
      const known = [...(metricTable[name].labels ?? []), 'le', 'instance'];
      for (const label of /by \((.*?)\)/.exec(query)?.[1].split(', ') ?? [])
        assert.ok(known.includes(label), query);
    }
  });

  if (promtool('--version').status !== 0) return;

  it('have alerts that fire as their own tests say', () => {
    for (const args of [
      ['check', 'rules', 'alerts.yaml'],
      ['test', 'rules', 'alerts.test.yaml'],
    ]) {
      const { status, stdout, stderr } = promtool(...args);
      assert.equal(status, 0, stdout + stderr);
    }
    recordEvidence('promtool');
  });

  it('have dashboard queries that Prometheus can parse', (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'sutra-dashboard-'));
    t.after(() => rmSync(directory, { recursive: true }));
    const rules = panelQueries.map((query, index) => ({
      record: `panel_${index}`,
      expr: query.replace('$__rate_interval', '1m'),
    }));
    writeFileSync(join(directory, 'rules.yaml'), JSON.stringify({ groups: [{ name: 'dashboard', rules }] }));
    const { status, stdout, stderr } = promtool('check', 'rules', join(directory, 'rules.yaml'));
    assert.equal(status, 0, stdout + stderr);
  });
});
