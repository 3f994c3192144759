/** The codes that `advance` puts into refusals and failures. The registry of codes checks that they form a `CodeTable`. */
import { callCodes } from '../calls/call-codes.ts';

/** Without `--seen-from`, the command would set the caller's variable for a step of a called flow. */
const WITH_SET = 'with `sutra instance set <id> --seen-from <element> <name>=<json>`';

export const coreCodes = {
  'SUTRA.INBOUND.NOT_CORRELATED': {
    httpStatus: 422,
    retry: 'never',
    meaning: 'The instance does not wait for this message: the wait is over, or there never was one.',
    remedy:
      'Nothing was changed. Compare the key or the aliases of the message with the waits of the instance.',
  },
  'SUTRA.INBOUND.VALIDATION_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The payload does not satisfy the schema of the channel, or a validator; nothing was kept.',
    remedy: 'Correct the payload at the path that the detail names.',
  },
  'SUTRA.INBOUND.VALIDATION_REJECT': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The message is not valid, and the element that receives it has `on-validation: reject`; nothing was kept.',
    remedy: 'Correct the message. `issueCount` counts its errors, and the detail names the first.',
  },
  'SUTRA.INBOUND.VALIDATION_ERROR': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The message is not valid, and the element that receives it has `on-validation: error`; nothing was kept.',
    remedy: 'Correct the message. `errorCode` is the code that the model gives to this refusal.',
  },
  'SUTRA.VALIDATE.DMN.RULESET_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'An issue in `validation`: a rule whose column has no code has matched, or the rules could not be evaluated.',
    remedy: 'Correct the message as the issue says.',
  },
  'SUTRA.INBOUND.INSTANCE_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The instance has failed and takes nothing in until it is repaired.',
    remedy: 'Nothing was changed. Remove the cause, retry the instance, then send the message again.',
  },
  'SUTRA.INBOUND.INSTANCE_PAUSED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'An operator has paused the instance, and this message or command cannot wait for its resume.',
    remedy:
      'Nothing was changed. `sutra instance show <id>` says who has paused it and why. Try again after `sutra instance resume <id>`.',
  },
  'SUTRA.CORE.NO_LOCAL_SCOPE': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'Local variables were given to an element that cannot have any. Only sub-processes, waiting tasks, iterations and activities with mappings can.',
    remedy:
      'Nothing was changed. Set the variables without `local`, or on the sub-process around the element.',
  },
  'SUTRA.CORE.VARIABLE_AMBIGUOUS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'Several tokens are at the element, and they see different values of a variable that is to be set.',
    remedy: 'Nothing was changed. Set it for each token with `--token`; `sutra instance show` lists them.',
  },
  'SUTRA.CORE.TYPE_NOT_KEPT': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A string stands in the place of a date, a time or a duration, and is not one.',
    remedy: 'Nothing was changed. Write it in ISO 8601. To make it a string, set it to null first.',
  },
  'SUTRA.CORE.WAIT_GONE': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The timer or the user task is no longer open.',
    remedy: 'Nothing was changed, and nothing is to be done: another event ended the wait first.',
  },
  'SUTRA.USER_TASK.NOT_ASSIGNED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: "The user task was unclaimed while its assignee's tasks were being reassigned.",
    remedy: 'Nothing was changed. A candidate can claim the task, and an operator can assign it.',
  },
  'SUTRA.USER_TASK.ALREADY_ASSIGNED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The user task is assigned to somebody else.',
    remedy: 'Nothing was changed. The assignee can unclaim the task, and an operator can assign it.',
  },
  'SUTRA.USER_TASK.USER_EXCLUDED': {
    httpStatus: 403,
    retry: 'never',
    meaning: 'The user is one of the `excluded-users` of the task, or cannot be told from one.',
    remedy:
      'Nothing was changed. Another user must do the task. A portal that completes tasks for people needs `actsForUsers`.',
  },
  'SUTRA.USER_TASK.USER_REQUIRED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The completion names no user, although the task has `excluded-users`, or has `completed-by` and the caller acts for users. Or a request names no person.',
    remedy:
      'Nothing was changed. Authenticate as the user, or send `user` to `POST /sutra/user-tasks/{id}/complete` or `/sutra/requests`.',
  },
  'SUTRA.USER_TASK.LISTENER_RUNNING': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The user task waits for the job of one of its listeners.',
    remedy: 'Nothing was changed. Repeat the request when a worker has completed that job.',
  },
  'SUTRA.USER_TASK.FOR_NOBODY': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The expressions for the assignee and the candidates of a user task all gave null or nothing, so no user would see the task.',
    remedy: `The instance has failed at the task. Correct the variable ${WITH_SET}, then retry the instance.`,
  },
  'SUTRA.USER_TASK.SETTING_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'An expression for the assignee, the candidates, a date or another setting of a user task gave a value of the wrong kind.',
    remedy: `The instance has failed at the task. Correct the variable ${WITH_SET}, then retry the instance.`,
  },
  'SUTRA.CORE.NOT_FAILED': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'The instance has not failed and has no work that is out of attempts, so there is nothing to retry.',
    remedy: 'Nothing was changed. Read the status of the instance.',
  },
  'SUTRA.CORE.ALREADY_PAUSED': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The instance is paused already.',
    remedy: 'Nothing was changed. `sutra instance show <id>` says who has paused it and why.',
  },
  'SUTRA.CORE.NOT_PAUSED': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The instance is not paused, so there is nothing to resume.',
    remedy:
      'Nothing was changed. If the instance has failed or is stuck, repair it with `sutra instance retry <id>`.',
  },
  'SUTRA.CORE.SUSPENDED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'A task with on-terminal: suspend is out of attempts, and has stopped its instance.',
    remedy:
      'Results that arrive meanwhile are kept. Find the task by its incident, then retry it (`sutra task retry <id>`) or record its result (`sutra task resolve <id>`).',
  },
  'SUTRA.CORE.BLOCKED': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'An administrator has blocked the instance. A block is permanent.',
    remedy:
      'Nothing was changed. The instance can only be read, or ended with `sutra instance cancel <id> --abandon`.',
  },
  'SUTRA.CORE.INSTANCE_ENDED': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The instance has ended.',
    remedy: 'Nothing was changed, and nothing is to be done.',
  },
  'SUTRA.CORE.FAIRNESS_KEY_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The fairness-key or concurrency-key of a channel gave a task neither a string nor a number.',
    remedy: `The instance is kept at the element, and nothing was sent. Correct what the expression reads ${WITH_SET}, and retry it.`,
  },
  'SUTRA.CORE.TASK_PRIORITY_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      "The priority of a channel (task: priority), or that of a vendor's file, is not a whole number of 32 bits.",
    remedy: `The instance is kept at the element, and nothing was sent. Correct what the expression reads ${WITH_SET} and retry it, or deploy a package in which it always gives a number.`,
  },
  'SUTRA.CORE.COMPUTED_NAME_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'An expression for a job type, a signal name, or an error or escalation code gave no usable name.',
    remedy: `The instance is kept at the element. Correct the variables that the expression reads ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.SIGNATURE_MISMATCH': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A start or a call omits, misnames or mistypes one of the inputs of its process, or takes a result that it does not have.',
    remedy: `A start has made no instance, so correct its variables and repeat it. A caller is kept at the element: correct what its input reads ${WITH_SET}, and retry it.`,
  },
  'SUTRA.CORE.NOTHING_TO_RETHROW': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A path came to a rethrow without having caught an error, because it was moved or migrated into the handler.',
    remedy: 'The instance is kept at the element. Move it to the step that should follow.',
  },
  'SUTRA.CORE.TASK_INPUT_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: "The body of a task does not satisfy the input schema of the channel's contract.",
    remedy: `The instance is kept at the element, and no task was made. Correct the variables ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.REPLY_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The body of a reply does not satisfy its schema.',
    remedy: `The instance is kept at the element, and nothing was sent. Correct the variables ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.JOB_RETRIES_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: "The retries of a task are not a whole number within the operator's ceiling.",
    remedy: `The instance is kept at the element, and nothing was sent. Correct the variables ${WITH_SET}, or raise sutra.external-task.max-retries, and retry it.`,
  },
  'SUTRA.CORE.EXPRESSION_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'An expression of the model could not be computed, as when it reads a missing variable or computes with null (docs/reference/feel.md#null).',
    remedy: `The instance is kept at the element. Correct the variables ${WITH_SET} and retry it, or deploy a corrected model.`,
  },
  'SUTRA.CORE.ANSWER_NOT_KEPT': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A step has failed after its answer, and a retry cannot judge that answer, because it was transient.',
    remedy:
      'The instance is kept at the step, and its undo steps are owed. Move the token past the step, or onto it to repeat the call.',
  },
  'SUTRA.CORE.MAPPING_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The expression of an input or output mapping could not be evaluated.',
    remedy: `The instance is kept at the element. Correct the variables ${WITH_SET} and retry it, or deploy a corrected model.`,
  },
  'SUTRA.CORE.DECISION_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A decision gives no result for the variables of the instance or the request: its hit policy is violated, a step finds no matching rule or cannot compute a value, a value is not of its type or not allowed, or the result is a range or a function.',
    remedy: `An instance is kept at the element; the message names the place in the decision model. Correct the variables ${WITH_SET} and try again, or deploy a corrected model.`,
  },
  'SUTRA.CORE.VALUE_TOO_LARGE': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'An expression gave a value larger than 10,485,760: the characters of its strings, and 3 for each value in it.',
    remedy:
      'The instance is kept at the element. Most likely a loop lets a variable grow without end: correct the model.',
  },
  'SUTRA.CORE.INSTANCE_TOO_LARGE': {
    httpStatus: 413,
    retry: 'after-change',
    meaning:
      "The variables of an instance, or the records and signals of one turn, would take too much of the engine's heap.",
    remedy:
      'A refused request changed nothing. An instance that failed is kept: set variables that it no longer needs to null, or give the engine a larger heap (docs/reference/limits.md), then retry it.',
  },
  'SUTRA.CORE.CONDITION_NOT_BOOLEAN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A condition gave neither true nor false. Null counts as false, except with `strict-conditions`, which new packages have by default, or under the rule hasStrictConditions.',
    remedy: `The instance is kept at the element. Correct the variables ${WITH_SET} and retry it, or deploy a corrected model.`,
  },
  'SUTRA.CORE.NO_FLOW_TAKEN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'No outgoing sequence flow has a condition that holds, and there is no default flow.',
    remedy: `The instance is kept at the element. Correct the variables ${WITH_SET} and retry it, or give the model a default flow.`,
  },
  'SUTRA.CORE.ALIAS_VALUE_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The value of a q:alias is not a string, number or boolean of at most 512 well-formed characters, or a required correlation key is null.',
    remedy:
      'A start was refused; a running instance is kept at the element. Let the expression yield one key.',
  },
  'SUTRA.CORE.TIMER_VALUE_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A timer expression did not give the duration, date or cycle that its timer needs.',
    remedy: `The instance is kept at the element. Correct the variables ${WITH_SET} and retry it, or deploy a corrected model.`,
  },
  'SUTRA.CORE.CALENDAR_ENDED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A timer has passed the `until` of its calendar, after which the closed days are not known.',
    remedy: 'Deploy a version whose calendar has a later `until`, migrate the instance to it, and retry it.',
  },
  'SUTRA.CORE.TIMER_NOT_MOVABLE': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The timer is the timeout or retry delay of a call, or paces a loop. Nothing was changed.',
    remedy: 'Move only a timer of the model. `sutra instance fire-timer` ends any timer early.',
  },
  'SUTRA.CORE.ALIAS_TAKEN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'An element registers a unique alias whose value belongs to another instance.',
    remedy: 'Retry the instance once the other one has ended, or correct the alias.',
  },
  'SUTRA.CORE.CHANNEL_UNKNOWN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A computed destination names a channel that the package does not declare, or that is inbound.',
    remedy:
      'The element has sent nothing. Correct the expression, or deploy a package that declares the channel.',
  },
  'SUTRA.CORE.DESTINATION_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The destination expression of a q:send did not give the name of a channel.',
    remedy: `The instance is kept at the element, nothing was sent. Correct the variables ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.BODY_UNWRITABLE': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The body of a message or reply cannot be written in the format or charset that its content type or channel names.',
    remedy: `The instance is kept at the element, and nothing was sent. Correct the variables ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.HTTP_REQUEST_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: "The step's input does not make a valid method, URL or form for the request of its channel.",
    remedy: `The instance is kept at the element, and nothing was sent. Correct the variables ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.HEADER_VALUE_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The value of a q:header is a list or context, or holds a line break or another control character.',
    remedy: `The instance is kept at the element, nothing was sent. Correct the variables ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.TARGET_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The routing key, subject or topic that a channel computes is null, or is not a name that its broker takes.',
    remedy: `The instance is kept at the element, nothing was sent. Correct the variables ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.ASSIGNMENT_TARGET_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'An assignment names a property of a variable that is not a context.',
    remedy: `The instance is kept at the element. Correct the variables ${WITH_SET} and retry it, or deploy a corrected model.`,
  },
  'SUTRA.CORE.LOOP_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'The cardinality of a multi-instance activity is not a whole number from 0 to 100,000, or its collection is not a list of at most that many.',
    remedy: `The instance is kept at the element, no run was started. Correct the variables ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.CALLED_PROCESS_UNKNOWN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A call activity names a process that no active package has, or a version that no deployment has, or its expression names none.',
    remedy: 'The instance is kept at the element. Deploy the package with that process, then retry it.',
  },
  'SUTRA.CORE.CALLED_DECISION_UNKNOWN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A business rule task calls a decision, or a version of one, that no deployment of the tenant has.',
    remedy: 'The instance is kept at the element. Deploy the decision model, then retry the instance.',
  },
  'SUTRA.CORE.CALLED_PROCESS_NOT_STARTABLE': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The called process has no none start event, so only messages or timers can start it.',
    remedy: 'The instance is kept at the element. Give the called process a none start event, then retry.',
  },
  'SUTRA.CORE.CALL_TOO_DEEP': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'Call activities are nested more than 50 deep: most likely a process calls itself without end.',
    remedy: 'The instance is kept at the innermost call. Correct the model, then cancel this instance.',
  },
  'SUTRA.CORE.DISPATCH_NO_MATCH': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'No case of a q:dispatch holds, and it has no default.',
    remedy: `The instance is kept at the element. Correct the variables ${WITH_SET} and retry it, or add a default.`,
  },
  'SUTRA.CORE.CANCEL_UNCAUGHT': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A transaction was cancelled and compensated, but no cancel boundary event leads on from it.',
    remedy: 'The instance is kept at the cancel end event. Deploy a model with a cancel boundary event.',
  },
  'SUTRA.CORE.ACTIVITY_NOT_LAUNCHABLE': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The ad hoc sub-process has no such activity that can be launched.',
    remedy: 'Nothing was changed. Launch an activity inside it that has no incoming sequence flow.',
  },
  'SUTRA.CORE.AD_HOC_BUSY': {
    httpStatus: 409,
    retry: 'safe',
    meaning:
      'The ad hoc sub-process runs its activities one at a time and one is running, or it was to be completed while activities run.',
    remedy: 'Nothing was changed. Complete the running activities first.',
  },
  'SUTRA.CORE.RECORD_KEY_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The key of a q:store is not a string, number or boolean of at most 512 well-formed characters.',
    remedy: `The instance is kept at the element. Correct the variables ${WITH_SET} and retry it.`,
  },
  'SUTRA.CORE.RECORD_FIELD_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A q:store names a field of a record that is not a context.',
    remedy: 'The instance is kept at the element. Correct the record or the model, then retry it.',
  },
  'SUTRA.CORE.RECORD_REFUSED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The table of a store in datastores.yaml has refused a write, or cannot be read.',
    remedy: 'The instance is kept at the element. Correct the table, the row or the variables, then retry.',
  },
  'SUTRA.CORE.RECORD_UNEXPECTED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A record of a data store is not as q:store expects, so it was not written.',
    remedy:
      'The instance is kept at the element. Read the record again in the model, or correct it, then retry.',
  },
  'SUTRA.CORE.MOVE_TOKEN_MISSING': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'There is no token at the element from which one was to be moved, or not the one that was named.',
    remedy: 'Nothing was changed. Read the tokens of the instance: it may have gone on meanwhile.',
  },
  'SUTRA.CORE.MOVE_TOKEN_AMBIGUOUS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Several tokens are at the element from which one was to be moved.',
    remedy: 'Nothing was changed. Name the one that is meant by its tokenId.',
  },
  'SUTRA.CORE.MOVE_TOKEN_COMPENSATES': {
    httpStatus: 409,
    retry: 'never',
    meaning:
      'The token runs compensation, or is at a compensation handler: no sequence flow leads on from there.',
    remedy: 'Nothing was changed. Repair or retry the handler, or move a token inside it.',
  },
  'SUTRA.CORE.MOVE_OVERLAP': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Two moves of one command concern the same token, or one of them a token inside the other.',
    remedy:
      'Nothing was changed. Name each token once; what is inside an activity ends when its token moves.',
  },
  'SUTRA.CORE.MOVE_TARGET_UNKNOWN': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The process has no flow node with the id to which a token was to be moved.',
    remedy:
      'Nothing was changed. Give the id of an activity, event or gateway; a sequence flow cannot be a target.',
  },
  'SUTRA.CORE.MOVE_SCOPE_DIFFERS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The target is not in the same process or sub-process as the token. The message names the scope of the token.',
    remedy:
      'Nothing was changed. Move to an element of that scope, or move the token of the sub-process itself.',
  },
  'SUTRA.CORE.MOVE_TARGET_INVALID': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'No token can be put at a boundary event, a start event, an event sub-process or a compensation handler.',
    remedy: 'Nothing was changed. Move to what follows it.',
  },
  'SUTRA.CORE.POSITION_INVALID': {
    httpStatus: 400,
    retry: 'after-change',
    meaning:
      'An instance cannot begin, or be modified, at the elements that were named, or would fail there at once.',
    remedy: 'Nothing was changed. Correct the element, timer or variable that the message names.',
  },
  'SUTRA.CORE.STILL_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'Several elements of the instance had failed, and the token of the one that was shown has been moved away.',
    remedy:
      'The instance is kept at the element; the history has the code of its failure. Retry the instance, or move that token too.',
  },
  'SUTRA.CORE.MIGRATION_REFUSED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The instance cannot go on with the model of the other deployment as it is: `reasons` lists the obstacles for each element.',
    remedy:
      'Nothing was changed. Map the elements that have other ids, move the tokens that have no place there, or correct the new model. A reason with a `code` can be taken with `--accept`.',
  },
  'SUTRA.CORE.SIGNAL_UNHEARD': {
    httpStatus: 409,
    retry: 'never',
    meaning: 'The instance does not wait for this signal.',
    remedy: 'Nothing was changed, and nothing is to be done.',
  },
  'SUTRA.CORE.STEP_LIMIT': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'One turn executed 10,000 flow nodes, and 10 more for each parallel instance that it began, without coming to rest: most likely a loop without a wait.',
    remedy:
      'The instance is kept where it was stopped. A retry runs the same number of further nodes. If the loop is a mistake, correct the model.',
  },
  'SUTRA.CORE.COST_LIMIT': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'One turn did more work than it may: its expressions go through too much data, or too many nodes were executed.',
    remedy:
      'The instance is kept where it was stopped. A retry gets the same allowance again. Otherwise put a wait into the loop, or give the expressions less data.',
  },
  'SUTRA.CORE.JOIN_STUCK': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'All that is left of the instance waits at joining gateways for tokens that can never come.',
    remedy:
      'The instance is kept. The model joins branches that are not all taken: correct it, then cancel this instance.',
  },
  'SUTRA.BPMN_ERROR.UNCAUGHT': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A BPMN error was thrown and no boundary event around it catches its code.',
    remedy:
      'The instance is kept at the throwing element. Add a boundary error event, or remove the cause and retry.',
  },
  ...callCodes,
} as const;

export type CoreCode = keyof typeof coreCodes;
