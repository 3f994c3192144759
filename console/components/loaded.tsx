/** Shows data from the engine in each of its states: loading, failed, out of date, or loaded. */
import type { ComponentChildren } from 'preact';
import { capitalized } from '../../base/quote-text.ts';
import { ApiError } from '../api/client.ts';
import type { Resource } from '../api/use-api.ts';
import { Notice } from './layout.tsx';

export function Loaded<Data>({
  of,
  children,
}: {
  of: Resource<Data>;
  children: (data: Data) => ComponentChildren;
}) {
  const { data, error } = of;
  if (data === undefined && error === undefined)
    return <div class="loading" role="status" aria-label="Loading" />;
  return (
    <>
      {error && <Problem error={error} note={data === undefined ? '' : 'What you see may be out of date.'} />}
      {data !== undefined && children(data)}
    </>
  );
}

/** The attributes in which a refusal lists its reasons. */
const REASON_LISTS = ['reasons', 'findings', 'fields', 'violations'];

interface Reason {
  message?: string;
  field?: string;
  elementId?: string;
  place?: { file?: string };
}

export function Problem({ error, note = '' }: { error: Error; note?: string }) {
  const { code = null, attributes = {} } = error instanceof ApiError ? error : {};
  const reasons = (REASON_LISTS.map((name) => attributes[name]).find(Array.isArray) ?? []) as Reason[];
  return (
    <Notice tone="bad">
      <p>
        {capitalized(error.message)} {note}
      </p>
      {reasons.length > 0 && (
        <ul>
          {reasons.map(({ message, field, elementId, place }) => (
            <li>{[field ?? place?.file ?? elementId, message].filter(Boolean).join(': ')}</li>
          ))}
        </ul>
      )}
      {code !== null && <code>{code}</code>}
    </Notice>
  );
}
