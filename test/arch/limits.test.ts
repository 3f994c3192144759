/** Holds the numbers of docs/reference/limits.md against the code. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { maxHeaderSize } from 'node:http';
import { test } from 'node:test';
import * as encryption from '../../base/encryption-keys.ts';
import { heapLimitsOf } from '../../base/heap-limits.ts';
import * as multipart from '../../base/http/multipart.ts';
import { formatDuration } from '../../base/iso8601.ts';
import { MAX_TRACESTATE_CHARACTERS } from '../../base/trace-context.ts';
import { MAX_KEPT_BYTES, MAX_MESSAGE_ATTEMPTS } from '../../channels/broker/consumer.ts';
import { MAX_HEADER_BYTES } from '../../channels/broker/messages.ts';
import { TIMESTAMP_TOLERANCE_SECONDS } from '../../channels/http/signatures.ts';
import { MAX_BODY_BYTES } from '../../channels/pull/dispatch/claim-plan.ts';
import { DEFAULT_MAX_WAITING } from '../../channels/pull/dispatch/dispatcher.ts';
import { MAX_COUNTED_QUEUES } from '../../channels/pull/monitoring/backlog.ts';
import { MAX_WAITING_CHARACTERS, MAX_WAITING_QUERIES } from '../../channels/pull/streams/query-router.ts';
import { settingRows } from '../../config/schema.ts';
import { MAX_SECRET_BYTES } from '../../config/secrets.ts';
import * as configFile from '../../config/yaml-file.ts';
import { MAX_ADDRESS_BYTES, MAX_PREFETCH } from '../../definitions/channels/read-broker.ts';
import * as channels from '../../definitions/channels/read-channels.ts';
import { MAX_STICKY_MS } from '../../definitions/channels/task-policy.ts';
import { MAX_CREDENTIAL_SLOTS } from '../../definitions/channels/worker-rules.ts';
import { MAX_LAID_OUT_NODES } from '../../definitions/diagram/process-diagram.ts';
import { MAX_EXPRESSIONS } from '../../definitions/expression-count.ts';
import * as feel from '../../definitions/feel/check-text.ts';
import { MAX_PATTERN_LENGTH } from '../../definitions/feel/pattern.ts';
import * as flow from '../../definitions/flows/read/read-flow.ts';
import { MAX_COLUMNS } from '../../definitions/formats/csv-rows.ts';
import { MAX_FORM_FIELDS } from '../../definitions/formats/read-form.ts';
import { MAX_ROW_BYTES } from '../../definitions/formats/split-csv.ts';
import { MAX_WRITTEN_CELLS } from '../../definitions/formats/write-csv.ts';
import { MAX_WRITTEN_FORM_BYTES } from '../../definitions/formats/write-form.ts';
import { MAX_XML_BODY_DEPTH } from '../../definitions/formats/xml-value.ts';
import { MAX_FORM_BYTES } from '../../definitions/forms/parse-form.ts';
import { MAX_BACKOFF_ATTEMPTS, MAX_BACKOFF_MS } from '../../definitions/model/backoff.ts';
import { MAX_CONCURRENT, MAX_PER_MINUTE } from '../../definitions/model/service-policy.ts';
import * as userTask from '../../definitions/model/user-task.ts';
import { packageLimits } from '../../definitions/package/layout.ts';
import { MAX_SEARCHABLE_PATHS } from '../../definitions/package/searchable.ts';
import { defaultJsonLimits, JSON_SIZES } from '../../definitions/values/exact-json.ts';
import { MEMORY_SIZES } from '../../definitions/values/memory-size.ts';
import { Decimal128 } from '../../definitions/values/number.ts';
import { MAX_PATH_LENGTH } from '../../definitions/values/value-path.ts';
import { xmlBounds } from '../../definitions/xml/bounds.ts';
import * as yamlFile from '../../definitions/yaml/reader.ts';
import { maxKeyLength } from '../../engine/codec/dedup.ts';
import { MAX_FIELD_ERRORS } from '../../engine/codec/form-components.ts';
import { MAX_FORM_ROWS } from '../../engine/codec/form-rows.ts';
import * as yamlBody from '../../engine/codec/yaml-body.ts';
import { MAX_ALIAS_LENGTH } from '../../engine/core/data/aliases.ts';
import { MAX_URL_LENGTH } from '../../engine/core/data/connector-request.ts';
import { MAX_SEARCHED } from '../../engine/core/data/sensitive-values.ts';
import { MAX_VALUE_SIZE } from '../../engine/core/data/value-size.ts';
import { STEP_LIMIT, WIDEST_STEP_LIMIT } from '../../engine/core/execute.ts';
import { MAX_CALL_DEPTH } from '../../engine/core/semantics/call-process.ts';
import { MAX_RUNS } from '../../engine/core/semantics/loops.ts';
import { MAX_RUN_CHANNELS } from '../../engine/runs/run-channels.ts';
import { MAX_SCHEDULES } from '../../engine/runs/schedules.ts';
import { MAX_STEPS, MAX_WAITING_BYTES } from '../../engine/runs/step-writer.ts';
import { MAX_ALIAS_HOLDERS } from '../../engine/store/instances/aliases.ts';
import { MAX_COUNTED_ROWS } from '../../engine/store/queries/statistics.ts';
import { MAX_FAIR_TASKS } from '../../engine/store/tasks/fair-claim.ts';
import { MAX_DETAILS_LENGTH, MAX_MESSAGE_LENGTH } from '../../engine/tasks/failure-text.ts';
import { MAX_COUNTED, MAX_PAGE_ITEMS } from '../../server/api/camunda/v8/search.ts';
import { codeRegistry } from '../../server/api/errors/code-registry.ts';
import { DEFAULT_TIMEOUTS, MAX_PIPELINED } from '../../server/api/http/http-server.ts';
import { MAX_SESSIONS } from '../../server/api/identity/authenticator.ts';
import { MAX_KEYS, MAX_PRINCIPALS } from '../../server/api/identity/principals.ts';
import { MAX_LISTED_ATTEMPTS } from '../../server/api/rest/routes/contracts.ts';
import { MAX_ENTRIES } from '../../server/api/rest/routes/principals.ts';
import { MAX_LISTED_PROCESSES } from '../../server/api/rest/routes/processes.ts';
import * as releases from '../../server/api/rest/routes/releases.ts';
import { MAX_CAPACITY } from '../../server/api/rest/routes/workers.ts';
import { MAX_DELAY_MS } from '../../server/api/rest/runs/step-fields.ts';
import * as frames from '../../server/api/rest/streams/frames.ts';
import { CALLS_PER_SLOT, REGISTER_WITHIN_MS } from '../../server/api/rest/streams/stream-socket.ts';
import * as fetchRoute from '../../server/api/rest/tasks/fetch-route.ts';
import { MAX_PROGRESS_BYTES } from '../../server/api/rest/tasks/lock-routes.ts';
import { SAMPLE_SIZE } from '../../server/api/views/timings.ts';

const page = readFileSync(new URL('../../docs/reference/limits.md', import.meta.url), 'utf8');

/** V8 adds 48 MiB for young objects to `--max-old-space-size`. */
const heap = heapLimitsOf((512 + 48) * 2 ** 20);
const strict = heapLimitsOf((512 + 48) * 2 ** 20, true);
const count = (...numbers: number[]) => numbers.map((number) => number.toLocaleString('en-US')).join(', ');
const size = (bytes: number) =>
  bytes < 2 ** 20 ? `${bytes / 1024} KiB` : `${Math.floor(bytes / 2 ** 20)} MiB`;

/** By the beginning of the row. */
const values: Record<string, string> = {
  'Request line': size(maxHeaderSize),
  'Time for the headers': `${DEFAULT_TIMEOUTS.headersMs / 1000} s, ${DEFAULT_TIMEOUTS.requestMs / 1000} s`,
  'Time for a TLS handshake': `${DEFAULT_TIMEOUTS.headersMs / 1000} s`,
  'Sensitive values of an instance': count(MAX_SEARCHED),
  'Characters of the URL that': count(MAX_URL_LENGTH),
  'Cells of a CSV body': count(heap.csvCellCount),
  'Columns of a CSV body': count(MAX_COLUMNS),
  'Cells that are written': count(MAX_WRITTEN_CELLS),
  'Nesting of an XML body': count(MAX_XML_BODY_DEPTH),
  'Fields of a URL-encoded form': count(MAX_FORM_FIELDS),
  'Size of a form that is written': size(MAX_WRITTEN_FORM_BYTES),
  'Size of a row': size(MAX_ROW_BYTES),
  "Age of a webhook's signature": `${TIMESTAMP_TOLERANCE_SECONDS} s`,
  "Characters of a user task's": count(userTask.MAX_TITLE_LENGTH, userTask.MAX_DESCRIPTION_LENGTH),
  'Candidate users or groups': count(userTask.MAX_CANDIDATES, userTask.MAX_USER_NAME_LENGTH),
  'Rows of a list in a submitted form': count(MAX_FORM_ROWS, MAX_FIELD_ERRORS),
  'User tasks in a page': count(MAX_PAGE_ITEMS, MAX_COUNTED),
  'Size of a form': size(MAX_FORM_BYTES),
  'Unacknowledged messages of a': count(MAX_PREFETCH, MAX_ADDRESS_BYTES),
  'Attempts to take a message': count(MAX_MESSAGE_ATTEMPTS),
  'Oversized message from a broker': size(MAX_KEPT_BYTES),
  'Headers of a message to a broker': size(MAX_HEADER_BYTES),
  'Idle connection': `${DEFAULT_TIMEOUTS.keepAliveMs / 1000} s`,
  'Requests under way': count(MAX_PIPELINED),
  'Bodies over 1 KiB': size(heap.requestBytes),
  'Bodies over 64 KiB': size(heap.waitingBytes),
  'Parts of a multipart': `${count(multipart.MAX_PARTS)}, ${size(multipart.MAX_HEADER_BYTES)}`,
  'Memory for a history page': size(heap.spareBytes),
  'Rows read for one count': count(MAX_COUNTED_ROWS),
  '[Searchable paths]': `${count(MAX_SEARCHABLE_PATHS)}; ${count(MAX_PATH_LENGTH)}`,
  'Instances whose history': count(SAMPLE_SIZE),
  'Processes in `GET': count(MAX_LISTED_PROCESSES),
  'Flow nodes of a process that is laid': count(MAX_LAID_OUT_NODES),
  'Depth of JSON': count(defaultJsonLimits.maxDepth),
  '[Memory for a JSON body]': `${size(heap.jsonBytes)}, ${size(heap.copiedJsonBytes)}`,
  'Strict: memory for a JSON body': size(strict.jsonBytes),
  'Strict: different keys': count(strict.jsonKeyCount),
  'Strict: variables': size(strict.instanceBytes),
  'Strict: models': size(strict.packageBytes),
  'Strict: characters': count(strict.expressionLength),
  'Strict: processor time': `${strict.schemaCheckMs} ms`,
  'In JSON:': count(...Object.values(JSON_SIZES)),
  'Significant digits': count(Decimal128.precision),
  'Characters of a YAML body': count(yamlBody.MAX_CHARACTERS),
  'Depth of a YAML body': count(yamlBody.MAX_DEPTH),
  'Processor time to check': `${heap.schemaCheckMs} ms`,
  'Characters of a `tracestate`': count(MAX_TRACESTATE_CHARACTERS),
  'Characters of a dedup key': count(maxKeyLength),
  'Characters of an alias': count(MAX_ALIAS_LENGTH),
  '[Variables of one instance]': size(heap.instanceBytes),
  '[Records and further instances of one turn]': size(heap.instanceBytes),
  '[Instances that hold one value]': count(MAX_ALIAS_HOLDERS),
  'Variables in the answer': size(heap.instanceBytes),
  'Value of one expression': count(MAX_VALUE_SIZE),
  'Flow nodes in one turn': count(STEP_LIMIT, WIDEST_STEP_LIMIT),
  'Characters of a FEEL regular': count(MAX_PATTERN_LENGTH),
  'Runs of a multi-instance': count(MAX_RUNS),
  'Nested call': count(MAX_CALL_DEPTH),
  'Channels in one fetch': count(fetchRoute.MAX_CHANNELS),
  'Task bodies': size(MAX_BODY_BYTES),
  'Channels of a release': count(releases.MAX_CAPABILITIES),
  'Metadata of a release': size(releases.MAX_METADATA_BYTES),
  'Capacity of a registered': count(MAX_CAPACITY),
  'Attempts of `backoff`': count(MAX_BACKOFF_ATTEMPTS),
  'Wait of a backoff': formatDuration(MAX_BACKOFF_MS),
  'Listed attempts': count(MAX_LISTED_ATTEMPTS),
  'Credential slots': count(MAX_CREDENTIAL_SLOTS),
  'Queues in the backlog': count(MAX_COUNTED_QUEUES),
  'Workers that one replica notes': count(DEFAULT_MAX_WAITING),
  'Fetches that wait': count(DEFAULT_MAX_WAITING),
  "Characters of a failure's": count(MAX_MESSAGE_LENGTH, MAX_DETAILS_LENGTH),
  "A service's": count(MAX_CONCURRENT, MAX_PER_MINUTE),
  'Tasks of a channel with': count(MAX_FAIR_TASKS),
  'Steps of a': count(MAX_STEPS),
  '`maxAttempts` of a step': count(MAX_BACKOFF_ATTEMPTS),
  '`delay` of a step': count(MAX_DELAY_MS / 86_400_000) + ' days',
  '[Schedules]': count(MAX_SCHEDULES),
  'Published contracts': count(MAX_RUN_CHANNELS),
  'Inputs of steps': size(MAX_WAITING_BYTES),
  'Head and body of a frame': `${size(frames.MAX_HEAD_BYTES)}, ${size(frames.MAX_FRAME_BODY_BYTES)}`,
  'Time to register a stream': `${REGISTER_WITHIN_MS / 1000} s`,
  'Queries that a stream registers': count(frames.MAX_QUERIES),
  'Unanswered calls of a stream': count(CALLS_PER_SLOT),
  'Queries that wait': count(MAX_WAITING_QUERIES, MAX_WAITING_CHARACTERS),
  'Wait of a sticky task': formatDuration(MAX_STICKY_MS),
  'Progress note': size(MAX_PROGRESS_BYTES),
  'Principals, and keys': count(MAX_PRINCIPALS, MAX_KEYS),
  'Grants or groups': count(MAX_ENTRIES),
  'Keys and tokens': count(MAX_SESSIONS),
  'Files, and their size': `${count(packageLimits.maxFiles)}, ${size(packageLimits.maxBytes)}`,
  'Depth of folders': count(packageLimits.maxFolderDepth),
  'Characters of a path': count(packageLimits.maxPathLength),
  'Size of a YAML file': `${size(yamlFile.MAX_FILE_BYTES)}, ${count(yamlFile.LIMITS.maxDepth, flow.MAX_DEPTH)}`,
  Channels: count(channels.MAX_CHANNELS),
  'Size of an XML file': size(xmlBounds.maxBytes),
  'Depth of XML': count(xmlBounds.maxDepth),
  'XML elements': count(xmlBounds.maxElements, xmlBounds.maxAttributesPerElement),
  'Characters of an XML name': count(xmlBounds.maxNameLength, xmlBounds.maxAttributeLength),
  'Characters of an expression': count(feel.MAX_EXPRESSION_LENGTH, feel.MAX_TOKENS, feel.MAX_BRACKET_DEPTH),
  'Expressions in a BPMN or DMN': count(MAX_EXPRESSIONS),
  'Characters of all expressions': count(heap.expressionLength),
  'Size of the configuration': `${size(configFile.MAX_FILE_BYTES)}, ${size(MAX_SECRET_BYTES)}`,
  'Entries of `sutra.encryption.keys`': count(encryption.MAX_KEYS),
  Boolean: count(MEMORY_SIZES.scalar),
  String: count(MEMORY_SIZES.string),
  'Key of an object': count(MEMORY_SIZES.key),
  'Object or list': count(MEMORY_SIZES.collection),
  'Object whose keys': count(MEMORY_SIZES.numbered),
  'Longer number': count(MEMORY_SIZES.decimal),
};

function valueInCode(limit: string): string | undefined {
  const key = /\(`(sutra\.[\w.-]+)`/.exec(limit)?.[1];
  if (key === undefined) return Object.entries(values).find(([start]) => limit.startsWith(start))?.[1];
  const { kind, default: text } = settingRows[key];
  return kind === 'duration' ? text : key.endsWith('-bytes') ? size(Number(text)) : count(Number(text));
}

test('every number in the tables of docs/reference/limits.md is the one in the code', () => {
  const rows = page
    .split('\n')
    .map((line) => line.split('|').map((cell) => cell.trim()))
    .filter(([, , value]) => /^[\dP]/.test(value ?? ''));
  for (const [, limit, value] of rows) assert.equal(value, valueInCode(limit), limit);
  const missing = Object.keys(values).filter((start) => !rows.some(([, limit]) => limit.startsWith(start)));
  assert.deepEqual(missing, []);
});

test('every code on the page exists, and has the status that the page gives it', () => {
  for (const [, status, code] of page.matchAll(/(?:(\d{3}) )?`(SUTRA\.[\w.]+)`/g)) {
    assert.ok(codeRegistry.has(code), code);
    if (status !== undefined) assert.equal(codeRegistry.get(code).httpStatus, Number(status), code);
  }
});
