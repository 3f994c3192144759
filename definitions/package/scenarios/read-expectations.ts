/** Reads `expect:`, which says what must be true at the end of a scenario. */
import type { Value } from '../../data/values/value.ts';
import { METHOD_HEADER, URL_HEADER } from '../../model/connector.ts';
import { filledForm, optional, required, type Filled } from '../../notations/yaml/forms.ts';
import { mapOf, mapped, placed, type Kind } from '../../notations/yaml/kinds.ts';
import { choice, integer, text } from '../../notations/yaml/scalars.ts';
import {
  instanceStatuses,
  type Expectations,
  type Expected,
  type ExpectedDelivery,
  type ExpectedReply,
  type InstanceExpectations,
} from './scenario.ts';
import { headers, httpStatus, json, mappings, names, refuseTogether } from './yaml-values.ts';

const MAX_INSTANCES = 200;

const expectedValue: Kind<Expected<Value>> = mapped(json, ({ value }, { place }) => ({
  value,
  place: place(),
}));
const variables = mapOf(expectedValue, ({ what }) => what);

const instanceFields = {
  status: optional(placed(choice(instanceStatuses)), 'The instance has this status.'),
  failure: optional(placed(text), 'It has failed with this code.'),
  path: optional(names, 'It reached these elements in this order, perhaps with others between.'),
  'not-passed': optional(names, 'It did not reach these elements.'),
  'waiting-at': optional(names, 'It waits at these elements.'),
  variables: optional(variables, 'These variables have these values.'),
};

function instanceOf(entry: Filled<typeof instanceFields>): InstanceExpectations {
  const { status, failure, path, 'waiting-at': waitingAt } = entry.values;
  if (status !== null && status.value !== 'failed')
    entry.refuse('failure', `of ${entry.what} is a failed instance's; its status cannot be ${status.value}`);
  const notPassed = entry.values['not-passed'] ?? [];
  const expected = entry.values.variables ?? new Map();
  return { status, failure, waitingAt, path, notPassed, variables: expected, place: entry.place() };
}

const otherInstance = mapped(
  filledForm({ ...instanceFields, process: required(placed(text), 'The process of the instance.') }),
  (entry) => ({ ...instanceOf(entry), process: entry.values.process }),
);

const contentFields = {
  body: optional(expectedValue, 'The message has this body.'),
  text: optional(placed(text), 'Its body is this text.'),
  headers: optional(headers, 'It has these headers.'),
};

function contentOf(entry: Filled<typeof contentFields>): Omit<ExpectedReply, 'status'> {
  refuseTogether(entry, ['body', 'text']);
  const { values } = entry;
  return { body: values.body, text: values.text, headers: values.headers ?? {}, place: entry.place() };
}

const delivery = mapped(
  filledForm({
    channel: required(text, 'The channel of the message.'),
    method: optional(text, 'The method of an HTTP request.'),
    url: optional(text, 'The URL of an HTTP request.'),
    ...contentFields,
  }),
  (entry): ExpectedDelivery => {
    const { channel, method, url } = entry.values;
    const target = { ...(method && { [METHOD_HEADER]: method }), ...(url && { [URL_HEADER]: url }) };
    return { channel, ...contentOf(entry), headers: { ...target, ...entry.values.headers } };
  },
);

const reply = mapped(
  filledForm({ status: optional(placed(httpStatus), 'The response has this status.'), ...contentFields }),
  (entry): ExpectedReply => ({ status: entry.values.status, ...contentOf(entry) }),
);

const others = mappings(otherInstance, (number) => `instance ${number} of others`);
const deliveries = mappings(delivery, (number) => `sent ${number}`);

export const expectations = mapped(
  filledForm({
    ...instanceFields,
    process: optional(
      placed(text),
      "The keys above hold for this process's first instance, not the first of all.",
    ),
    others: optional(others, 'Each entry has the keys above, for the next instance of its `process`.'),
    instances: optional(placed(integer(0, MAX_INSTANCES)), 'This number of instances was started.'),
    sent: optional(
      deliveries,
      'These messages, calls and tasks went out in this order, perhaps among others.',
    ),
    'not-sent': optional(names, 'Nothing went out on these channels.'),
    reply: optional(reply, 'The sender of the first HTTP message got this response.'),
  }),
  (entry): Expectations => {
    const { values } = entry;
    if (entry.entries.length === 0)
      entry.error(entry.file.format.keyMissing, 'expect says nothing that must be true');
    return {
      ...instanceOf(entry),
      process: values.process,
      instances: values.instances,
      sent: values.sent ?? [],
      notSent: values['not-sent'] ?? [],
      reply: values.reply,
      others: values.others ?? [],
    };
  },
);
