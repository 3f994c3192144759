/** Lists the error codes for mistakes in an expression, a payload or a package. */
import type { CodeRow, CodeTable } from '../base/engine-error.ts';

/** Builds the row of an error or a warning that goes away once the author has corrected its cause. */
export function mistake(meaning: string, remedy: string): CodeRow {
  return { httpStatus: 422, retry: 'after-change', meaning, remedy };
}

/** Builds the row of an error that refuses the whole package and leaves running deployments untouched. */
export function refusal(meaning: string, remedy: string): CodeRow {
  return mistake(meaning, `Nothing was deployed. ${remedy}`);
}

export const definitionsCodes = {
  'SUTRA.FEEL.SYNTAX_INVALID': refusal(
    'A FEEL expression cannot be parsed, or calls a function that does not exist.',
    'Correct the expression at the named line and column and deploy again.',
  ),
  'SUTRA.FEEL.NAME_UNKNOWN': mistake(
    'A FEEL expression names a variable that the message does not have, or that nothing in the process sets.',
    'Correct the name, or make the variable before it is used. As a warning it refuses nothing; the name is null.',
  ),
  'SUTRA.FEEL.FUNCTION_UNKNOWN': mistake(
    'A FEEL expression calls something that is not a function.',
    'Use a built-in function; the finding names the nearest one.',
  ),
  'SUTRA.FEEL.TYPE_UNKNOWN': mistake(
    'A FEEL expression names a type that does not exist, after `instance of` or for a parameter.',
    'Write a type of the standard, as number, string, date or list<number>.',
  ),
  'SUTRA.FEEL.PATH_UNKNOWN': mistake(
    'A FEEL expression reads a property that the value does not have.',
    'Correct the property, or declare it in the schema of the channel. As a warning it refuses nothing: the value may have more properties than those that are declared.',
  ),
  'SUTRA.FEEL.ARGUMENTS_INVALID': mistake(
    'A FEEL expression calls a function with the wrong number of arguments, or with an unknown parameter name.',
    'Call it with the parameters that the finding names.',
  ),
  'SUTRA.FEEL.TYPE_MISMATCH': mistake(
    'A FEEL expression mixes incompatible types. For example, it compares a number with a string, or a condition is not a boolean.',
    'Compare and compute values of one kind; parse a string with number(), date() or duration(), and write a value with string(). As a warning it refuses nothing: it relies on the inferred types of variables.',
  ),
  'SUTRA.FEEL.VALUE_INVALID': mistake(
    'A FEEL expression has an invalid literal, such as an impossible date, a malformed pattern or a context with a duplicate key.',
    'Correct what is written at the named line and column.',
  ),
  'SUTRA.FEEL.CONDITION_CONSTANT': mistake(
    'A condition names no variable: it is true for all data, or for none.',
    'Nothing is refused. Compare with a variable; write true or false where the condition is meant to be constant.',
  ),
  'SUTRA.FEEL.EVALUATION_FAILED': mistake(
    'A FEEL expression failed while it ran, or gave a range or a function instead of a value.',
    'The instance is kept as failed at the named element. Correct the model or the data, then retry it.',
  ),
  'SUTRA.CODEC.JSON_INVALID': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'A payload is not one JSON value.',
    remedy: 'Nothing was kept. Correct the JSON at the named position and send it again.',
  },
  'SUTRA.CODEC.FORMAT_UNKNOWN': {
    httpStatus: 503,
    retry: 'after-change',
    meaning: 'A newer release stored an instance or a value, in a format that this replica does not know.',
    remedy:
      'Nothing was changed, and other instances keep running. Upgrade this replica, or send the request to a newer one.',
  },
  'SUTRA.CODEC.KEY_DUPLICATE': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'A JSON object has the same key twice, so that one of the two values would be lost.',
    remedy: 'Nothing was kept. Send each key once.',
  },
  'SUTRA.CODEC.NUMBER_INEXACT': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'A number cannot be kept as it was sent: it has more than 34 digits or is out of range.',
    remedy: 'Nothing was kept. Send longer numbers as strings.',
  },
  'SUTRA.CODEC.TEXT_INVALID': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'A payload is not UTF-8, or holds a NUL character or half of a surrogate pair.',
    remedy:
      'Nothing was kept. Send binary data as base64. To replace such characters in text, use replaceUnstorable of the SDKs.',
  },
  'SUTRA.CODEC.TOO_COSTLY': {
    httpStatus: 413,
    retry: 'after-change',
    meaning:
      'A large body could not be decoded and validated within the time or the memory that it may take.',
    remedy:
      'Send the data in several messages, give the engine a larger heap, or look for a pattern with nested repetitions in the schema.',
  },
  'SUTRA.CODEC.TOO_MANY_VALUES': {
    httpStatus: 413,
    retry: 'after-change',
    meaning:
      'A JSON text has more objects, lists, long numbers or different keys than the heap of the engine allows.',
    remedy:
      'Nothing was kept. Send the data in several messages, or give the engine a larger heap (docs/reference/limits.md).',
  },
  'SUTRA.CODEC.TOO_DEEP': {
    httpStatus: 400,
    retry: 'never',
    meaning: 'A value is nested deeper than the limit.',
    remedy: 'Nothing was kept. Flatten the value, or stop the loop in the model that nests it.',
  },
  'SUTRA.PACKAGE.YAML_INVALID': mistake(
    'package.yaml is not readable YAML, nests too deep, or uses anchors or aliases.',
    'Correct the file at the named line and column.',
  ),
  'SUTRA.PACKAGE.KEY_UNKNOWN': mistake(
    'package.yaml has a key that does not exist.',
    'Move or correct the key as the finding says, or remove it.',
  ),
  'SUTRA.PACKAGE.VALUE_INVALID': mistake(
    'A value in package.yaml has the wrong type.',
    'Write a value as the finding describes it; put a version in quotes.',
  ),
  'SUTRA.PACKAGE.RETENTION_OVER_CEILING': mistake(
    'The retention or the historyTimeToLive of a process is longer than the operator allows.',
    'Give the process a shorter one under retention in package.yaml, or raise sutra.instance.max-retention.',
  ),
  'SUTRA.PACKAGE.STORE_INVALID': mistake(
    'datastores.yaml, or a migration that it names, cannot be read.',
    'Correct what the finding names.',
  ),
  'SUTRA.PACKAGE.STORE_UNDECLARED': mistake(
    'A warning: a process uses a data store that datastores.yaml does not list.',
    'List the store, or check its name.',
  ),
  'SUTRA.PACKAGE.TRANSACTION_WAITS': mistake(
    'A transaction that writes or locks a store of datastores.yaml contains an element that can wait.',
    'Move the element out of the transaction, and use expect="unchanged" to notice changes meanwhile.',
  ),
  'SUTRA.PACKAGE.SEARCHABLE_SENSITIVE': mistake(
    'A path under searchable is sensitive, or comes from a secret. No search finds a hidden value.',
    'Remove the path, or search by a variable that is not sensitive, such as a customer number.',
  ),
  'SUTRA.PACKAGE.LABEL_MISSING': mistake(
    'The package does not say its tenant, module and version.',
    'Add package.yaml with these labels, or name the folder tenant--module--version.',
  ),
  'SUTRA.PACKAGE.LABEL_INVALID': mistake(
    'A label holds characters that an address cannot carry.',
    'Use letters, digits, ".", "_" and single "-".',
  ),
  'SUTRA.PACKAGE.LABEL_MISMATCH': mistake(
    "A warning: the folder's name contradicts the labels in package.yaml.",
    'Rename the folder; the engine uses the labels in package.yaml.',
  ),
  'SUTRA.PACKAGE.PATH_UNSAFE': mistake(
    'A path or a link in the package leads outside the package.',
    'Remove the file or link, or rename it.',
  ),
  'SUTRA.PACKAGE.PATH_DUPLICATE': mistake('The package holds a path twice.', 'Remove one of the two files.'),
  'SUTRA.PACKAGE.FILE_UNUSED': mistake(
    'A warning: nothing reads a file of the package.',
    'Move it to where it belongs, or remove it.',
  ),
  'SUTRA.PACKAGE.NOT_EXECUTED': mistake(
    'A warning: the package has a template that nothing renders.',
    'Name it in a task, or remove the file.',
  ),
  'SUTRA.PACKAGE.TOO_LARGE': mistake(
    'The package has too many files, bytes or nested folders.',
    'Deploy only what the engine reads: models, channels.yaml and schemas.',
  ),
  'SUTRA.PACKAGE.FOLDER_UNREADABLE': mistake(
    'The folder of a package cannot be read.',
    'Check that it exists and that the engine may read it.',
  ),
  'SUTRA.PACKAGE.ARCHIVE_INVALID': mistake(
    'The archive is not a .zip file, is damaged or is empty.',
    'Pack the folder again.',
  ),
  'SUTRA.PACKAGE.INPUT_MISMATCH': mistake(
    'A warning: the input of a call or a send, or the body of a reply, does not fit its schema. A field is missing, unknown or of another type.',
    'Correct the input, or the schema.',
  ),
  'SUTRA.PACKAGE.SIGNATURE_MISMATCH': mistake(
    'A call or a start omits, misnames or mistypes one of the inputs of its process, or takes a result that the process does not have.',
    'Correct the caller, or the inputs and the result of the process.',
  ),
  'SUTRA.PACKAGE.TYPES_NOT_FOLLOWED': mistake(
    'Advice: following all types, paths or rules would take too long, so some checks were cut short.',
    'Split the largest process into processes that call each other.',
  ),
  'SUTRA.PACKAGE.MODEL_MISSING': mistake(
    'The package has no model.',
    'Put a .bpmn file into bpmn/, a flow into flows/, or a .dmn file into rules/. A package for jobs needs none if each of its channels has a task.',
  ),
  'SUTRA.PACKAGE.PROCESS_DUPLICATE': mistake(
    'Two models of the package have a process of the same id.',
    'Give one of them another id.',
  ),
  'SUTRA.PACKAGE.CHANNEL_UNKNOWN': mistake(
    'A model names a channel that channels.yaml does not declare.',
    'Declare the channel, or use the nearest name that the finding shows.',
  ),
  'SUTRA.PACKAGE.CHANNEL_DIRECTION': mistake(
    'A model sends to an inbound channel, takes from an outbound one, or waits for an answer that cannot come.',
    'Use another channel, or correct its direction or bind.',
  ),
  'SUTRA.PACKAGE.NOTICE_UNSENDABLE': mistake(
    'The channel that on-incident names cannot take the notice of an incident.',
    'Correct the channel as the message says, or give on-incident a channel of its own.',
  ),
  'SUTRA.PACKAGE.NOTICE_CYCLE': mistake(
    'A warning: the notice of an incident can wake a running instance, whose own incidents send further notices.',
    'Do that work in a flow that only notices start, or pass on no notice whose processId is that of the woken process.',
  ),
  'SUTRA.PACKAGE.START_AMBIGUOUS': mistake(
    'One message would start a process in two places, or two processes.',
    'Tell the starts apart by message type, or declare broadcast: true.',
  ),
  'SUTRA.PACKAGE.CALLED_PROCESS_ELSEWHERE': mistake(
    'A warning: a call activity calls a process that the package does not have.',
    'Deploy the package that has it to the same tenant, or correct calledElement.',
  ),
  'SUTRA.PACKAGE.REQUEST_INPUT_MISSING': mistake(
    "The request of an HTTP channel reads a name that is not in a calling step's input.",
    'Add it to the input of the step, as null if it is to be left out, or correct the name in channels.yaml.',
  ),
  'SUTRA.PACKAGE.RETRY_UNUSED': mistake(
    'A call has q:retry, and no attempt of it can fail in a way that is retried.',
    'Retry a worker or an HTTP request with `attempts` or a preset. Repeat a whole call with `maxAttempts`, which needs a q:timeout on a pull channel.',
  ),
  'SUTRA.PACKAGE.CONTRACT_CONTRADICTED': mistake(
    "A model uses a channel in a way that the channel's contract rules out.",
    'Remove q:retry from a call with effect: once, and use on-terminal: suspend only for calls.',
  ),
  'SUTRA.PACKAGE.CHANNEL_ADDED': mistake(
    'A warning: a model uses a channel by the name of a message, a topic or a job type, and channels.yaml does not declare it.',
    'Declare the channel in channels.yaml, unless the default that the finding describes suits you.',
  ),
  'SUTRA.PACKAGE.FORM_INVALID': mistake(
    'A file in `forms/` is neither a form of the Camunda Modeler nor a JSON Schema of an object, or two forms have one id.',
    'Correct the file, or remove it.',
  ),
  'SUTRA.PACKAGE.FORM_UNKNOWN': mistake(
    'A user task names a form that the package does not have.',
    'Write the `id` that is in the `.form` file, or the name of the JSON Schema without `.json`.',
  ),
  'SUTRA.PACKAGE.SCHEMA_INVALID': mistake(
    'A JSON Schema cannot be read or compiled.',
    'Correct the schema (draft 2020-12).',
  ),
  'SUTRA.CONFIG.SCHEMA.INVALID': mistake(
    'An XSD file or a codec’s manifest cannot be used, or it imports a file from outside the package.',
    'Correct the file at the reported line.',
  ),
  'SUTRA.RESOLVE.TEMPLATE.UNKNOWN': mistake(
    'A task names a template that the package does not have.',
    'Add the file to templates/, or for a script to scripts/.',
  ),
  'SUTRA.VALIDATE.REDACTOR_NOT_FOUND': mistake(
    'A model names a redactor that the package does not have.',
    'Add the file to redactors/.',
  ),
  'SUTRA.TEMPLATE.INVALID': mistake(
    'A template has a syntax error, or uses a helper, a block or a part of XSLT that does not exist here.',
    'Correct the template at the reported line.',
  ),
  'SUTRA.TEMPLATE.VALUE_UNESCAPED': mistake(
    'A warning: a template of the original format writes a value as it is, so the value can alter the XML or JSON.',
    'Put the helper that the finding names before the value.',
  ),
  'SUTRA.PACKAGE.TEXT_READ_AS_NUMBER': mistake(
    'An expression looks like a date, or like a code such as 01234 or 4100-20, but FEEL computes a number from it.',
    'Write a string as ="01234", and a date as =date("2030-01-08").',
  ),
  'SUTRA.TEMPLATE.ESCAPING_UNKNOWN': mistake(
    'The engine cannot tell how to escape a value of a template, because of its format or its place.',
    'Name the format in the file’s name, or move the value. If it needs no escaping, write it in three braces.',
  ),
  'SUTRA.PACKAGE.ORIGINAL_UNSUPPORTED': mistake(
    'A warning: an element of a package in the original format does something else here than there.',
    'Change the element as the finding says.',
  ),
  'SUTRA.CHANGE.CONTRACT_BROKEN': mistake(
    "A finding: a channel's new input, answer or message does not fit a version that is still running.",
    'Keep the channel as it was, and add a second one for the new contract.',
  ),
  'SUTRA.CHANGE.CHANNEL_GONE': mistake(
    'A finding: the new version lacks a channel that a running version can still use.',
    'Keep it in channels.yaml, with its worker or its sender, until that work has ended.',
  ),
  'SUTRA.CHANGE.CALLER_BROKEN': mistake(
    'A finding: a process is gone, or its inputs or its result do not fit a call from another deployment.',
    'Keep the process as it was until nothing calls it, and give the changed one a new id.',
  ),
  'SUTRA.CHANGE.IDENTITY_CHANGED': mistake(
    'A finding: a correlation, dedup, business or concurrency key has changed, so work may be missed or done twice.',
    'Keep the key as it was until nothing has the old one.',
  ),
  'SUTRA.CHANGE.SENDER_BROKEN': mistake(
    'A finding: a message, start, job or schedule that the active version takes may fail with the new one.',
    'Keep the channel as it was, and add a second one. If no sender is affected, accept this code.',
  ),
  'SUTRA.CHANGE.SENDERS_UNKNOWN': mistake(
    'Advice: an everyday change, such as a new key or a new input of a called flow. Only an unusual sender would fail.',
    'Check that you have no such sender. This advice stops no deployment.',
  ),
  'SUTRA.CHANGE.OLD_REQUEST_KEPT': mistake(
    "A finding: an outgoing channel's request, address, effect or key-lifetime has changed, but running versions keep their own.",
    'Keep the old address working until their work has ended. A migration applies a stricter effect or key-lifetime.',
  ),
  'SUTRA.CHANGE.NOT_COMPARABLE': mistake(
    'A finding: a contract has changed in a way that the engine cannot judge, such as another pattern.',
    'Compare the two versions yourself. If the change is safe, accept this code.',
  ),
  'SUTRA.CHANGE.WORK_REPEATED': mistake(
    'A finding of a migration or a repair: a call, send or called flow that has run lies ahead of the instance, and may run again.',
    'Leave the instance on its version. Or accept this code, and move the instance past that step.',
  ),
  'SUTRA.CHANGE.UNDO_LOST': mistake(
    'A finding of a migration: an undo step will not run for work that has finished.',
    'Leave the instance on its version. Or accept this code, and undo that work by hand if the instance compensates.',
  ),
  'SUTRA.CHANGE.DATA_UNFIT': mistake(
    'A finding of a migration: a later step reads a value that the instance lacks, or has in another form.',
    'Set the variable first, or let the new model read both forms.',
  ),
  'SUTRA.CHANGE.KEY_CHANGED': mistake(
    'A finding of a migration: a correlation key would be missing, get another value, or be that of another instance.',
    'Name the variable or key in `--use-current`, or leave the instance on its version.',
  ),
  'SUTRA.CHANGE.WAIT_CHANGED': mistake(
    'A finding of a migration: messages may miss an open wait, or a pending task lacks the new concurrency key.',
    'Change the senders first, and accept this code. For a task, migrate when it is done.',
  ),
  'SUTRA.PACKAGE.SCHEMA_UNKNOWN': mistake(
    'A channel names a schema folder that the package does not have.',
    'Add schemas/<name>/, or use the nearest name that the finding shows.',
  ),
} as const satisfies CodeTable;
