/** These buttons lead from a user task to its form, and from a channel to the schema of what arrives on it. */
import type { Field } from '../fields/section.ts';
import type { PanelHost, SchemaRequest } from './panel-host.ts';

interface ButtonProps {
  field: Field;
  host: PanelHost;
}

export function FormButtons({ field: { value, set }, host }: ButtonProps) {
  return (
    <>
      {value !== '' && <Opener host={host} label="Edit form" request={{ kind: 'form', id: value }} />}
      <Opener host={host} label="New form" request={{ kind: 'new-form', onAdded: set }} />
    </>
  );
}

export function ChannelSchema({ field: { offers, value }, host }: ButtonProps) {
  const isCalled = offers === 'called';
  const channel = host.check?.channels.find(({ name }) => value === (isCalled ? `channel:${name}` : name));
  if (channel === undefined || (isCalled && channel.transport !== 'pull')) return null;
  const { schema } = channel;
  return (
    <div class="panel-schema">
      <small class="muted">
        {schema === null ? `${isCalled ? 'Results' : 'Messages'} are not checked.` : `Schema: ${schema}`}
      </small>
      {schema !== null && (
        <Opener host={host} label="Edit fields" request={{ kind: 'message', id: schema }} />
      )}
      <Opener host={host} label="Choose schema" request={{ kind: 'channel', channel }} />
    </div>
  );
}

function Opener({ host, label, request }: { host: PanelHost; label: string; request: SchemaRequest }) {
  return (
    <button type="button" onClick={() => host.askForSchema(request)}>
      {label}
    </button>
  );
}
