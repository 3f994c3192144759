/** Reads a scrape of the metrics, and asks Prometheus which of the shipped alerts it fires. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const RULES = fileURLToPath(new URL('../../../../examples/monitoring/alerts.yaml', import.meta.url));
const hasPromtool = spawnSync('promtool', ['--version']).status === 0;

export const samplesOf = (metrics) =>
  metrics
    .split('\n')
    .filter((line) => line.startsWith('sutra_'))
    .map((line) => /^(.*) (\S+)$/.exec(line).slice(1));

/** Adds up the series of a metric that have all of the labels, each given as `name="value"`. */
export const sum = (metrics, name, ...labels) =>
  samplesOf(metrics)
    .filter(([series]) => series.split('{')[0] === name && labels.every((label) => series.includes(label)))
    .reduce((total, [, value]) => total + Number(value), 0);

/** Gives Prometheus's rules the series of one scrape for 70 minutes, and checks which alerts then fire. */
export function assertFiring(metrics, names) {
  if (!hasPromtool) return;
  const scraped = (series) =>
    series.replace(/\{|$/, (mark) => `{job="sutra",instance="a"${mark ? ',' : '}'}`);
  const series = [['up', '1'], ...samplesOf(metrics).filter(([name]) => !name.includes('_bucket{'))];
  const test = {
    interval: '1m',
    input_series: series.map(([name, value]) => ({ series: scraped(name), values: `${value}+0x70` })),
    promql_expr_test: [
      {
        expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '70m',
        exp_samples: names.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
      },
    ],
  };
  const folder = mkdtempSync(join(tmpdir(), 'sutra-alerts-'));
  writeFileSync(join(folder, 'test.yaml'), JSON.stringify({ rule_files: [RULES], tests: [test] }));
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', join(folder, 'test.yaml')], {
    encoding: 'utf8',
  });
  rmSync(folder, { recursive: true });
  assert.equal(status, 0, stdout + stderr);
}
