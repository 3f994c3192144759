/**
 * The four laws of secrets. Each plan is run three times: with two sets of secrets, and with the first set but no declarations.
 *
 * Secrecy: readers cannot tell the first two runs apart.
 * Transparency: the declarations change no request, reply, key or end.
 * Precision: readers get all that no secret has reached, and all that its author shows.
 * No cost: the run without declarations has no marks.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Plan } from './plan.ts';
import { Run } from './run.ts';
import { INPUTS, SECRET } from './terms.ts';

export interface Breach {
  readonly law: 'secrecy' | 'transparency' | 'precision' | 'no cost';
  readonly detail: string;
}

export async function breachesOf(plan: Plan, play: (run: Run) => void | Promise<void>): Promise<Breach[]> {
  const runs = [
    new Run(plan, INPUTS[0], true),
    new Run(plan, INPUTS[1], true),
    new Run(plan, INPUTS[0], false),
  ];
  for (const run of runs) await play(run);
  const [first, second, plain] = runs;
  const details = {
    secrecy: difference(first.readings, second.readings),
    transparency: difference(first.conduct, plain.conduct),
    precision: hiddenVariable(first, plain) ?? hiddenPart(first),
    'no cost': plain.marked.size === 0 ? null : `marks in ${[...plain.marked].join(', ')}`,
  };
  return Object.entries(details).flatMap(([law, detail]) => (detail === null ? [] : [{ law, detail }]));
}

function difference(one: readonly unknown[], other: readonly unknown[]): string | null {
  for (let index = 0; index < Math.max(one.length, other.length); index += 1) {
    const [a, b] = [one, other].map((list) => JSON.stringify(list[index] ?? null));
    if (a === b) continue;
    let at = 0;
    while (a[at] === b[at]) at += 1;
    const around = (json: string): string => json.slice(Math.max(0, at - 200), at + 100);
    return `${a.slice(0, 70)}\n  one:   ${around(a)}\n  other: ${around(b)}`;
  }
  return null;
}

function hiddenVariable(run: Run, plain: Run): string | null {
  for (const { feel, level } of run.plan.terms) {
    const [shown, real] = [run, plain].map(({ variables }) =>
      feel.split('.').reduce((value, key) => value?.[key], variables),
    );
    // A declared variable is null until its step has run.
    if (level < SECRET && !isDeepStrictEqual(shown ?? null, real ?? null))
      return `${feel} is ${JSON.stringify(real)}, and readers get ${JSON.stringify(shown)}`;
  }
  return null;
}

function hiddenPart({ cleanParts, readings }: Run): string | null {
  const shown = JSON.stringify(readings);
  const missing = cleanParts.find(
    ([, part]) => !shown.includes(typeof part === 'string' ? part : JSON.stringify(part)),
  );
  return missing === undefined ? null : `no reader gets this of ${missing[0]}: ${JSON.stringify(missing[1])}`;
}

export function breachText(plan: Plan, index: number, breaches: readonly Breach[]): string {
  const { flows, openings, channels, migratesAt, calls } = plan;
  const described = JSON.stringify({ flows, openings, channels, migratesAt, calls: [...calls] });
  return [`plan ${index}`, ...breaches.map(({ law, detail }) => `${law}: ${detail}`), described].join('\n');
}
