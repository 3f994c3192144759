/**
 * A thread that runs the built `sutra` command again and again, one command line at a time. Only the entry is loaded anew for each.
 * A command ends as its process would: when nothing is left to do, or by `process.exit`, which ends the thread.
 */
import { fileURLToPath } from 'node:url';
import { parentPort } from 'node:worker_threads';

const ENTRY = new URL('../../dist/bin/sutra.js', import.meta.url);
/** Node exits with this code if a program awaits something that can no longer happen. */
const UNSETTLED_AWAIT = 13;

let output = { stdout: '', stderr: '' };
let commandCount = 0;
let hasReturned = false;

for (const name of ['stdout', 'stderr'] as const) {
  process[name].write = (text, written) => {
    output[name] += String(text);
    if (typeof written === 'function') written();
    return true;
  };
}

parentPort.on('message', ({ args, env }) => {
  for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name);
  Object.assign(process.env, env);
  process.argv = [process.execPath, fileURLToPath(ENTRY), ...args];
  process.exitCode = 0;
  output = { stdout: '', stderr: '' };
  commandCount += 1;
  hasReturned = false;
  parentPort.unref();
  void import(`${ENTRY.href}?${commandCount}`).then(() => (hasReturned = true));
});

process.on('uncaughtException', (error) => {
  output.stderr += `${error.stack}\n`;
  process.exit(1);
});
process.on('beforeExit', (code) => {
  if (!hasReturned) process.exit(UNSETTLED_AWAIT);
  parentPort.ref();
  parentPort.postMessage({ result: { code, ...output }, hasExited: false });
});
process.on('exit', (code) => parentPort.postMessage({ result: { code, ...output }, hasExited: true }));
