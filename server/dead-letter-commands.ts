/** A person's two decisions about a dead letter. */
import { EngineError } from '../base/engine-error.ts';
import type { AddJob, DeadLetters } from '../engine/intake/dead-letters.ts';
import { deleteDeadLetters, resolveDeadLetterIncidents } from '../engine/store/dead-letters.ts';
import type { Database } from '../engine/store/driver/database.ts';
import type { Log, Meter } from '../engine/telemetry/observe.ts';
import type { DeadLetterCommands } from './api/services.ts';

export interface DeadLetterCommandOptions {
  readonly database: Database;
  readonly letters: Pick<DeadLetters, 'replay'>;
  readonly addJob: AddJob;
  readonly meter: Meter;
  readonly log: Log;
}

export function deadLetterCommands({
  database,
  letters,
  addJob,
  meter,
  log,
}: DeadLetterCommandOptions): DeadLetterCommands {
  return {
    replay: async (deadLetterId, correction, actor) => {
      const replayed = await letters.replay(deadLetterId, correction, actor, addJob);
      log.info('dead-letter.replayed', { deadLetterId, ...replayed, isCorrected: correction !== null });
      return replayed;
    },
    discard: async (deadLetterId) => {
      const [discarded] = await database.transaction(async (runner) => {
        const gone = await deleteDeadLetters(runner, [deadLetterId]);
        if (gone.length > 0) await resolveDeadLetterIncidents(runner, [deadLetterId]);
        return gone;
      });
      if (discarded === undefined) {
        throw new EngineError('SUTRA.DEAD_LETTER.NOT_FOUND', `there is no dead letter ${deadLetterId}`, {
          attributes: { deadLetterId },
        });
      }
      meter.add('sutra_dead_letters_discarded_total', 1, { kind: discarded.kind });
      log.info('dead-letter.discarded', { deadLetterId, kind: discarded.kind });
    },
  };
}
