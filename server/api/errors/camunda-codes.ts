/** Error codes of the Camunda APIs, for requests that they refuse before the engine sees them. */
import type { CodeTable } from '../../../base/engine-error.ts';

export const compatCodes = {
  'SUTRA.COMPAT.REQUEST_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'A field or a query parameter of a request to a Camunda API is missing, of the wrong type, malformed or not supported.',
    remedy: 'Nothing was changed. The message names the field, the value and the accepted values.',
  },
  'SUTRA.COMPAT.ROUTE_UNKNOWN': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'Sutra does not serve this path of the Camunda API.',
    remedy:
      'docs/reference/camunda-operations.md lists the paths that are served. For the others, look for a counterpart below /sutra.',
  },
  'SUTRA.COMPAT.METHOD_NOT_ALLOWED': {
    httpStatus: 405,
    retry: 'never',
    meaning: 'The Camunda API serves this path, but not for this method.',
    remedy: 'Use one of the methods that the message names.',
  },
  'SUTRA.COMPAT.MEDIA_TYPE': {
    httpStatus: 415,
    retry: 'after-change',
    meaning: 'The content type of the request is not the one that this route of the Camunda API takes.',
    remedy: 'Nothing was changed. Send the content type that the message names.',
  },
  'SUTRA.COMPAT.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'There is no such instance, variable, definition or deployment.',
    remedy: 'Compare the id with the list; instances that have ended are not found here.',
  },
  'SUTRA.COMPAT.NOT_ROOT': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The Camunda 8 API cancels no called instance by itself.',
    remedy: 'Nothing was changed. Cancel the root instance that the message names.',
  },
  'SUTRA.COMPAT.RESOURCE_IN_USE': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'A resource cannot be deleted: it has running instances, shares its file with another process, or belongs to a package that was not uploaded through a Camunda API.',
    remedy:
      'Nothing was changed. End the instances, or deploy the file or the package again without the resource.',
  },
  'SUTRA.COMPAT.MULTIPART_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'The body is not the multipart/form-data that its content type announces, or has too many or too large parts.',
    remedy: 'Nothing was deployed. The message says at which byte; send what RFC 7578 says.',
  },
  'SUTRA.COMPAT.UPLOAD_REFUSED': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'The files of a deployment cannot be made a package: none is a model, or one has a name that no package can hold.',
    remedy:
      'Nothing was deployed. The message names the file; .bpmn, .bpmn20.xml, .dmn and .dmn11.xml are taken.',
  },
  'SUTRA.COMPAT.PROCESS_SHARED': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'A process or decision of the upload is in an active package whose other parts cannot be carried over: they are in the same file, or the package was not uploaded through a Camunda API.',
    remedy:
      'Nothing was deployed: two packages would have the same process or decision. Upload all files of that package together, or drain it first (DELETE /admin/deployments/{id}).',
  },
  'SUTRA.COMPAT.MESSAGE_MISMATCH': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'A message that must reach exactly one receiver fits none, or more than one.',
    remedy:
      'Nothing was changed. The message says how many were found; name the instance by its id or its business key, or send to all.',
  },
  'SUTRA.COMPAT.SEARCH_TOO_WIDE': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'A search, or a message that is correlated by variables, would read more instances than is allowed, or the answer would be too large.',
    remedy:
      'Nothing was changed. Give the id of the process instance or its business key, or ask for a smaller page.',
  },
  'SUTRA.COMPAT.MESSAGE_EXISTS': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'A message with this id was published before, within the time for which such ids are kept.',
    remedy: 'Nothing was done again. If it is another message, give it another messageId.',
  },
  'SUTRA.COMPAT.MESSAGE_UNCLAIMED': {
    httpStatus: 404,
    retry: 'safe',
    meaning:
      'No instance waits for the message, and it was not kept: a correlation is never buffered, and a native channel buffers only with `buffer`.',
    remedy:
      'Compare its name, correlation key and tenant with the wait. If it comes early, publish it with a timeToLive, or give the native channel a `buffer`.',
  },
  'SUTRA.COMPAT.COMPLETION_TIMEOUT': {
    httpStatus: 504,
    retry: 'never',
    meaning: 'The process instance was started, and has not completed within the time of the request.',
    remedy: 'It goes on. Read it by the key that the message names; do not start it again.',
  },
  'SUTRA.COMPAT.NOT_COMPLETED': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'The process instance that was started has failed, was terminated, or has ended without leaving its variables.',
    remedy:
      'See GET /sutra/instances/{id} and its incidents; a failed one can be repaired and retried. Do not start it again without looking.',
  },
} as const satisfies CodeTable;
