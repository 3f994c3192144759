/** Creates workers and clients. Unlike its class, `createClient` also takes the types that `sutra types` writes. */
import { Client } from './client/client.ts';
import type { ClientFor } from './client/typed-client.ts';
import type { ClientOptions } from './options/client-options.ts';
import type { WorkerOptions } from './options/worker-options.ts';
import type { PackageTypes, TypedWorkerOptions } from './package-types.ts';
import { Worker } from './worker.ts';

/** A tenant or module that is given must be the package's. Either may be left to the environment. */
type LabelsOf<Types> = Types extends { readonly modules: infer Modules }
  ? Partial<Modules[keyof Modules]>
  : unknown;

/**
 * Creates a worker. It reads `ENGINE_URL` and `ENGINE_API_KEY`, gets its tasks over a stream
 * where it can, and logs each failure. Call `run` or `start` to begin.
 * @example
 * await createWorker<{ greet: { name: string } }>({
 *   channels: { greet: (task) => `Hello, ${task.body.name}` },
 * }).run();
 * @throws WorkerOptionsError if an option or a variable is invalid
 */
export function createWorker<Bodies extends object = Readonly<Record<string, unknown>>>(
  options: WorkerOptions<Bodies> | TypedWorkerOptions<Bodies>,
): Worker<Bodies> {
  return new Worker<Bodies>(options);
}

/**
 * Creates a client. It reads `ENGINE_URL`, `ENGINE_API_KEY`, `ENGINE_TENANT` and `ENGINE_MODULE`.
 * @example
 * const client = createClient();
 * const job = await client.enqueue('greet', { name: 'Ada' });
 * console.log(await client.waitForResult(job));
 * @throws WorkerOptionsError if an option or a variable is invalid
 */
export function createClient(options?: ClientOptions): Client;
/**
 * Creates a client whose calls are checked against the `Types` that `sutra types` writes.
 * @example
 * const client = createClient<Types>({ tenant: 'main', module: 'orders' });
 */
export function createClient<Types extends PackageTypes>(
  options?: ClientOptions & LabelsOf<Types>,
): ClientFor<Types>;
// The plain signature is repeated, because `ReturnType` looks at the last one.
// oxlint-disable-next-line typescript/unified-signatures
export function createClient(options?: ClientOptions): Client;
export function createClient(options?: ClientOptions): unknown {
  return new Client(options);
}
