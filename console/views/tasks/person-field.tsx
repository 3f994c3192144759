/** An input for a person's name. It offers the known people of a tenant, and asks before its form sends any other name. */
import { useId, useState } from 'preact/hooks';
import { withQuery } from '../../api/client.ts';
import type { People } from '../../api/responses.ts';
import { useName } from '../../api/session.ts';
import { useApi } from '../../api/use-api.ts';
import { Field } from '../../components/fields.tsx';

const MAX_OFFERED = 50;

export function PersonField({ tenant, label, name }: { tenant: string; label: string; name: string }) {
  const listId = useId();
  const isSignedIn = useName() !== null;
  const [typed, setTyped] = useState('');
  const people = useApi<People>(withQuery('/sutra/people', { tenant }), 'never').data?.people;
  const folded = (text: string): string =>
    text
      .normalize('NFKC')
      .toLowerCase()
      .replace(/^[^:]*:/, '');
  const offered = people?.filter((each) => folded(each).includes(folded(typed))) ?? [];
  const similar = offered.find((each) => folded(each) === folded(typed));
  // Without authentication anybody may come, so only a similar name is a reason to ask.
  const isUnknown =
    typed !== '' && people?.includes(typed) === false && (isSignedIn || similar !== undefined);
  return (
    <>
      <Field label={label} name={name} isRequired list={listId} onChange={setTyped} />
      <datalist id={listId}>
        {offered.slice(0, MAX_OFFERED).map((each) => (
          <option key={each} value={each} />
        ))}
      </datalist>
      {isUnknown && (
        <div class="notice warn stack" role="status">
          <p>
            “{typed}” is not known here, so the work may be in nobody’s inbox.{' '}
            {similar === undefined
              ? 'Some people are known only after their first task.'
              : `Did you mean “${similar}”?`}
          </p>
          <label>
            <input key={typed} type="checkbox" required /> Use this name anyway
          </label>
        </div>
      )}
    </>
  );
}
