/** Connects a package's processes with the stores of its `datastores.yaml`. */
import type { Finding } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { StoreReference, StoreTable } from '../model/data-store.ts';
import { isActivity, type FlowNode, type ProcessDefinition } from '../model/model.ts';
import type { PackageModel } from '../model/package-model.ts';
import { STORES_FILE, type StoreEntry } from './data-stores.ts';

type Processes = PackageModel['processes'];

interface Use {
  readonly node: FlowNode;
  readonly reference: StoreReference;
  readonly isLocking: boolean;
}

/** Links the processes with the declared stores, and adds any mistakes to `findings`. */
export function withStores(
  processes: Processes,
  entries: readonly StoreEntry[],
  findings: Finding[],
): Pick<PackageModel, 'processes' | 'stores'> {
  if (entries.length === 0) return { processes };
  const names = new Set(entries.map(({ name }) => name));
  const used = new Map<string, StoreReference>();
  const marked = mapProcesses(processes, (process) => {
    const uses = usesOf(process);
    for (const { reference } of uses) used.set(reference.store, reference);
    const locking = uses.filter(({ reference, isLocking }) => isLocking && names.has(reference.store));
    const atomicIds = new Set(locking.flatMap(({ node }) => transactionsAround(process, node)));
    findings.push(...waitsIn(process, atomicIds));
    return { atomicIds };
  });
  for (const [name, { place }] of used) {
    if (names.has(name)) continue;
    const message = `The store ${quoteText(name)} is not in ${STORES_FILE}, so the engine keeps its records in its own table.`;
    findings.push({ code: 'SUTRA.PACKAGE.STORE_UNDECLARED', severity: 'warning', message, place });
  }
  return { processes: marked, stores: entries.map((entry) => ({ ...entry, isUsed: used.has(entry.name) })) };
}

/** Adds the tables of the declared stores to the model. @param tables maps the name of each store to its table */
export function withStoreTables(model: PackageModel, tables: ReadonlyMap<string, StoreTable>): PackageModel {
  if (tables.size === 0) return model;
  return Object.freeze({
    ...model,
    processes: mapProcesses(model.processes, () => ({ storeTables: tables })),
  });
}

function mapProcesses(
  processes: Processes,
  more: (process: ProcessDefinition) => Partial<ProcessDefinition>,
): Processes {
  return new Map(
    [...processes].map(([id, process]) => [id, Object.freeze({ ...process, ...more(process) })]),
  );
}

export function usesOf({ nodes }: ProcessDefinition): readonly Use[] {
  return [...nodes.values()].flatMap((node) =>
    (isActivity(node) ? [...node.data.inputs, ...node.data.outputs] : []).flatMap(({ from, to }) => [
      ...(from.kind === 'store' ? [{ node, reference: from.store, isLocking: from.store.isForUpdate }] : []),
      ...(to.kind === 'store' ? [{ node, reference: to.store, isLocking: true }] : []),
    ]),
  );
}

function transactionsAround(process: ProcessDefinition, { parentId }: FlowNode): readonly string[] {
  const parent = process.nodes.get(parentId);
  if (parent?.kind !== 'subProcess') return [];
  return [
    ...(parent.variant.kind === 'transaction' ? [parent.id] : []),
    ...transactionsAround(process, parent),
  ];
}

/** A database transaction cannot outlast its turn. */
function waitsIn(process: ProcessDefinition, atomicIds: ReadonlySet<string>): readonly Finding[] {
  return [...process.nodes.values()].filter(mayWait).flatMap((node): Finding[] => {
    const id = transactionsAround(process, node).find((each) => atomicIds.has(each));
    if (id === undefined) return [];
    const message = `${quoteText(node.id)} can wait, but the transaction ${quoteText(id)} writes or locks a store of ${STORES_FILE}, and must end in one commit.`;
    return [{ code: 'SUTRA.PACKAGE.TRANSACTION_WAITS', severity: 'error', message, place: node.place }];
  });
}

function mayWait(node: FlowNode): boolean {
  if (node.kind === 'subProcess') return node.variant.kind === 'adHoc';
  if (node.kind === 'intermediateCatchEvent') return node.triggers.some(({ kind }) => kind !== 'link');
  if (node.kind === 'serviceTask' || node.kind === 'businessRuleTask')
    return node.implementation.kind === 'channel' || node.implementation.kind === 'registered';
  return node.kind === 'userTask' || node.kind === 'receiveTask' || node.kind === 'callActivity';
}
