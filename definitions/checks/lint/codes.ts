/** Lists the codes of lint's findings in a package that compiles. Only the proofs of model/intended.ts refuse a deployment. */
import type { CodeTable } from '../../../base/engine-error.ts';
import { mistake } from '../../codes.ts';

export const lintCodes = {
  'SUTRA.LINT.DEFAULT_MISSING': mistake(
    'Every flow out of a flow node has a condition, and none is the default: when no condition holds the instance fails there.',
    'Set `default` to a flow without a condition, or write conditions of which one always holds.',
  ),
  'SUTRA.LINT.VALUE_NOT_COVERED': mistake(
    'Advice: no rule of a table, or no case of a choice, takes a value of an enumeration, a border, or the numbers beyond the last range.',
    'Add a rule or a case for the value. If it cannot occur, say so in its schema.',
  ),
  'SUTRA.LINT.CASE_NEVER_TAKEN': mistake(
    'A case of a choice is never taken, because its condition cannot hold, or because an earlier one always holds too.',
    'Correct the condition, or put the narrower case first.',
  ),
  'SUTRA.LINT.TEST_ALWAYS_PASSES': mistake(
    'A cell of a table or a condition joins its tests with “or”, so that every value passes, as in `>= 100, < 500`.',
    'Write a cell as `[100..500)` or `not("a", "b")`, and a condition with `and`.',
  ),
  'SUTRA.LINT.NAME_MISSPELT': mistake(
    'A variable, field, alias, group, code or word is one letter away from a related one in the models, schemas or scenarios.',
    'Correct the wrong one. If both are right, use this one in a schema or a scenario.',
  ),
  'SUTRA.LINT.FIELD_NOT_SENT': mistake(
    'A request lacks a field that a scenario expects in it, or that all other steps send to the same channel.',
    'Add the field to the request. If it is optional, send it as `null`, or say so in a schema for `task: input`.',
  ),
  'SUTRA.LINT.VALUE_MAY_BE_NULL': mistake(
    'An optional field or an empty list can give null where a value is needed, as in a required input, an alias or a timer.',
    'Require the field in its schema, give it a default, or test it in an earlier condition.',
  ),
  'SUTRA.LINT.DEAD_END': mistake(
    'A path stops at a flow node that is not an end event, although other paths have one; or a boundary event leads nowhere.',
    'Lead a sequence flow from it to what comes next, or to an end event.',
  ),
  'SUTRA.LINT.END_MISSING': mistake(
    'Advice: an outcome has no end of its own. A gateway has only its default flow, or undone or cancelled work goes on as a success does.',
    'Give each outcome a path to an end of its own.',
  ),
  'SUTRA.LINT.LOOP_ENDLESS': mistake(
    'A loop has no exit, and nothing in it waits. An instance that enters it fails at the limit on steps.',
    'Lead a flow out of the loop, or let it wait for a timer or a message.',
  ),
  'SUTRA.LINT.JOIN_NEVER_FIRES': mistake(
    'A parallel gateway waits for tokens on flows that can never have them at the same time.',
    'Join alternatives, and loops, with an exclusive gateway.',
  ),
  'SUTRA.LINT.BRANCHES_NOT_JOINED': mistake(
    'Parallel branches meet at an exclusive gateway, which lets each token pass: what follows runs once for each branch.',
    'Join the branches with a parallel gateway.',
  ),
  'SUTRA.LINT.PATHS_NOT_JOINED': mistake(
    'Concurrent paths meet at a node that is no join, so the work after it can be done twice.',
    'Join parallel branches with a gateway, or let the winner of a race terminate a sub-process around them. Give the path of an event that does not interrupt an end of its own.',
  ),
  'SUTRA.LINT.ALL_FLOWS_TAKEN': mistake(
    'Several sequence flows leave a user task, and those without a condition are all taken, whatever the person decides.',
    'Put an exclusive gateway with conditions after the task, or a parallel gateway if all paths should run.',
  ),
  'SUTRA.LINT.REMINDER_INTERRUPTS': mistake(
    'Advice: a timer is named as a reminder, but it cancels the task or wait of which it reminds.',
    'Let it run beside the wait. If it is a deadline, give it and its first step other names.',
  ),
  'SUTRA.LINT.RESULT_OVERWRITTEN': mistake(
    'Advice: the result of a step, or the decision in a form, is overwritten before anything reads it.',
    'Give each step an `output` of its own, or test the first value before the second is written.',
  ),
  'SUTRA.LINT.DECISION_IGNORED': mistake(
    'Advice: the work after an approval is done after a No too.',
    'Test the decision in a condition, and end the path of the No.',
  ),
  'SUTRA.LINT.LOOP_CONDITION_FIXED': mistake(
    'Advice: no step in a loop writes a value that its condition reads, so every round gives the same answer.',
    'Write the value in each round. If it is set from outside, declare the variable.',
  ),
  'SUTRA.LINT.ITEM_UNUSED': mistake(
    'Advice: a loop over a list never reads its item, so every run does the same.',
    'Use the item. If only the number of runs matters, begin its name with `_`.',
  ),
  'SUTRA.LINT.WRITE_SKIPPED': mistake(
    'Advice: a step reads a variable that is not written on the path through a handler, or on one branch of a choice or a race.',
    'End that path before the read, set the variable on it, or test the variable with `!= null`.',
  ),
  'SUTRA.LINT.MESSAGE_ADDED_AGAIN': mistake(
    'A loop adds up messages, and adds the last one again if a timer comes in place of the next.',
    'End the loop after the timer, or set the variable of the message there.',
  ),
  'SUTRA.LINT.CASES_SWAPPED': mistake(
    'Advice: two cases of a choice each have the steps that are named after the value of the other.',
    'Exchange the conditions. If they are right, name a step after its own case.',
  ),
  'SUTRA.LINT.LIST_GROWS': mistake(
    'Advice: each message adds to a list in a loop without a bound of 1,000 or less. The whole list is stored again each time.',
    'Bound the loop, or store the entries elsewhere and keep only their ids.',
  ),
  'SUTRA.LINT.BOUNDARY_NEVER_OCCURS': mistake(
    'A boundary event can never occur, because its activity finishes at once or cannot throw such an event.',
    'Attach the event to the activity that waits or throws, or remove it.',
  ),
  'SUTRA.LINT.ERROR_NEVER_THROWN': mistake(
    'A handler names an error code that nothing inside its activity can throw.',
    'Correct the code or remove the handler. If a worker throws the code, add it to `errors` of the channel’s `task`.',
  ),
  'SUTRA.LINT.ERROR_NOT_CAUGHT': mistake(
    'No handler catches an error, although its channel declares it, or a handler around it names a similar code. The error fails the instance.',
    'Catch the error, or give it and its handler the same code.',
  ),
  'SUTRA.LINT.COMPENSATION_EMPTY': mistake(
    'A request for compensation can never undo anything: no work with compensation that it reaches has finished by then.',
    'Ask for compensation after the work that it should undo, in the same scope.',
  ),
  'SUTRA.LINT.COMPENSATION_NEVER_RUNS': mistake(
    'A process says how to undo some work, but never asks for compensation. A failure does not start compensation by itself.',
    'Ask for compensation where the failure is handled.',
  ),
  'SUTRA.LINT.UNDO_LEFT_BEHIND': mistake(
    'A called flow has undo steps that its caller cannot run, because the flow declares no `inputs`.',
    'Declare `inputs` in the called flow. Its steps are then undone as if they stood in the caller.',
  ),
  'SUTRA.LINT.UNDO_ON_COPY': mistake(
    'Advice: a caller may undo a flow that still runs. An undo step then works on a copy of a variable that the rest of the flow uses.',
    'Compensate after the flow has ended or was interrupted, or keep its steps in the caller.',
  ),
  'SUTRA.LINT.UNDO_DATA_OVERWRITTEN': mistake(
    'Advice: an undo step sends all variables, and a later step with `merge: true` may have overwritten some of them.',
    'Give the undo step an `input` or a `body`. The values that it names are kept as they were.',
  ),
  'SUTRA.LINT.RESULT_SET_LATE': mistake(
    'Advice: a called flow returns a variable that a handler with `continue: true` may set only after the return.',
    'Put the `try` of that handler into another `try`, which waits for it.',
  ),
  'SUTRA.LINT.INPUT_MISSING': mistake(
    'Advice: a called flow reads a variable that its caller does not pass.',
    'Pass the variable. If the called flow declares `inputs`, such a call is refused.',
  ),
  'SUTRA.LINT.CONDITION_MAY_BE_NULL': mistake(
    'Advice: a condition is neither true nor false if an optional field is missing, or a list is empty.',
    'Give the value a default, test it with `!= null` first, or rule the case out with `required` or `minItems` in its schema.',
  ),
  'SUTRA.LINT.TIMER_VALUE': mistake(
    'An expression of a timer always gives the same value, which is not the ISO 8601 duration, date or cycle that the timer needs.',
    'Write a duration as PT5M, a date with an offset as 2026-05-01T09:30:00Z, a cycle as R3/PT10S.',
  ),
  'SUTRA.LINT.TIMER_IGNORES_CHANGE': mistake(
    'A duration or a cycle reads a variable that a parallel branch or a handler writes. It is computed once, so it would ignore the change.',
    'Use a date (`at`), which follows its variables, or copy the value into another variable before the timer begins.',
  ),
  'SUTRA.LINT.MONTHS_FOR_MINUTES': mistake(
    'Advice: a duration such as `P5M` is in months, where minutes are more likely.',
    'Write minutes as `PT5M`. Write months as `P0Y5M`, which gets no advice.',
  ),
  'SUTRA.LINT.NOTHING_ARRIVES': mistake(
    'A model takes messages from a channel of the module itself, and nothing in the package sends to it.',
    'Send to the channel, or take the messages from one that others can reach.',
  ),
  'SUTRA.LINT.WAIT_WITHOUT_KEY': mistake(
    'No message can reach a wait. The instance has no correlation key (alias) there, and has sent no request whose key a response could repeat.',
    'Give the wait a `q:alias`, and register its value when the instance starts.',
  ),
  'SUTRA.LINT.WAIT_HIDDEN_BY_START': mistake(
    'A start takes every message that a wait is meant to get, so the message starts another instance or is refused.',
    'Give the start a unique alias with `on-conflict: correlate`, under the name that the wait has. Or give the wait another channel or message type.',
  ),
  'SUTRA.LINT.ALIAS_CONSTANT': mistake(
    'An alias has the same value in every instance.',
    'Compute it from a value that differs between instances; or write `multi="true"`, if a message is for all that wait.',
  ),
  'SUTRA.LINT.ALIAS_SHARED': mistake(
    'Two processes of the module register a unique alias of the same name, so a value that one holds refuses the start of the other.',
    'Give each process a name of its own for its alias.',
  ),
  'SUTRA.LINT.ALIAS_NEVER_MATCHES': mistake(
    'Advice: only the instance or only the message can compute a correlation key, so no message finds the wait by it.',
    'Write the instance’s key as the alias’s `expression`, and the key in the message as its `message`.',
  ),
  'SUTRA.LINT.CODE_MISSING': mistake(
    'Advice: a handler’s error or escalation has a name but no code. Only codes are compared, so the handler catches all.',
    'Add the code. If the handler should catch all, remove the name.',
  ),
  'SUTRA.LINT.DECISION_INPUT_MISSING': mistake(
    'Advice: a decision reads an input that neither its task nor a variable gives. Its step raises an incident, and in another engine’s model the decision reads null.',
    'Give the task that input. If the decision can do without it, give it as `null`.',
  ),
  'SUTRA.LINT.DEDUP_KEY_CONSTANT': mistake(
    'A dedup key is the same for all messages, so each message after the first counts as a duplicate.',
    'Compute the key from the message, as in `=order.id`.',
  ),
  'SUTRA.LINT.TASK_FOR_NOBODY': mistake(
    'Advice: a user task has no assignee and no candidates, so it is in no user’s inbox.',
    'Name who does it. If an operator or your application assigns it later, write `=null` as its assignee.',
  ),
  'SUTRA.LINT.TASK_WITHOUT_KIND': mistake(
    'Advice: a plain BPMN task does nothing, and an instance passes it at once.',
    'Choose its kind. A manual task stands for work that the engine does not wait for.',
  ),
  'SUTRA.LINT.REFERENCE_NOT_FOLLOWED': mistake(
    'The schema of an XML, CSV or form channel has a reference that gives no types, so the values behind it stay text.',
    'Copy its target into the package, and name it with `$ref`.',
  ),
  'SUTRA.LINT.EFFECT_NOT_DECLARED': mistake(
    'A timer, a last attempt or a race can leave a call whose channel declares no `effect`, and another call or send can follow. Both may then have their effects.',
    'Give the channel `effect: idempotent`, `once` or `harmless`. For a pull channel, write it under `task`, or under `defaults.task` for all of them.',
  ),
  'SUTRA.LINT.CALLS_RACE': mistake(
    'Two requests race, in the branches of `any` or beside a timer that does not interrupt, and neither is harmless or has undo steps.',
    'Give the channel of one `effect: harmless`, or give the calls undo steps. For a fallback, let the timer interrupt the first call.',
  ),
  'SUTRA.LINT.RESPONSE_CANNOT_COME': mistake(
    'Advice: a status of a call’s channel is mapped to `wait`, and the call names no channel for the later response.',
    'Name an incoming channel with `response` or `q:source`, or map the status to `accept`.',
  ),
  'SUTRA.LINT.ZONE_MISSING': mistake(
    'Advice: a deadline has no time zone. A user task or a cron expression then uses UTC, and a timer’s date fails its instance.',
    'Add the zone or the offset, as in 2026-05-01T17:00:00@Europe/Berlin.',
  ),
  'SUTRA.LINT.ZONE_ABBREVIATED': mistake(
    'An expression names a time zone by an abbreviation, whose meaning is guessed. `BST` is read as the time of Bangladesh.',
    'Write the IANA name, such as Europe/London, or an offset.',
  ),
  'SUTRA.LINT.STORE_KEY_HAS_ZONE': mistake(
    'Advice: one key of a data store has a time with the name of its zone, and another is made from data, in which that time has its offset.',
    'Send or store the key itself, and use that text as the other key.',
  ),
  'SUTRA.LINT.TRANSIENT_LOST': mistake(
    'An expression reads a transient variable after a wait, which has dropped its value.',
    'Read it before the wait, or do not make it transient.',
  ),
  'SUTRA.LINT.QUEUE_NOT_DECLARED': mistake(
    'An instance waits more than once on a channel with a `buffer`, and a wait does not say whether it takes the messages that came in between.',
    'Write `queue: true` for a stream, such as the items of a cart. Write `queue: false`, or remove the `buffer`, if a second click must not count for the next round.',
  ),
  'SUTRA.LINT.BUFFER_UNUSED': mistake(
    'A channel has a `buffer`, but no wait takes an early message from it, so nothing is ever buffered.',
    'Put `buffer` on the channel that the instances wait on, or remove it.',
  ),
  'SUTRA.LINT.RETENTION_MISSING': mistake(
    'A process has a `subject-key` or a sensitive variable, and no retention, so its ended instances keep that data for ever.',
    'Give the process a `retention` in `package.yaml`. If the engine has `sutra.instance.retention`, lint with its `--config`.',
  ),
  'SUTRA.LINT.ATTRIBUTE_WITHOUT_EFFECT': mistake(
    'A setting or a reply is accepted, but has no effect where it stands.',
    'Remove it, or move it to the place that the finding names.',
  ),
  'SUTRA.LINT.CHANNEL_UNUSED': mistake(
    'channels.yaml declares a channel that no model uses. A pull channel with `task` options is assumed to be for jobs, and gets no warning.',
    'Use the channel or remove it.',
  ),
  'SUTRA.LINT.SECRET_CANNOT_BE_HIDDEN': mistake(
    'A value that readers always see comes from a secret: a user task’s people, dates, priority or form key, a timer, a record’s key, a task’s priority or key, or a computed name. A new package is refused.',
    'Use another value. If this one may be seen, take it from a variable with `sensitive: false`, or from a field that `shows` lists.',
  ),
  'SUTRA.LINT.ANSWER_HIDDEN': mistake(
    'Advice: a call sends all variables, and one of them is sensitive. So its result, errors and progress are hidden.',
    'List what the call needs under `input`.',
  ),
  'SUTRA.LINT.VARIABLE_UNUSED': mistake(
    'A variable is declared, or written by a script or a decision, and nothing reads it.',
    'Read it or remove it.',
  ),
  'SUTRA.LINT.TIMEOUT_TOO_SHORT': mistake(
    'A call is given up before its task can use its retries.',
    "Make `q:timeout` longer, or the channel's `lock-duration` and the delays between attempts shorter.",
  ),
  'SUTRA.LINT.FAILURE_NOT_RETRIED': mistake(
    "A call to a worker has a `q:retry` with `maxAttempts`, which repeats the call after a timeout and does nothing about a worker's failure. This warning does not change the exit code of `sutra lint`.",
    "Write `attempts` in place of `maxAttempts`. To have both, give the channel's `task` a `retry`.",
  ),
  'SUTRA.LINT.PAYLOAD_CAP_OVER_CEILING': mistake(
    'A channel allows payloads that are larger than the operator allows.',
    'Lower `payload-cap-bytes`, or have the operator raise sutra.codec.max-payload-bytes.',
  ),
  'SUTRA.LINT.NUMBER_MISREAD': mistake(
    'A cell of a decision table has a separator that FEEL reads otherwise: `> 1,000` means “over 1, or 0”, and `10-20` is -10.',
    'Write numbers as `1000` or `9.5`, ranges as `[10..20]`, and text in double quotes.',
  ),
  'SUTRA.LINT.RULES_LEAVE_GAP': mistake(
    'No rule of a decision table matches the values between two of its ranges, so they give null.',
    'Let the ranges meet, as `<= 10` and `> 10` do, or add a rule.',
  ),
  'SUTRA.LINT.CALL_NOT_AUDITED': mistake(
    'An audited step calls a process that is not audited, so the inputs and results of its steps are gone when it returns.',
    'Add `audit: true` to package.yaml, or give the called process an `audit` of its own. With `audit: false` in package.yaml, this advice is not given.',
  ),
  'SUTRA.LINT.RULES_OVERLAP': mistake(
    'Two rules of a decision table match the same input, against its hit policy. That input fails the decision.',
    'Narrow one of the rules, or choose the hit policy FIRST.',
  ),
  'SUTRA.LINT.RULE_EMPTY': mistake(
    'A row of a decision table is empty. It matches every input, and gives null.',
    'Fill it in, or remove it.',
  ),
  'SUTRA.LINT.RULE_NEVER_MATCHES': mistake(
    'No input can match a rule of a decision table, or earlier rules always win.',
    'Correct the rule or the input, move the rule up, or remove it.',
  ),
  'SUTRA.LINT.WORD_UNQUOTED': mistake(
    'A cell of a decision table has a word without quotes. It is read as a variable, which nothing else names.',
    'Write the value that the finding shows: text in double quotes, and a boolean as `true` or `false`. Put a variable in parentheses.',
  ),
} as const satisfies CodeTable;

export type LintCode = keyof typeof lintCodes;
