/** Bar charts. They are plain elements, so they take the theme's colours and any width. */
import { formatCount, formatDuration, sum } from './format.ts';
import type { Tone } from './layout.tsx';

export interface Series {
  label: string;
  tone: Tone;
  values: readonly number[];
  /** This figure stands for the whole period. Default: the sum of the values. */
  total?: string;
}

export function Legend({ items }: { items: readonly { label: string; tone: Tone }[] }) {
  return (
    <div class="row legend">
      {items.map(({ label, tone }) => (
        <span class={tone}>{label}</span>
      ))}
    </div>
  );
}

function percent(value: number, of: number): string {
  return `${(100 * value) / Math.max(of, 1)}%`;
}

/** Rounds the highest value up to 2, 4, 6, 8 or 10 times a power of ten, for the top of an axis. */
function axisTop(highest: number): number {
  const step = 2 * 10 ** Math.max(0, Math.ceil(Math.log10(Math.max(highest, 1))) - 1);
  return Math.max(1, Math.ceil(highest / step)) * step;
}

export function TimeChart({
  series,
  from,
  intervalMs,
  unit,
}: {
  series: readonly Series[];
  from: string;
  intervalMs: number;
  /** Without a unit, the values are counts. */
  unit?: string;
}) {
  const top = axisTop(Math.max(...series.flatMap(({ values }) => values)));
  const slots = series[0]?.values.map((_, slot) => slot) ?? [];
  const day = slots.length * intervalMs >= 86_400_000 ? ({ month: 'short', day: 'numeric' } as const) : {};
  const times = new Intl.DateTimeFormat(undefined, { ...day, hour: 'numeric', minute: '2-digit' });
  const clock = (slot: number): string => times.format(Date.parse(from) + slot * intervalMs);
  const shown = (value: number): string =>
    unit === undefined ? formatCount(value) : `${Number(value.toFixed(1))} ${unit}`;
  const totals = series.map(({ label, tone, values, total = formatCount(sum(values)) }) => ({
    tone,
    label: `${total} ${label}`,
  }));
  const tip = (slot: number): string =>
    `${clock(slot)}: ${series.map(({ label, values }) => `${shown(values[slot] ?? 0)} ${label}`).join(', ')}`;
  return (
    <div class="stack boxed">
      <div class="row spread">
        <Legend items={totals} />
        <small class="muted">per {formatDuration(intervalMs)}</small>
      </div>
      <div class="chart" role="img" aria-label={totals.map(({ label }) => label).join(', ')}>
        <div class="chart-y">
          {[top, top / 2, 0].map((tick) => (
            <span>{shown(tick)}</span>
          ))}
        </div>
        <div class="chart-bars">
          {slots.map((slot) => (
            <div title={tip(slot)}>
              {series.map(({ tone, values }) => (
                <i class={tone} style={{ height: percent(values[slot] ?? 0, top) }} />
              ))}
            </div>
          ))}
        </div>
        <div class="chart-x">
          {[0, slots.length / 2, slots.length].map((slot) => (
            <span>{clock(slot)}</span>
          ))}
        </div>
      </div>
    </div>
  );
}

export function Sparkline({ values }: { values: readonly number[] }) {
  const top = Math.max(...values);
  return (
    <span class="sparkline" aria-hidden="true">
      {values.map((value) => (
        <i class="good" style={{ height: percent(value, top) }} />
      ))}
    </span>
  );
}

/** One horizontal bar of several parts. `of` is the value of the full width. */
export function Meter({ parts, of }: { parts: readonly (readonly [Tone, number])[]; of: number }) {
  return (
    <span class="meter" aria-hidden="true">
      {parts.map(([tone, value]) => value > 0 && <i class={tone} style={{ width: percent(value, of) }} />)}
    </span>
  );
}
