/**
 * The variables of instances, each as a row. An ended root keeps its last values; an ended call or sub-process keeps none.
 * Sensitive variables and those that hold their values are left out before any filter sees them.
 */
import { createHash } from 'node:crypto';
import { TYPE_TAG } from '../../../../../definitions/data/values/java-object.ts';
import { ownProperty, type Value } from '../../../../../definitions/data/values/value.ts';
import type { FoundInstance } from '../../../../../engine/store/camunda/search.ts';
import { activityInstanceIdOf } from '../active-elements.ts';
import { insideInstances, type Reader } from './listing.ts';

export interface FoundVariable extends FoundInstance {
  readonly name: string;
  readonly value: Value;
  /** The Camunda 7 type that a client gave the variable, as a type note (see v7/typed-values.ts). */
  readonly note: Value | undefined;
  /** For the process's own scope this is the instance's id. An inner scope adds a colon and 16 hex digits. */
  readonly scopeId: string;
  readonly activityInstanceId: string;
}

type Place = Pick<FoundInstance, 'instanceId' | 'callId'>;

export function idOfScope({ instanceId, callId }: Place, scopeId: number): string {
  return scopeId === callId ? instanceId : innerId(instanceId, String(scopeId));
}

export function idOfVariable({ instanceId }: Place, scopeId: number, name: string): string {
  return innerId(instanceId, `${scopeId} ${name}`);
}

function innerId(instanceId: string, text: string): string {
  return `${instanceId}:${createHash('sha256').update(text).digest('hex').slice(0, 16)}`;
}

export const variables = insideInstances(variablesOf);

export async function variablesOf(
  instance: FoundInstance,
  reader: Reader,
): Promise<readonly FoundVariable[]> {
  const { instanceId } = instance;
  const reading = await reader.read(instanceId);
  if (reading === undefined) return [];
  const { ownerOf } = reading.active();
  const scopes = [{ id: instance.callId, variables: reading.variables }, ...reading.scopes];
  return scopes
    .flatMap(({ id, variables: own }) => {
      const place = {
        ...instance,
        scopeId: idOfScope(instance, id),
        activityInstanceId: activityInstanceIdOf(instanceId, ownerOf(id)),
      };
      const shown = own ?? {};
      return Object.entries(shown)
        .filter(([name]) => !name.endsWith(TYPE_TAG))
        .map(([name, value]) => ({
          name,
          value,
          note: ownProperty(shown, name + TYPE_TAG),
          ...place,
          id: idOfVariable(instance, id, name),
        }));
    })
    .sort((one, other) => (one.id < other.id ? -1 : 1));
}
