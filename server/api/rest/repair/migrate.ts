/** The route that migrates an instance to another deployment of its module, or previews the migration. */
import { z } from 'zod';
import { MIGRATION_CODES } from '../../../../base/operate/acceptable.ts';
import { MAX_NAME_LENGTH } from '../../../../channels/pull/task-limits.ts';
import { isDeploymentId } from '../../../../engine/store/queries/deployments.ts';
import * as about from '../concerns.ts';
import { jsonSchemaOf } from '../openapi.ts';
import { instanceParams } from '../path-parameters.ts';
import { dryRun, object, reason, refuse, text, variables } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc } from '../rest-route.ts';
import { answerCommand, COMMAND_CODES } from '../routes/instances.ts';

/** This is a guess at the number of elements in a large process. */
const MAX_MAPPED_ELEMENTS = 1_000;

const elementId = text(MAX_NAME_LENGTH);

/** `z.record` would drop the key `__proto__`, which is a legal id of an element. */
const elementMap = variables
  .transform((given, context) => {
    const entries = Object.entries(given);
    if (entries.length > MAX_MAPPED_ELEMENTS) {
      return refuse(context, {
        reason: `has ${entries.length} entries; at most ${MAX_MAPPED_ELEMENTS} are taken`,
      });
    }
    const wrong = entries.find(([, id]) => !elementId.safeParse(id).success);
    if (wrong === undefined) return given as Readonly<Record<string, string>>;
    return refuse(
      context,
      { reason: `must be a string of 1 to ${MAX_NAME_LENGTH} characters, not blank` },
      wrong[0],
    );
  })
  .meta({ additionalProperties: jsonSchemaOf(elementId), maxProperties: MAX_MAPPED_ELEMENTS });

export const migrateFields = {
  deploymentId: z
    .string()
    .refine(isDeploymentId, 'must be an id of GET /sutra/deployments: "dep-" and 24 hexadecimal digits')
    .describe('Of the same tenant and module as the instance, active or draining.'),
  elements: elementMap.describe(
    'Ids of flow nodes and sequence flows to those of the new model; others keep their ids.',
  ),
  useCurrent: z
    .array(text(MAX_NAME_LENGTH))
    .max(MAX_MAPPED_ELEMENTS)
    .optional()
    .describe(
      'Variables whose current values new undo steps and correlation keys may read, and keys that may get a new value.',
    ),
  accept: z
    .array(z.enum(MIGRATION_CODES, `must be one of ${MIGRATION_CODES.join(', ')}`))
    .max(MAX_MAPPED_ELEMENTS)
    .optional()
    .describe('Findings with these codes do not refuse the migration, and become its warnings.'),
  // A stored operation may have this field.
  strict: z
    .boolean()
    .optional()
    .describe('This has no effect: every migration is refused if it may do harm.'),
};

const request = object({ ...migrateFields, elements: migrateFields.elements.default({}), reason, dryRun });

export const migrateRoute = defineRoute({
  method: 'POST',
  path: '/admin/instances/{id}/migrate',
  concerns: about.instance,
  grant: 'operate',
  operationId: 'migrateInstance',
  tag: 'admin',
  summary:
    'Lets an instance go on with another deployment of its module, tasks included, or refuses with all reasons; with `dryRun` it only says which.',
  params: instanceParams,
  body: jsonBody('MigrateRequest', request),
  answers: {
    200: jsonDoc('Migrated, or what a migration would do; the status says how it went.', 'MigrateAnswer'),
  },
  codes: [...COMMAND_CODES, 'SUTRA.CORE.MIGRATION_REFUSED', 'SUTRA.DEPLOYMENT.TARGET_INVALID'],
  auditDetail: ({ body }) => ({ deploymentId: body.deploymentId, isDryRun: body.dryRun }),
  handle: (call, { instances }) => {
    const { deploymentId, elements, useCurrent, accept } = call.body;
    const command = { kind: 'migrate', deploymentId, elements, useCurrent, accepted: accept } as const;
    return answerCommand(instances, call, command, call.body, { deploymentId, isDryRun: false });
  },
});
