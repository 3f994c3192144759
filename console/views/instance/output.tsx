/** Shows what the instance's handlers publish, as it arrives. Any other event makes the page read its data again. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { refresh } from '../../api/client.ts';
import type { NameOf } from '../../api/models.ts';
import type { StreamEvent } from '../../api/responses.ts';
import { useEvents } from '../../api/use-events.ts';
import { Card } from '../../components/layout.tsx';

interface AttemptOutput {
  readonly key: string;
  readonly first: StreamEvent;
  readonly text: string;
  readonly hasFailed: boolean;
}

/** The card keeps the end of the latest attempts' output. */
const MAX_ATTEMPTS = 20;
const MAX_CHARACTERS = 10_000;
/** The page reads its data at most this often, however many events come. */
const REFRESH_MS = 250;

export function Output({ instanceId, nameOf }: { instanceId: string; nameOf: NameOf }) {
  const [outputs, setOutputs] = useState<readonly AttemptOutput[]>([]);
  const timer = useRef<number | undefined>(undefined);
  useEffect(() => () => clearTimeout(timer.current), []);
  useEvents(instanceId, (events) => {
    setOutputs((before) => events.reduce(withEvent, before));
    if (events.every(({ type }) => type === 'published')) return;
    timer.current ??= setTimeout(() => {
      timer.current = undefined;
      refresh();
    }, REFRESH_MS);
  });
  if (outputs.length === 0) return null;
  return (
    <Card title="Published output">
      <ul class="items">
        {outputs.map(({ key, first, text, hasFailed }) => (
          <li key={key}>
            <div class="output">
              <strong>{nameOf(first.elementId ?? null)}</strong>{' '}
              <span class="muted">
                attempt {first.attempt}
                {hasFailed && ', ended without a result'}
              </span>
              <p class={hasFailed ? 'muted' : undefined}>{text}</p>
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}

/** Strings are joined, as the tokens of a model are. Any other value gets a line of its own. */
function withEvent(outputs: readonly AttemptOutput[], event: StreamEvent): readonly AttemptOutput[] {
  const { type, taskId, attempt, value } = event;
  const key = [taskId, attempt].join(' ');
  if (type === 'attemptFailed')
    return outputs.map((each) => (each.key === key ? { ...each, hasFailed: true } : each));
  if (type !== 'published') return outputs;
  const own = outputs.find((each) => each.key === key);
  const before = own?.text ?? '';
  const separator = before === '' || before.endsWith('\n') ? '' : '\n';
  const added = typeof value === 'string' ? value : `${separator}${JSON.stringify(value)}\n`;
  const text = (before + added).slice(-MAX_CHARACTERS);
  if (own === undefined)
    return [...outputs, { key, first: event, text, hasFailed: false }].slice(-MAX_ATTEMPTS);
  return outputs.map((each) => (each === own ? { ...own, text } : each));
}
