/** Gives the channels of a compiled package the values of one replica's environment. */
import type { Finding } from '../../base/engine-error.ts';
import type { PackageIdentity } from '../model/package-model.ts';
import { readChannels } from '../notations/channels/read-channels.ts';
import type { VariableValue } from '../notations/channels/variables.ts';
import { readIdentity } from './identity.ts';
import { CHANNELS_FILE } from './layout.ts';
import type { PackageHead } from './package.ts';

export type ReadVariable = (owner: PackageIdentity, name: string) => VariableValue;

/**
 * A channel whose values are missing or wrong becomes `unresolved`, and `faults` say why. The rest of the package runs.
 * @param read absent in a scenario, whose channels keep their defaults and stand-ins
 */
export function withEnvironment<Model extends PackageHead>(
  model: Model,
  read: ReadVariable | undefined,
): { readonly model: Model; readonly faults: readonly Finding[] } {
  const { identity, files } = model;
  const using = [...model.channels.values()].filter(({ variables }) => variables !== undefined);
  const file = files.find(({ path }) => path === CHANNELS_FILE);
  if (read === undefined || file === undefined || using.length === 0) return { model, faults: [] };
  const rules = { ...readIdentity(files, undefined), readVariable: read.bind(null, identity) };
  const reading = readChannels(file, identity, null, rules);
  const channels = new Map(model.channels);
  for (const channel of using) {
    const { unresolved, ...valued } = reading.channels.get(channel.name) ?? channel;
    channels.set(channel.name, { ...channel, ...(unresolved === undefined ? valued : { unresolved }) });
  }
  const faults = reading.findings.filter(({ severity }) => severity === 'error');
  return { model: Object.freeze({ ...model, channels }), faults };
}
