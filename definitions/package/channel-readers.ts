/** Gives each channel the schemas and flags that it needs to read its messages, and each process the variable for their queries. */
import { messageTriggersOf, type ProcessDefinition } from '../model/model.ts';
import type { ChannelDefinition, CodecFolder, PackageModel } from '../model/package-model.ts';
import { expressionsOf, hasOwnVariable } from '../model/variables/reads-and-writes.ts';
import { shownFieldsOf } from './secrets/shown-fields.ts';

/** Makes `event` a variable of each process that reads it and receives a query, so that later steps see `event.query` too. */
export function keepQueries(
  processes: Map<string, ProcessDefinition>,
  channels: PackageModel['channels'],
): void {
  if (![...channels.values()].some(({ query }) => query !== undefined)) return;
  for (const [id, process] of processes) {
    const { nodes, messageVariables = [] } = process;
    const getsQuery = [...nodes.values()]
      .flatMap(messageTriggersOf)
      .some(({ source }) => channels.get(source.channel)?.query !== undefined);
    if (!getsQuery || messageVariables.includes('event') || hasOwnVariable(process, 'event')) continue;
    if (expressionsOf(process).some(({ names }) => names.includes('event')))
      processes.set(
        id,
        Object.freeze({ ...process, messageVariables: [...messageVariables, 'event' as const] }),
      );
  }
}

export function withReaders(
  channels: PackageModel['channels'],
  schemas: PackageModel['schemas'],
  folders: ReadonlyMap<string, CodecFolder>,
  processes: PackageModel['processes'],
): PackageModel['channels'] {
  const [routing, keeping] = [new Set<string>(), new Set<string>()];
  const describing = new Set<string>();
  for (const { nodes, messageVariables, readsEventFacts } of processes.values()) {
    for (const { source } of [...nodes.values()].flatMap(messageTriggersOf)) {
      if ((source.rules?.mode ?? null) !== null) routing.add(source.channel);
      if (messageVariables?.includes('sourceXml') === true) keeping.add(source.channel);
      if (readsEventFacts === true) describing.add(source.channel);
    }
  }
  return new Map(
    [...channels].map(([name, channel]) => {
      const { schemaName } = channel;
      const folder = folders.get(schemaName ?? '');
      const isAnswered = schemaName !== null && channel.direction !== 'inbound';
      const shows = isAnswered ? shownFieldsOf(schemas.get(schemaName)) : [];
      const added: Partial<ChannelDefinition> = {
        // CSV, XML and forms are read by their schema.
        ...(schemaName !== null && { schemas: schemas.get(schemaName) }),
        ...(folder !== undefined && { folder }),
        ...(shows.length > 0 && { shows }),
        ...(routing.has(name) && { routesIssues: true }),
        ...(keeping.has(name) && { keepsText: true }),
        ...(describing.has(name) && { addsEventFacts: true }),
      };
      return [name, Object.keys(added).length === 0 ? channel : { ...added, ...channel }];
    }),
  );
}
