/** Runs `sutra simulate` on each package that its arguments name. They share this process, and so one embedded database. */
import { simulateCommand } from '../../../cli/simulate-command.ts';

for (const dir of process.argv.slice(2)) {
  console.log(dir);
  await simulateCommand().parseAsync([dir], { from: 'user' });
}
