/**
 * The variable routes of live instances, under `process-instance/{id}` and `execution/{id}`. An instance has exactly one
 * execution here, whatever scopes it contains.
 *
 * V1 A name refers to the process's variable. If only an inner scope has it, it is read there, as workers see it.
 * V2 Variables that the model declares sensitive are hidden from every caller.
 * V3 A write works like `POST /sutra/instances/{id}/variables`: it is a turn, with a reason in the history.
 */
import { decodeField, type FormPart } from '../../../../base/http/multipart.ts';
import { ownProperty, type Context } from '../../../../definitions/data/values/value.ts';
import { bytesAnswer, jsonAnswer, type Answer } from '../../http/answer.ts';
import type { Services } from '../../services.ts';
import { countsFromZero, shiftLoopCounter } from '../../views/loop-variables.ts';
import { formParts, notFound, type CamundaCall, type PathParams } from '../shared/camunda-route.ts';
import type { InstanceReading } from '../shared/instance-reading.ts';
import {
  anyJson,
  bodyFields,
  isStorable,
  queryFields,
  requestInvalid,
  type CamundaFields,
} from './camunda-request.ts';
import { requireLive } from './engine-instances.ts';
import { route, command } from './protocol.ts';
import { fileOf, isNote, noteOf, readVariables, writeVariables } from './variables.ts';

const REASON = 'set by a client of Camunda 7';
const PLACES = [
  'process-instance/{id}/variables',
  'execution/{id}/localVariables',
  'execution/{id}/variables',
];

const MODIFY = ['modifications', 'deletions', 'workerId'];
const [read, grant] = ['read', 'instances:write'] as const;

export const variableRoutes = PLACES.flatMap((path) => [
  route('GET', path, { grant: read, query: queryFields(['deserializeValues']) }, getAll),
  command('POST', path, { grant, body: bodyFields(MODIFY) }, writing(modified)),
  route('GET', `${path}/{name}`, { grant: read, query: queryFields(['deserializeValue']) }, getOne),
  command('PUT', `${path}/{name}`, { grant, body: anyJson }, writing(put)),
  command(
    'DELETE',
    `${path}/{name}`,
    { grant },
    writing((_body, name) => deleted(name)),
  ),
  route('GET', `${path}/{name}/data`, { grant: read }, getData),
  command('POST', `${path}/{name}/data`, { grant, body: formParts }, writing(uploaded)),
]);

type ReadCall = CamundaCall<unknown, CamundaFields>;

async function getAll(services: Services, { params: { id = '' }, query }: ReadCall): Promise<Answer> {
  const deserialises = query.flag('deserializeValues') === true;
  const reading = await requireLive(services, id, 'Execution');
  const variables = ofProcess(reading);
  return jsonAnswer(200, writeVariables(variables, null, deserialises));
}

async function getOne(services: Services, { params, query }: ReadCall): Promise<Answer> {
  const deserialises = query.flag('deserializeValue') === true;
  const { name, variables } = await requireVariable(services, params);
  const written = writeVariables(variables, new Set([name]), deserialises);
  return jsonAnswer(200, written[name] ?? null);
}

async function getData(services: Services, call: CamundaCall): Promise<Answer> {
  const { name, variables } = await requireVariable(services, call.params);
  const file = fileOf(ownProperty(variables, name));
  if (file === null) throw requestInvalid(name, 'is neither a file nor bytes: its value is in its JSON');
  const { bytes, mimetype, encoding, filename } = file;
  const type = `${mimetype ?? 'application/octet-stream'}${encoding === null ? '' : `; charset=${encoding}`}`;
  const headers = { 'content-disposition': filename === null ? 'attachment' : dispositionOf(filename) };
  // In this header a browser says how it will use the answer.
  const destination = call.headers['sec-fetch-dest'];
  // The uploader chose the file's media type, so a browser must not run the file as a script or style sheet of our origin.
  const isActive = /script|css/i.test(type) && destination !== undefined && destination !== 'empty';
  return bytesAnswer(200, (isActive ? null : headerText(type)) ?? 'application/octet-stream', bytes, headers);
}

/** Returns null if the text cannot be the value of a header. */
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

export function put(body: unknown, name: string): Context {
  return readVariables({ [checkName(name)]: body ?? {} }, 'the body');
}

/** This is the length of Camunda's column for a variable's name. */
const MAX_NAME_CHARACTERS = 255;

/** @throws EngineError SUTRA.COMPAT.REQUEST_INVALID */
function checkName(name: string): string {
  if (name !== '' && name.length <= MAX_NAME_CHARACTERS && isStorable(name) && !isNote(name)) return name;
  const rule = `1 to ${String(MAX_NAME_CHARACTERS)} characters without NUL, and no note of a type`;
  throw requestInvalid(JSON.stringify(name.slice(0, 100)), `is no name of a variable: ${rule}`);
}

/** Returns the changes that delete a variable. It is set to null, which an expression cannot tell from a missing variable. */
export function deleted(name: string): Context {
  checkName(name);
  return { [name]: null, [noteOf(name)]: null };
}

export function modified(fields: CamundaFields): Context {
  const gone = (fields.texts('deletions') ?? []).flatMap((name) => Object.entries(deleted(name)));
  const changed = readVariables(fields.raw('modifications') ?? {}, 'modifications');
  return { ...Object.fromEntries(gone), ...changed };
}

/** Reads a File or Bytes variable from a multipart form: its content from the part `data`, and its type from `valueType`. */
function uploaded(parts: readonly FormPart[], name: string): Context {
  const data = parts.find((part) => part.name === 'data');
  const valueType = parts.find((part) => part.name === 'valueType');
  if (data === undefined || parts.length > (valueType === undefined ? 1 : 2)) {
    throw requestInvalid('data', 'is one part, with valueType as the only other one');
  }
  const type = valueType === undefined ? 'Bytes' : decodeField(valueType).trim();
  const value = Buffer.from(data.content).toString('base64');
  const valueInfo = { filename: data.fileName ?? name, mimetype: mediaTypeOf(data.contentType) };
  const typed = /^file$/i.test(type) ? { type, value, valueInfo } : { type, value };
  if (!/^(?:file|bytes)$/i.test(type)) throw requestInvalid('valueType', 'must be File or Bytes');
  return readVariables({ [checkName(name)]: typed }, 'data');
}

function mediaTypeOf(contentType: string | null): string {
  return contentType?.split(';')[0]?.trim() ?? 'application/octet-stream';
}

/** The handler of a route that sets variables. @param changesOf gets the name in the path, if it has one */
function writing<Body>(changesOf: (body: Body, name: string) => Context) {
  return async (
    services: Services,
    { caller, params: { id = '', name = '' }, body }: CamundaCall<Body>,
  ): Promise<void> => {
    const { ref, process } = await requireLive(services, id, 'Execution');
    const { instanceId, callId } = ref;
    const given = changesOf(body, name);
    const variables = callId !== 0 && countsFromZero(process) ? shiftLoopCounter(given, 1) : given;
    if (Object.keys(variables).length === 0) return;
    const stimulus = { kind: 'setVariables', tokenId: null, callId, variables } as const;
    await services.instances.by(caller.principal).run(instanceId, stimulus, REASON);
  };
}

interface FoundVariable {
  readonly name: string;
  /** All variables of the scope in which the requested variable was found. */
  readonly variables: Context;
  readonly reading: InstanceReading;
}

/** @throws EngineError SUTRA.COMPAT.NOT_FOUND */
async function requireVariable(
  services: Services,
  { id = '', name = '' }: PathParams,
): Promise<FoundVariable> {
  const reading = await requireLive(services, id, 'Execution');
  const own = ofProcess(reading);
  if (isNote(name)) throw variableNotFound(name);
  if (Object.hasOwn(own, name)) return { name, variables: own, reading };
  // Fall back to the newest inner scope that has the variable, which belongs to a running activity.
  const holder = reading.scopes.findLast(
    (scope) => scope.variables !== null && Object.hasOwn(scope.variables, name),
  );
  if (holder?.variables === undefined || holder.variables === null) throw variableNotFound(name);
  return { name, variables: holder.variables, reading };
}

function variableNotFound(name: string): Error {
  return notFound(`execution variable with name ${name.slice(0, 200)} does not exist`);
}

/** Returns the process's own variables. @throws EngineError SUTRA.COMPAT.NOT_FOUND if the model cannot be read */
export function ofProcess({ variables, summary }: InstanceReading): Context {
  if (variables !== null) return variables;
  throw notFound(`the variables of ${summary.id} are withheld: its model cannot be read here`);
}
