/** A worker's process that something else keeps alive. */
import { stopOnSignals } from '../../worker/index.ts';

setInterval(() => {}, 1_000);
stopOnSignals({ stop: async () => void process.stdout.write('stopped\n') }, { exit: true });
process.stdout.write('ready\n');
