/** An adapter connects a driver process to one peer. It sends units, runs the peer's workers, and reports their progress. */
import type { Settings } from './settings.ts';

export interface AdapterEvents {
  /** Reports that a worker has received a task. */
  begun(): void;
  /** Reports that the outcomes of `count` units are stored, as far as the peer lets its users know. */
  recorded(count: number): void;
}

/** A driver sends units, runs workers, or does both. */
export type Role = 'all' | 'work' | 'send';

export interface AdapterOptions {
  /** The address of the peer's server, or of its database. */
  readonly url: string;
  readonly adminUrl?: string;
  readonly role: Role;
  /** The workers of all the peer's drivers together. */
  readonly workers: number;
  /** True if units are sent one at a time. */
  readonly isLatency: boolean;
  readonly settings: Settings;
}

export interface Adapter {
  start(): Promise<void>;
  /** Resolves when the unit is durably accepted. If the peer's callers wait for the result, it resolves with that. */
  send(): Promise<void>;
  /** Resolves when the unit is durably accepted. An adapter needs this only if its `send` waits for the result. */
  sendOneWay?(): Promise<void>;
  /** Resolves when the workers have finished their units. */
  stop(): Promise<void>;
}

export type MakeAdapter = (options: AdapterOptions, events: AdapterEvents) => Adapter;

/**
 * The modules by the peer's name. Imported by name at run time: those in `vendors/` need packages that the product
 * does not install, and a driver loads no peer but its own.
 */
const modules: Readonly<Record<string, string>> = {
  sutra: './adapters/sutra.ts',
  'sutra-sdk': './adapters/sutra-sdk.ts',
  'sutra-jobs': './adapters/sutra-sdk.ts',
  'sutra-python': './adapters/sutra-python.ts',
  'sutra-batch': './adapters/sutra.ts',
  'camunda-rest': './adapters/camunda-rest.ts',
  'raw-batched': './adapters/raw.ts',
  'pg-boss': './vendors/pg-boss.ts',
  'graphile-worker': './vendors/graphile-worker.ts',
  dbos: './vendors/dbos.ts',
  restate: './vendors/restate.ts',
};

export function isVendor(name: string): boolean {
  return modules[name]?.startsWith('./vendors/') === true;
}

export async function loadAdapter(name: string): Promise<MakeAdapter> {
  const path = modules[name];
  if (path === undefined) throw new Error(`there is no adapter for ${name}`);
  const loaded = (await import(new URL(path, import.meta.url).href)) as { makeAdapter: MakeAdapter };
  return loaded.makeAdapter;
}
