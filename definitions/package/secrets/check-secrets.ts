/**
 * Refuses a secret in a place that cannot be hidden, because lists are filtered and sorted by it, or work is routed by it.
 *
 * Only a way that the model spells out counts. The compiler does not run these checks, so a stored package still loads.
 */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { warning } from '../../checks/lint/lint-check.ts';
import type { CompiledExpression } from '../../feel.ts';
import { childExpressions, pathOf, type Expression } from '../../feel/ast.ts';
import { destinationOf, sendsOf } from '../../model/channel-uses.ts';
import { isActivity, messageTriggersOf, type FlowNode, type ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { REDACTED } from '../../model/package-secrets.ts';
import type { UserTaskSetting } from '../../model/user-task.ts';
import { isDeclaredIn } from '../../model/variables/declarations.ts';
import { outputMappingsOf } from '../../model/variables/reads-and-writes.ts';
import { readIdentity } from '../identity.ts';
import type { Derivation } from './derivation.ts';
import { tracesOf, type TraceReader } from './expression-traces.ts';
import { asCall, sendsAllVariables, type NodeTraces } from './node-traces.ts';
import { checkSchemaMarks } from './shown-fields.ts';
import { hidingTrace, inField, LIKELY, traceOf, VISIBLE, type Trace, type Traces } from './traces.ts';
import { traceSecrets } from './with-secrets.ts';

const SHOWN_SETTINGS = {
  title: null,
  description: null,
  assignee: 'assignee',
  candidateUsers: 'candidate users',
  candidateGroups: 'candidate groups',
  excludedUsers: 'excluded users',
  due: 'due date',
  followUp: 'follow-up date',
  priority: 'priority',
  formKey: 'form key',
} as const satisfies Record<UserTaskSetting, string | null>;

/** A message names at most this many steps of a secret's way. */
const MAX_NAMED_STEPS = 6;

type ShownPlace = readonly [
  what: string | null,
  source: CompiledExpression | string | null | undefined,
  place?: Place,
];

/** Returns the errors that refuse a new package, and advice. */
export function checkSecrets(model: PackageModel): readonly Finding[] {
  const traced = traceSecrets(model);
  if (traced === null) return checkSchemaMarks(model);
  const shown = traced.nodes.flatMap((node) => [
    ...checkPlaces(node, shownPlacesOf(node.node), node.variables),
    ...checkTaskOptions(node, model),
  ]);
  return [
    // A file of another engine that declares a secret can also declare what it shows. The original format only gets a warning.
    ...shown.map((each): Finding =>
      model.isOriginalFormat === true ? each : { ...each, severity: 'error' },
    ),
    ...checkSchemaMarks(model),
    ...checkSearchable(model, traced.derivation),
    ...traced.nodes.flatMap(adviseInput),
  ];
}

function shownPlacesOf(node: FlowNode): readonly ShownPlace[] {
  const settings = node.kind === 'userTask' ? (node.details?.settings ?? []) : [];
  const mappings = [...(isActivity(node) ? node.data.inputs : []), ...outputMappingsOf(node)];
  const records = mappings.flatMap(({ from, to }) =>
    [from, to].flatMap((end) => (end.kind === 'store' ? end.store : [])),
  );
  const isThrow = node.kind === 'endEvent' || node.kind === 'intermediateThrowEvent';
  const events = [...('triggers' in node ? node.triggers : []), ...(isThrow ? node.results : [])];
  const called = node.kind === 'callActivity' && node.called.kind === 'expression' ? node.called : null;
  return [
    ...settings.map(([setting, source]): ShownPlace => [SHOWN_SETTINGS[setting], source]),
    ...[...new Set(records)].map(({ store, key, place }): ShownPlace => [
      `key into ${quoteText(store)}`,
      key,
      place,
    ]),
    ...events.map((event): ShownPlace =>
      event.kind === 'timer'
        ? ['timer', event.timer.expression, event.timer.place]
        : ['signal name', event.kind === 'signal' ? event.computedName : null],
    ),
    ...messageTriggersOf(node).map(({ source }): ShownPlace => ['message name', source.computedName]),
    ...sendsOf(node).map(({ destination }): ShownPlace => ['channel', destination]),
    ['job type', asCall(node)?.job?.type],
    ['called process', called?.expression],
  ];
}

/** The options of a channel are computed from each request. */
function checkTaskOptions(traces: NodeTraces, { channels }: PackageModel): readonly Finding[] {
  const call = asCall(traces.node);
  const requests = [
    ...(call === null
      ? []
      : [{ channel: traces.channelOf(call), body: traces.ofInput(call), headers: call.headers }]),
    ...sendsOf(traces.node).map((send) => ({
      channel: channels.get(destinationOf(send) ?? ''),
      body: traces.ofBody(send.body),
      headers: send.headers,
    })),
  ];
  return requests.flatMap(({ channel, body, headers }) => {
    const { priority, fairnessKey, keyLimit } = channel?.task ?? {};
    const read = (name: string): Traces =>
      name === 'payload' ? body : name === 'header' ? traces.ofHeaders(headers) : [];
    const places: readonly ShownPlace[] = [
      ['task priority', priority],
      [keyLimit === undefined ? 'fairness key' : 'concurrency key', fairnessKey],
    ];
    return checkPlaces(traces, places, { names: traces.variables.names, read });
  });
}

function checkPlaces(
  { node, process, variables }: NodeTraces,
  places: readonly ShownPlace[],
  reader: TraceReader,
): readonly Finding[] {
  return places.flatMap(([what, source, place = node.place]) => {
    if (what === null || typeof source !== 'object' || source === null) return [];
    const trace = hidingTrace(tracesOf(source.tree, reader), VISIBLE);
    if (trace === undefined) return [];
    const path = reader === variables ? hiddenPathIn(source.tree, reader) : null;
    const message = `The ${what} of ${quoteText(node.id)} cannot be hidden, but ${originOf(trace)}. Use another value, or if this one may be seen, ${howToShow(process, path, reader.names)}`;
    return warning('SUTRA.LINT.SECRET_CANNOT_BE_HIDDEN', place, message);
  });
}

function originOf({ secret, way }: Trace): string {
  const labels: string[] = [];
  for (let step = way; step !== null; step = step.before) labels.push(step.label);
  const named = [
    ...(labels.length > MAX_NAMED_STEPS ? ['…'] : []),
    ...labels.slice(0, MAX_NAMED_STEPS).reverse(),
  ];
  return `the value comes from the sensitive ${quoteText(secret)}${named.length === 0 ? '' : ` through ${named.join(', then ')}`}`;
}

/** Finds the first variable, or path into one, through which the expression reads a secret. */
function hiddenPathIn(node: Expression, reader: TraceReader): readonly string[] | null {
  const path = pathOf(node);
  if (path !== null) return hidingTrace(tracesOf(node, reader), VISIBLE) === undefined ? null : path;
  for (const child of childExpressions(node)) {
    const found = hiddenPathIn(child, reader);
    if (found !== null) return found;
  }
  return null;
}

/** A value with a declared name is shown only as a copy under another name. */
function howToShow(
  process: ProcessDefinition,
  path: readonly string[] | null,
  names: ReadonlySet<string>,
): string {
  const [variable = '', ...fields] = path ?? [];
  const needsCopy =
    path === null || (fields.length === 0 ? [variable] : fields).some((name) => names.has(name));
  const [name, field] = needsCopy ? ['shown', ''] : [variable, fields.join('.')];
  const setting = field === '' ? 'sensitive: false' : `shows: [${field}]`;
  const attribute = field === '' ? 'sensitive="false"' : `shows="${field}"`;
  if (!needsCopy && isDeclaredIn(process, name))
    return `add ${isFlow(process) ? setting : attribute} to the declaration of ${quoteText(name)}`;
  const line = isFlow(process)
    ? `${name}: { ${setting} } under variables`
    : `<q:variable name="${name}" ${attribute} />`;
  return needsCopy ? `copy it to a new variable, use that, and declare it as in ${line}` : `declare ${line}`;
}

function isFlow({ place }: ProcessDefinition): boolean {
  return /\.ya?ml$/i.test(place.file ?? '');
}

/** Nobody is shown a hidden value, so nobody could search for it. */
export function checkSearchable(
  { files, processes }: Pick<PackageModel, 'files' | 'processes'>,
  derivation: Derivation,
): readonly Finding[] {
  const select = (traces: Traces, key: string): Traces =>
    derivation.names.has(key) ? [traceOf(key, VISIBLE)] : inField(traces, key);
  return [...(readIdentity(files, undefined).searchable ?? [])].flatMap(([path, { place }]): Finding[] => {
    const [name = '', ...fields] = path.split('.');
    const readers = [...processes.values()].map((process) => derivation.variablesOf(process));
    // A process that only shares the package's declared names has no such variable to search.
    const holders = readers.filter(({ written }) => written.has(name));
    const traces = (holders.length > 0 ? holders : readers).flatMap((each) =>
      fields.reduce(select, each.read(name)),
    );
    const trace = hidingTrace(
      traces.filter(({ at }) => at.length === 0),
      VISIBLE,
    );
    if (trace === undefined) return [];
    const message = `${quoteText(path)} cannot be searchable, because ${originOf(trace)}`;
    return [{ code: 'SUTRA.PACKAGE.SEARCHABLE_SENSITIVE', severity: 'error', message, place }];
  });
}

function adviseInput(traces: NodeTraces): readonly Finding[] {
  const { node, process } = traces;
  const call = asCall(node);
  if (call === null || !sendsAllVariables(call) || call.hasOriginalRequest === true) return [];
  const report = traces.ofReport(call);
  const trace = hidingTrace(report, LIKELY) ?? report.find(({ secret }) => secret === REDACTED);
  if (trace === undefined) return [];
  const secret =
    trace.secret === REDACTED ? 'what a redactor hides' : `the sensitive ${quoteText(trace.secret)}`;
  const message = `${quoteText(node.id)} sends all variables, and with them ${secret}, so operators cannot see what comes back; list what it needs ${isFlow(process) ? 'under input' : 'with q:param'}`;
  return [warning('SUTRA.LINT.ANSWER_HIDDEN', node.place, message)];
}
