/**
 * Reveals the variables and errors of an instance that all other routes hide.
 *
 * R1 The audit entry, with the reason, is committed before the handler runs (audit-log.ts, U1). It holds no value.
 * R2 A called instance's id stands for its root, whose snapshot holds it. So the caller's scope must reach the root.
 */
import { isCalledInstanceId } from '../../../engine/core/state/called-instance.ts';
import type { Failure } from '../../../engine/core/state/snapshot.ts';
import { processesOf } from '../../../engine/intake/instance-secrets.ts';
import type { Scope } from '../../../engine/ports/scope.ts';
import type { Database } from '../../../engine/store/driver/database.ts';
import { MAX_PART_ID } from '../../../engine/store/instances/parts.ts';
import { readCalledInstances } from '../../../engine/store/queries/called-instances.ts';
import { readInstance } from '../../../engine/store/queries/instances.ts';
import { isRowInScope } from '../../../engine/store/queries/scope.ts';
import { wholeInstance } from '../../../engine/store/queries/whole-instance.ts';
import { readLastErrors } from '../../../engine/store/tasks/last-errors.ts';
import { jsonAnswer } from '../http/answer.ts';
import { inputsToOmit, snapshotView, type ScopeView } from '../views/instance-view.ts';
import * as about from './concerns.ts';
import { instanceParams } from './path-parameters.ts';
import { nullish, object, text, whole } from './request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, type RestRoute } from './rest-route.ts';
import { instanceNotFound } from './routes/history.ts';
import { withParts } from './routes/instances.ts';

const MAX_REASON_CHARACTERS = 500;

export const revealRoute: RestRoute = defineRoute({
  method: 'POST',
  path: '/sutra/instances/{id}/reveal',
  concerns: about.revealedInstance,
  grant: 'reveal',
  operationId: 'revealInstance',
  tag: 'instances',
  checksScope: true,
  summary:
    "An instance's variables and errors with nothing hidden. The audit log always records it, with the reason.",
  params: instanceParams,
  body: jsonBody(
    'RevealRequest',
    object({
      reason: text(MAX_REASON_CHARACTERS).describe('Why, for the audit log, from which it cannot be erased.'),
      partsAfter: nullish(whole(MAX_PART_ID)).describe(
        '`parts.next` of the answer before: the open parts after this one.',
      ),
    }),
  ),
  answers: { 200: jsonDoc('The real values.', 'RevealedInstance') },
  codes: ['SUTRA.INSTANCE.NOT_FOUND'],
  auditDetail: ({ body }) => ({ reason: body.reason }),
  handle: async ({ params, body, scope }, services) => {
    const { database } = services;
    const instanceId = await rootInScope(database, params.id, scope);
    const row = instanceId === null ? null : await readInstance(database, instanceId);
    if (row === null) throw instanceNotFound(params.id);
    const lastErrors = await readLastErrors(database, row.id);
    const found = await wholeInstance(database, row);
    if (found === null) throw instanceNotFound(params.id);
    const { snapshot, parts } = await withParts(services, found.snapshot, body.partsAfter ?? 0);
    const processOf = await processesOf(services, snapshot);
    const view = snapshotView(snapshot, processOf, { reveals: true, omitted: inputsToOmit(snapshot) });
    return jsonAnswer(200, {
      instanceId: row.id,
      variables: view.variables ?? {},
      scopes: view.scopes.map(revealedScope),
      parts,
      failure: snapshot.failure === null ? null : revealedFailure(snapshot.failure),
      lastErrors,
    });
  },
});

/** Returns the id of the root instance, or null if it is out of scope (R2). */
async function rootInScope(database: Database, id: string, scope: Scope): Promise<string | null> {
  const [called] = isCalledInstanceId(id) ? await readCalledInstances(database, [id]) : [];
  const rootId = called?.instanceId ?? id;
  return scope === null || (await isRowInScope(database, 'instance', rootId, scope)) ? rootId : null;
}

function revealedScope(scope: ScopeView): object {
  const { id, parentId, elementId, index, called, variables, repeatedVariables } = scope;
  return {
    id,
    parentId,
    elementId,
    index,
    called,
    variables,
    ...(repeatedVariables && { repeatedVariables }),
  };
}

function revealedFailure({ code, message, hiddenMessage, elementId }: Failure): object {
  return { code, message, elementId, ...(hiddenMessage !== undefined && { hiddenMessage }) };
}
