/** The tables of docs/reference/limits.md, with the numbers that the code uses. */
import { maxHeaderSize } from 'node:http';
import * as encryption from '../../base/encryption-keys.ts';
import { heapLimitsOf } from '../../base/heap-limits.ts';
import { TIMESTAMP_TOLERANCE_SECONDS } from '../../base/http/channel-auth.ts';
import * as multipart from '../../base/http/multipart.ts';
import { MAX_TRACESTATE_CHARACTERS } from '../../base/http/trace-context.ts';
import { formatDuration } from '../../base/iso8601.ts';
import { MAX_KEPT_BYTES } from '../../channels/broker/consumer.ts';
import { MAX_KAFKA_BATCH_BYTES } from '../../channels/broker/kafka-compression.ts';
import { MAX_KAFKA_BATCH_RECORDS } from '../../channels/broker/kafka-fetch.ts';
import { MAX_HEADER_BYTES } from '../../channels/broker/messages.ts';
import { MAX_BODY_BYTES } from '../../channels/pull/dispatch/claim-plan.ts';
import { DEFAULT_MAX_WAITING } from '../../channels/pull/dispatch/dispatcher.ts';
import { MAX_COUNTED_QUEUES } from '../../channels/pull/monitoring/backlog.ts';
import { MAX_PUBLISH_BYTES } from '../../channels/pull/publishing.ts';
import { MAX_WAITING_CHARACTERS, MAX_WAITING_QUERIES } from '../../channels/pull/streams/query-router.ts';
import { settingRows } from '../../config/schema.ts';
import { MAX_SECRET_BYTES } from '../../config/secrets.ts';
import * as configFile from '../../config/yaml-file.ts';
import { MAX_COLUMNS } from '../../definitions/data/formats/csv-rows.ts';
import { MAX_FORM_FIELDS } from '../../definitions/data/formats/read-form.ts';
import { MAX_ROW_BYTES } from '../../definitions/data/formats/split-csv.ts';
import { MAX_WRITTEN_CELLS } from '../../definitions/data/formats/write-csv.ts';
import { MAX_WRITTEN_FORM_BYTES } from '../../definitions/data/formats/write-form.ts';
import { MAX_XML_BODY_DEPTH } from '../../definitions/data/formats/xml-value.ts';
import { defaultJsonLimits, JSON_SIZES } from '../../definitions/data/values/exact-json.ts';
import { MEMORY_SIZES } from '../../definitions/data/values/memory-size.ts';
import { Decimal128 } from '../../definitions/data/values/number.ts';
import { MAX_PATH_LENGTH } from '../../definitions/data/values/value-path.ts';
import { xmlBounds } from '../../definitions/data/xml/bounds.ts';
import * as feel from '../../definitions/feel/check-text.ts';
import { MAX_EXPRESSIONS } from '../../definitions/feel/expression-count.ts';
import { MAX_PATTERN_LENGTH } from '../../definitions/feel/pattern.ts';
import { MAX_BACKOFF_ATTEMPTS, MAX_BACKOFF_MS } from '../../definitions/model/backoff.ts';
import { MAX_DEDUP_KEY_LENGTH } from '../../definitions/model/messaging.ts';
import { MAX_CONCURRENT, MAX_PER_MINUTE, MAX_PER_SECOND } from '../../definitions/model/service-policy.ts';
import * as userTask from '../../definitions/model/user-task.ts';
import { MAX_PREFETCH } from '../../definitions/notations/channels/channel-keys.ts';
import { MAX_ADDRESS_BYTES } from '../../definitions/notations/channels/read-broker.ts';
import * as channels from '../../definitions/notations/channels/read-channels.ts';
import { MAX_CREDENTIAL_SLOTS, MAX_STICKY_MS } from '../../definitions/notations/channels/task-policy.ts';
import * as flow from '../../definitions/notations/flows/read/read-flow.ts';
import { MAX_FORM_BYTES } from '../../definitions/notations/forms/parse-form.ts';
import * as yamlFile from '../../definitions/notations/yaml/reader.ts';
import { MAX_LAID_OUT_ELEMENTS } from '../../definitions/package/diagram/process-diagram.ts';
import { packageLimits } from '../../definitions/package/layout.ts';
import { MAX_SEARCHABLE_PATHS } from '../../definitions/package/searchable.ts';
import { MAX_SHOWN_FIELDS } from '../../definitions/package/secrets/shown-fields.ts';
import { MAX_FIELD_ERRORS } from '../../engine/codec/form-components.ts';
import { MAX_FORM_ROWS } from '../../engine/codec/form-rows.ts';
import * as yamlBody from '../../engine/codec/yaml-body.ts';
import { MAX_ALIAS_LENGTH } from '../../engine/core/data/aliases.ts';
import { MAX_URL_LENGTH } from '../../engine/core/data/connector-request.ts';
import { MAX_VALUE_SIZE } from '../../engine/core/data/value-size.ts';
import { STEP_LIMIT, WIDEST_STEP_LIMIT } from '../../engine/core/execute.ts';
import { MAX_REDACTED_PLACES } from '../../engine/core/messages/redactions.ts';
import { MAX_MARKED_VARIABLES } from '../../engine/core/secrets/instance-marks.ts';
import { MAX_CALL_DEPTH } from '../../engine/core/semantics/call-process.ts';
import { MAX_RUNS } from '../../engine/core/semantics/loops.ts';
import { MAX_JOBS, MAX_WAITING_BYTES } from '../../engine/runs/job-writer.ts';
import { MAX_RUN_CHANNELS } from '../../engine/runs/run-channels.ts';
import { MAX_SCHEDULES } from '../../engine/runs/schedules.ts';
import { MAX_MESSAGE_ATTEMPTS } from '../../engine/scheduler/refusal.ts';
import { MAX_ALIAS_HOLDERS } from '../../engine/store/instances/aliases.ts';
import { MAX_COUNTED_ROWS } from '../../engine/store/queries/statistics.ts';
import { MAX_FAIR_TASKS } from '../../engine/store/tasks/fair-claim.ts';
import { MAX_DETAILS_LENGTH, MAX_MESSAGE_LENGTH } from '../../engine/tasks/failure-text.ts';
import { MAX_COUNTED, MAX_PAGE_ITEMS } from '../../server/api/camunda/v8/search.ts';
import { DEFAULT_TIMEOUTS, MAX_PIPELINED, MAX_REQUEST_MS } from '../../server/api/http/http-server.ts';
import { BODY_STEP_BYTES } from '../../server/api/http/read-body.ts';
import { MAX_SESSIONS } from '../../server/api/identity/authenticator.ts';
import { MAX_KEYS, MAX_PRINCIPALS } from '../../server/api/identity/principals.ts';
import { MAX_LISTED_ATTEMPTS } from '../../server/api/rest/routes/contracts.ts';
import { MAX_ENTRIES } from '../../server/api/rest/routes/principals.ts';
import { MAX_LISTED_PROCESSES } from '../../server/api/rest/routes/processes.ts';
import * as releases from '../../server/api/rest/routes/releases.ts';
import { MAX_CAPACITY } from '../../server/api/rest/routes/workers.ts';
import { MAX_DELAY_MS } from '../../server/api/rest/runs/job-fields.ts';
import * as frames from '../../server/api/rest/streams/frames.ts';
import { CALLS_PER_SLOT, REGISTER_WITHIN_MS } from '../../server/api/rest/streams/stream-socket.ts';
import * as fetchRoute from '../../server/api/rest/tasks/fetch-route.ts';
import { MAX_PROGRESS_BYTES } from '../../server/api/rest/tasks/lock-routes.ts';
import { SAMPLE_SIZE } from '../../server/api/views/timings.ts';

type Rows = readonly (readonly string[])[];

/** V8 adds 48 MiB for young objects to `--max-old-space-size`. */
const heap = heapLimitsOf((512 + 48) * 2 ** 20);
const strict = heapLimitsOf((512 + 48) * 2 ** 20, true);

function count(...numbers: readonly number[]): string {
  return numbers.map((number) => number.toLocaleString('en-US')).join(', ');
}

function size(bytes: number): string {
  return bytes < 2 ** 20 ? `${bytes / 1024} KiB` : `${Math.floor(bytes / 2 ** 20)} MiB`;
}

function setting(key: keyof typeof settingRows): string {
  const { kind, default: text } = settingRows[key];
  if (kind === 'duration') return String(text);
  return key.endsWith('-bytes') ? size(Number(text)) : count(Number(text));
}

export const LIMITS: Rows = [
  ['**Requests**', '', ''],
  [
    'Body (`sutra.codec.max-payload-bytes`; a channel may set less)',
    setting('sutra.codec.max-payload-bytes'),
    '413 `SUTRA.HTTP.BODY_TOO_LARGE`',
  ],
  ['Request line and headers', size(maxHeaderSize), '431'],
  [
    `Time for the headers, for each ${size(BODY_STEP_BYTES)} of the body, and for the whole request`,
    `${DEFAULT_TIMEOUTS.headersMs / 1000} s, ${DEFAULT_TIMEOUTS.requestMs / 1000} s, ${MAX_REQUEST_MS / 60_000} min`,
    '408',
  ],
  ['Time for a TLS handshake', `${DEFAULT_TIMEOUTS.headersMs / 1000} s`, 'closed'],
  ['Idle connection', `${DEFAULT_TIMEOUTS.keepAliveMs / 1000} s`, 'closed'],
  ['Requests under way on one connection', count(MAX_PIPELINED), '429'],
  [
    'Messages not yet committed (`sutra.intake.max-in-flight`)',
    setting('sutra.intake.max-in-flight'),
    '429 `SUTRA.INTAKE.CAPACITY`',
  ],
  [
    '[Buffered messages](messages.md#limits) that wait (`sutra.buffer.max-count`)',
    setting('sutra.buffer.max-count'),
    '429 `SUTRA.INBOUND.BUFFER_FULL`',
  ],
  [
    'Buffered messages that wait with one key (`sutra.buffer.max-per-key`)',
    setting('sutra.buffer.max-per-key'),
    '429 `SUTRA.INBOUND.BUFFER_FULL`',
  ],
  [
    'Messages in the mailbox of one instance (`sutra.buffer.max-per-instance`)',
    setting('sutra.buffer.max-per-instance'),
    '429 `SUTRA.INBOUND.BUFFER_FULL`',
  ],
  [
    'Time in the buffer (`sutra.buffer.max-duration`)',
    setting('sutra.buffer.max-duration'),
    'The deployment or the publication is refused.',
  ],
  [
    "Unacknowledged messages of a [broker channel](transports.md), and bytes of a queue's name",
    count(MAX_PREFETCH, MAX_ADDRESS_BYTES),
    'The deployment is refused.',
  ],
  ['Attempts to take a message from a broker', count(MAX_MESSAGE_ATTEMPTS), 'It becomes a dead letter.'],
  [
    'Oversized message from a broker that is still kept as a dead letter',
    size(MAX_KEPT_BYTES),
    'It is rejected.',
  ],
  [
    'Decompressed batch from Kafka, and its records',
    `${size(MAX_KAFKA_BATCH_BYTES)}, ${count(MAX_KAFKA_BATCH_RECORDS)}`,
    'It stays in its topic, and the channel is down.',
  ],
  ['Headers of a message to a broker', size(MAX_HEADER_BYTES), 'The delivery is given up.'],
  [
    'Bodies over 1 KiB that are worked on at once (_heap_)',
    size(heap.requestBytes),
    'The next body waits. Smaller ones pass it, and may use a sixteenth more.',
  ],
  [
    'Bodies over 64 KiB that are still arriving, and bodies that wait (_heap_)',
    size(heap.waitingBytes),
    '429 `SUTRA.INTAKE.CAPACITY`',
  ],
  [
    'Parts of a multipart body, and headers of one part',
    `${count(multipart.MAX_PARTS)}, ${size(multipart.MAX_HEADER_BYTES)}`,
    '`SUTRA.COMPAT.MULTIPART_INVALID`',
  ],
  [
    'Variables of an instance that came from a secret',
    count(MAX_MARKED_VARIABLES),
    "Readers see none of the instance's variables and texts.",
  ],
  ['Places that redactors hide in one message', count(MAX_REDACTED_PLACES), 'The whole payload is hidden.'],
  ["Fields that a channel's schemas show", count(MAX_SHOWN_FIELDS), 'Further fields stay hidden.'],
  [
    'Memory for a history page; its text counts twice (_heap_)',
    size(heap.spareBytes),
    'The page ends early, with a cursor.',
  ],
  [
    'Rows read for one count of the [console](console.md#limits)',
    count(MAX_COUNTED_ROWS),
    'The response has `isCut`.',
  ],
  [
    '[Searchable paths](operate.md#searchable-paths) of a package; characters of a path',
    `${count(MAX_SEARCHABLE_PATHS)}; ${count(MAX_PATH_LENGTH)}`,
    '`SUTRA.PACKAGE.VALUE_INVALID`',
  ],
  [
    'Instances whose history one request for [timings](operate.md#samples) reads',
    count(SAMPLE_SIZE),
    'The response has `isSampled`.',
  ],
  ['Processes in `GET /sutra/processes`', count(MAX_LISTED_PROCESSES), 'The response has `isCut`.'],
  [
    'Flow nodes and sequence flows of a process that is laid out',
    count(MAX_LAID_OUT_ELEMENTS),
    'The console shows no diagram.',
  ],
  ['**Payloads**', '', ''],
  ['Depth of JSON', count(defaultJsonLimits.maxDepth), '`SUTRA.CODEC.TOO_DEEP`'],
  [
    '[Memory for a JSON body](#large-instances) on a channel, and in a request to an API (_heap_)',
    `${size(heap.jsonBytes)}, ${size(heap.copiedJsonBytes)}`,
    '413 `SUTRA.CODEC.TOO_MANY_VALUES`',
  ],
  ['Significant digits of a number', count(Decimal128.precision), '`SUTRA.CODEC.NUMBER_INEXACT`'],
  ['Characters of a YAML body', count(yamlBody.MAX_CHARACTERS), '413 `SUTRA.CODEC.PAYLOAD_TOO_LARGE`'],
  ['Depth of a YAML body', count(yamlBody.MAX_DEPTH), '`SUTRA.CODEC.PAYLOAD_INVALID`'],
  [
    'Processor time to check a message against a schema with `pattern`, `format` or `$ref`; as much again for each MiB',
    `${heap.schemaCheckMs} ms`,
    '`SUTRA.INBOUND.VALIDATION_FAILED`',
  ],
  [
    'Characters of a `tracestate`',
    count(MAX_TRACESTATE_CHARACTERS),
    'It is dropped, and `traceparent` is kept.',
  ],
  ['Cells of a CSV body (_heap_)', count(heap.csvCellCount), '413 `SUTRA.CODEC.TOO_MANY_VALUES`'],
  ['Columns of a CSV body', count(MAX_COLUMNS), '413 `SUTRA.CODEC.TOO_MANY_VALUES`'],
  ['Cells that are written as CSV', count(MAX_WRITTEN_CELLS), '`SUTRA.CORE.BODY_UNWRITABLE`'],
  [
    'Nesting of an XML body; the limits of an XML file apply too',
    count(MAX_XML_BODY_DEPTH),
    '`SUTRA.CODEC.PAYLOAD_INVALID`',
  ],
  ['Fields of a URL-encoded form', count(MAX_FORM_FIELDS), '413 `SUTRA.CODEC.TOO_MANY_VALUES`'],
  ['Size of a form that is written', size(MAX_WRITTEN_FORM_BYTES), '`SUTRA.CORE.BODY_UNWRITABLE`'],
  ['Size of a row of a file with `csv.per-row`', size(MAX_ROW_BYTES), 'a dead letter'],
  ["Age of a webhook's signature, unless `auth.tolerance` is set", `${TIMESTAMP_TOLERANCE_SECONDS} s`, '401'],
  [
    'Characters of the idempotency key of a message',
    count(MAX_DEDUP_KEY_LENGTH),
    '`SUTRA.INBOUND.DEDUP_KEY_INVALID`',
  ],
  [
    'Characters of a correlation key',
    count(MAX_ALIAS_LENGTH),
    'The message is refused, or the element fails.',
  ],
  ['**Instances**', '', ''],
  [
    '[Variables of one instance](#large-instances) (_heap_)',
    size(heap.instanceBytes),
    '413 `SUTRA.CORE.INSTANCE_TOO_LARGE`, or the instance fails.',
  ],
  [
    '[Records and further instances of one turn](#turns-that-reach-much-data) (_heap_)',
    size(heap.instanceBytes),
    '413 `SUTRA.INTAKE.TURN_TOO_LARGE`',
  ],
  [
    '[Instances that hold one value](#turns-that-reach-much-data) of a `multi` alias',
    count(MAX_ALIAS_HOLDERS),
    '413 `SUTRA.INTAKE.TURN_TOO_LARGE`',
  ],
  [
    '[Pause in a turn](hosting.md#a-replica-freezes) (`sutra.datasource.idle-in-transaction-timeout`)',
    setting('sutra.datasource.idle-in-transaction-timeout'),
    'The turn runs again, with six times as long.',
  ],
  [
    'Variables in the answer to a Camunda 7 message with `all` (_heap_)',
    size(heap.instanceBytes),
    '400 `SUTRA.COMPAT.SEARCH_TOO_WIDE`',
  ],
  [
    'Value of one expression: its characters, and 3 for each value in it',
    count(MAX_VALUE_SIZE),
    '`SUTRA.CORE.VALUE_TOO_LARGE`',
  ],
  [
    'Flow nodes in one turn, and with parallel multi-instance activities',
    count(STEP_LIMIT, WIDEST_STEP_LIMIT),
    '`SUTRA.CORE.STEP_LIMIT`',
  ],
  [
    'Work of one turn (`sutra.feel.max-turn-cost`)',
    setting('sutra.feel.max-turn-cost'),
    '`SUTRA.CORE.COST_LIMIT`',
  ],
  [
    'Work of one expression (`sutra.feel.max-cost`)',
    setting('sutra.feel.max-cost'),
    '`SUTRA.CORE.EXPRESSION_FAILED`',
  ],
  [
    'Iterations of one expression (`sutra.feel.max-iterations`)',
    setting('sutra.feel.max-iterations'),
    '`SUTRA.CORE.EXPRESSION_FAILED`',
  ],
  [
    'Elements of a list that an expression makes (`sutra.feel.max-list-size`)',
    setting('sutra.feel.max-list-size'),
    '`SUTRA.CORE.EXPRESSION_FAILED`',
  ],
  [
    "Depth of an expression's value (`sutra.feel.max-depth`)",
    setting('sutra.feel.max-depth'),
    '`SUTRA.CORE.EXPRESSION_FAILED`',
  ],
  ['Characters of a FEEL regular expression', count(MAX_PATTERN_LENGTH), '`SUTRA.CORE.EXPRESSION_FAILED`'],
  [
    'Characters of the URL that an HTTP connector computes',
    count(MAX_URL_LENGTH),
    '`SUTRA.CORE.HTTP_REQUEST_INVALID`',
  ],
  ['Iterations of a multi-instance activity', count(MAX_RUNS), 'The element fails.'],
  ['Nested call activities', count(MAX_CALL_DEPTH), '`SUTRA.CORE.CALL_TOO_DEEP`'],
  [
    "Characters of a user task's title or form key, and of its description",
    count(userTask.MAX_TITLE_LENGTH, userTask.MAX_DESCRIPTION_LENGTH),
    '`SUTRA.USER_TASK.SETTING_INVALID`',
  ],
  [
    'Candidate users or groups of a user task, and characters of a name',
    count(userTask.MAX_CANDIDATES, userTask.MAX_USER_NAME_LENGTH),
    '`SUTRA.USER_TASK.SETTING_INVALID`',
  ],
  [
    'Rows of a list in a submitted form, and errors that are reported',
    count(MAX_FORM_ROWS, MAX_FIELD_ERRORS),
    '422 `SUTRA.USER_TASK.FORM_INVALID`',
  ],
  [
    'User tasks in a page of a Camunda 8 search, and those that it counts or skips',
    count(MAX_PAGE_ITEMS, MAX_COUNTED),
    '400, or `hasMoreTotalItems`',
  ],
  ['**Workers**', '', ''],
  [
    'Lock duration (`sutra.external-task.max-lock-duration`)',
    setting('sutra.external-task.max-lock-duration'),
    '400',
  ],
  [
    'Wait for work (`sutra.external-task.max-async-response-timeout`)',
    setting('sutra.external-task.max-async-response-timeout'),
    '400',
  ],
  ['Tasks in one fetch (`sutra.external-task.max-tasks`)', setting('sutra.external-task.max-tasks'), '400'],
  ['Retries (`sutra.external-task.max-retries`)', setting('sutra.external-task.max-retries'), '400'],
  [
    'Wait after a failure (`sutra.external-task.max-retry-timeout`)',
    setting('sutra.external-task.max-retry-timeout'),
    '400',
  ],
  ['Attempts of `backoff`', count(MAX_BACKOFF_ATTEMPTS), 'The package is refused.'],
  ['Wait of a backoff, and `retryAfter`', formatDuration(MAX_BACKOFF_MS), 'The package is refused; 400'],
  [
    'Listed attempts of an instance',
    count(MAX_LISTED_ATTEMPTS),
    'The latest are listed, and `isCut` is true.',
  ],
  ['Channels in one fetch', count(fetchRoute.MAX_CHANNELS), '400'],
  ['Task bodies in one fetch', size(MAX_BODY_BYTES), 'The other tasks stay for the next fetch.'],
  ['Channels of a release or a registered worker', count(releases.MAX_CAPABILITIES), '400'],
  ['Metadata of a release', size(releases.MAX_METADATA_BYTES), '400'],
  ['Capacity of a registered worker', count(MAX_CAPACITY), '400'],
  ['Credential slots of a channel', count(MAX_CREDENTIAL_SLOTS), 'The package is refused.'],
  [
    'Queues in the backlog gauges',
    count(MAX_COUNTED_QUEUES),
    'Those with the fewest waiting tasks report none.',
  ],
  [
    'Workers that one replica notes in five seconds',
    count(DEFAULT_MAX_WAITING),
    'The others are not listed, but are served.',
  ],
  ['Fetches that wait on one replica', count(DEFAULT_MAX_WAITING), '`SUTRA.EXTERNAL_TASK.CAPACITY`'],
  [
    "Characters of a failure's message, and of its details",
    count(MAX_MESSAGE_LENGTH, MAX_DETAILS_LENGTH),
    'The text is cut, and the answer says so.',
  ],
  ['Progress note', size(MAX_PROGRESS_BYTES), '400'],
  ['[Published values](events.md#publishing) in one call', size(MAX_PUBLISH_BYTES), '400'],
  [
    'Head and body of a frame on a [stream](external-tasks.md#streams-queries-and-sticky-workers)',
    `${size(frames.MAX_HEAD_BYTES)}, ${size(frames.MAX_FRAME_BODY_BYTES)}`,
    'The stream is closed.',
  ],
  ['Time to register a stream', `${REGISTER_WITHIN_MS / 1000} s`, 'The stream is closed.'],
  ['Queries that a stream registers', count(frames.MAX_QUERIES), '400'],
  ['Unanswered calls of a stream, for each slot', count(CALLS_PER_SLOT), '503'],
  [
    'Queries that wait on a replica, and their characters',
    count(MAX_WAITING_QUERIES, MAX_WAITING_CHARACTERS),
    '429',
  ],
  ['Wait of a sticky task', formatDuration(MAX_STICKY_MS), 'The deployment is refused.'],
  [
    "A service's `max-concurrent`, `per-minute` and `per-second`",
    count(MAX_CONCURRENT, MAX_PER_MINUTE, MAX_PER_SECOND),
    '400, or the package is refused.',
  ],
  [
    'Tasks of a channel with a `fairness-key` or `concurrency-key` in one claim',
    count(MAX_FAIR_TASKS),
    'The other tasks stay for the next fetch.',
  ],
  ['**[Principals](security.md#principals)**', '', ''],
  ['Principals, and keys of one', count(MAX_PRINCIPALS, MAX_KEYS), '409 `SUTRA.PRINCIPAL.LIMIT_REACHED`'],
  [
    'Grants or groups of a principal, and channels of a grant',
    count(MAX_ENTRIES),
    '400 `SUTRA.HTTP.FIELD_INVALID`',
  ],
  [
    'Keys and tokens that a replica remembers as checked',
    count(MAX_SESSIONS),
    'The oldest is checked again at its next use.',
  ],
  ['**Packages and files**', '', ''],
  ['Size of a form', size(MAX_FORM_BYTES), '`SUTRA.PACKAGE.FORM_INVALID`'],
  [
    'Files, and their size when unpacked',
    `${count(packageLimits.maxFiles)}, ${size(packageLimits.maxBytes)}`,
    '`SUTRA.PACKAGE.TOO_LARGE`',
  ],
  [
    'Models and schemas of a new package (_heap_)',
    'what fits into the free heap',
    '`SUTRA.PACKAGE.TOO_LARGE`',
  ],
  [
    'Compiled models of all [live versions](#live-versions) (_heap_)',
    size(heap.deploymentBytes),
    '409 `SUTRA.DEPLOYMENT.HEAP_FULL`',
  ],
  ['Depth of folders', count(packageLimits.maxFolderDepth), '`SUTRA.PACKAGE.TOO_LARGE`'],
  ['Characters of a path', count(packageLimits.maxPathLength), '`SUTRA.PACKAGE.PATH_UNSAFE`'],
  [
    'Size of a YAML file, its depth, and the depth of a flow',
    `${size(yamlFile.MAX_FILE_BYTES)}, ${count(yamlFile.LIMITS.maxDepth, flow.MAX_DEPTH)}`,
    'The package is refused.',
  ],
  ['Channels', count(channels.MAX_CHANNELS), 'The package is refused.'],
  ['Size of an XML file', size(xmlBounds.maxBytes), '`SUTRA.XML.TOO_LARGE`'],
  ['Depth of XML', count(xmlBounds.maxDepth), '`SUTRA.XML.TOO_DEEP`'],
  [
    'XML elements, and attributes of one element',
    count(xmlBounds.maxElements, xmlBounds.maxAttributesPerElement),
    '`SUTRA.XML.TOO_MANY_ELEMENTS`',
  ],
  [
    "Characters of an XML name, and of an attribute's value",
    count(xmlBounds.maxNameLength, xmlBounds.maxAttributeLength),
    '`SUTRA.XML.VALUE_TOO_LONG`',
  ],
  [
    'Characters of an expression, its tokens, and its depth',
    count(feel.MAX_EXPRESSION_LENGTH, feel.MAX_TOKENS, feel.MAX_BRACKET_DEPTH),
    'The package is refused.',
  ],
  ['Expressions in a BPMN or DMN file', count(MAX_EXPRESSIONS), 'The package is refused.'],
  [
    'Characters of all expressions in a BPMN or DMN file of a new package, without plain strings (_heap_)',
    count(heap.expressionLength),
    'The package is refused.',
  ],
  [
    'Size of the configuration file, and of a secret',
    `${size(configFile.MAX_FILE_BYTES)}, ${size(MAX_SECRET_BYTES)}`,
    'The engine does not start.',
  ],
  ['Jobs of a [run](jobs.md)', count(MAX_JOBS), '`SUTRA.RUN.FULL`'],
  ['`maxAttempts` of a job or a replay', count(MAX_BACKOFF_ATTEMPTS), '400'],
  ['`delay` of a job', `${count(MAX_DELAY_MS / 86_400_000)} days`, '400'],
  ['[Schedules](jobs.md#schedules) of one module', count(MAX_SCHEDULES), '`SUTRA.SCHEDULE.TOO_MANY`'],
  [
    'Published contracts and channels made for jobs, in one module',
    count(MAX_RUN_CHANNELS),
    '`SUTRA.RUN.TOO_MANY_CHANNELS`',
  ],
  [
    'Inputs of jobs that wait to be stored, in one replica',
    size(MAX_WAITING_BYTES),
    '`SUTRA.INTAKE.CAPACITY`',
  ],
  ['Entries of `sutra.encryption.keys`', count(encryption.MAX_KEYS), 'The engine does not start.'],
];

export const STRICT_LIMITS: Rows = [
  ['Memory for a JSON body (_heap_)', size(strict.jsonBytes)],
  ['Different keys in JSON (_heap_)', count(strict.jsonKeyCount)],
  [
    'Variables of an instance, and records and further instances of a turn (_heap_)',
    size(strict.instanceBytes),
  ],
  [
    'Models and schemas of a new package; flows and schemas count 8 times (_heap_)',
    size(strict.packageBytes),
  ],
  ['Characters of all expressions in a file (_heap_)', count(strict.expressionLength)],
  ['Processor time to check a message against its schema', `${strict.schemaCheckMs} ms`],
];

export const VALUE_SIZES: Rows = [
  ['Boolean, null, or a number of up to 15 digits', count(MEMORY_SIZES.scalar)],
  ['String, plus 1 for each character, or 2 if one is beyond Latin-1', count(MEMORY_SIZES.string)],
  ['Key of an object, plus 1 for each character', count(MEMORY_SIZES.key)],
  ['Object or list, plus its contents', count(MEMORY_SIZES.collection)],
  ['Object whose keys are numbers, in addition', count(MEMORY_SIZES.numbered)],
  ['Longer number, date, time or duration', count(MEMORY_SIZES.decimal)],
  [
    'In JSON: an object or list, numbers as its keys, a longer number, and each different key',
    count(...Object.values(JSON_SIZES)),
  ],
];
