/** The routes for metrics, settings, the progress of uploads and the OpenAPI document. */
import { entriesOf } from '../../../../config/load.ts';
import { mergeMetrics } from '../../../../engine/telemetry/merge-metrics.ts';
import { METRICS_CONTENT_TYPE } from '../../../../engine/telemetry/metrics.ts';
import { bytesAnswer, jsonAnswer } from '../../http/answer.ts';
import { uploadedBytes } from '../../http/uploads.ts';
import type { Services } from '../../services.ts';
import * as about from '../concerns.ts';
import { openApiDocument } from '../openapi.ts';
import { uuidOf } from '../path-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';

const uploadRoute = defineRoute({
  method: 'GET',
  path: '/sutra/uploads/{id}',
  concerns: about.nothing,
  grant: 'authenticated',
  // An upload belongs to no tenant yet, and only its sender knows its id.
  checksScope: true,
  operationId: 'getUpload',
  tag: 'service',
  summary: 'How much has arrived of the request whose header `Sutra-Upload` has this random UUID.',
  params: { id: uuidOf('the id of an upload') },
  answers: { 200: jsonDoc('The count is null unless this replica is receiving that request.', 'Upload') },
  handle: ({ params }) => Promise.resolve(jsonAnswer(200, { receivedBytes: uploadedBytes(params.id) })),
});

/** `allRoutes` is called lazily, at the first request, because the OpenAPI document also describes these routes. */
export function serviceRoutes(
  deps: Pick<Services, 'metrics' | 'settings' | 'readings' | 'siblings'>,
  allRoutes: () => readonly RestRoute[],
): readonly RestRoute[] {
  let document: Readonly<Record<string, unknown>> | null = null;
  return [
    metricsRoute(deps),
    uploadRoute,
    defineRoute({
      method: 'GET',
      path: '/admin/settings',
      concerns: about.nothing,
      grant: 'admin',
      operationId: 'listSettings',
      tag: 'service',
      summary:
        'The settings of this replica and their sources, as `sutra config` prints them: without secrets.',
      answers: { 200: jsonDoc('The settings.', 'SettingList') },
      handle: ({ caller }) => {
        // The settings belong to the installation, so the admin of one tenant does not see them.
        caller.authorize('metrics:read');
        return Promise.resolve(jsonAnswer(200, { settings: entriesOf(deps.settings) }));
      },
    }),
    defineRoute({
      method: 'GET',
      path: '/openapi.json',
      concerns: about.nothing,
      grant: 'authenticated',
      operationId: 'getOpenApi',
      tag: 'service',
      summary: 'This description.',
      answers: {
        200: {
          description: 'An OpenAPI 3.1 document.',
          contentType: 'application/json',
          schema: { type: 'object' },
        },
      },
      handle: () => {
        document ??= openApiDocument(allRoutes());
        return Promise.resolve(jsonAnswer(200, document));
      },
    }),
  ];
}

function metricsRoute({
  metrics,
  readings,
  siblings,
}: Pick<Services, 'metrics' | 'readings' | 'siblings'>): RestRoute {
  const ownMetrics = async (): Promise<string> => {
    await Promise.all(readings.map((reading) => reading.beforeScrape()));
    return (await metrics.render()).text;
  };
  siblings?.answer('metrics', ownMetrics);
  return defineRoute({
    method: 'GET',
    path: '/metrics',
    concerns: about.nothing,
    grant: 'metrics:read',
    operationId: 'getMetrics',
    tag: 'service',
    summary: 'Metrics in the Prometheus text format.',
    answers: {
      200: { description: 'All metrics.', contentType: 'text/plain', schema: { type: 'string' } },
    },
    handle: async () => {
      const text = siblings ? mergeMetrics(await siblings.ask('metrics')) : await ownMetrics();
      return bytesAnswer(200, METRICS_CONTENT_TYPE, Buffer.from(text));
    },
  });
}
