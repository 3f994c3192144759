/** The dialog that reveals an instance's hidden variables and errors. Only its own state holds them, so closing it drops them. */
import { useState } from 'preact/hooks';
import { hidesAnything } from '../../../base/operate/hidden-words.ts';
import { path, post } from '../../api/client.ts';
import type { NameOf } from '../../api/models.ts';
import type { InstanceDetail, RevealedInstance, Variables } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { CommandForm, DialogButton } from '../../components/action.tsx';
import { Field } from '../../components/fields.tsx';
import { Notice } from '../../components/layout.tsx';
import { Json } from '../../components/values.tsx';
import { processIn } from './processes.ts';

interface RevealProps {
  instance: InstanceDetail;
  nameOf: NameOf;
}

export function Reveal(props: RevealProps) {
  const { instance } = props;
  // An instance with secrets may hide an error even if it hides no variable.
  const hasSecrets = instance.hiddenBy !== undefined || hidesAnything(instance);
  if (!useCan('reveal') || !hasSecrets) return null;
  return (
    <DialogButton label="Reveal" title="Reveal the hidden values">
      {(close) => <RevealForm {...props} onClose={close} />}
    </DialogButton>
  );
}

function RevealForm({ onClose, ...props }: RevealProps & { onClose: () => void }) {
  const [revealed, setRevealed] = useState<RevealedInstance>();
  const partsAfter = revealed?.parts.next ?? undefined;
  if (revealed !== undefined && partsAfter === undefined)
    return (
      <div class="stack">
        <Revealed {...props} revealed={revealed} />
        <div class="row end">
          <button type="button" onClick={onClose}>
            Close
          </button>
        </div>
      </div>
    );
  return (
    <CommandForm
      submit={revealed === undefined ? 'Reveal' : 'Reveal the next iterations'}
      staysOpen
      onClose={onClose}
      run={async ({ reason }) => {
        const url = path`/sutra/instances/${props.instance.id}/reveal`;
        setRevealed(await post<RevealedInstance>(url, { reason, partsAfter }));
        return 'The audit log has recorded this.';
      }}
    >
      <Field
        label="Reason"
        name="reason"
        isRequired
        hint="The audit log keeps it permanently, with your name. Write no personal data or secret."
      />
      {revealed && <Revealed {...props} revealed={revealed} />}
    </CommandForm>
  );
}

function Revealed({ instance, nameOf, revealed }: RevealProps & { revealed: RevealedInstance }) {
  const { failure, lastErrors, variables, scopes } = revealed;
  return (
    <>
      {failure && (
        <Notice tone="bad">
          <p>{failure.hiddenMessage ?? failure.message}</p>
          <code>{failure.code}</code>
        </Notice>
      )}
      {lastErrors.map(({ kind, id, channel, message, details }) => (
        <Notice key={id} tone="warn">
          <strong>
            The last error of a {kind} on {channel}
          </strong>
          <p>{message}</p>
          {details !== null && <pre>{details}</pre>}
        </Notice>
      ))}
      <Values title="Variables" variables={variables} />
      {scopes.map(({ id, elementId, parentId, index, variables: own }) => (
        <Values
          key={id}
          title={`In ${nameOf(elementId, processIn(instance, parentId))}${index === null ? '' : `, iteration ${index + 1}`}`}
          variables={own}
        />
      ))}
    </>
  );
}

function Values({ title, variables }: { title: string; variables: Variables }) {
  const entries = Object.entries(variables);
  if (entries.length === 0) return null;
  return (
    <div>
      <h3>{title}</h3>
      <ul class="items variables">
        {entries.map(([name, value]) => (
          <li key={name}>
            <strong>{name}</strong>
            <Json value={value} />
          </li>
        ))}
      </ul>
    </div>
  );
}
