/**
 * The variable routes of live instances, under `process-instance/{id}` and `execution/{id}`. An instance has exactly one
 * execution here, whatever scopes it contains.
 *
 * V1 A name refers to the process's variable. If only an inner scope has it, it is read there, as workers see it.
 * V2 Variables that the model declares sensitive are hidden from every caller.
 * V3 A write works like `POST /sutra/instances/{id}/variables`: it is a turn, with a reason in the history.
 */
import { hasBehaviour } from '../../../../definitions/edition.ts';
import { ownProperty, type Context } from '../../../../definitions/values/value.ts';
import type { Caller } from '../../http/access.ts';
import { bytesAnswer, jsonAnswer, noContent, type Answer } from '../../http/answer.ts';
import type { Route } from '../../http/route.ts';
import type { Services } from '../../services.ts';
import { formParts, notFound, type CamundaCall, type PathParams } from '../shared/camunda-route.ts';
import type { InstanceReading } from '../shared/instance-reading.ts';
import { textOf, type FormPart } from '../shared/multipart.ts';
import {
  anyJson,
  bodyFields,
  isStorable,
  queryFields,
  requestInvalid,
  type CamundaFields,
} from './camunda-request.ts';
import { requireLive } from './engine-instances.ts';
import { route } from './protocol.ts';
import { shiftLoopCounter, countsFromZero } from './task-model.ts';
import { fileOf, isNote, noteOf, readVariables, writeVariableOf, writeVariables } from './variables.ts';

const REASON = 'set by a client of Camunda 7';
/** The same under all of these names. */
const PLACES = [
  'process-instance/{id}/variables',
  'execution/{id}/localVariables',
  'execution/{id}/variables',
];

export function variableRoutes(services: Services): readonly Route[] {
  const [read, grant] = ['read', 'instances:write'] as const;
  return PLACES.flatMap((path) => [
    route('GET', path, { grant: read, query: queryFields(['deserializeValues']) }, ({ params, query }) =>
      getAll(services, params, query.flag('deserializeValues') === true),
    ),
    route('POST', path, { grant, body: bodyFields(MODIFY) }, (call) => modify(services, call)),
    route(
      'GET',
      `${path}/{name}`,
      { grant: read, query: queryFields(['deserializeValue']) },
      ({ params, query }) => getOne(services, params, query.flag('deserializeValue') === true),
    ),
    route('PUT', `${path}/{name}`, { grant, body: anyJson }, (call) => putOne(services, call)),
    route('DELETE', `${path}/{name}`, { grant }, (call) => deleteOne(services, call)),
    route('GET', `${path}/{name}/data`, { grant: read }, ({ params, headers }) =>
      getData(services, params, headers['sec-fetch-dest']),
    ),
    route('POST', `${path}/{name}/data`, { grant, body: formParts }, (call) => postData(services, call)),
  ]);
}

async function getAll(services: Services, { id = '' }: PathParams, deserialises: boolean): Promise<Answer> {
  const reading = await requireLive(services, id, 'Execution');
  const variables = reading.withoutCopies(ofProcess(reading));
  return jsonAnswer(200, writeVariables(variables, null, deserialises && canDeserialise(reading)));
}

async function getOne(services: Services, params: PathParams, deserialises: boolean): Promise<Answer> {
  const { name, variables, reading } = await requireVariable(services, params);
  return jsonAnswer(200, writeVariableOf(variables, name, deserialises && canDeserialise(reading)));
}

function canDeserialise({ process }: InstanceReading): boolean {
  return hasBehaviour(process, 'camunda7-deserialised-values');
}

/** @param destination what a browser wants the answer for: its `Sec-Fetch-Dest` */
async function getData(services: Services, params: PathParams, destination: unknown): Promise<Answer> {
  const { name, variables } = await requireVariable(services, params);
  const file = fileOf(ownProperty(variables, name));
  if (file === null) throw requestInvalid(name, 'is neither a file nor bytes: its value is in its JSON');
  const { bytes, mimetype, encoding, filename } = file;
  const type = `${mimetype ?? 'application/octet-stream'}${encoding === null ? '' : `; charset=${encoding}`}`;
  const headers = { 'content-disposition': filename === null ? 'attachment' : dispositionOf(filename) };
  // Whoever stored the file chose its type. No browser is to run it as a script or a style sheet of our origin.
  const isActive = /script|css/i.test(type) && destination !== undefined && destination !== 'empty';
  return bytesAnswer(200, (isActive ? null : headerText(type)) ?? 'application/octet-stream', bytes, headers);
}

/** Null: it cannot be a header's value. */
function headerText(text: string): string | null {
  return /^[\x20-\x7e]+$/.test(text) ? text : null;
}

function dispositionOf(filename: string): string {
  const plain = filename.replace(/[^\x20-\x7e]|["\\]/g, '_');
  const escaped = encodeURIComponent(filename).replace(
    /['()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16)}`,
  );
  return `attachment; filename="${plain}"; filename*=UTF-8''${escaped}`;
}

async function putOne(
  services: Services,
  { caller, params: { id = '', name = '' }, body }: CamundaCall,
): Promise<Answer> {
  const { summary } = await requireLive(services, id, 'Execution');
  return write(services, caller, summary.id, readVariables({ [checkName(name)]: body ?? {} }, 'the body'));
}

/** As long as Camunda's column is. */
const MAX_NAME_CHARACTERS = 255;

/** @throws EngineError SUTRA.COMPAT.REQUEST_INVALID */
function checkName(name: string): string {
  if (name !== '' && name.length <= MAX_NAME_CHARACTERS && isStorable(name) && !isNote(name)) return name;
  const rule = `1 to ${String(MAX_NAME_CHARACTERS)} characters without NUL, and no note of a type`;
  throw requestInvalid(JSON.stringify(name.slice(0, 100)), `is no name of a variable: ${rule}`);
}

/** A deleted variable is null from then on, which is all that an expression can tell. */
async function deleteOne(
  services: Services,
  { caller, params: { id = '', name = '' } }: CamundaCall,
): Promise<Answer> {
  const { summary } = await requireLive(services, id, 'Execution');
  return write(services, caller, summary.id, deleted(name));
}

function deleted(name: string): Context {
  checkName(name);
  return { [name]: null, [noteOf(name)]: null };
}

const MODIFY = ['modifications', 'deletions', 'workerId'];

async function modify(
  services: Services,
  { caller, params: { id = '' }, body: fields }: CamundaCall<CamundaFields>,
): Promise<Answer> {
  const { summary } = await requireLive(services, id, 'Execution');
  const gone = (fields.texts('deletions') ?? []).flatMap((name) => Object.entries(deleted(name)));
  const modified = readVariables(fields.raw('modifications') ?? {}, 'modifications');
  return write(services, caller, summary.id, { ...Object.fromEntries(gone), ...modified });
}

/** A file or bytes as a form's part `data`, with its type in the part `valueType`. */
async function postData(
  services: Services,
  { caller, params: { id = '', name = '' }, body: parts }: CamundaCall<readonly FormPart[]>,
): Promise<Answer> {
  const { summary } = await requireLive(services, id, 'Execution');
  const data = parts.find((part) => part.name === 'data');
  const valueType = parts.find((part) => part.name === 'valueType');
  if (data === undefined || parts.length > (valueType === undefined ? 1 : 2)) {
    throw requestInvalid('data', 'is one part, with valueType as the only other one');
  }
  const type = valueType === undefined ? 'Bytes' : textOf(valueType).trim();
  const value = Buffer.from(data.content).toString('base64');
  const valueInfo = { filename: data.fileName ?? name, mimetype: mediaTypeOf(data.contentType) };
  const typed = /^file$/i.test(type) ? { type, value, valueInfo } : { type, value };
  if (!/^(?:file|bytes)$/i.test(type)) throw requestInvalid('valueType', 'must be File or Bytes');
  return write(services, caller, summary.id, readVariables({ [checkName(name)]: typed }, 'data'));
}

function mediaTypeOf(contentType: string | null): string {
  return contentType?.split(';')[0]?.trim() ?? 'application/octet-stream';
}

async function write(
  services: Services,
  caller: Caller,
  instanceId: string,
  variables: Context,
): Promise<Answer> {
  const command = { kind: 'setVariables', tokenId: null, variables } as const;
  if (Object.keys(variables).length > 0)
    await services.instances.by(caller.principal).run(instanceId, command, REASON);
  return noContent;
}

interface FoundVariable {
  readonly name: string;
  /** What it is among. */
  readonly variables: Context;
  readonly reading: InstanceReading;
}

/** @throws EngineError SUTRA.COMPAT.NOT_FOUND */
async function requireVariable(
  services: Services,
  { id = '', name = '' }: PathParams,
): Promise<FoundVariable> {
  const reading = await requireLive(services, id, 'Execution');
  const own = reading.withoutCopies(ofProcess(reading));
  if (isNote(name)) throw variableNotFound(name);
  if (Object.hasOwn(own, name)) return { name, variables: own, reading };
  // The latest scope that has it: that of an activity which is at work.
  const holder = reading.scopes.findLast(
    ({ variables }) => variables !== null && Object.hasOwn(reading.withoutCopies(variables), name),
  );
  if (holder?.variables === undefined || holder.variables === null) throw variableNotFound(name);
  const variables = countsFromZero(reading.process)
    ? shiftLoopCounter(holder.variables, -1)
    : holder.variables;
  return { name, variables, reading };
}

function variableNotFound(name: string): Error {
  return notFound(`execution variable with name ${name.slice(0, 200)} does not exist`);
}

/** @throws EngineError SUTRA.COMPAT.NOT_FOUND when they are withheld */
export function ofProcess({ variables, summary }: InstanceReading): Context {
  if (variables !== null) return variables;
  throw notFound(`the variables of ${summary.id} are withheld: its model cannot be read here`);
}
