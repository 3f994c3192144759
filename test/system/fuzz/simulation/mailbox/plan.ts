/** Random flows that wait for messages and timers between their calls, and the packages that have them. */
import type { Random } from '../../random.ts';

export const CHANNELS = ['a', 'b', 'c'];

export interface Entry {
  readonly channel: string;
  readonly queue?: boolean;
}

export interface Stop {
  readonly id: string;
  /** A worker has a step before the wait. */
  readonly hasCall: boolean;
  readonly entries: readonly Entry[];
  /** The wait's timer is due so many minutes after the story has begun. */
  readonly dueMinute: number | null;
  /** With more than one, the call and the wait are in a loop. */
  readonly rounds: number;
  /** While the wait is open, handlers take the messages of these channels. Each has a call. */
  readonly handlers: readonly string[];
}

export interface Plan {
  readonly stops: readonly Stop[];
  readonly isBuffered: boolean;
}

export function randomPlan(random: Random): Plan {
  const isBuffered = random.chance(0.4);
  const stopCount = random.between(1, 3);
  const stops = Array.from({ length: stopCount }, (_, index): Stop => {
    const rounds = random.chance(0.4) ? random.between(2, 4) : 1;
    const own = CHANNELS.filter(() => random.chance(0.5));
    const channels = own.length === 0 ? [random.pick(CHANNELS)] : own;
    const choices =
      isBuffered && (rounds > 1 || stopCount > 1)
        ? [true, true, false]
        : [true, false, undefined, undefined, undefined];
    const hasHandlers = rounds === 1 && random.chance(0.4);
    return {
      id: `stop${index}`,
      hasCall: random.chance(0.7),
      entries: channels.map((channel) => ({ channel, queue: random.pick(choices) })),
      dueMinute: random.chance(0.7) ? index + random.between(1, 2) : null,
      rounds,
      handlers: CHANNELS.filter((channel) => hasHandlers && !channels.includes(channel)),
    };
  });
  return { stops, isBuffered };
}

const keyed = (channel: string, variable: string) => ({
  channel,
  variable,
  alias: { ref: `=${variable}.ref` },
});

function stepsOf({ id, hasCall, entries, dueMinute, rounds, handlers }: Stop): unknown[] {
  const timers =
    dueMinute === null
      ? []
      : [{ id: `${id}-timer`, timer: { at: `=date and time(opened.at) + @"PT${dueMinute}M"` } }];
  const messages = entries.map(({ channel, queue }) => ({
    id: `${id}-${channel}`,
    ...keyed(channel, 'got'),
    queue,
  }));
  const [{ channel, ...only }] = messages;
  const wait =
    messages.length + timers.length === 1
      ? { wait: channel, ...only }
      : { id, wait: [...messages, ...timers] };
  const handlerOf = (name: string) => ({
    ...keyed(name, `for_${name}`),
    continue: true,
    steps: [{ id: `${id}-handle-${name}`, call: 'work', input: 'none' }],
  });
  const steps = [
    ...(hasCall ? [{ id: `${id}-call`, call: 'work', input: 'none' }] : []),
    handlers.length === 0 ? wait : { id: `${id}-block`, try: [wait], 'on-message': handlers.map(handlerOf) },
  ];
  if (rounds === 1) return steps;
  return [
    { id: `${id}-begin`, set: { round: 0 } },
    {
      id: `${id}-loop`,
      repeat: { while: `=round < ${rounds}` },
      steps: [...steps, { id: `${id}-count`, set: { round: '=round + 1' } }],
    },
  ];
}

export function packageOf({ stops, isBuffered }: Plan, module: string): Record<string, string> {
  const used = CHANNELS.filter((name) => channelsOf(stops).includes(name));
  const inbound = (name: string) => ({
    name,
    transport: 'http',
    bind: `POST /${module}/${name}`,
    'ack-mode': 'on-persist',
  });
  const channels = [
    inbound('open'),
    ...used.map((name) => ({ ...inbound(name), ...(isBuffered && { buffer: 'P1D' }) })),
    { name: 'work', transport: 'pull', task: { effect: 'harmless' } },
  ];
  const start = {
    start: 'open',
    variable: 'opened',
    alias: { ref: { expression: '=opened.ref', unique: true } },
  };
  return {
    'package.yaml': `labels: { tenant: default, module: ${module}, version: '1' }`,
    'channels.yaml': JSON.stringify({ channels }),
    'flows/story.yaml': JSON.stringify({ steps: [start, ...stops.flatMap(stepsOf)] }, null, 1),
  };
}

export function channelsOf(stops: readonly Stop[]): string[] {
  return stops.flatMap(({ entries, handlers }) => [...entries.map(({ channel }) => channel), ...handlers]);
}
