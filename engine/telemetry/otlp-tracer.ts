/**
 * A tracer over the OpenTelemetry SDK, which reads the endpoint, sampler, batching and resource from `OTEL_*` itself.
 * It registers nothing globally, so a program that embeds the engine keeps its own tracing.
 */
import {
  createTraceState,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  type SpanContext,
} from '@opentelemetry/api';
import { OTLPTraceExporter as JsonExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { OTLPTraceExporter as ProtobufExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import {
  defaultResource,
  detectResources,
  envDetector,
  resourceFromAttributes,
} from '@opentelemetry/resources';
import { BasicTracerProvider, BatchSpanProcessor, type SpanExporter } from '@opentelemetry/sdk-trace-base';
import { partsOf, type TraceContext } from '../../base/http/trace-context.ts';
import type { Log } from './observe.ts';
import type { Tracer } from './tracer.ts';

const KINDS = {
  internal: SpanKind.INTERNAL,
  consumer: SpanKind.CONSUMER,
  producer: SpanKind.PRODUCER,
  client: SpanKind.CLIENT,
} as const;

export function otlpTracer(protocol: 'http/protobuf' | 'http/json', log: Log): Tracer {
  const exporter = protocol === 'http/json' ? new JsonExporter() : new ProtobufExporter();
  const provider = new BasicTracerProvider({
    resource: defaultResource()
      .merge(resourceFromAttributes({ 'service.name': 'sutra' }))
      .merge(detectResources({ detectors: [envDetector] })),
    spanProcessors: [new BatchSpanProcessor(reporting(exporter, log))],
  });
  const tracer = provider.getTracer('sutra-engine');
  return {
    start: ({ name, kind, parent, link, attributes, startedAtMs = Date.now() }) => {
      const links = link === undefined ? [] : [{ context: remote(link) }];
      const span = tracer.startSpan(
        name,
        { kind: KINDS[kind], attributes, links, startTime: new Date(startedAtMs) },
        parent === null ? ROOT_CONTEXT : trace.setSpanContext(ROOT_CONTEXT, remote(parent)),
      );
      const { traceId, spanId, traceFlags } = span.spanContext();
      return {
        context: { ...parent, traceparent: `00-${traceId}-${spanId}-0${traceFlags.toString(16)}` },
        end: (error) => {
          if (error !== null)
            span.setAttribute('error.type', error).setStatus({ code: SpanStatusCode.ERROR });
          span.end();
        },
      };
    },
    // The error is ignored, because the `reporting` exporter has already logged it.
    stop: () => provider.shutdown().catch(() => {}),
  };
}

function remote(context: TraceContext): SpanContext {
  return { isRemote: true, traceState: createTraceState(context.tracestate), ...partsOf(context) };
}

/** The SDK drops spans silently. This logs the first failure of each outage. */
function reporting(exporter: SpanExporter, log: Log): SpanExporter {
  let isFailing = false;
  return {
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        const { error } = result;
        if (error !== undefined && !isFailing)
          log.warn('traces.export-failed', { reason: error.message || String(Reflect.get(error, 'code')) });
        isFailing = error !== undefined;
        done(result);
      }),
    shutdown: () => exporter.shutdown(),
  };
}
