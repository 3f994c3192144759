/** Each kind of worker, behind the options and the `start` and `stop` of the TypeScript one. The handlers stay in the test. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { Worker } from '../../../worker/index.ts';
import { hasPython } from '../../python/python.ts';
import { PythonWorker } from '../../python/remote-worker.ts';
import { sutraCommand } from '../../support/engine-process.ts';
import { listen } from '../../support/lines.ts';

const typeScript = (_t, { caFile, ...options }) =>
  new Worker({ transport: 'poll', ...options, ...(caFile && { tls: { ca: readFileSync(caFile) } }) });

const python = (_t, { caFile, ...options }) =>
  new PythonWorker({ ...options, env: { SSL_CERT_FILE: caFile } });

function command(t, { baseUrl, channels, concurrency, proxy, caFile, log }) {
  const [[channel, handler]] = Object.entries(channels);
  const answer = async (request, response) => {
    const result = await handler({ body: await json(request) });
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(result));
  };
  let child, closed;
  return {
    async start() {
      const port = await listen(
        t,
        createServer((request, response) => void answer(request, response)),
      );
      const flags = [
        '--url',
        baseUrl,
        '--http',
        `http://127.0.0.1:${port}`,
        '--concurrency',
        String(concurrency),
      ];
      const env = { HTTP_PROXY: proxy, HTTPS_PROXY: proxy, NODE_EXTRA_CA_CERTS: caFile };
      child = spawn(process.execPath, [...sutraCommand, 'work', channel, ...flags], { env });
      closed = once(child, 'close');
      child.stderr.on('data', (text) => log(String(text)));
    },
    async stop() {
      if (!child.killed) child.kill('SIGTERM');
      await closed;
    },
  };
}

export const WORKER_KINDS = [
  ...['poll', 'stream'].flatMap((transport) => [
    { name: `TypeScript by ${transport}`, create: typeScript, transport, isSdk: true },
    ...(hasPython ? [{ name: `Python by ${transport}`, create: python, transport, isSdk: true }] : []),
  ]),
  { name: 'sutra work', create: command, transport: 'poll', isSdk: false },
];
