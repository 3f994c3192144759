/** The incoming HTTP channels of one deployment as OpenAPI 3.1, for those who send to them. */
import { isSigned } from '../../../base/http/channel-auth.ts';
import type { Handshake } from '../../../base/http/channel-query.ts';
import { inboundPathOf } from '../../../channels/http/bindings.ts';
import { credentialHeaderOf } from '../../../channels/http/credentials.ts';
import { senderOf } from '../../../channels/http/webhooks.ts';
import { messageTriggersOf } from '../../../definitions/model/model.ts';
import {
  schemaFileOf,
  type ChannelAuth,
  type ChannelDefinition,
  type Codec,
  type PackageModel,
} from '../../../definitions/model/package-model.ts';
import { PROBLEM_CONTENT_TYPE } from '../errors/problem.ts';
import { schemaRef, type Schema } from './schemas/parts.ts';
import { problemSchemas } from './schemas/problem.ts';
import { publishedAnswers } from './schemas/published.ts';

const MEDIA_TYPES: Readonly<Record<Codec, string>> = {
  json: 'application/json',
  yaml: 'application/yaml',
  form: 'application/x-www-form-urlencoded',
  xml: 'application/xml',
  csv: 'text/csv',
  text: 'text/plain',
  bytes: 'application/octet-stream',
};

/** Only with these codecs does a JSON Schema describe the body itself. With others it describes the decoded value. */
const STRUCTURED_CODECS: ReadonlySet<Codec> = new Set(['json', 'yaml', 'form']);

const RECEIPT: Schema = {
  type: 'object',
  required: ['instanceId', 'duplicate'],
  properties: {
    instanceId: {
      type: ['string', 'null'],
      description: 'Null: the message waits in the buffer, or is a dead letter.',
    },
    duplicate: { type: 'boolean' },
    status: { enum: ['running', 'completed', 'terminated'] },
    statusUrl: { type: 'string' },
    buffered: { const: true },
    messageId: { type: 'string' },
    deadLetterId: { type: 'string' },
    code: { type: 'string', description: 'Why the message is a dead letter.' },
  },
  // Without this keyword, a generated Java client throws at a later release's field, after its message was taken.
  additionalProperties: true,
};

/** @param needsPrincipal authentication is required, so a channel without `auth` needs a producer's key */
export function channelOpenApi(model: PackageModel, needsPrincipal: boolean): Schema {
  const { tenant, module, version } = model.identity;
  const schemas: Record<string, unknown> = { ...publishedAnswers(problemSchemas), Receipt: RECEIPT };
  const securitySchemes: Record<string, Schema> = {};
  const paths: Record<string, Schema> = {};
  for (const channel of model.channels.values()) {
    const path = channel.direction === 'outbound' ? null : inboundPathOf(channel.bind);
    if (path === null) continue;
    const { auth, name, handshake } = channel;
    const scheme = auth === null ? 'producer' : componentName(`channel.${name}`);
    // OpenAPI has no security scheme for a secret in the body.
    const isGuarded = auth === null ? needsPrincipal : auth.field === undefined;
    if (isGuarded) securitySchemes[scheme] = securityScheme(auth);
    const post = {
      operationId: name,
      summary: `Sends a message on the channel ${name}.`,
      ...(auth?.field !== undefined && {
        description: `The field ${auth.field} of the body must have the channel's secret.`,
      }),
      parameters: [...headersOf(model, channel), ...queryOf(channel)],
      requestBody: requestBody(model, channel, schemas),
      responses: responses(model, channel),
      security: isGuarded ? [{ [scheme]: [] }] : [],
    };
    paths[path] = handshake?.method === 'GET' ? { get: handshakeOperation(name, handshake), post } : { post };
  }
  return {
    openapi: '3.1.0',
    info: { title: `${tenant}/${module}`, version, description: `The channels of ${model.deploymentId}.` },
    paths,
    components: { schemas, securitySchemes },
  };
}

/** Describes a channel's authentication for OpenAPI, without revealing a secret or where it is stored. */
function securityScheme(auth: ChannelAuth | null): Schema {
  if (auth === null) return { type: 'http', scheme: 'bearer', description: "A producer's key or token." };
  const name = credentialHeaderOf(auth);
  if ((auth.kind === 'bearer' || auth.kind === 'basic') && name === 'authorization')
    return { type: 'http', scheme: auth.kind };
  const { signature } = auth;
  const prefix = signature?.prefix ? `, after ${JSON.stringify(signature.prefix)}` : '';
  const description =
    signature === undefined
      ? `The channel's credentials, of the kind ${auth.kind}.`
      : `The HMAC-SHA256 of the body, in ${signature.encoding}${prefix}.`;
  return { type: 'apiKey', in: 'header', name, description };
}

function headersOf({ schemas }: PackageModel, { schemaName, dedupKey }: ChannelDefinition): Schema[] {
  const folder = schemas.get(schemaName ?? '');
  const isTypeNeeded = folder !== undefined && schemaFileOf(folder, null) === undefined;
  const key = {
    name: 'Idempotency-Key',
    in: 'header',
    description: 'A second message with the same key is a duplicate, and runs nothing.',
    schema: { type: 'string', minLength: 1, maxLength: 255 },
  };
  const type = {
    name: 'Message-Type',
    in: 'header',
    description: "Chooses the schema and the start event. Default: a CloudEvent's type.",
    required: isTypeNeeded,
    schema: { type: 'string', ...(isTypeNeeded && { enum: [...folder.keys()] }) },
  };
  return dedupKey === null ? [key, type] : [type];
}

function queryParameter(name: string, description: string, required: boolean): Schema {
  return { name, in: 'query', description, required, schema: { type: 'string' } };
}

function queryOf({ query = [], handshake }: ChannelDefinition): Schema[] {
  const data = [...new Set(query)].map((name) => queryParameter(name, 'Becomes part of the message.', false));
  return handshake?.method === 'POST' ? [...data, ...handshakeParameters(handshake)] : data;
}

/** A handshake by POST shares its operation with the messages, which lack its parameters. */
function handshakeParameters({ method, echo, token }: Handshake): Schema[] {
  const isRequired = method === 'GET';
  const about =
    'Makes the request a handshake, without a body or credentials. The answer is this value, as plain text.';
  const secret = token && queryParameter(token.parameter, "The handshake's token.", isRequired);
  return [queryParameter(echo, about, isRequired), ...(secret ? [secret] : [])];
}

function handshakeOperation(channel: string, handshake: Handshake): Schema {
  const problem = { [PROBLEM_CONTENT_TYPE]: { schema: schemaRef('Problem') } };
  return {
    operationId: `${channel}.handshake`,
    summary: `Confirms the URL of the channel ${channel}.`,
    parameters: handshakeParameters(handshake),
    responses: {
      200: {
        description: `The value of ${handshake.echo}.`,
        content: { 'text/plain': { schema: { type: 'string' } } },
      },
      default: { description: 'Refused. `code` says why.', content: problem },
    },
    security: [],
  };
}

/** Adds the channel's schemas to `components`. */
function requestBody(
  { schemas }: PackageModel,
  { codec: declared, schemaName }: ChannelDefinition,
  components: Record<string, unknown>,
): Schema {
  const codec = declared ?? 'json';
  if (!STRUCTURED_CODECS.has(codec)) return { required: true, content: { [MEDIA_TYPES[codec]]: {} } };
  const choices = [...(schemas.get(schemaName ?? '') ?? [])].map(([file, schema]) => {
    const name = componentName(`${schemaName ?? ''}.${file}`);
    components[name] = asComponent(name, schema);
    return schemaRef(name);
  });
  const schema = choices.length > 1 ? { anyOf: choices } : (choices[0] ?? {});
  return { required: choices.length > 0, content: { [MEDIA_TYPES[codec]]: { schema } } };
}

/** Escapes the characters that OpenAPI does not allow in a component's name. */
function componentName(text: string): string {
  return text.replaceAll(/[^\w.-]/g, (char) => `_${char.charCodeAt(0).toString(16)}_`);
}

/**
 * Embeds a schema in the OpenAPI document. References such as `#/$defs/line` are rewritten to start at the document's root,
 * because few tools honour a nested `$id`. A schema that uses ids or anchors keeps its `$id` and is not rewritten.
 */
function asComponent(name: string, schema: unknown): unknown {
  if (typeof schema !== 'object' || schema === null) return schema;
  const { $id = `${name}.json`, ...rest } = schema as Schema;
  const text = JSON.stringify(rest);
  if (/"\$(?:id|anchor|dynamicRef|recursiveRef)":|"\$ref":"(?!#[/"])/.test(text)) return { $id, ...rest };
  return JSON.parse(text.replaceAll('"$ref":"#', `"$ref":"#/components/schemas/${name}`));
}

function responses(model: PackageModel, channel: ChannelDefinition): Schema {
  const receipt = { 'application/json': { schema: schemaRef('Receipt') } };
  const problem = { [PROBLEM_CONTENT_TYPE]: { schema: schemaRef('Problem') } };
  // It has no schema, because a generated Java client reads every successful answer by that of the first.
  const ended = {
    description:
      "The process's reply. Without one, it is a receipt, or empty for a sender that shows it to a person.",
    content: { '*/*': {} },
  };
  const isHeld = channel.ackMode === 'on-complete' || hasHeldStart(model, channel.name);
  const sender = senderOf(channel.auth?.kind ?? '');
  const hasOtherAnswers = isHeld || sender?.showsAnswer === true || channel.handshake?.method === 'POST';
  const mayBeLetter = channel.keepsDeadLetters && isSigned(channel.auth?.kind);
  const description = `Accepted and stored. The work goes on${mayBeLetter ? ', unless the receipt names a dead letter' : ''}.`;
  return {
    [sender?.needs200 === true ? 200 : 202]: { description, content: receipt },
    ...(hasOtherAnswers && { 200: ended }),
    429: {
      description: 'Not taken, for lack of room. Send it again.',
      headers: { 'Retry-After': { description: 'In seconds.', schema: { type: 'integer' } } },
      content: problem,
    },
    default: { description: 'Refused, or the instance has failed. `code` says why.', content: problem },
  };
}

/** A start event's `ack` overrides the channel's `ack-mode`. */
function hasHeldStart({ processes }: PackageModel, channel: string): boolean {
  return [...processes.values()]
    .flatMap(({ nodes }) => [...nodes.values()].flatMap(messageTriggersOf))
    .some(({ source }) => source.channel === channel && source.ack === 'on-complete');
}
