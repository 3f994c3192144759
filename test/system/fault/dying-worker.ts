/** A worker that dies of its task until a given attempt. Arguments: the engine's URL, the transport, the channel, and that attempt. */
import { Worker } from '../../../worker/index.ts';

const [baseUrl, transport, channel, luckyAttempt] = process.argv.slice(2);

function work({ attempts }) {
  if (attempts < Number(luckyAttempt)) process.kill(process.pid, 'SIGKILL');
  return { attempts };
}

await new Worker({ baseUrl, transport, channels: { [channel]: work }, lockDuration: 'PT1S' }).start();
