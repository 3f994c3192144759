/** A package and an application's connection, for the tests of `sutra_send`. */
import pg from 'pg';
import { bufferPackage, receive } from '../../support/buffer-package.ts';
import { eventually } from '../../support/eventually.ts';
import { sql } from '../../support/own-servers.ts';
import { call, flows, packageFiles, start } from '../../support/packages.ts';

const END = '<endEvent id="end"/>';
const post = (name: string, more = '') =>
  `  - { name: ${name}, transport: http, bind: "POST /gate/${name}", ack-mode: on-persist, ${more} }`;

/** `collect` notes the `n` of each payment with its `ref`, and a payment that comes before it is refused. */
export const collector = () => bufferPackage('1.0.0', '');

/** One instance at a time, which ends with a message on `leave`. */
export function turnstile(version = '1.0.0') {
  return packageFiles({
    module: 'gate',
    version,
    channels: [
      post('enter', 'max-concurrent-instances: 1'),
      post('leave'),
      post('order'),
      '  - { name: ship, transport: pull }',
    ].join('\n'),
    processes: {
      visit: `${start('enter', '', 'merge="true"')}${receive('wait', 'leave')}${END}${flows('start -> wait', 'wait -> end')}`,
      order: `${start('order', '', 'merge="true"')}${call('ship', 'ship')}${END}${flows('start -> ship', 'ship -> end')}`,
    },
  });
}

export async function connect(url: string): Promise<pg.Client> {
  const client = new pg.Client(url);
  client.on('error', () => {});
  await client.connect();
  return client;
}

export function send(client: pg.Client, channel: string, body: unknown, key: string | null = null) {
  return client.query('SELECT sutra_send($1, $2, $3) AS id', [channel, JSON.stringify(body), key]);
}

export function grant(url: string, kind: string, ...channels: string[]) {
  return sql(url, ...channels.map((channel) => `SELECT sutra_grant(current_user, '${kind}', '${channel}')`));
}

export async function count(url: string, from: string): Promise<number> {
  return Number((await sql(url, `SELECT count(*) FROM ${from}`))[0].count);
}

export function taken(url: string, table = 'send_queue') {
  return eventually(async () => (await count(url, table)) === 0, 'the send queue is empty');
}
