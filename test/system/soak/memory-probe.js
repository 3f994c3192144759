/** Loaded into a replica: on SIGUSR2 it collects all garbage, and writes its memory to standard error. */
let count = 0;
process.on('SIGUSR2', () => {
  globalThis.gc();
  const { heapUsed, external, rss } = process.memoryUsage();
  count += 1;
  process.stderr.write(`memory ${count} ${heapUsed + external} ${rss}\n`);
});
