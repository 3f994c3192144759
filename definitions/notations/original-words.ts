/**
 * Lists the words of the original package format that this engine does not read, each with our way to do the same. A reader
 * asks here before it takes an unknown word for a misspelling.
 */

const ON_CHANNEL = 'declare an outbound channel with auth, and name it in q:send';
const AS_EVENT = 'give the channel the key cloudevents, or set a q:header such as ce-type';
const POOL = 'leave it out, because the engine sizes its own connections';

/** Each row has a pattern over whole words. A word of BPMN is an element, or `element@attribute`. */
const WORDS = {
  bpmn: [
    ['simpleValidator', 'put the rule into the schema, or into a DMN table that q:complexValidator names'],
    ['process', 'take it out, and give each call that may be repeated a q:retry'],
    ['source@type', 'choose messages with messageTypeValue'],
    ['source@idempotencyKey', 'write dedupKey'],
    ['source@codec', 'set codec on the channel'],
    ['complexValidator@when', 'make the condition a column of the table'],
    ['complexValidator@consolidate', 'take it out, because each hit is one entry of validation.issues'],
    ['(complexValidator|case)@scope', 'take it out, and copy the file into this package'],
    [
      'reply@(destination|required)',
      'a reply goes to the sender of the request, and q:send with a channel goes anywhere else',
    ],
    ['(send|reply)@(auth|authSecretRef|authHeader)', ON_CHANNEL],
    [
      '(send|reply)@(type|source|subject|datacontenttype|mode=(cloudevent-binary|cloudevent-structured|match-inbound))',
      AS_EVENT,
    ],
    ['(send|reply)@messageType', 'set a q:header named message-type'],
    [
      'audit@(sink|target|capture|version)',
      'the history is always kept in the database, and payload="true" adds the data to it',
    ],
    ['variable@(schema|source)', 'take it out, and give the channel a schema'],
  ],
  labels: [['.*', 'the labels are tenant, module and version, so put any other into a comment']],
  channel: [
    ['module|version', 'the labels of package.yaml apply to all channels'],
    ['process', 'name the channel in the q:source of that process'],
    ['path', 'write bind: POST /the/path'],
    ['auth-scheme|secret-ref|header|(apikey|bearer|mtls)([.].+)?', 'write auth: { kind, reference, name }'],
    [
      'use-only-in-flight-for-concurrency-cap',
      'max-concurrent-instances counts waiting instances too, and the max-concurrent of a service limits only work',
    ],
    ['ce([.].+)?', 'write cloudevents: { type, source } on a channel that sends'],
    ['virtual-host', 'write bind: amqp://host/name'],
    ['security[.]protocol', 'use the keys tls, auth and sasl.mechanism'],
    [
      'client[.]id|(kafka|producer)([.].+)?',
      'of the client’s settings, a channel has group.id, auto.offset.reset, session.timeout.ms and sasl.mechanism',
    ],
    ['spool([.]dir)?|directory', 'write bind: file:///the/folder'],
    ['poll([.]interval[.]ms)?', 'settle says how long a file must be unchanged'],
  ],
  transport: [
    [
      'aws-sqs|gcp-pubsub|dapr|knative',
      'let it push to an http channel, or use rabbitmq, nats, mqtt or kafka',
    ],
  ],
  codec: [
    ['raw-text', 'write codec: text'],
    ['raw-bytes', 'write codec: bytes'],
  ],
  auth: [
    ['mtls', 'give an outbound channel the key tls, and let a proxy check the certificates of senders'],
    ['secret-ref|header', 'write auth: { kind, reference, name }'],
  ],
  store: [
    ['structure|table', 'each record is one JSON value in the table data_store'],
    [
      'file',
      'write type: sql, or leave the store out of this file, so that the engine keeps it in its own database',
    ],
    [
      'url|username|password',
      'write url-ref, username-ref and password-ref, each as env:NAME or secret:NAME',
    ],
    ['maxConnections|acquireTimeout', POOL],
  ],
} as const;

/** Returns the end of a sentence about the word, or null if the original format does not have it in that place. */
export type Unsupported = (word: string) => string | null;

export function unsupportedIn(place: keyof typeof WORDS): Unsupported {
  const rows = WORDS[place].map(([pattern, ourWay]) => [new RegExp(`^(?:${pattern})$`), ourWay] as const);
  return (word) => {
    const row = rows.find(([pattern]) => pattern.test(word));
    return row === undefined ? null : `belongs to the original format and is not supported; ${row[1]}`;
  };
}
