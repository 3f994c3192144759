/**
 * Clears what earlier trials have left, before the next one starts.
 *
 * The engine cannot tell a trial from another start, so the browser remembers its own. Any other instance is cancelled only after
 * the author has agreed.
 */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { get, withQuery } from '../api/client.ts';
import { callEditor } from '../api/editor.ts';
import type { Instance, Owned } from '../api/responses.ts';
import { Dialog } from '../components/action.tsx';
import { formatCount, plural, shortId } from '../components/format.ts';
import { Time } from '../components/values.tsx';

const TRIALS = 'sutra.trials';
const MAX_REMEMBERED = 100;
const MAX_SHOWN = 8;

interface SentTrial {
  readonly id: string;
  readonly sentAt: number;
}

type Choice = 'cancel' | 'keep' | 'close';

interface Question {
  readonly instances: readonly Instance[];
  readonly answer: (choice: Choice) => void;
}

export interface FreshStart {
  readonly isOn: boolean;
  /** The switch, and the question while it is open. */
  readonly view: ComponentChildren;
  /** Rejects if the author closes the question. */
  clear(owner: Owned, deploymentId: string): Promise<void>;
}

export function rememberTrial(trial: SentTrial): void {
  localStorage.setItem(TRIALS, JSON.stringify([...rememberedTrials(), trial].slice(-MAX_REMEMBERED)));
}

function rememberedTrials(): readonly SentTrial[] {
  return JSON.parse(localStorage.getItem(TRIALS) ?? '[]') as SentTrial[];
}

/** The answer to a duplicate names an older instance, which the trial did not start. */
function withoutTrials(instances: readonly Instance[]): readonly Instance[] {
  const trials = rememberedTrials();
  return instances.filter(
    ({ id, createdAt }) => !trials.some((trial) => trial.id === id && Date.parse(createdAt) >= trial.sentAt),
  );
}

export function useFreshStart(packageName: string): FreshStart {
  const key = `sutra.fresh-start.${packageName}`;
  const [isOn, setOn] = useState(sessionStorage.getItem(key) !== 'false');
  const [question, ask] = useState<Question | null>(null);
  const turn = (isWanted: boolean): void => {
    sessionStorage.setItem(key, String(isWanted));
    setOn(isWanted);
  };
  const clear = async (owner: Owned, deploymentId: string): Promise<void> => {
    const unfinished = await listUnfinished(owner);
    const instances = withoutTrials(unfinished);
    if (instances.length > 0) {
      const choice = await new Promise<Choice>((answer) => ask({ instances, answer }));
      ask(null);
      if (choice === 'close') throw new Error('Nothing was sent or cancelled.');
      if (choice === 'keep') return turn(false);
    }
    await callEditor('clear-trials', { deploymentId, instanceIds: unfinished.map(({ id }) => id) });
  };
  const view = (
    <div class="card boxed">
      <label class="row strong">
        <input type="checkbox" checked={isOn} onChange={({ currentTarget }) => turn(currentTarget.checked)} />
        Start afresh
      </label>
      <small class="muted">
        This cancels your earlier trials, and asks before it cancels any other instance. The package forgets
        its messages, also the buffered ones, so you can send the same one again.
      </small>
      {question && <CancelQuestion {...question} />}
    </div>
  );
  return { isOn, view, clear };
}

function CancelQuestion({ instances, answer }: Question) {
  return (
    <Dialog
      title={`Cancel ${plural(instances.length, 'unfinished instance')}?`}
      onClose={() => answer('close')}
    >
      <div class="stack">
        <p>
          The package has work that may not come from your trials. A cancelled instance cannot be resumed.
        </p>
        <ul>
          {instances.slice(0, MAX_SHOWN).map(({ id, processId, businessKey, createdAt }) => (
            <li key={id}>
              <strong>{processId}</strong> <code>{businessKey ?? shortId(id)}</code>, started{' '}
              <Time at={createdAt} />
            </li>
          ))}
          {instances.length > MAX_SHOWN && <li>and {formatCount(instances.length - MAX_SHOWN)} more</li>}
        </ul>
        <div class="row end">
          <button type="button" onClick={() => answer('keep')}>
            Keep all and start
          </button>
          <button type="button" class="danger" onClick={() => answer('cancel')}>
            Cancel all and start
          </button>
        </div>
      </div>
    </Dialog>
  );
}

async function listUnfinished({ tenant, module }: Owned): Promise<readonly Instance[]> {
  // An instance that fails meanwhile is in both lists.
  const byId = new Map<string, Instance>();
  for (const status of ['running', 'failed']) {
    let cursor: string | undefined;
    do {
      const page = await get<{ instances: readonly Instance[]; nextCursor: string | null }>(
        withQuery('/sutra/instances', { tenant, module, status, cursor }),
      );
      for (const instance of page.instances) byId.set(instance.id, instance);
      cursor = page.nextCursor ?? undefined;
    } while (cursor !== undefined);
  }
  return [...byId.values()];
}
