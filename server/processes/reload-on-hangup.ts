/** SIGHUP reads the ceilings again. */
import { isatty } from 'node:tty';
import type { LiveSettings } from '../../config/ceilings.ts';
import type { LoadedSettings } from '../../config/load.ts';
import { createLog } from '../../engine/telemetry/log.ts';

export function reloadOnHangup(live: LiveSettings, load: () => LoadedSettings): void {
  const log = createLog();
  const terminals = [1, 2].filter((descriptor) => isatty(descriptor));
  const listener = (): void => {
    // A terminal that is closed sends the same signal. It then ends the process, as it does without a listener.
    if (!terminals.every((descriptor) => isatty(descriptor))) {
      process.off('SIGHUP', listener).kill(process.pid, 'SIGHUP');
      return;
    }
    const { errors, changed, needRestart } = live.reload(load);
    const values = Object.fromEntries(changed.map(({ key, value }) => [key, value]));
    if (errors.length > 0) log.error('ceilings.not-reloaded', { errors });
    else log[needRestart.length > 0 ? 'warn' : 'info']('ceilings.reloaded', { changed: values, needRestart });
  };
  process.on('SIGHUP', listener);
}
