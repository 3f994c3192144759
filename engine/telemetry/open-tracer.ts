/** Decides from OpenTelemetry's standard variables whether spans are exported. The SDK is loaded only if they are. */
import type { Log } from './observe.ts';
import type { Tracer } from './tracer.ts';

/**
 * Returns null if no traces are exported. These variables are often set for every program of a cluster, so a value that the
 * engine cannot serve gets a warning and does not stop the start.
 */
export async function openTracer(
  environment: Readonly<Record<string, string | undefined>>,
  log: Log,
): Promise<Tracer | null> {
  // The specification treats an empty variable as unset.
  const read = (name: string): string | undefined =>
    environment[`OTEL_${name}`]?.trim().toLowerCase() || undefined;
  const readOtlp = (name: string): string | undefined =>
    read(`EXPORTER_OTLP_TRACES_${name}`) ?? read(`EXPORTER_OTLP_${name}`);
  const exporters = read('TRACES_EXPORTER') ?? (readOtlp('ENDPOINT') === undefined ? 'none' : 'otlp');
  if (exporters === 'none' || read('SDK_DISABLED') === 'true') return null;
  const protocol = readOtlp('PROTOCOL') ?? 'http/protobuf';
  if (
    !exporters.split(/\s*,\s*/).includes('otlp') ||
    (protocol !== 'http/protobuf' && protocol !== 'http/json')
  ) {
    const notice =
      'no spans are exported: the engine supports only the exporter otlp, with http/protobuf or http/json';
    log.warn('traces.unsupported', { exporters, protocol, notice });
    return null;
  }
  const endpoint = readOtlp('ENDPOINT');
  // The SDK would silently send the spans to its default address.
  if (endpoint !== undefined && !(/^https?:\/\//.test(endpoint) && URL.canParse(endpoint))) {
    log.warn('traces.unsupported', {
      notice: 'no spans are exported: the OTLP endpoint is not an http or https URL',
    });
    return null;
  }
  const { otlpTracer } = await import('./otlp-tracer.ts');
  log.info('traces.exporting', { protocol });
  return otlpTracer(protocol, log);
}
