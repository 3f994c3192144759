import type { CodeTable } from '../../base/engine-error.ts';

export const intakeCodes = {
  'SUTRA.INBOUND.CHANNEL_UNKNOWN': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'No live deployment of this tenant and module declares the channel; nothing was kept.',
    remedy: 'Deploy a package that declares it, or correct the name.',
  },
  'SUTRA.INBOUND.NO_SUBSCRIBER': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'Nothing is started by this message type and no wait listens on the channel; nothing was kept.',
    remedy: 'Deploy a process with a matching q:source, or send to another channel.',
  },
  'SUTRA.INBOUND.AMBIGUOUS': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The correlation value matches several waiting instances and the alias is not multi; nothing was kept.',
    remedy: 'Use a value that is unique among waiting instances, or declare the alias multi="true".',
  },
  'SUTRA.INBOUND.ALIAS_TAKEN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A unique alias value already belongs to another instance; the message was refused.',
    remedy:
      'The work is already under way in attributes.instanceId. Use another value, or onConflict="correlate".',
  },
  'SUTRA.INBOUND.KEY_REUSED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'An earlier message, start, signal or job has this idempotency key, but other content. It stands, and this one has had no effect.',
    remedy:
      'If this is other work, send it under a key of its own. A repeat must have the same body and time.',
  },
  'SUTRA.INBOUND.MESSAGE_FORGOTTEN': {
    httpStatus: 410,
    retry: 'never',
    meaning:
      'A sender waited on for the reply to an accepted message, but the channel no longer has its key. The key has expired or is computed in another way, or the message has left the buffer without being taken.',
    remedy:
      'Look for its instance, or for its dead letter. A message that is sent again counts as new. Keep waits shorter than sutra.inbox.retention.',
  },
  'SUTRA.INBOUND.CONTENT_NOT_COMPARED': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      'An earlier request has this idempotency key, and the engine cannot tell whether it had the same content. It stands, and this one has had no effect.',
    remedy:
      'Use a new key only if this is other work. To have repeats with secrets answered, set sutra.encryption.keys, or give each try the same Sutra-Submission-Id.',
  },
  'SUTRA.INBOUND.KEY_OF_REQUEST': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: "A person has entered the message's dedup key in a request; the message was refused.",
    remedy:
      'Compare the message with the instance in attributes.instanceId. If it is other work, send it under another key.',
  },
  'SUTRA.RERUN.NOT_ENDED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The instance has not ended, so it cannot be run again.',
    remedy: 'Retry, move or migrate it, or cancel it first.',
  },
  'SUTRA.RERUN.ALREADY_COPIED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The instance already has a copy, which began at another step; nothing was started.',
    remedy: 'Run that copy again once it has ended, with `includeCopies` (--include-copies).',
  },
  'SUTRA.RERUN.SEVERAL_PROCESSES': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The instances are of several processes, of which one may start another through an outside system. Nothing was started.',
    remedy:
      'Name the first process with `module` and `processId` (--module, --process), or each in turn if they are independent.',
  },
  'SUTRA.RERUN.HAS_SENDER': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'A send or a signal may have started the instance, so a copy of its sender would repeat its work too. Nothing was started.',
    remedy: 'If its sender is not run again, give `includeTriggered` (--include-triggered).',
  },
  'SUTRA.RERUN.IS_COPY': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The instance is a copy. It is left alone, so that a repeated command repeats no work.',
    remedy: 'Name the copy by its id, and give `includeCopies` (--include-copies).',
  },
  'SUTRA.RERUN.MAY_BE_LINKED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'Several instances are run again, at once or in turn. One may have started another through an outside system, which the engine cannot see. Nothing was started.',
    remedy:
      'If none has, give `includeUntil` (--include-until) a past time that is not before the start of the latest. Otherwise run only the first again.',
  },
  'SUTRA.RERUN.DATA_MISSING': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The copy needs a variable, a key or a start that the original cannot give it; nothing was started.',
    remedy:
      'Begin at a step that computes it, or send the message anew. `sutra import-instances` starts at a step with any variables.',
  },
  'SUTRA.RERUN.EFFECT_ONCE': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The copy could repeat work on a channel with `effect: once`; nothing was started.',
    remedy: 'Begin after that step, or allow it with `includeOnce` (--include-once).',
  },
  'SUTRA.RERUN.OUTCOME_UNKNOWN': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The engine does not know whether a call of the original has had its effect; nothing was started.',
    remedy:
      'Look that up at the service, choose the step to begin at, and give `includeUnknown` (--include-unknown).',
  },
  'SUTRA.RERUN.WORK_UNDONE': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The copy would skip a step whose work the original has begun to undo; nothing was started.',
    remedy: 'Begin at that step or before it.',
  },
  'SUTRA.INBOUND.DEDUP_KEY_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'The idempotency key is missing, or is not a string of 1 to 255 storable characters; nothing was kept.',
    remedy: 'Send an Idempotency-Key of that length, or correct the dedup-key expression.',
  },
  'SUTRA.INBOUND.CAPABILITY_MISMATCH': {
    httpStatus: 415,
    retry: 'after-change',
    meaning: 'The codec of the channel does not list the format of this content type; nothing was kept.',
    remedy: 'Send one of the content types that the detail names.',
  },
  'SUTRA.PARSE.XSD.SCHEMA_VIOLATION': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'An issue in `validation`: the message does not satisfy its XSD.',
    remedy: 'Correct the message at the path of the issue.',
  },
  'SUTRA.PARSE.JSON.SCHEMA_VIOLATION': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'An issue in `validation`: the payload does not satisfy its JSON Schema.',
    remedy: 'Correct the payload at the path of the issue.',
  },
  'SUTRA.RUNTIME.CODEC.DECODE_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'An issue in `validation`: the body cannot be read in its format.',
    remedy: 'Correct the body as the issue says.',
  },
  'SUTRA.INBOUND.EXPRESSION_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A dedup-key or alias expression failed over this message, or the `response` of a channel over the answer to a call; nothing was kept.',
    remedy:
      'Correct the expression, or send the fields that it reads. The call may have had its effect, so retry its delivery, which keeps the key, or resolve it.',
  },
  'SUTRA.INBOUND.CHANNEL_FULL': {
    httpStatus: 429,
    retry: 'safe',
    meaning:
      'The channel has as many live instances as its max-concurrent-instances allows. The message was not kept.',
    remedy: 'Send it again later. A failed instance holds its place until it is repaired or cancelled.',
  },
  'SUTRA.INBOUND.REDELIVERED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'A broker has delivered a message again that has no key, so its first delivery may have had its effect. It is now a dead letter.',
    remedy:
      'Look whether it was taken. Then discard the dead letter, or retry it. To avoid this, give each message an id, or the channel a dedup-key.',
  },
  'SUTRA.INBOUND.FILE_REPEATED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'An earlier file with the same name and content was taken, so this one has had no effect.',
    remedy:
      'If it is new work, retry its dead letter, or put the file back under another name. Otherwise discard the dead letter.',
  },
  'SUTRA.INBOUND.BODY_NOT_KEPT': {
    httpStatus: 413,
    retry: 'after-change',
    meaning: "A broker's message was too large to take or to keep. Its dead letter has only the headers.",
    remedy: 'Have the sender send a smaller message, and discard the dead letter. Or retry it with a body.',
  },
  'SUTRA.INBOUND.HANDLER_INTERRUPTED': {
    httpStatus: 410,
    retry: 'after-change',
    meaning:
      'A handler took the message, and a deadline, another event or an operator interrupted it before it replied. Some of its steps may have run.',
    remedy:
      'Read the history of the instance to see how far the handler came. A repetition with the same key gets this answer again.',
  },
  'SUTRA.INBOUND.BUFFER_FULL': {
    httpStatus: 429,
    retry: 'safe',
    meaning:
      'No instance waits for the message yet, and the buffer or the dead letters are at the ceiling in attributes.ceiling. The message was not kept.',
    remedy:
      'Send it again later. Find out with `sutra message list` why messages pile up, or raise the ceiling.',
  },
  'SUTRA.BUFFER.SENDER_UNCHECKED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'A Camunda 8 message was buffered before its channel was deployed, and the channel has auth. It is now a dead letter.',
    remedy: "Publish the message again, with the channel's credentials, and discard the dead letter.",
  },
  'SUTRA.BUFFER.EXPIRED': {
    httpStatus: 410,
    retry: 'after-change',
    meaning: 'A buffered message expired before an instance waited for it. It is now a dead letter.',
    remedy:
      'Retry the dead letter when the instance waits, or discard it. If this is common, use a longer buffer.',
  },
  'SUTRA.BUFFER.UNREACHABLE': {
    httpStatus: 410,
    retry: 'after-change',
    meaning:
      'A message was queued for an instance, which has since ended or passed every wait for it. It is now a dead letter.',
    remedy:
      'Decide what the message still means, as for a payment that came too late. Then discard or retry it.',
  },
  'SUTRA.BUFFER.NOT_TAKEN': {
    httpStatus: 410,
    retry: 'after-change',
    meaning:
      'While its sender waited, a buffered message expired, was discarded or refused, or was a duplicate under the dedup key of a new version.',
    remedy:
      'Send it again with the same idempotency key. Unless it was discarded or a duplicate, it is also a dead letter.',
  },
  'SUTRA.BUFFER.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'There is no buffered message with that id. It was delivered or discarded, or it has expired.',
    remedy: 'Nothing was changed. List the messages with GET /admin/buffered-messages.',
  },
  'SUTRA.CODEC.CONTENT_TYPE_UNSUPPORTED': {
    httpStatus: 415,
    retry: 'after-change',
    meaning: 'The channel has no codec for this content type; nothing was kept.',
    remedy: 'Send one of the supported content types, or declare the codec of the channel.',
  },
  'SUTRA.CODEC.BATCH_TOO_LARGE': {
    httpStatus: 413,
    retry: 'after-change',
    meaning:
      'A batch of Kafka records is too large to decompress. It stays in its topic, and the channel is down.',
    remedy: "Send its records again in smaller batches, and move the group's offset past it.",
  },
  'SUTRA.CODEC.PAYLOAD_TOO_LARGE': {
    httpStatus: 413,
    retry: 'after-change',
    meaning: 'The body is over the cap of the channel or the server; nothing was kept.',
    remedy: 'Send less, or raise payload-cap-bytes or sutra.codec.max-payload-bytes.',
  },
  'SUTRA.CODEC.PAYLOAD_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning: 'The body is not what its content type says; nothing was kept.',
    remedy: 'Correct the body as the detail says.',
  },
  'SUTRA.EXTERNAL_TASK.NOT_A_CALL': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      'A worker reported a BPMN error, or a failure with variables, for a job or for a task that a send created. Only a call can take those.',
    remedy:
      'The task is kept. Complete it or report a plain failure; make it a channel call if its errors matter.',
  },
  'SUTRA.INTAKE.CAPACITY': {
    httpStatus: 429,
    retry: 'safe',
    meaning:
      'As many messages as sutra.intake.max-in-flight allows are under way, or this one would have waited longer than sutra.intake.max-wait; attributes.ceiling says which. It was not taken.',
    remedy: 'Send again after Retry-After. If it lasts, the database or the hardware is the limit.',
  },
  'SUTRA.TENANT.RATE_EXCEEDED': {
    httpStatus: 429,
    retry: 'safe',
    meaning:
      'The tenant sends faster than sutra.tenants.max-messages-per-minute allows. The message, start, signal or job was not taken.',
    remedy: "Send it again after Retry-After, or have the tenant's limit raised.",
  },
  'SUTRA.TENANT.INSTANCES_FULL': {
    httpStatus: 429,
    retry: 'safe',
    meaning:
      'The tenant has as many live instances as sutra.tenants.max-live-instances allows. Nothing was started.',
    remedy: 'Send it again later. A failed instance holds its place until it is repaired or cancelled.',
  },
  'SUTRA.TENANT.FETCHES_FULL': {
    httpStatus: 429,
    retry: 'safe',
    meaning:
      "The tenant's workers have as many fetches and streams on this replica as sutra.tenants.max-waiting-fetches allows.",
    remedy:
      "Workers try again after Retry-After. Let one process fetch for many handlers, or have the tenant's limit raised.",
  },
  'SUTRA.INTAKE.STOPPING': {
    httpStatus: 503,
    retry: 'safe',
    meaning: 'The server is shutting down; the message was not taken.',
    remedy: 'Send again, to another replica or after the restart.',
  },
  'SUTRA.INTAKE.INSTANCE_BUSY': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'The instance, or a record that it needs of a data store, was locked by other work for too long; nothing was changed.',
    remedy: 'Send again. If it lasts, look for a long transaction on the instance table or on data_record.',
  },
  'SUTRA.INTAKE.TURN_TOO_LARGE': {
    httpStatus: 413,
    retry: 'after-change',
    meaning:
      "The instances that one message reaches, or the records that one turn reads, would take too much of the engine's heap; or over 2,000 instances hold the value of a multi alias. Nothing was changed.",
    remedy:
      'Send a smaller message, reach fewer instances or records at once, or give the engine a larger heap (docs/reference/limits.md).',
  },
  'SUTRA.INTAKE.TURN_FAILED': {
    httpStatus: 500,
    retry: 'safe',
    meaning:
      'The engine has hit a bug, found damaged data, or got an unexpected answer from the database. This message changed nothing.',
    remedy:
      'Look for the error in the log. Restore damaged data from a backup, and report any other error. Other work goes on.',
  },
  'SUTRA.DEAD_LETTER.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'There is no dead letter of that id: it was retried or discarded, or its retention has passed.',
    remedy: 'Nothing was changed. List them with GET /admin/dead-letters.',
  },
  'SUTRA.DEAD_LETTER.NOT_A_MESSAGE': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The retry has a corrected body, but the dead letter is a signal or a timer.',
    remedy: 'Nothing was changed. Retry it without a correction, once the cause is gone.',
  },
  'SUTRA.DEAD_LETTER.START_GONE': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'No active deployment of the module has the start event that the signal or the timer was for; the letter is kept.',
    remedy: 'Deploy a version that has it and retry, or discard the letter.',
  },
  'SUTRA.ERASURE.MENTION_NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'The row that an erasure has listed is gone, or cannot be erased by itself; nothing was erased.',
    remedy: 'Repeat the erasure as a dry run. It lists what is still there, each with its command.',
  },
  'SUTRA.ERASURE.KEY_REQUIRED': {
    httpStatus: 412,
    retry: 'after-change',
    meaning: 'A person is found by a keyed hash, and the engine has no encryption key; nothing was erased.',
    remedy:
      'Set sutra.encryption.keys, which also finds the instances from before. Or erase each instance by its id.',
  },
  'SUTRA.EVENTS.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning:
      'There is no instance or job of that id: it never existed, was erased, or its retention has passed.',
    remedy: "Check the id. To follow a job, give the job's own id and not that of its run.",
  },
  'SUTRA.EVENTS.ID_INVALID': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'Last-Event-ID or the parameter after is not the id of an event of this instance or job.',
    remedy: 'Give the id of the last event that you received from it, or none to start again.',
  },
  'SUTRA.EVENTS.TOO_MANY_FOLLOWERS': {
    httpStatus: 429,
    retry: 'safe',
    meaning: 'This replica keeps as many streams of events open as sutra.http.max-followers allows.',
    remedy: 'Connect again after the Retry-After time. Raise the setting, or run more replicas.',
  },
  'SUTRA.INSTANCE.CALLED': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'A called instance runs as a part of its root instance, so it cannot be paused or resumed by itself.',
    remedy: 'Nothing was changed. Pause or resume the root instance that the message names.',
  },
  'SUTRA.INSTANCE.KEY_NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning:
      'No instance that the caller may read has this business key. A key that came from a secret matches nothing.',
    remedy:
      'Check the tenant, the module and the process. GET /sutra/instances shows the key of each instance.',
  },
  'SUTRA.INSTANCE.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'There is no instance of that id: it never existed, or its retention has passed.',
    remedy: 'List the instances with GET /sutra/instances.',
  },
} as const satisfies CodeTable;
