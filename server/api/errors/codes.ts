/** Codes of the HTTP server and the operate and admin routes. */
import type { CodeTable } from '../../../base/engine-error.ts';

export const serverCodes = {
  'SUTRA.INTERNAL': {
    httpStatus: 500,
    retry: 'safe',
    meaning: 'The engine has hit a bug of its own. The changes of the request were rolled back.',
    remedy: 'Find the log line with the errorId of the answer and report it.',
  },
  'SUTRA.SHUTTING_DOWN': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'This replica is stopping and takes no more requests. Nothing of this one was kept.',
    remedy: 'Repeat the request; another replica, or this one after its restart, answers it.',
  },
  'SUTRA.USER_TASK.NO_CANDIDATES': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      "A reassignment cannot give the task back to its candidates, because it would be in nobody else's inbox.",
    remedy: 'The task keeps its assignee. Reassign it to a person.',
  },
  'SUTRA.USER_TASK.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'No user task with this id is open, or it is not one that the caller may see.',
    remedy:
      'List the tasks again. The history of the instance says who completed a task, or what interrupted it.',
  },
  'SUTRA.USER_TASK.FORM_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The variables do not fit the form of the task or request, or it has no form and takes none. `fields` says what is wrong with each.',
    remedy:
      'Nothing was changed, and a task is still open. Correct the values and send them again. To let a task take values, give it a form or an `output`.',
  },
  'SUTRA.HTTP.LISTEN_FAILED': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'The server could not listen on its address; the engine did not start.',
    remedy:
      'EADDRINUSE: another process has the port. Otherwise correct sutra.http.host and sutra.http.port.',
  },
  'SUTRA.HTTP.BODY_CONSUMED': {
    httpStatus: 500,
    retry: 'after-change',
    meaning:
      'The engine is mounted in an application that read the body of the request first. Nothing was changed.',
    remedy:
      "Mount the engine's handler before any body parser, such as express.json(). In Fastify, call it from an onRequest hook.",
  },
  'SUTRA.HTTP.TLS_INVALID': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'A file of sutra.http.tls cannot be read or used. The engine did not start.',
    remedy: 'Use PEM files: the certificate followed by its chain, and its private key without a passphrase.',
  },
  'SUTRA.HTTP.ORIGIN_REFUSED': {
    httpStatus: 403,
    retry: 'after-change',
    meaning: 'A web page of another origin made the request. Nothing was done.',
    remedy:
      'If the page is yours, list its origin in sutra.http.cors.origins. A program must not send an Origin header.',
  },
  'SUTRA.HTTP.HOST_REFUSED': {
    httpStatus: 403,
    retry: 'after-change',
    meaning: 'The request names a host that the engine does not know as its own. Nothing was done.',
    remedy: 'List every name under which the engine is reached in sutra.http.allowed-hosts.',
  },
  'SUTRA.HTTP.ROUTE_UNKNOWN': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'No route and no HTTP channel of a live deployment has this path.',
    remedy: 'Compare the path with GET /openapi.json and with the channels in GET /sutra/deployments.',
  },
  'SUTRA.HTTP.METHOD_NOT_ALLOWED': {
    httpStatus: 405,
    retry: 'never',
    meaning: 'The path exists, but not for this method.',
    remedy: 'Use a method of the Allow header.',
  },
  'SUTRA.HTTP.URL_INVALID': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'The request target is not a valid path, for example a broken percent escape.',
    remedy: 'Encode the path as RFC 3986 says.',
  },
  'SUTRA.HTTP.REQUEST_MALFORMED': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'The bytes on the connection are not a valid HTTP request. The connection is closed.',
    remedy: 'Check the client and every proxy between; a missing Host header counts as malformed.',
  },
  'SUTRA.HTTP.HEADERS_TOO_LARGE': {
    httpStatus: 431,
    retry: 'never',
    meaning: 'The request line and headers are longer than the server reads.',
    remedy: 'Send fewer or shorter headers; large data belongs in the body.',
  },
  'SUTRA.HTTP.REQUEST_TIMEOUT': {
    httpStatus: 408,
    retry: 'safe',
    meaning: 'The request did not arrive whole in time. Nothing of it was kept.',
    remedy: 'Repeat it; if it happens again, look at the network or at a client that sends slowly.',
  },
  'SUTRA.HTTP.EXPECTATION_FAILED': {
    httpStatus: 417,
    retry: 'never',
    meaning: 'The Expect header asks for something other than 100-continue.',
    remedy: 'Remove the Expect header.',
  },
  'SUTRA.HTTP.PIPELINE_TOO_DEEP': {
    httpStatus: 429,
    retry: 'safe',
    meaning: 'Too many requests of one connection wait for their answers. Nothing of this one was kept.',
    remedy: 'Wait for answers before sending more on the connection, or use more connections.',
  },
  'SUTRA.HTTP.BODY_TOO_LARGE': {
    httpStatus: 413,
    retry: 'never',
    meaning: 'The body is over the cap that holds for this route or channel. Nothing was kept.',
    remedy: 'Send less, or raise sutra.codec.max-payload-bytes or the payload-cap-bytes of the channel.',
  },
  'SUTRA.HTTP.BODY_REQUIRED': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'The route needs a body and got none.',
    remedy: 'Send the JSON document that GET /openapi.json describes.',
  },
  'SUTRA.HTTP.CONTENT_TYPE_UNSUPPORTED': {
    httpStatus: 415,
    retry: 'never',
    meaning: 'The route does not take this content type.',
    remedy: 'Send application/json (or another +json type) in UTF-8, or what the detail names.',
  },
  'SUTRA.HTTP.CONTENT_ENCODING_UNSUPPORTED': {
    httpStatus: 415,
    retry: 'never',
    meaning: 'The body is compressed. Only the path of a channel takes that, in gzip, deflate or br.',
    remedy: 'Send the body without Content-Encoding.',
  },
  'SUTRA.HTTP.FIELD_UNKNOWN': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'The JSON body has a field that the route does not know. Nothing was done.',
    remedy: 'Remove or rename the field; GET /openapi.json lists the known ones.',
  },
  'SUTRA.HTTP.FIELD_INVALID': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'A field of the JSON body is missing, of the wrong type, or out of its bounds.',
    remedy: 'Correct the field that the detail names.',
  },
  'SUTRA.HTTP.QUERY_INVALID': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'A query parameter is unknown, repeated, or has a value out of its bounds.',
    remedy: 'Correct the parameter that the detail names.',
  },
  'SUTRA.OPERATE.ID_INVALID': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'The id in the path does not have the form of such an id.',
    remedy: 'Take the id from a list or from the answer that named it.',
  },
  'SUTRA.OPERATE.CURSOR_INVALID': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'The cursor is not one that this list gave out.',
    remedy: 'Use nextCursor of the page before, or start again without a cursor.',
  },
  'SUTRA.OPERATION.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: "There is no such operation, or it reaches beyond the caller's tenants.",
    remedy:
      'Take the id from GET /sutra/operations. An operation is kept for 7 days after its end, and only administrators see an erasure.',
  },
  'SUTRA.OPERATION.ENDED': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The operation is done or was cancelled.',
    remedy: 'Start another operation for the instances that are left.',
  },
  'SUTRA.OPERATION.MOSTLY_FAILING': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The operation has paused itself, because nearly all of its latest instances failed.',
    remedy: 'The remaining instances are untouched. Read the reasons, remove the cause, and resume it.',
  },
  'SUTRA.OPERATION.ACCESS_REVOKED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The operation has paused itself, because its key, its principal or one of the grants that it needs is gone.',
    remedy: 'The remaining instances are untouched. Somebody who has the grants can resume or cancel it.',
  },
  'SUTRA.OPERATION.NO_LONGER_MATCHES': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The instance had stopped matching the filter when the operation came to it.',
    remedy: 'The operation left it alone. Usually nothing is to be done.',
  },
  'SUTRA.DELIVERY.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'There is no delivery of that id: it was delivered, withdrawn or discarded.',
    remedy: 'Nothing was changed. List the open deliveries with GET /sutra/deliveries.',
  },
  'SUTRA.DELIVERY.NOT_POISONED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The delivery is not out of attempts (poisoned), so it cannot be discarded or resolved. It can be retried only while it waits after a failed attempt.',
    remedy:
      'Nothing was changed. The engine keeps sending it until the receiver accepts it. To give up sooner, cancel the instance with `--abandon`.',
  },
  'SUTRA.DELIVERY.NOT_A_CALL': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The delivery is a send. No step waits for it, so nothing can compute its request again.',
    remedy: 'Nothing was changed. Retry the delivery as it is, or discard it.',
  },
  'SUTRA.DELIVERY.CALL_WAITS': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The delivery is the request of a call. Without it, the call would wait with no incident.',
    remedy: 'Nothing was changed. Retry or resolve the delivery, or move or cancel its instance.',
  },
  'SUTRA.DELIVERY.INPUT_REFUSED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The current variables give no valid request, so the delivery was not replaced.',
    remedy: 'Nothing was changed. The message names the cause; correct the variables or the model.',
  },
  'SUTRA.DELIVERY.RESULT_REFUSED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      "The channel's codec, schema or response.result has refused the result that was to resolve a delivery.",
    remedy: 'Nothing was changed. Send the body that the service would have answered with.',
  },
  'SUTRA.RECORD.IN_OWN_TABLE': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'A live package keeps this data store in a table of its own, by datastores.yaml.',
    remedy: 'Nothing was changed. Use SQL on its table data_store, and raise rev with each change.',
  },
  'SUTRA.RECORD.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'The data store of that tenant has no record under that key.',
    remedy: 'Nothing was changed. List the records with GET /admin/data-stores/{store}/records.',
  },
  'SUTRA.HEALTH.HELD': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'The engine was started with `--hold`, and serves no senders or workers.',
    remedy:
      'Nothing was changed. Repeat the request once an operator has started the engine without `--hold`.',
  },
  'SUTRA.HEALTH.NOT_READY': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'This replica does not take work now: it is starting or stopping, or its database is unavailable.',
    remedy: 'Nothing, if it is starting; otherwise look at the database named by sutra.datasource.url.',
  },
  'SUTRA.AUTH.UNAUTHENTICATED': {
    httpStatus: 401,
    retry: 'after-change',
    meaning:
      'The request has no credential, or one that is unknown, expired, revoked or not linked to a principal.',
    remedy:
      'Send a valid key or a fresh token as "Authorization: Bearer <key>". The message says what was wrong.',
  },
  'SUTRA.AUTH.FORBIDDEN': {
    httpStatus: 403,
    retry: 'after-change',
    meaning: 'The principal lacks the role for this request, or for this tenant, module or channel.',
    remedy: 'Nothing was changed. GET /sutra/me shows its grants; ask an administrator for the missing one.',
  },
  'SUTRA.AUTH.PROVIDER_UNAVAILABLE': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      "The identity provider's discovery document or signing keys cannot be read, so no token can be checked.",
    remedy: 'Keys still work. The log event oidc.provider-unavailable has the URL and the reason.',
  },
  'SUTRA.PRINCIPAL.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: "There is no such principal, or it has a grant outside the caller's scope.",
    remedy: 'GET /admin/principals lists those that you may manage.',
  },
  'SUTRA.PRINCIPAL.KEY_NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'The principal has no key with this id. It may have been revoked already.',
    remedy: 'GET /admin/principals/{id}/keys lists its keys.',
  },
  'SUTRA.PRINCIPAL.EXISTS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Another principal has this name or this subject.',
    remedy: 'Nothing was changed. Choose another, or update that principal.',
  },
  'SUTRA.PRINCIPAL.LIMIT_REACHED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The installation has as many principals, or the principal as many keys, as it may.',
    remedy: 'Delete unused ones. People who get their grants from OIDC groups need no principal.',
  },
  'SUTRA.EDITOR.PATH_REFUSED': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'The editor may not open or write this file. Nothing was written.',
    remedy:
      "Choose one of Sutra's own BPMN files, a decision table, a form or a message's schema, in a package that `sutra dev` watches.",
  },
  'SUTRA.EDITOR.FILE_IN_USE': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Renaming or deleting the file would give its package new errors. Nothing was changed.',
    remedy: 'Change the files that use it first, or choose to go on and correct them afterwards.',
  },
  'SUTRA.EDITOR.FILE_CHANGED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Another program has changed the file since the editor read it. Nothing was written.',
    remedy: 'Choose a version in the editor, which keeps the other as a copy.',
  },
  'SUTRA.EDITOR.WRITE_FAILED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The file system refused the write. The file is unchanged, and your changes are still in the editor.',
    remedy: 'Remove the cause that the message names, and save again.',
  },
  'SUTRA.EDITOR.CHANNEL_REFUSED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'With the new or changed channel, channels.yaml would not be valid. The file is unchanged.',
    remedy: 'Correct the name, the URL or the file, as the message says.',
  },
  'SUTRA.ADMIN.DISABLED': {
    httpStatus: 503,
    retry: 'after-change',
    meaning: 'The admin routes are off, because no admin key is configured.',
    remedy: 'Set sutra.admin.api-key to an env: or secret: reference and restart.',
  },
  'SUTRA.ADMIN.KEY_REQUIRED': {
    httpStatus: 401,
    retry: 'after-change',
    meaning: 'The admin routes need the admin key and the request brought none.',
    remedy: 'Send it as "Authorization: Bearer <key>" or as X-Api-Key.',
  },
  'SUTRA.ADMIN.KEY_INVALID': {
    httpStatus: 401,
    retry: 'after-change',
    meaning: 'The admin key of the request is not the configured one.',
    remedy: 'Use the value behind sutra.admin.api-key.',
  },
  'SUTRA.REGISTERED.FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A registered function threw, and its error has no code of its own.',
    remedy: 'Read the message, and repair the function. Under q:retry the call makes another attempt.',
  },
  'SUTRA.ADMIN.ORIGIN_REFUSED': {
    httpStatus: 403,
    retry: 'after-change',
    meaning:
      'Open admin routes answer only programs on this machine: not web pages of other origins, and not requests that a proxy forwards from elsewhere.',
    remedy: 'Call it from the machine itself by its loopback name, or configure sutra.admin.api-key.',
  },
} as const satisfies CodeTable;

export type ServerCode = keyof typeof serverCodes;
