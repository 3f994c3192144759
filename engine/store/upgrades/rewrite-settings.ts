/** Keeps the meaning of a stored package's `package.yaml`, channels and further files. */
import { isMap, isSeq } from 'yaml';
import { quoteText } from '../../../base/quote-text.ts';
import type { ChannelDefinition } from '../../../definitions/model/package-model.ts';
import { http, transportKindOf } from '../../../definitions/notations/channels/transports.ts';
import { STORES_FILE } from '../../../definitions/package/data-stores.ts';
import { PACKAGE_FILE } from '../../../definitions/package/identity.ts';
import { CHANNELS_FILE } from '../../../definitions/package/layout.ts';
import type { PackageDraft } from '../../../definitions/package/package.ts';
import { checkSearchable } from '../../../definitions/package/secrets/check-secrets.ts';
import { traceSecrets } from '../../../definitions/package/secrets/with-secrets.ts';
import type { StoredPackage } from './stored-package.ts';

export function removeRefusedEdition(stored: StoredPackage): void {
  if (stored.edition < 5) stored.editYaml(PACKAGE_FILE, (document) => document.delete('edition'));
}

/** Below edition 3, these files were not read. */
export function removeUnreadFiles(stored: StoredPackage): void {
  if (stored.edition >= 3) return;
  for (const { path } of stored.files) {
    if (path !== STORES_FILE && !/^schemas\/.*(?:\.xsd|\/codec-manifest\.yaml)$/i.test(path)) continue;
    stored.remove(path);
    stored.note({ message: 'This file is now read. To leave it unread, remove it.', place: { file: path } });
  }
}

/** Below edition 4, a value that is computed from a secret could be searchable. Without an index, a search reads the instances. */
export async function removeSearchForSecrets(stored: StoredPackage): Promise<void> {
  if (stored.edition >= 4) return;
  const { draft } = await stored.compile();
  const traced = draft && traceSecrets(draft);
  if (draft === null || traced === null) return;
  if (checkSearchable({ files: stored.files, processes: draft.processes }, traced.derivation).length === 0)
    return;
  stored.editYaml(PACKAGE_FILE, (document) => document.delete('searchable'));
  stored.hasLostSearch = true;
}

/** Below edition 6, only a 200 with a body completed a call on a plain HTTP channel. Any other success only acknowledged it. */
export async function keepWaitingForResponses(stored: StoredPackage): Promise<void> {
  const { draft } = stored.edition < 6 ? await stored.compile() : { draft: null };
  if (draft === null) return;
  for (const { name, place } of channelsThatRespondLater(draft)) {
    stored.editYaml(CHANNELS_FILE, (document) => {
      const channels = document.get('channels');
      const entry =
        isSeq(channels) && channels.items.find((each) => isMap(each) && each.get('name') === name);
      if (!isMap(entry)) return false;
      entry.set('response', { statuses: { 200: 'accept', '2xx': 'wait', empty: 'wait' } });
      return true;
    });
    const message = `Every 2xx but 202 now completes a call on ${quoteText(name)}, even without a body. If its service acknowledges in another way, add response: { statuses: { 200: accept, 2xx: wait, empty: wait } }.`;
    stored.note({ message, place });
  }
}

function channelsThatRespondLater({ processes, channels }: PackageDraft): readonly ChannelDefinition[] {
  const nodes = [...processes.values()].flatMap((process) => [...process.nodes.values()]);
  const names = nodes.flatMap((node) =>
    'responseSource' in node && node.responseSource !== null && node.implementation.kind === 'channel'
      ? node.implementation.channel
      : [],
  );
  return [...channels.values()].filter(
    (channel) =>
      transportKindOf(channel) === http && channel.connector === undefined && names.includes(channel.name),
  );
}
