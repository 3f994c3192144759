/** Generates one TypeScript worker for all code of a project, with a file of handlers for each class, bean or process. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { CODE_HEADER } from '../../definitions/model/vendor-model.ts';
import { CODE_CHANNEL, type Handler } from './assessment.ts';
import { oneLine, useLines } from './report.ts';

const TYPES_FILE = 'work.ts';
const TYPES = `import type { Task } from 'sutra-engine/worker';

/** An argument, field or input. It has an error in place of a value if the engine could not evaluate it. */
export interface Operand {
  readonly text: string;
  readonly variable?: string;
  readonly value?: unknown;
  readonly error?: string;
}

export interface Work {
  readonly kind: string;
  readonly class?: string;
  readonly bean?: string;
  readonly method?: string;
  readonly arguments?: readonly Operand[];
  readonly fields?: Readonly<Record<string, Operand>>;
  readonly inputs?: Readonly<Record<string, Operand>>;
  readonly resultVariable?: string;
  /** For a listener, these name its event and its element. */
  readonly event?: string;
  readonly element?: string;
  /** Only a task listener has these. To change the task, return \`{ '@result': { corrections: { assignee: 'ada' } } }\`. */
  readonly listener?: string;
  readonly task?: {
    readonly id: string;
    readonly assignee: string | null;
    readonly candidateUsers: readonly string[];
    readonly candidateGroups: readonly string[];
    readonly dueDate: string | null;
    readonly followUpDate: string | null;
    readonly priority: number;
  };
}

export type Variables = Record<string, unknown>;

/** The task's body has the variables. Return those to set, with the result under the name in resultVariable. */
export type Handlers = Record<string, (task: Task<Variables>, work: Work) => Promise<Variables>>;
`;

/** Returns the source of each file of the worker, by its path. */
export function workerFiles(handlers: readonly Handler[]): ReadonlyMap<string, string> {
  const byOwner = new Map<string, Handler[]>();
  for (const handler of handlers) getOrAdd(byOwner, handler.owner, () => []).push(handler);
  const files = new Map<string, string>();
  for (const [owner, own] of byOwner) {
    const name =
      owner
        .replaceAll(/([a-z\d])([A-Z])/g, '$1-$2')
        .toLowerCase()
        .replaceAll(/[^a-z\d]+/g, '-')
        .slice(-80)
        .replaceAll(/^-|-$/g, '') || 'code';
    const path = `handlers/${name}${files.has(`handlers/${name}.ts`) ? `.${files.size}` : ''}.ts`;
    files.set(path, handlersText(own));
  }
  return new Map([['worker.ts', workerText([...files.keys()])], [TYPES_FILE, TYPES], ...files]);
}

function importOf(names: string, path: string): string {
  return `import ${names} from ${JSON.stringify(path)};`.replaceAll('"', "'");
}

function handlersText(handlers: readonly Handler[]): string {
  const entries = handlers.map(({ key, uses }) =>
    [
      ...uses.flatMap(useLines).map((line) => `  // ${oneLine(line)}`.trimEnd()),
      `  [${JSON.stringify(key)}]: async (_task, _work) => {`,
      `    throw new NonRetryableError(${JSON.stringify(`${key} is not written yet`)});`,
      '  },',
    ].join('\n'),
  );
  return `import { NonRetryableError } from 'sutra-engine/worker';
${importOf('type { Handlers }', `../${TYPES_FILE}`)}

export const handlers: Handlers = {
${entries.join('\n\n')}
};
`;
}

function workerText(paths: readonly string[]): string {
  return `import { createWorker, NonRetryableError, type Task } from 'sutra-engine/worker';
${paths.map((path, index) => importOf(`{ handlers as handlers${index} }`, `./${path}`)).join('\n')}
${importOf('type { Variables, Work }', `./${TYPES_FILE}`)}

const handlers = new Map([${paths.map((_, index) => `handlers${index}`).join(', ')}].flatMap((each) => Object.entries(each)));

async function handle(task: Task): Promise<Variables> {
  const work = JSON.parse(task.headers['${CODE_HEADER}'] ?? '{}') as Work;
  const target = work.class ?? work.bean;
  const key = target === undefined ? \`\${task.processId}/\${work.listener ?? task.elementId}\` : [target, work.method ?? []].flat().join('#');
  const handler = handlers.get(key);
  if (handler === undefined) throw new NonRetryableError(\`there is no handler for \${key}\`);
  const variables = await handler(task as Task<Variables>, work);
  return work.resultVariable === undefined ? variables : { [work.resultVariable]: null, ...variables };
}

const worker = createWorker({ channels: { '${CODE_CHANNEL}': handle } });
console.log('The worker is ready.');
await worker.run();
`;
}
