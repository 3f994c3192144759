/** Returns the CPU time that this process has used. Unlike the clock, it does not grow while other programs have the processor. */
export function cpuTimeMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
