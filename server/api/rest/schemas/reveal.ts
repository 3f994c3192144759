/** The answer of the route that reveals an instance. */
import { MAX_LAST_ERRORS } from '../../../../engine/store/tasks/last-errors.ts';
import { count, listOf, object, oneOf, orNull, text, uuid, type Schema } from './parts.ts';

export const revealSchemas: Readonly<Record<string, Schema>> = {
  RevealedInstance: object({
    instanceId: { ...uuid, description: 'For a called instance, this is the id of its root.' },
    variables: { type: 'object', description: 'Of the process itself.' },
    scopes: listOf(
      object({
        id: count,
        parentId: orNull(count),
        elementId: text,
        index: { ...orNull(count), description: 'Of a run of a loop: which one, from 0.' },
        called: orNull(object({ deploymentId: text, processId: text })),
        variables: { type: 'object' },
        'repeatedVariables?': {
          ...listOf(text),
          description: 'Left out to bound the answer: an earlier called process has the same large value.',
        },
      }),
    ),
    parts: object(
      { open: count, listed: count, next: orNull(count) },
      'The open runs of parallel loops. The others come with `partsAfter` set to `next`.',
    ),
    failure: orNull(
      object({
        code: text,
        message: text,
        'hiddenMessage?': { ...text, description: 'The whole text, if `message` withholds some of it.' },
        elementId: text,
      }),
    ),
    lastErrors: listOf(
      object(
        {
          kind: oneOf(['task', 'delivery']),
          id: uuid,
          elementId: text,
          channel: text,
          message: text,
          details: orNull(text),
        },
        `The last error of an open task or delivery. Those of the oldest ${MAX_LAST_ERRORS} are listed.`,
      ),
    ),
  }),
};
