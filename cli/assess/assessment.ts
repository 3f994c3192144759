/** Finds out what a project's models need in order to run here. Each is compiled as a package of its own, and nothing is run. */
import type { Finding } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import type { FlowNode } from '../../definitions/model/model.ts';
import type { PackageFile, PackageModel } from '../../definitions/model/package-model.ts';
import type { CodeFacts, CodeWork } from '../../definitions/model/vendor-model.ts';
import { transportKindOf } from '../../definitions/notations/channels/transports.ts';
import { callsOf } from '../../definitions/package/calls.ts';
import { inheritedKeyFindings } from '../../definitions/package/cross-check.ts';
import type { CompiledPackage } from '../../definitions/package/package.ts';
import { lintFile } from '../../definitions/package/report/file.ts';
import { findingCodes } from '../../definitions/package/report/finding-codes.ts';
import { remedyOf } from '../../definitions/package/report/format.ts';
import { compileSavedPackage } from '../../definitions/package/standard-names.ts';
import { dialectCodes } from '../../definitions/vendors/codes.ts';
import { isDecisionFile } from './project-files.ts';

export const CODE_CHANNEL = 'camunda-code';

/** Keys of `package.yaml`, each with the setting for uploads that has the same effect. */
type Options = readonly (readonly [
  key: string,
  value: string,
  setting: string,
  settingValue: string | true,
])[];

const FOR_CODE: Options = [
  ['unbound-tasks', 'external-task', 'sutra.compat.code-as-tasks', true],
  ['code-channel', CODE_CHANNEL, 'sutra.compat.code-topic', CODE_CHANNEL],
  ['scripts', 'translate', 'sutra.compat.translate-scripts', true],
  ['connectors', 'translate', 'sutra.compat.translate-connectors', true],
];
const FOR_LISTENERS: Options = [['listeners', 'ignore-unsupported', 'sutra.compat.ignore-listeners', true]];

export interface Note {
  readonly code: string;
  readonly message: string;
  readonly remedy: string | null;
  readonly line: number | null;
  readonly element: string | null;
}

export interface AssessedModel {
  readonly file: string;
  readonly status: 'runs' | 'needs-settings' | 'refused' | 'not-executable';
  readonly errors: readonly Note[];
  /** These are the listeners that the recommended settings leave out. */
  readonly dropped: readonly Note[];
  readonly differences: readonly Note[];
}

export interface Use {
  readonly file: string;
  readonly line: number | null;
  readonly process: string;
  readonly element: string;
  readonly name: string | null;
  /** The task gives its worker this description. Here, arguments, fields and inputs have their source text in place of a value. */
  readonly work: CodeFacts;
  readonly operands: readonly { readonly group: string; readonly name: string; readonly text: string }[];
}

export interface Handler {
  /** The key names the class or bean with its method, or else the process and the element. */
  readonly key: string;
  /** The owner is the class, bean or process that the handler belongs to. */
  readonly owner: string;
  readonly uses: Use[];
}

export interface Assessment {
  readonly summary: Readonly<Record<AssessedModel['status'], number>>;
  readonly settings: {
    readonly package: Record<string, string>;
    readonly engine: Record<string, string | true>;
  };
  readonly models: readonly AssessedModel[];
  /** The user must write these handlers. */
  readonly handlers: readonly Handler[];
  /** These are the topics of external tasks, whose existing workers can stay. */
  readonly topics: readonly string[];
  /** The project's HTTP connectors call these hosts. `*` stands for a computed host. */
  readonly hosts: readonly string[];
  /** Processes and decisions that are called, and that no file of the folder has. */
  readonly missing: readonly string[];
  /** These differences from Camunda concern every process, so no element has a note of them. */
  readonly general: readonly string[];
}

const MODEL = 'bpmn/model.bpmn';
/** The report has sections of its own for these warnings. Each file is compiled alone, so `missingIn` judges the calls. */
const REPORTED_ELSEWHERE =
  /\.(?:CHANNEL_ADDED|TASK_UNBOUND|LISTENER_IGNORED|CALLED_PROCESS_ELSEWHERE|DECISION_ELSEWHERE)$/;
/** These warnings are about the model itself. The element does the same in Camunda. */
const NO_DIFFERENCE: ReadonlySet<string> = new Set([
  'SUTRA.BPMN.NODE_UNREACHABLE',
  'SUTRA.BPMN.PROCESS_NOT_EXECUTABLE',
  'SUTRA.BPMN.DEFAULT_FLOW_CONDITION',
  'SUTRA.BPMN.ERROR_CATCH_DUPLICATE',
  'SUTRA.DIALECT.CONDITION_IGNORED',
  'SUTRA.DIALECT.LOOP_IGNORED',
  'SUTRA.DIALECT.NOTHING_SENT',
]);
const SAME_AS_THERE = /(?:, as in Camunda 7|counts as its default flow)$/;

const GENERAL_DIFFERENCES = [
  'When a step fails, as on a wrong expression, the other branches of its instance wait for the repair. In Camunda they go on.',
  'An interrupting timer or message around the failed step still fires, and ends the step with its incident.',
];

export function assess(files: readonly PackageFile[]): Assessment {
  const decisions = files.filter(({ path }) => isDecisionFile(path));
  const processes = files.filter((file) => !decisions.includes(file));
  const asTheyAre = new Map(processes.map((file) => [file, compile(file, [], decisions)]));
  const all = [...FOR_CODE, ...FOR_LISTENERS];
  const allowed = new Map(processes.map((file) => [file, compile(file, all, decisions)]));
  const helped = processes
    .filter((file) => asTheyAre.get(file)?.model === null)
    .flatMap((file) => allowed.get(file)?.findings ?? []);
  const needs = (code: string): boolean => helped.some((finding) => finding.code === code);
  const options = [
    ...(needs('SUTRA.DIALECT.TASK_UNBOUND') ? FOR_CODE : []),
    ...(needs('SUTRA.DIALECT.LISTENER_IGNORED') ? FOR_LISTENERS : []),
  ];
  const known = options.length === all.length ? allowed : options.length === 0 ? asTheyAre : null;
  const packages = new Map<string, PackageModel>();
  const callable = new Map([...allowed.values()].flatMap(({ model }) => [...(model?.processes ?? [])]));
  const models = files.map((file) => {
    if (decisions.includes(file)) return assessed(file.path, lintFile(file) ?? [], 'runs');
    const { model, findings } = known?.get(file) ?? compile(file, options, decisions);
    if (model !== null) packages.set(file.path, model);
    const status =
      model?.processes.size === 0
        ? 'not-executable'
        : asTheyAre.get(file)?.model === null
          ? 'needs-settings'
          : 'runs';
    return assessed(file.path, [...findings, ...findingsAcrossFiles(model, callable)], status);
  });
  const count = (status: AssessedModel['status']): number =>
    models.filter((model) => model.status === status).length;
  const channels = [...packages.values()].flatMap((model) => [...model.channels.values()]);
  return {
    summary: {
      runs: count('runs'),
      'needs-settings': count('needs-settings'),
      refused: count('refused'),
      'not-executable': count('not-executable'),
    },
    settings: settingsOf(options),
    models,
    handlers: handlersOf(packages),
    topics: sorted(
      channels.flatMap((channel) =>
        transportKindOf(channel)?.hasWorkers === true && channel.name !== CODE_CHANNEL ? channel.name : [],
      ),
    ),
    hosts: sorted(
      channels.flatMap(({ connector }) =>
        connector === undefined ? [] : connector.isAnyHost ? '*' : connector.base,
      ),
    ),
    missing: missingIn([...packages.values()], files),
    general: processes.length === 0 ? [] : GENERAL_DIFFERENCES,
  };
}

function settingsOf(options: Options): Assessment['settings'] {
  return {
    package: Object.fromEntries(options.map(([key, value]) => [key, value])),
    engine: Object.fromEntries(options.map(([, , setting, value]) => [setting, value])),
  };
}

function sorted(names: readonly string[]): readonly string[] {
  return [...new Set(names)].sort();
}

function compile(file: PackageFile, options: Options, decisions: readonly PackageFile[]): CompiledPackage {
  const manifest = {
    labels: { tenant: 'default', module: 'assessed', version: '1' },
    ...settingsOf(options).package,
  };
  const own = [
    { path: 'package.yaml', content: Buffer.from(JSON.stringify(manifest)) },
    { path: MODEL, content: file.content },
  ];
  const alone = compileSavedPackage(own);
  if (!alone.findings.some(({ code }) => code === 'SUTRA.BPMN.DECISION_UNKNOWN')) return alone;
  // A decision that is bound to the deployment must be in the package.
  const named = [...sourceTextOf(file).matchAll(/decision(?:Ref|Id)=["']([^"']+)/g)].map(([, id = '']) => id);
  const needed = new Set(
    named.flatMap((id) => decisions.find((decision) => idsIn(decision).includes(id)) ?? []),
  );
  return compileSavedPackage([
    ...own,
    ...[...needed].map(({ content }, index) => ({ path: `rules/${index}.dmn`, content })),
  ]);
}

function sourceTextOf({ content }: PackageFile): string {
  return Buffer.from(content).toString();
}

/** Finds the ids of processes and decisions by a pattern, so that it also works on a file that is refused. */
function idsIn(file: PackageFile): readonly string[] {
  return [
    ...sourceTextOf(file).matchAll(/<(?:\w+:)?(?:process|decision)(?:\s[^<>]*?)?\sid=["']([^"']+)/g),
  ].map(([, id = '']) => id);
}

/** Finds the differences that show only when a file's calls are followed into the other files. */
function findingsAcrossFiles(
  model: PackageModel | null,
  callable: PackageModel['processes'],
): readonly Finding[] {
  if (model === null) return [];
  const others = new Map([...callable].filter(([id]) => !model.processes.has(id)));
  return [...model.processes.values()].flatMap((process) =>
    [...process.nodes.values()].flatMap((node) => inheritedKeyFindings(process, node, others)),
  );
}

function missingIn(packages: readonly PackageModel[], files: readonly PackageFile[]): readonly string[] {
  const ids = new Set(files.flatMap(idsIn));
  const calls = packages.flatMap(({ processes }) => [...processes.values()].flatMap(callsOf));
  return sorted(calls.flatMap(({ kind, id }) => (id === null || ids.has(id) ? [] : `${kind} ${id}`)));
}

function assessed(
  file: string,
  findings: readonly Finding[],
  status: AssessedModel['status'],
): AssessedModel {
  const notes = (isWanted: (finding: Finding) => boolean): readonly Note[] =>
    findings.filter(isWanted).map(({ code, severity, message, place }) => ({
      code,
      message,
      // The message of a dialect's finding already includes its remedy.
      remedy:
        severity === 'error' && !Object.hasOwn(dialectCodes, code) ? remedyOf(code, findingCodes) : null,
      line: place.line ?? null,
      element: place.elementId ?? null,
    }));
  const errors = notes(({ severity }) => severity === 'error');
  return {
    file,
    status: errors.length > 0 ? 'refused' : status,
    errors,
    dropped: notes(({ code }) => code === 'SUTRA.DIALECT.LISTENER_IGNORED'),
    differences: notes(isDifference),
  };
}

function isDifference({ code, severity, message }: Finding): boolean {
  return (
    severity === 'warning' &&
    !REPORTED_ELSEWHERE.test(code) &&
    !NO_DIFFERENCE.has(code) &&
    !SAME_AS_THERE.test(message)
  );
}

/** Returns the code that a task runs, or that a user task's listeners run. */
function codeOf(node: FlowNode): readonly { node: FlowNode; code: CodeWork }[] {
  const calls = node.kind === 'userTask' ? (node.listeners ?? []).map(({ job }) => job) : [node];
  return calls.flatMap((call) =>
    'job' in call && call.job.code !== undefined ? { node, code: call.job.code } : [],
  );
}

function handlersOf(packages: ReadonlyMap<string, PackageModel>): readonly Handler[] {
  const handlers = new Map<string, Handler>();
  for (const [file, { processes }] of packages) {
    for (const process of processes.values()) {
      for (const { node, code } of [...process.nodes.values()].flatMap(codeOf)) {
        const { facts } = code;
        // The worker of worker-skeletons.ts finds a handler in the same way.
        const target = facts.class ?? facts.bean;
        const key =
          target === undefined
            ? `${process.id}/${facts.listener ?? node.id}`
            : [target, facts.method ?? []].flat().join('#');
        const operands = code.operands.map(({ group, name, text }) => ({ group, name, text }));
        const use = {
          file,
          line: node.place.line ?? null,
          process: process.id,
          element: node.id,
          name: node.name,
          work: facts,
          operands,
        };
        getOrAdd(handlers, key, () => ({ key, owner: target ?? process.id, uses: [] })).uses.push(use);
      }
    }
  }
  return [...handlers.values()].sort((one, other) => (one.key < other.key ? -1 : 1));
}
