/** An engine with the registered function `count`, which adds one. */
import { loadSettings, startEngine } from '../../../server/index.ts';

const { url } = await startEngine({ ...loadSettings(), registered: { count: ({ n }) => n + 1 } });
process.stdout.write(`ready at ${url}\n`);
