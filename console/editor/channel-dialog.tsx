/** Adds a channel to the package, and chooses it in the field that asked for it. */
import { useState } from 'preact/hooks';
import { callEditor } from '../api/editor.ts';
import { CommandForm, Dialog } from '../components/action.tsx';
import { Field, Select, type FormValues } from '../components/fields.tsx';
import type { ChannelRequest } from './panel/panel-host.ts';
import type { Session } from './session.ts';

const KINDS = {
  pull: 'Pull: workers fetch its tasks',
  'http-in': 'HTTP: others post messages to the engine',
  'http-out': 'HTTP: the engine posts to a URL',
};

export function ChannelDialog({ session }: { session: Session }) {
  const request = session.channelRequest;
  if (request === null) return null;
  const close = (): void => session.askForChannel(null);
  const add = async ({ name = '', ...values }: FormValues): Promise<string> => {
    const channel = { name: name.trim(), ...values };
    const { path } = await callEditor<{ path: string }>('add-channel', {
      package: session.address.package,
      channel,
    });
    request.onAdded(channel.name);
    return `The channel is in ${path}.`;
  };
  return (
    <Dialog title="New channel" onClose={close}>
      <CommandForm submit="Add" run={add} onClose={close}>
        <ChannelFields kinds={request.kinds} />
      </CommandForm>
    </Dialog>
  );
}

function ChannelFields({ kinds }: Pick<ChannelRequest, 'kinds'>) {
  const [kind, setKind] = useState<string | undefined>(kinds[0]);
  return (
    <>
      <Field label="Name" name="name" hint="Without spaces, such as send-mail." isRequired />
      <Select
        label="Transport"
        name="kind"
        options={kinds.map((each) => [each, KINDS[each]])}
        onChange={setKind}
      />
      {kind === 'http-out' && <Field label="URL" name="url" isRequired />}
    </>
  );
}
