/**
 * The routes of the editor, which only `sutra dev` has. They write files, so they answer only the console's own page.
 *
 * Their grant admits only a caller on this machine that uses a loopback name (`identity/anonymous.ts`). Every route is a POST, to
 * which a browser adds the page's origin, and `requireOwnPage` accepts no other origin, whatever the settings allow elsewhere.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { z, type ZodType } from 'zod';
import { EngineError } from '../../../base/engine-error.ts';
import { xmlBounds } from '../../../definitions/data/xml/bounds.ts';
import { addChannel, setChannelSchema } from '../../../definitions/package/editing/edit-channels.ts';
import { previewForm } from '../../../definitions/package/editing/form-preview.ts';
import { vocabulary } from '../../../definitions/package/editing/vocabulary.ts';
import { jsonAnswer } from '../http/answer.ts';
import { nothing } from '../http/concerns.ts';
import { readJsonBody } from '../http/json-body.ts';
import { parseWith, type FieldError } from '../http/parse-request.ts';
import { nativeProtocol } from '../http/protocol.ts';
import type { Route } from '../http/route.ts';
import { hasPassedProxy } from '../identity/anonymous.ts';
import { jsonResult } from '../json-result.ts';
import { operatorLimitsOf } from '../operator-limits.ts';
import type { Services } from '../services.ts';
import { clearTrials } from './clear-trials.ts';
import type { EditorHost } from './editor-host.ts';
import { tryTable } from './try-table.ts';
import { Workspace } from './workspace.ts';

/** An edit has three versions of a file, one of them in base64. */
const MAX_REQUEST_BYTES = 4 * xmlBounds.maxBytes;
/** The history shows this as the worker of a task that a person has answered. */
const WORKER_ID = 'answered-by-hand';

interface HandAnswer {
  readonly taskId: string;
  readonly result?: unknown;
  readonly errorCode?: string | undefined;
}

export function editorRoutes(services: Services, host: EditorHost): readonly Route[] {
  if (!services.settings.console.isEnabled) return [];
  const workspace = new Workspace(host, { operator: operatorLimitsOf(services.settings) });
  const model = z.strictObject({ package: z.string(), path: z.string() });
  const edit = z.strictObject({ source: z.string(), before: z.string(), after: z.string() });
  const check = model.extend({ edit: edit.nullable(), elementId: z.string() });
  const tried = model.extend({
    edit: edit.nullable(),
    decision: z.int().min(0),
    values: z.array(z.tuple([z.string(), z.string()])),
  });
  const save = model.extend({
    edit,
    version: z.string().nullable(),
    keep: z.enum(['mine', 'disk']).optional(),
  });
  const move = model.extend({ to: z.string().nullable(), force: z.boolean().optional() });
  const channel = z.union([
    z.strictObject({ name: z.string(), kind: z.enum(['pull', 'http-in']) }),
    z.strictObject({ name: z.string(), kind: z.literal('http-out'), url: z.string() }),
  ]);
  const channelSchema = z.strictObject({
    package: z.string(),
    channel: z.string(),
    schema: z.string().nullable(),
  });
  const cleared = z.strictObject({ deploymentId: z.string(), instanceIds: z.array(z.guid()) });
  const answer = z.strictObject({
    taskId: z.guid(),
    result: z.unknown().optional(),
    errorCode: z.string().min(1).max(255).optional(),
  });
  return [
    route('vocabulary', z.unknown(), () => Promise.resolve(vocabulary())),
    route('packages', z.unknown(), () => workspace.list()),
    route('open', model, (body) => workspace.open(body)),
    route('check', check, (body) => workspace.check(body)),
    route('try-table', tried, async (body) => {
      const { file, files } = await workspace.withEdit(body);
      return tryTable(file, files, body, services.settings.feel);
    }),
    route('save', save, (body) => workspace.save(body)),
    route('move', move, (body) => workspace.move(body)),
    route('add-channel', z.strictObject({ package: z.string(), channel }), (body) =>
      workspace.editChannels(body.package, (files) => addChannel(files, body.package, body.channel)),
    ),
    route('set-channel-schema', channelSchema, ({ package: name, ...body }) =>
      workspace.editChannels(name, (files) => setChannelSchema(files, name, body.channel, body.schema)),
    ),
    route('preview-form', z.strictObject({ json: z.string() }), ({ json }) =>
      Promise.resolve(previewForm(json)),
    ),
    route('clear-trials', cleared, (body) => clearTrials(services, body.deploymentId, body.instanceIds)),
    route('answer-task', answer, (body) => answerTask(services, body)),
  ];
}

function route<Body>(
  name: string,
  schema: ZodType<Body>,
  run: (body: Body) => Promise<object>,
): Route<unknown, unknown, Body> {
  const refuse = ({ field, reason }: FieldError): EngineError =>
    new EngineError('SUTRA.HTTP.FIELD_INVALID', `${field || 'the body'} ${reason}`);
  return {
    method: 'POST',
    path: `/admin/editor/${name}`,
    grant: 'deploy',
    concerns: nothing,
    isAudited: false,
    protocol: nativeProtocol,
    params: z.unknown(),
    query: null,
    body: {
      read: async (exchange) => {
        requireOwnPage(exchange.request.headers);
        return readJsonBody(exchange, MAX_REQUEST_BYTES, 'required', false);
      },
      parse: (decoded) => parseWith(schema, decoded, refuse),
    },
    handle: async ({ body }) => jsonAnswer(200, await run(body)),
  };
}

function requireOwnPage(headers: IncomingHttpHeaders): void {
  if (headers.origin === `http://${headers.host ?? ''}` && !hasPassedProxy(headers)) return;
  throw new EngineError(
    'SUTRA.ADMIN.ORIGIN_REFUSED',
    'the editor answers only its own page, opened on this machine without a proxy',
  );
}

/** Does what a worker would, for this one task. */
async function answerTask(
  { tasks, settings }: Services,
  { taskId, result = {}, errorCode }: HandAnswer,
): Promise<object> {
  const { lockToken } = await tasks.lockPastGate(
    taskId,
    WORKER_ID,
    settings.externalTask.defaultLockDurationMs,
  );
  const report = { taskId, workerId: WORKER_ID, lockToken, completionId: null };
  try {
    if (errorCode === undefined) await tasks.complete({ result: jsonResult(result), ...report });
    else await tasks.raiseError({ code: errorCode, message: null, variables: null, ...report });
  } catch (error) {
    // The person can then correct the answer. The unlock fails if the refusal has ended the attempt already.
    await tasks.unlock(report).catch(() => {});
    throw error;
  }
  return { taskId };
}
