/**
 * Compiles the files of a package to one checked and immutable model.
 *
 * The mistakes of all files are reported, and there is a model only if none is an error. The result depends only on the files,
 * and on the folder's name if there is no `package.yaml`. So every replica compiles the same model under the same id.
 */
import type { Finding } from '../../base/engine-error.ts';
import { getOrAdd } from '../../base/get-or-add.ts';
import { quoteText } from '../../base/quote-text.ts';
import { runAtOnce, type Steps } from '../../base/steps.ts';
import { checkUses, type CheckedParts } from '../checks/expressions/check-uses.ts';
import { checkNoticeChannel } from '../checks/notice-channel.ts';
import { checkSignatures } from '../checks/types/check-signatures.ts';
import { DecisionDirectory } from '../dmn/decision-directory.ts';
import type { ModelExpression } from '../model/expression-use.ts';
import { isIntended } from '../model/intended.ts';
import type { ProcessDefinition } from '../model/model.ts';
import type { PackageFile, PackageIdentity, PackageModel } from '../model/package-model.ts';
import type { ChannelRequest } from '../model/vendor-model.ts';
import { addImplicitChannels, functionRequestsOf } from '../notations/channels/implicit-channels.ts';
import {
  readChannels,
  type ChannelsReading,
  type TaskCeilings,
} from '../notations/channels/read-channels.ts';
import { inFlowWords } from '../notations/flows/flow-words.ts';
import type { Flow } from '../notations/flows/flow.ts';
import { checkForms } from '../notations/forms/read-forms.ts';
import { TemplateDirectory } from '../notations/templates/template-directory.ts';
import { withOrigins } from './calls.ts';
import { keepQueries, withReaders } from './channel-readers.ts';
import { readCodecFolders } from './codec-folders.ts';
import { decisionsOf, formsOf, modelCompiler } from './compile-parts.ts';
import { checkFlows } from './compile/check-flows.ts';
import type { BpmnOptions } from './compile/compile-bpmn.ts';
import { implyQueues } from './compile/implied-queues.ts';
import { linkCalls } from './compile/link-calls.ts';
import { linkCoverageTasks } from './coverage-tasks.ts';
import { crossCheck } from './cross-check.ts';
import { readStores } from './data-stores.ts';
import { checkEventConstants } from './event-constants.ts';
import {
  deployedFiles,
  deploymentIdOf,
  PACKAGE_FILE,
  readIdentity,
  withLabels,
  type IdentityReading,
} from './identity.ts';
import { CHANNELS_FILE, layOut, type PackageLayout } from './layout.ts';
import type { PackageParts } from './package-parts.ts';
import { markAdvice } from './report/mark-advice.ts';
import { withElementNames } from './report/name-elements.ts';
import { retentionOf } from './retention.ts';
import type { SchemasReading } from './schemas.ts';
import { withSecrets } from './secrets/with-secrets.ts';
import { withStores } from './store-uses.ts';

export type { TaskCeilings } from '../notations/channels/read-channels.ts';
import { checkPathParameters } from '../checks/omissions/path-parameters.ts';
import { checkResponseCodecs } from '../checks/omissions/response-codecs.ts';
import { checkQueryReads } from '../checks/omissions/unlisted-query.ts';
import { checkWebhookKeys } from '../checks/omissions/webhook-keys.ts';
import { SHARED_FORMS_MODULE } from '../model/user-task.ts';
import { applyOriginalMeaning } from './compile/original-meaning.ts';

export interface CompileOptions {
  /** A package without `package.yaml` takes its labels from this name, which has the form `tenant--module--version`. */
  readonly folderName?: string;
  /** Task policies are checked against these ceilings of the operator, if they are given. */
  readonly ceilings?: TaskCeilings;
  /** The files are those that this stored deployment runs. They may differ from those whose hash is its id. */
  readonly storedId?: string;
  /** Findings name elements by their ids, because lint compares them before it rewords them. */
  readonly keepsIds?: true;
  /** This bounds all expressions of one BPMN or DMN file. It has no default, because a stored package must always open. */
  readonly maxExpressionLength?: number;
  /** The engine has generated the package for one channel, so it needs no model. */
  readonly isGenerated?: boolean;
  /** The engine passes this, so that the versions which it holds share what they compile from equal files. */
  readonly parts?: PackageParts;
  /** The editor passes this, because it offers names also while the package has errors. */
  readonly onDraft?: (draft: PackageDraft) => void;
}

/** These parts of a package could be read. Its processes may lack nodes. */
export type PackageDraft = Pick<PackageModel, 'channels' | 'schemas' | 'forms' | 'decisions' | 'processes'>;

export interface CompiledPackage {
  /** This is null if any finding is an error. */
  readonly model: PackageModel | null;
  readonly findings: readonly Finding[];
}

/** This identity is used if the labels are wrong, so that the other mistakes can still be found. */
const unknownIdentity: PackageIdentity = { tenant: 'unknown', module: 'unknown', version: 'unknown' };

/** A package may do without channels.yaml. */
const noChannels: ChannelsReading = { channels: new Map(), findings: [], isComplete: true, expressions: [] };

const noModel: Finding = {
  code: 'SUTRA.PACKAGE.MODEL_MISSING',
  severity: 'error',
  message:
    'The package has no model: no .bpmn file in bpmn/, no .yaml file in flows/ and no .dmn file in rules/.',
  place: {},
};

/** Compiles a package. Bad content never throws, but a package with schemas does if ajv cannot be loaded. */
export function compilePackage(files: readonly PackageFile[], options: CompileOptions = {}): CompiledPackage {
  return runAtOnce(packageSteps(files, options));
}

/** Does the work of `compilePackage` in steps, so that a server can answer requests meanwhile. */
export function* packageSteps(
  files: readonly PackageFile[],
  options: CompileOptions = {},
): Steps<CompiledPackage> {
  const { model, findings } = yield* compileFiles(files, options);
  const processes = [...(model?.processes.values() ?? [])];
  const marked = markAdvice(findings.filter((finding) => !isIntended(finding, processes)));
  const keepsIds = options.keepsIds ?? options.parts?.isStored;
  return { model, findings: keepsIds ? marked : yield* withElementNames(marked, files) };
}

function* compileFiles(files: readonly PackageFile[], options: CompileOptions): Steps<CompiledPackage> {
  const { maxExpressionLength = Infinity, isGenerated = false, parts } = options;
  const labels = readIdentity(files, options.folderName);
  const stores = readStores(files);
  const layout = layOut(stores.others);
  const reading = channelsOf(layout.channels, labels, options.ceilings);
  const findings = [...layout.findings, ...labels.findings, ...stores.findings, ...reading.findings];

  const { identity, isOriginalFormat } = labels;
  const terms = { isOriginalFormat, maxExpressionLength };
  const schemas = yield* readCodecFolders(layout, reading.channels, isOriginalFormat, parts);
  const rules = yield* decisionsOf(layout.decisions, terms, parts);
  findings.push(...schemas.findings, ...rules.findings);
  const decisions = new DecisionDirectory(rules.models, !rules.findings.some(isError), parts?.isStored);
  const found: FoundInModels = { findings, channelRequests: [], expressions: [], flows: [], drafts: [] };
  const templates = new TemplateDirectory(layout.templates, isOriginalFormat);
  const bpmn = { decisions, templates, ...terms, ...labels.allowed };
  const mayLackModel = isGenerated || isForJobs(reading.channels) || isForSharedForms(identity, layout);
  if (layout.models.length + decisions.models.length === 0 && !mayLackModel) findings.push(noModel);
  const { forms, problems } = yield* formsOf(layout.forms, parts);
  const processes = yield* compileModels(layout, bpmn, found, parts);
  if (isOriginalFormat) applyOriginalMeaning(processes, reading.channels, found);
  keepQueries(processes, reading.channels);
  implyQueues(processes, reading.channels);
  const implicit = withImplicitChannels(reading, found, processes, identity ?? unknownIdentity);
  const channels = withReaders(implicit.channels, schemas.schemas, schemas.folders, processes);
  findings.push(...templates.finish(), ...implicit.findings, ...checkForms(forms, problems, processes));
  const expressions = { channelExpressions: reading.expressions, modelExpressions: found.expressions };
  const checked = { channels, schemas, forms, processes, ...terms, ...expressions };
  options.onDraft?.(withDrafts({ channels, schemas: schemas.schemas, forms, decisions, processes }, found));
  // A stored package has passed the checks, which take most of the time.
  if (parts?.isStored !== true)
    findings.push(...(yield* checkAcross(checked, found.flows, reading.isComplete, labels, options)));

  const declarations = declarationsOf(labels, processes, options, findings);
  const linked = withStores(processes, stores.stores, findings);
  if (identity === null || findings.some(isError)) return { model: null, findings };
  const allFiles = withLabels(files, identity).map((file) => parts?.shareFile(file) ?? file);
  const model: PackageModel = {
    identity,
    deploymentId: options.storedId ?? deploymentIdOf(allFiles),
    channels,
    channelRequests: distinctRequests(found.channelRequests),
    ...sharedOptionsOf(reading),
    ...declarations,
    ...linked,
    processes: withSecrets({ processes: withOrigins(linked.processes, labels.deployedWith), channels }),
    decisions,
    forms,
    schemas: schemas.schemas,
    files: allFiles,
  };
  return { model: Object.freeze(model), findings: [...findings, ...adviceOn(model)] };
}

function adviceOn(model: PackageModel): readonly Finding[] {
  const checks = [checkResponseCodecs, checkQueryReads, checkPathParameters];
  return checks.flatMap((check) => check(model));
}

function sharedOptionsOf({
  services,
  defaults,
}: ChannelsReading): Pick<PackageModel, 'services' | 'defaultsThatJobsLack'> {
  return {
    ...(services?.length ? { services } : {}),
    ...(defaults && { defaultsThatJobsLack: defaults.keysThatJobsLack() }),
  };
}

function withImplicitChannels(
  { channels, defaults }: ChannelsReading,
  { channelRequests }: FoundInModels,
  processes: PackageModel['processes'],
  identity: PackageIdentity,
): ReturnType<typeof addImplicitChannels> {
  if (defaults !== undefined) channelRequests.push(...functionRequestsOf(processes));
  return addImplicitChannels(channels, channelRequests, identity, defaults);
}

/** These members of a model need no compiled process or schema. Its channels lack what `withReaders` adds. */
export type PackageHead = Pick<
  PackageModel,
  'identity' | 'deploymentId' | 'channels' | 'files' | 'noticeChannel'
>;

/** Reads only `package.yaml` and `channels.yaml` of a stored package. Returns null if they have an error. */
export function readPackageHead({
  deploymentId,
  files,
  channelRequests,
}: Pick<PackageModel, 'deploymentId' | 'files' | 'channelRequests'>): PackageHead | null {
  const labels = readIdentity(files, undefined);
  const { identity, noticeChannel } = labels;
  const file = files.find(({ path }) => path === CHANNELS_FILE) ?? null;
  const declared = channelsOf(file, labels, undefined);
  if (identity === null || declared.findings.some(isError)) return null;
  const { channels } = addImplicitChannels(declared.channels, channelRequests, identity, declared.defaults);
  return { identity, deploymentId, channels, files, ...(noticeChannel && { noticeChannel }) };
}

/** Of the requests that differ only in their place, the first is enough. */
function distinctRequests(requests: readonly ChannelRequest[]): readonly ChannelRequest[] {
  const distinct = new Map<string, ChannelRequest>();
  for (const request of requests)
    getOrAdd(distinct, JSON.stringify({ ...request, place: null }), () => request);
  return [...distinct.values()];
}

/** Checks the files against each other. @param areChannelsComplete whether every channel could be read */
function* checkAcross(
  {
    processes,
    schemas,
    ...checked
  }: Omit<CheckedParts, 'processes' | 'schemas'> & {
    readonly processes: PackageModel['processes'];
    readonly schemas: SchemasReading;
  },
  flows: readonly Flow[],
  areChannelsComplete: boolean,
  { noticeChannel }: IdentityReading,
  { ceilings }: CompileOptions,
): Steps<readonly Finding[]> {
  const crossed = areChannelsComplete
    ? crossCheck(checked.channels, processes, schemas.schemas, ceilings?.maxRetries)
    : [];
  // If a schema is broken, none is used, because a payload would otherwise seem to lack fields.
  const known = schemas.findings.some(isError) ? new Map() : schemas.schemas;
  const uses = yield* checkUses({ ...checked, schemas: known, processes: processes.values() });
  const typed = { forms: new Map(), ...checked, schemas: known, processes };
  const ofFlows = yield* checkFlows(flows, typed);
  const ofSignatures = yield* checkSignatures(typed, schemas.schemas);
  return [
    ...ofFlows,
    ...ofSignatures,
    ...crossed.map(inFlowWords),
    ...checkEventConstants(checked.channels),
    ...checkWebhookKeys(typed),
    ...(noticeChannel && areChannelsComplete ? checkNoticeChannel(noticeChannel, typed) : []),
    ...uses,
  ];
}

function channelsOf(
  file: PackageFile | null,
  labels: IdentityReading,
  ceilings: TaskCeilings | undefined,
): ChannelsReading {
  if (file === null) return noChannels;
  const reading = readChannels(file, labels.identity ?? unknownIdentity, ceilings, labels);
  return labels.identity === null ? { ...reading, findings: reading.findings.filter(isNotOfBind) } : reading;
}

/** Returns the parts of the model that come from `package.yaml`, apart from the labels, and from declared variables. */
function declarationsOf(
  {
    searchable = new Map(),
    retention: written = new Map(),
    allowed,
    isOriginalFormat,
    versions,
    noticeChannel,
  }: IdentityReading,
  processes: PackageModel['processes'],
  { ceilings }: CompileOptions,
  findings: Finding[],
): Partial<PackageModel> {
  const rules = { usesTimeToLive: allowed.usesTimeToLive === true, ceilingMs: ceilings?.maxRetentionMs };
  const retention = retentionOf(written, processes, rules, findings);
  const subjects = [...processes.values()]
    .flatMap(({ variables }) => [...variables.values()])
    .filter((each) => each.isSubjectKey === true);
  const plainPaths = [...searchable].filter(([, { isPlain }]) => isPlain).map(([path]) => path);
  return {
    ...(searchable.size > 0 && { searchable: [...searchable.keys()] }),
    ...(plainPaths.length > 0 && { plainPaths }),
    ...(subjects.length > 0 && { subjectKeys: [...new Set(subjects.map(({ name }) => name))] }),
    ...(retention.size > 0 && { retention }),
    ...(versions && { versions }),
    ...(noticeChannel && { noticeChannel }),
    ...(isOriginalFormat && { isOriginalFormat }),
  };
}

/**
 * Returns the id that a deployment of these files would have, without compiling them. The files need not be valid, so that they
 * find a stored deployment that a new package could not be. Returns null if they lack `package.yaml` and the folder's name has no labels.
 */
export function packageIdOf(files: readonly PackageFile[], folderName?: string): string | null {
  if (files.some(({ path }) => path === PACKAGE_FILE)) return deploymentIdOf(deployedFiles(files));
  const { identity } = readIdentity(files, folderName);
  return identity === null ? null : deploymentIdOf(withLabels(files, identity));
}

/** Jobs need no model. Any other package without one has probably lost its files, and must not replace the module's last. */
function isForJobs(channels: PackageModel['channels']): boolean {
  return channels.size > 0 && [...channels.values()].every(({ task }) => task !== null);
}

/** Only the module of shared forms may consist of forms. */
function isForSharedForms(identity: PackageIdentity | null, { forms }: PackageLayout): boolean {
  return identity?.module === SHARED_FORMS_MODULE && forms.length > 0;
}

/** Without the labels every written address would seem wrong. */
function isNotOfBind({ code }: Finding): boolean {
  return code !== 'SUTRA.CHANNELS.BIND_INVALID';
}

function isError({ severity }: Finding): boolean {
  return severity === 'error';
}

/** Compiling a model adds to these lists. */
interface FoundInModels {
  readonly findings: Finding[];
  readonly channelRequests: ChannelRequest[];
  readonly expressions: ModelExpression[];
  readonly flows: Flow[];
  readonly drafts: ProcessDefinition[];
}

function withDrafts(parts: PackageDraft, { drafts }: FoundInModels): PackageDraft {
  const byId = drafts.map((draft) => [draft.id, draft] as const);
  return { ...parts, processes: new Map([...byId, ...parts.processes]) };
}

function* compileModels(
  layout: PackageLayout,
  options: BpmnOptions,
  { findings, channelRequests, expressions, flows, drafts }: FoundInModels,
  parts: PackageParts | undefined,
): Steps<Map<string, ProcessDefinition>> {
  const processes = new Map<string, ProcessDefinition>();
  const compileModel = modelCompiler(layout, options, parts);
  for (const file of layout.models) {
    yield;
    const compiled = yield* compileModel(file);
    findings.push(...compiled.findings);
    drafts.push(...(compiled.drafts ?? []));
    expressions.push(...compiled.expressions);
    channelRequests.push(...compiled.channelRequests);
    for (const process of compiled.processes) {
      const twin = processes.get(process.id);
      if (twin === undefined) {
        // What the engine remembers about a process belongs to one deployment, so each gets its own object.
        processes.set(process.id, parts?.isStored === true ? Object.freeze({ ...process }) : process);
        if (compiled.flow !== undefined) flows.push(compiled.flow);
        continue;
      }
      const message = `The process ${quoteText(process.id)} is already in ${twin.place.file ?? 'another file'}.`;
      findings.push({
        code: 'SUTRA.PACKAGE.PROCESS_DUPLICATE',
        severity: 'error',
        message,
        place: process.place,
      });
    }
  }
  linkCoverageTasks(processes, findings);
  linkCalls(processes);
  return processes;
}
