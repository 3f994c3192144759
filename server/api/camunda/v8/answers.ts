/**
 * Finishes the views of the Camunda 8 API for one caller.
 *
 * A1 A view has long keys, in fields whose names end in `Key`. An answer has short ones in their place.
 * A2 A view has `undefined` in a field without a value. Camunda 8.9 requires null there, and 8.8 forbids it.
 */
import { jsonAnswer, type Answer } from '../../http/answer.ts';
import { isJsonObject } from '../../http/parse-request.ts';
import type { Services } from '../../services.ts';
import type { CamundaCall } from '../shared/camunda-route.ts';
import { keyOf } from './keys.ts';
import { shortKeysOf } from './short-keys.ts';

/** The deployment and the root instance or run to which a view belongs. */
export interface Owner {
  readonly deploymentId: string;
  readonly rootId: string | null;
}

type Asker = Pick<CamundaCall, 'headers'>;
type View = Readonly<Record<string, unknown>>;

/** These fields hold users' data, in which a name means nothing to us. */
const USERS_FIELDS = new Set(['variables', 'customHeaders', 'schema']);

/**
 * Returns the version of Camunda's API whose answers the caller gets. No request says which one it expects. The Python SDK exists
 * only for 8.9, and the JavaScript client is the only one that can refuse such an answer, so by default it gets those of 8.8.
 */
export function versionFor({ settings }: Services, { headers }: Asker): string {
  const isNode = /^(?:node|undici)\b/.test(headers['user-agent'] ?? '');
  return settings.compat.camunda8Version ?? (isNode ? '8.8' : '8.9');
}

/** Finishes the views with at most one statement, unless a short key is taken. */
export async function present(
  services: Services,
  asker: Asker,
  views: readonly (readonly [Owner | null, object])[],
): Promise<readonly View[]> {
  const owners = new Map<string, string | null>();
  for (const [owner, view] of views) {
    if (owner === null) continue;
    finished(view, undefined, (key) => void owners.set(key, owner.rootId));
  }
  const keys = await shortKeysOf(services.database, owners);
  const unset = versionFor(services, asker) === '8.8' ? undefined : null;
  return views.map(([owner, view]) => finished(view, unset, (key) => (owner === null ? key : keys.get(key))));
}

export async function answerOf(
  services: Services,
  asker: Asker,
  owner: Owner | null,
  view: object,
): Promise<Answer> {
  return jsonAnswer(200, (await present(services, asker, [[owner, view]]))[0]);
}

export interface PageFacts {
  readonly totalItems: number;
  readonly hasMoreTotalItems: boolean;
  readonly endCursor: string | undefined;
}

export async function pageAnswer(
  services: Services,
  asker: Asker,
  views: readonly (readonly [Owner, object])[],
  facts: PageFacts,
): Promise<Answer> {
  const [page, ...items] = await present(services, asker, [
    [null, { ...facts, startCursor: undefined }],
    ...views,
  ]);
  return jsonAnswer(200, { items, page });
}

/** Returns the key of an id as answers show it, for the text of an error. */
export async function shownKeyOf(services: Services, owner: Owner, id: string): Promise<string> {
  const [view] = await present(services, { headers: {} }, [[owner, { shownKey: keyOf(id) }]]);
  return String(view?.['shownKey']);
}

function finished(
  view: object,
  unset: null | undefined,
  keyFor: (longKey: string) => string | undefined,
): View {
  const shown = (name: string, value: unknown): unknown => {
    if (value === undefined) return unset;
    if (USERS_FIELDS.has(name)) return value;
    if (Array.isArray(value)) return value.map((item) => shown(name, item));
    if (isJsonObject(value)) return finished(value, unset, keyFor);
    return name.endsWith('Key') && typeof value === 'string' && /^\d{20,}$/.test(value)
      ? keyFor(value)
      : value;
  };
  const fields = Object.entries(view).map(([name, value]) => [name, shown(name, value)] as const);
  return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
}
