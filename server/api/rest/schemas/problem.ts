/** The JSON Schema of an error's answer. */
import { flag, object, text, type Schema } from './parts.ts';

const attributes: Schema = {
  type: 'object',
  description: 'Facts for programs. They depend on the code, and only those that a worker reads are listed.',
  properties: {
    reason: {
      ...text,
      description:
        'Why a worker no longer has its task: cancelled, lost, exhausted or done. Errors that concern no task have other reasons.',
    },
    cancelRequested: { ...flag, description: 'The work itself is no longer wanted.' },
    retryable: { ...flag, description: 'Whether the same request may succeed later.' },
    causeCode: { ...text, description: 'The code of the error that has caused this one.' },
    taskId: text,
    field: { ...text, description: 'The path of the field that was refused.' },
    ceiling: { ...text, description: 'The setting or limit that the request has exceeded.' },
  },
};

export const problemSchemas: Readonly<Record<string, Schema>> = {
  Problem: object(
    {
      type: { const: 'about:blank' },
      title: text,
      status: { type: 'integer', minimum: 400, maximum: 599 },
      code: text,
      detail: text,
      attributes,
    },
    'What every route answers when it does not do what was asked. `code` is stable.',
  ),
};
