/**
 * `npm run bench:documents` measures what one large body costs, and for how long it keeps the engine from answering others.
 * It reads processor times from Linux's /proc. See bench/README.md.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { readArguments } from './harness/arguments.ts';
import { cpuMs } from './harness/cpu.ts';
import { Database, findServer } from './harness/database.ts';
import { startEngine } from './harness/engine-process.ts';
import { runBenchmark } from './harness/report.ts';

const NAME = 'Employee of the accounts department at the northern branch';
const XSD = `<schema xmlns="http://www.w3.org/2001/XMLSchema"><element name="Payroll"><complexType><sequence>
  <element name="Transfer" maxOccurs="unbounded"><complexType><sequence>
    <element name="Name" type="string"/><element name="Account" type="string"/><element name="Amount" type="decimal"/>
    <element name="Currency"><simpleType><restriction base="string"><pattern value="[A-Z]{3}"/></restriction></simpleType></element>
  </sequence></complexType></element></sequence></complexType></element></schema>`;
const ROW_SCHEMA = {
  properties: { Amount: { type: 'number', minimum: 0 }, Currency: { pattern: '^[A-Z]{3}$' } },
};

type Row = Readonly<Record<string, string | number>>;

/** Each count of rows comes near the limit of 10 MiB, or for XML near that of 200,000 elements. */
const FORMATS = [
  { name: 'xml', type: 'application/xml', rowCount: 39_990, keys: 'codec: urn:xsd', write: asXml },
  {
    name: 'json',
    type: 'application/json',
    rowCount: 76_000,
    keys: 'codec: urn:rows',
    write: (rows: Row[]) => JSON.stringify(rows),
  },
  { name: 'csv', type: 'text/csv', rowCount: 115_000, keys: 'codec: csv, schema: rows', write: asCsv },
];

function asXml(rows: Row[]): string {
  const fieldsOf = (row: Row): string[] =>
    Object.entries(row).map(([name, value]) => `\n${' '.repeat(18)}<${name}>${value}</${name}>`);
  return `<Payroll>${rows.map((row) => `<Transfer>${fieldsOf(row).join('')}</Transfer>`).join('')}</Payroll>`;
}

function asCsv(rows: Row[]): string {
  return [Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row))].join('\n');
}

function rowsOf(count: number, currency: string): Row[] {
  return Array.from({ length: count }, (_, index) => ({
    Name: NAME,
    Account: `NL00BANK${1e9 + index}`,
    Amount: 2500.5,
    Currency: currency,
  }));
}

async function deploy(url: string): Promise<void> {
  const channels = FORMATS.map(
    ({ name, keys }) =>
      `{ name: ${name}, transport: http, bind: 'POST /${name}', ack-mode: on-persist, ${keys} }`,
  );
  const files = [
    { path: 'package.yaml', text: 'labels: { tenant: bench, module: documents, version: 1.0.0 }' },
    { path: 'channels.yaml', text: `channels: [${channels.join()}]` },
    { path: 'schemas/xsd/payroll.xsd', text: XSD },
    { path: 'schemas/rows/default.json', text: JSON.stringify({ type: 'array', items: ROW_SCHEMA }) },
    ...FORMATS.map(({ name }) => ({
      path: `flows/${name}.yaml`,
      text: `steps: [start: ${name}, wait: { timer: P1D }]`,
    })),
  ];
  await post(`${url}/admin/deployments`, 'application/json', Buffer.from(JSON.stringify({ files })), 201);
}

async function post(url: string, type: string, body: Buffer, status: number): Promise<void> {
  const response = await fetch(url, { method: 'POST', headers: { 'content-type': type }, body });
  const text = await response.text();
  if (response.status !== status) throw new Error(`${url} answered ${response.status}: ${text}`);
}

interface Cost {
  readonly cpuMs: number;
  /** The longest wait for an answer to another request, by the clock and by the main thread's processor time. */
  readonly pauseMs: number;
  readonly pauseCpuMs: number;
}

async function costOf(url: string, pid: number, send: () => Promise<void>): Promise<Cost> {
  const mainThreadMs = (): number =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8'), 10) / 1e6;
  const before = cpuMs([pid]);
  const sent = send().then(() => true);
  let [pauseMs, pauseCpuMs] = [0, 0];
  for (let isDone = false; !isDone;) {
    const [clock, processor] = [performance.now(), mainThreadMs()];
    isDone = await Promise.race([sent, sleep(20, false)]);
    await (await fetch(`${url}/sutra/health/live`)).text();
    pauseMs = Math.max(pauseMs, performance.now() - clock);
    pauseCpuMs = Math.max(pauseCpuMs, mainThreadMs() - processor);
  }
  return { cpuMs: cpuMs([pid]) - before, pauseMs, pauseCpuMs };
}

const OUTCOMES = [
  { outcome: 'accepted', currency: 'EUR', status: 202 },
  { outcome: 'refused', currency: 'eur', status: 422 },
];

const options = readArguments('npm run bench:documents -- [options]', {});
await runBenchmark('documents', options, async (report) => {
  const database = await Database.create(await findServer(report));
  const { url, pid } = await startEngine({ SUTRA_DATASOURCE_URL: database.url });
  await deploy(url);
  for (const { name, type, rowCount, write } of FORMATS) {
    for (const { outcome, currency, status } of OUTCOMES) {
      const measure = (count: number): Promise<Cost> => {
        const body = Buffer.from(write(rowsOf(count, currency)));
        return costOf(url, pid, () => post(`${url}/${name}`, type, body, status));
      };
      const title = `${name}, ${rowCount} rows, ${outcome}`;
      for (let round = 0; round < options.rounds; round += 1) {
        const whole = await measure(rowCount);
        const tenth = await measure(rowCount / 10);
        report.record(`${title}: CPU, ms`, whole.cpuMs);
        report.record(`${title}: CPU / that of a tenth`, whole.cpuMs / tenth.cpuMs, { atMost: 12 });
        report.record(`${title}: longest pause, ms of CPU`, whole.pauseCpuMs, { atMost: 250 });
        report.record(`${title}: longest pause, ms by the clock`, whole.pauseMs);
      }
    }
  }
});
