/** The fields for the filters of a list in `base/operate/list-filters.ts`. Their values are parameters of the page's address. */
import { useState } from 'preact/hooks';
import type { ListFilter, ListFilters } from '../../base/operate/list-filters.ts';
import type { Query } from '../api/client.ts';
import { linkWith, navigate, query } from '../shell/location.ts';
import { Field, Filters, Select } from './fields.tsx';

/** Returns the filters in the page's address as query parameters for the list's route. */
export function filterInAddress(list: ListFilters): Query {
  const given = Object.entries(query()).filter(([name]) => Object.hasOwn(list, name));
  return Object.fromEntries(
    given.map(([name, text]) => [name, list[name]?.type === 'instant' ? instantOf(text) : text]),
  );
}

/** Converts a local time to an instant. An invalid string stays unchanged, so that the engine refuses it and says why. */
export function instantOf(localTime: string | undefined): string | undefined {
  const ms = Date.parse(localTime ?? '');
  return Number.isNaN(ms) ? localTime : new Date(ms).toISOString();
}

interface Props {
  list: ListFilters;
  /** The page has controls of its own for these filters. */
  except: readonly string[];
}

/** A field is hidden until the user asks for more filters, or the address sets it. */
function useFields({ list, except }: Props) {
  const [isAsked, setAsked] = useState(false);
  const rows = Object.entries(list).filter(([name]) => !except.includes(name));
  const shown = rows.filter(([name]) => isAsked || query()[name] !== undefined);
  const content = (
    <>
      {shown.map(([name, row]) => (
        <FilterField key={`${name} ${query()[name] ?? ''}`} name={name} row={row} />
      ))}
      {shown.length < rows.length && (
        <button type="button" class="quiet" onClick={() => setAsked(true)}>
          More filters
        </button>
      )}
    </>
  );
  return { isOpen: shown.length > 0, content };
}

/** Renders a list's remaining filters inside a page's own filter bar. */
export function MoreFilters(props: Props) {
  return useFields(props).content;
}

/** Renders a whole filter bar, for a page that has none of its own. */
export function FilterBar(props: Props) {
  const { isOpen, content } = useFields(props);
  return isOpen ? <Filters>{content}</Filters> : <div class="filters">{content}</div>;
}

function FilterField({ name, row: { type, label } }: { name: string; row: ListFilter }) {
  const given = query()[name];
  if (typeof type === 'string' && type !== 'flag')
    return (
      <Field
        label={label}
        name={name}
        type={type === 'instant' ? 'datetime-local' : 'text'}
        initial={given}
      />
    );
  const words = type === 'flag' ? ['true', 'false'] : type;
  return (
    <Select
      label={label}
      value={given ?? ''}
      options={[['', 'Any'], ...words.map((word) => [word, word] as const)]}
      onChange={(value) => navigate(linkWith({ [name]: value }))}
    />
  );
}
