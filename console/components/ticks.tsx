/** Lets an operator tick rows of a list, so that an operation changes only those. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { Query } from '../api/client.ts';
import { useCan } from '../api/session.ts';
import { shortId } from './format.ts';

export interface Ticks {
  /** The list's filter, narrowed to the ticked rows if there are any. */
  readonly filter: Query;
  readonly boxOf: (id: string) => ComponentChildren;
}

/** The ticks outlast a change of the filter. Dropping them then would widen an operation to rows that nobody chose. */
export function useTicks(filter: Query): Ticks {
  const [ids, setIds] = useState<readonly string[]>([]);
  const canChange = useCan('instances:write');
  const toggle = (id: string): void =>
    setIds((before) => (before.includes(id) ? before.filter((each) => each !== id) : [...before, id]));
  return {
    filter: ids.length === 0 ? filter : { ...filter, ids: ids.join(',') },
    boxOf: (id) =>
      canChange && (
        <input
          type="checkbox"
          aria-label={`Tick ${shortId(id)}`}
          checked={ids.includes(id)}
          onChange={() => toggle(id)}
        />
      ),
  };
}
