/** Writes `docs/reference/limits.md`. */
import { LIMITS, STRICT_LIMITS, VALUE_SIZES } from './limit-tables.ts';
import { GENERATED, table } from './markdown.ts';

export const LIMITS_PAGE = `# Limits

${GENERATED}

Unless its row says otherwise, input over a limit is refused with a code that [errors.md](errors.md) explains, and nothing of it is kept. The engine needs a
JavaScript heap of 512 MB for the default limits.

## The limits

A limit with a \`sutra.\` key is a [setting](config.md), shown with its default. A limit marked _heap_ grows with the
[heap](#memory), and is shown for \`--max-old-space-size=512\`.

${table(['Limit', 'Value', 'Over it'], LIMITS)}

After refusing a request, the engine discards up to 64 MiB of its body, for up to 2 s, and otherwise closes the connection.
The OpenAPI document gives the bounds of single fields. The pages of the [Camunda 7](camunda7.md) and [Camunda 8](camunda8.md) APIs give theirs,
and so does that of [schemas and templates](validation.md).

## Memory

Node.js chooses the size of the heap from the memory of the machine or container. To choose it yourself:

\`\`\`
NODE_OPTIONS=--max-old-space-size=2048 sutra serve
\`\`\`

The _heap_ limits are fixed shares of it. Give all replicas the same heap, because each must read what the others write. Give the container about twice the heap,
and more for the embedded database. Keep the heap at 50 times \`sutra.codec.max-payload-bytes\` or more.

When the heap is nearly full, the engine forces a garbage collection before it makes a very large value or compiles more of a package, because V8 might otherwise end the process.
This also pauses a program that embeds the engine. Unless Node runs with \`--expose-gc\`, the engine sets that flag for a moment to get the collector.

Other requests wait while the engine works on a body. An ordinary JSON body of 10 MiB takes about a second, and one with a million different keys about ten.

## Live versions

An old version stays live, and in each replica's heap, as long as it has instances. Versions share what they compile from equal files. A changed
model takes up to about 50 times the size of its file, and a replica compiles an active one at each start, in up to half a second for 500 steps. The decisions of an old version are the exception: they
are compiled when an instance uses one, and released again. Other requests wait meanwhile, about a second for a table of 400 kB.

\`sutra db status\` and the metric \`sutra_deployments_heap_bytes\` estimate the total. At 80 % of the limit, the log warns with \`deployments-heap-high\`.
To make room, migrate or end the instances of old versions.

## Strict limits

The default limits refuse only input that would not fit into the heap by itself. Several of the largest inputs at once, such as a turn and a
query of two instances near the limit, can still exhaust it. If you do not trust all senders, set \`payload-cap-bytes\` on their channels, or set
\`sutra.limits.strict: true\`, which lowers these limits for every engine of the process:

${table(['Limit', 'Value'], STRICT_LIMITS)}

With a heap of 512 MB, the costliest known body then takes about three seconds, and the longest pause for a package is under four.
Forms and the results of workers always have the strict time for their check.

## Large instances

An instance's size is the memory that its variables take, in all scopes and in all iterations of its loops. A large value that a loop gives to each of its called processes is not counted for each. The size is estimated, and so is the
memory for a JSON body, for which only the last row counts:

${table(['Value', 'Bytes'], VALUE_SIZES)}

A start, a message or a command that would take an instance over the limit is refused. A worker's result, a timer or a signal is taken, so that it is not lost, and the instance fails.
An instance that is over the limit already can be read and repaired, and keeps running while no turn adds more than 64 KiB.

## Turns that reach much data

A message to a \`multi\` alias or a broadcast channel, and a Camunda 8 publication, reach all their receivers in one commit or none. Not counting the first instance, what the turn reads
(instances and records) and what it adds to instances must each stay under the limit. A turn that brings or reads more than a sixth of the heap must also fit beside its first instance.
Otherwise nothing changes, and a task or timer stays until there is room.

A message for one receiver looks among at most 2,000 holders of a \`multi\` alias, so choose keys that few instances share. Signals, and Camunda 7 messages with \`all\`, make a turn for each receiver and have neither limit.

## Enforcing ceilings

Every request over a ceiling is refused, and the error names the setting. A \`retry\` or \`backoff\` counts with its longest delay, before jitter.
If the engine refuses a failure's delay or attempts, the SDKs and registered functions report the failure again with the ceiling, and say so in its message.

A package, contract, schedule or task that is stored already cannot be refused, and neither can a job for a delay that it does not name. The ceilings cut their further delays and a call's attempts instead.
The engine then logs \`ceiling.exceeded\`, and \`sutra worker ceilings\` lists them.
The key of a job that was accepted before still gets its first answer. A refused job that was sent by SQL becomes a dead letter.

## Lowering a ceiling

A ceiling that you lower also binds the deployed packages: a channel's \`lock-duration\`, \`retries\`, \`retry-timeout\`, \`payload-cap-bytes\` and \`buffer\`. At its start, and after a
[reload](monitoring.md#changing-a-ceiling), the engine logs \`channel-over-ceiling\` for each such value, and uses the ceiling in its place.

Waiting tasks are lowered too, and stay so if you raise the ceiling again. Locks and retry times that are already set run to their end.
`;
