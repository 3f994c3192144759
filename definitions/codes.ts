/** Lists the error codes for mistakes in an expression, a payload or a package. */
import type { CodeTable } from '../base/engine-error.ts';

/** A mistake in a package refuses the whole deployment, and nothing changes. */
const refused = { httpStatus: 422, retry: 'after-change' } as const;

export const definitionsCodes = {
  'SUTRA.FEEL.SYNTAX_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A FEEL expression cannot be parsed, or calls a function that does not exist.',
    remedy: 'Nothing was deployed. Correct the expression at the named line and column and deploy again.',
  },
  'SUTRA.FEEL.NAME_UNKNOWN': {
    ...refused,
    meaning:
      'A FEEL expression names a variable that the message does not have, or that nothing in the process sets.',
    remedy:
      'Correct the name, or make the variable before it is used. As a warning it refuses nothing; the name is null.',
  },
  'SUTRA.FEEL.FUNCTION_UNKNOWN': {
    ...refused,
    meaning: 'A FEEL expression calls something that is not a function.',
    remedy: 'Use a built-in function; the finding names the nearest one.',
  },
  'SUTRA.FEEL.TYPE_UNKNOWN': {
    ...refused,
    meaning: 'A FEEL expression names a type that does not exist, after `instance of` or for a parameter.',
    remedy: 'Write a type of the standard, as number, string, date or list<number>.',
  },
  'SUTRA.FEEL.PATH_UNKNOWN': {
    ...refused,
    meaning: 'A FEEL expression reads a property that the value does not have.',
    remedy:
      'Correct the property, or declare it in the schema of the channel. As a warning it refuses nothing: the value may have more properties than those that are declared.',
  },
  'SUTRA.FEEL.ARGUMENTS_INVALID': {
    ...refused,
    meaning:
      'A FEEL expression calls a function with the wrong number of arguments, or with an unknown parameter name.',
    remedy: 'Call it with the parameters that the finding names.',
  },
  'SUTRA.FEEL.TYPE_MISMATCH': {
    ...refused,
    meaning:
      'A FEEL expression mixes incompatible types. For example, it compares a number with a string, or a condition is not a boolean.',
    remedy:
      'Compare and compute values of one kind; parse a string with number(), date() or duration(), and write a value with string(). As a warning it refuses nothing: it relies on the inferred types of variables.',
  },
  'SUTRA.FEEL.VALUE_INVALID': {
    ...refused,
    meaning:
      'A FEEL expression has an invalid literal, such as an impossible date, a malformed pattern or a context with a duplicate key.',
    remedy: 'Correct what is written at the named line and column.',
  },
  'SUTRA.FEEL.CONDITION_CONSTANT': {
    ...refused,
    meaning: 'A condition names no variable: it is true for all data, or for none.',
    remedy:
      'Nothing is refused. Compare with a variable; write true or false where the condition is meant to be constant.',
  },
  'SUTRA.FEEL.EVALUATION_FAILED': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A FEEL expression failed while it ran, or gave a range or a function instead of a value.',
    remedy:
      'The instance is kept as failed at the named element. Correct the model or the data, then retry it.',
  },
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
  'SUTRA.PACKAGE.YAML_INVALID': {
    ...refused,
    meaning: 'package.yaml is not readable YAML, nests too deep, or uses anchors or aliases.',
    remedy: 'Correct the file at the named line and column.',
  },
  'SUTRA.PACKAGE.KEY_UNKNOWN': {
    ...refused,
    meaning: 'package.yaml has a key that does not exist.',
    remedy: 'Move or correct the key as the finding says, or remove it.',
  },
  'SUTRA.PACKAGE.VALUE_INVALID': {
    ...refused,
    meaning: 'A value in package.yaml has the wrong type.',
    remedy: 'Write a value as the finding describes it; put a version in quotes.',
  },
  'SUTRA.PACKAGE.RETENTION_OVER_CEILING': {
    ...refused,
    meaning: 'The retention or the historyTimeToLive of a process is longer than the operator allows.',
    remedy:
      'Give the process a shorter one under retention in package.yaml, or raise sutra.instance.max-retention.',
  },
  'SUTRA.PACKAGE.STORE_INVALID': {
    ...refused,
    meaning: 'datastores.yaml, or a migration that it names, cannot be read.',
    remedy: 'Correct what the finding names.',
  },
  'SUTRA.PACKAGE.STORE_UNDECLARED': {
    ...refused,
    meaning: 'A warning: a process uses a data store that datastores.yaml does not list.',
    remedy: 'List the store, or check its name.',
  },
  'SUTRA.PACKAGE.TRANSACTION_WAITS': {
    ...refused,
    meaning:
      'A transaction that writes or locks a store of datastores.yaml contains an element that can wait.',
    remedy:
      'Move the element out of the transaction, and use expect="unchanged" to notice changes meanwhile.',
  },
  'SUTRA.PACKAGE.SEARCHABLE_SENSITIVE': {
    ...refused,
    meaning: 'A path under searchable leads through a sensitive variable. No search finds a hidden value.',
    remedy: 'Remove the path, or search by a variable that is not sensitive, such as a customer number.',
  },
  'SUTRA.PACKAGE.LABEL_MISSING': {
    ...refused,
    meaning: 'The package does not say its tenant, module and version.',
    remedy: 'Add package.yaml with these labels, or name the folder tenant--module--version.',
  },
  'SUTRA.PACKAGE.LABEL_INVALID': {
    ...refused,
    meaning: 'A label holds characters that an address cannot carry.',
    remedy: 'Use letters, digits, ".", "_" and single "-".',
  },
  'SUTRA.PACKAGE.LABEL_MISMATCH': {
    ...refused,
    meaning: "A warning: the folder's name contradicts the labels in package.yaml.",
    remedy: 'Rename the folder; the engine uses the labels in package.yaml.',
  },
  'SUTRA.PACKAGE.MEANING_CHANGED': {
    ...refused,
    meaning:
      'Advice: the package names no edition, and release 0.3.0 ran its Camunda 7 processes by other rules.',
    remedy:
      'If they ran on that release, check them and their workers. Then set `edition` in package.yaml, or `sutra.compat.edition` for uploads through a Camunda API.',
  },
  'SUTRA.PACKAGE.PATH_UNSAFE': {
    ...refused,
    meaning: 'A path or a link in the package leads outside the package.',
    remedy: 'Remove the file or link, or rename it.',
  },
  'SUTRA.PACKAGE.PATH_DUPLICATE': {
    ...refused,
    meaning: 'The package holds a path twice.',
    remedy: 'Remove one of the two files.',
  },
  'SUTRA.PACKAGE.FILE_UNUSED': {
    ...refused,
    meaning: 'A warning: nothing reads a file of the package.',
    remedy: 'Move it to where it belongs, or remove it.',
  },
  'SUTRA.PACKAGE.NOT_EXECUTED': {
    ...refused,
    meaning: 'A warning: the package has a template that nothing renders.',
    remedy: 'Name it in a task, or remove the file.',
  },
  'SUTRA.PACKAGE.TOO_LARGE': {
    ...refused,
    meaning: 'The package has too many files, bytes or nested folders.',
    remedy: 'Deploy only what the engine reads: models, channels.yaml and schemas.',
  },
  'SUTRA.PACKAGE.FOLDER_UNREADABLE': {
    ...refused,
    meaning: 'The folder of a package cannot be read.',
    remedy: 'Check that it exists and that the engine may read it.',
  },
  'SUTRA.PACKAGE.ARCHIVE_INVALID': {
    ...refused,
    meaning: 'The archive is not a .zip file, is damaged or is empty.',
    remedy: 'Pack the folder again.',
  },
  'SUTRA.PACKAGE.INPUT_MISMATCH': {
    ...refused,
    meaning:
      'A warning: the input of a call or a send does not fit the schema of its channel. A field is missing, unknown or of another type.',
    remedy: 'Correct the input, or the schema.',
  },
  'SUTRA.PACKAGE.TYPES_NOT_FOLLOWED': {
    ...refused,
    meaning:
      'A warning that never affects the exit code: following the types of all variables would take too long, so some expressions were checked without them.',
    remedy: 'Split the largest process into processes that call each other.',
  },
  'SUTRA.PACKAGE.MODEL_MISSING': {
    ...refused,
    meaning: 'The package has no model.',
    remedy:
      'Put a .bpmn file into bpmn/, a flow into flows/, or a .dmn file into rules/. A package for jobs needs none if each of its channels has a task.',
  },
  'SUTRA.PACKAGE.PROCESS_DUPLICATE': {
    ...refused,
    meaning: 'Two models of the package have a process of the same id.',
    remedy: 'Give one of them another id.',
  },
  'SUTRA.PACKAGE.CHANNEL_UNKNOWN': {
    ...refused,
    meaning: 'A model names a channel that channels.yaml does not declare.',
    remedy: 'Declare the channel, or use the nearest name that the finding shows.',
  },
  'SUTRA.PACKAGE.CHANNEL_DIRECTION': {
    ...refused,
    meaning:
      'A model sends to an inbound channel, takes from an outbound one, or waits for an answer that cannot come.',
    remedy: 'Use another channel, or correct its direction or bind.',
  },
  'SUTRA.PACKAGE.START_AMBIGUOUS': {
    ...refused,
    meaning: 'One message would start a process in two places, or two processes.',
    remedy: 'Tell the starts apart by message type, or declare broadcast: true.',
  },
  'SUTRA.PACKAGE.CALLED_PROCESS_ELSEWHERE': {
    ...refused,
    meaning: 'A warning: a call activity calls a process that the package does not have.',
    remedy: 'Deploy the package that has it to the same tenant, or correct calledElement.',
  },
  'SUTRA.PACKAGE.REQUEST_INPUT_MISSING': {
    ...refused,
    meaning: "The request of an HTTP channel reads a name that is not in a calling step's input.",
    remedy:
      'Add it to the input of the step, as null if it is to be left out, or correct the name in channels.yaml.',
  },
  'SUTRA.PACKAGE.RETRY_UNUSED': {
    ...refused,
    meaning: 'A call has q:retry, and no attempt of it can fail in a way that is retried.',
    remedy:
      'Retry a worker with `attempts` or a preset. Repeat a whole call with `maxAttempts`, which needs a q:timeout on a pull channel.',
  },
  'SUTRA.PACKAGE.CONTRACT_CONTRADICTED': {
    ...refused,
    meaning: "A model uses a channel in a way that the channel's contract rules out.",
    remedy: 'Remove q:retry from a call with effect: once, and use on-terminal: suspend only for calls.',
  },
  'SUTRA.PACKAGE.TIMEOUT_HIDES_OUTCOME': {
    ...refused,
    meaning:
      'A warning: a call with effect: once has a timeout, which withdraws the task even if its effect may have happened.',
    remedy:
      "Use the channel's task: timeout instead, or let the process check the target system after the timeout.",
  },
  'SUTRA.PACKAGE.CHANNEL_ADDED': {
    ...refused,
    meaning:
      'A warning: a model uses a channel by the name of a message, a topic or a job type, and channels.yaml does not declare it.',
    remedy: 'Declare the channel in channels.yaml, unless the default that the finding describes suits you.',
  },
  'SUTRA.PACKAGE.FORM_INVALID': {
    ...refused,
    meaning:
      'A file in `forms/` is neither a form of the Camunda Modeler nor a JSON Schema of an object, or two forms have one id.',
    remedy: 'Correct the file, or remove it.',
  },
  'SUTRA.PACKAGE.FORM_UNKNOWN': {
    ...refused,
    meaning: 'A user task names a form that the package does not have.',
    remedy: 'Write the `id` that is in the `.form` file, or the name of the JSON Schema without `.json`.',
  },
  'SUTRA.PACKAGE.SCHEMA_INVALID': {
    ...refused,
    meaning: 'A JSON Schema cannot be read or compiled.',
    remedy: 'Correct the schema (draft 2020-12).',
  },
  'SUTRA.CONFIG.SCHEMA.INVALID': {
    ...refused,
    meaning:
      'An XSD file or a codec’s manifest cannot be used, or it imports a file from outside the package.',
    remedy: 'Correct the file at the reported line.',
  },
  'SUTRA.RESOLVE.TEMPLATE.UNKNOWN': {
    ...refused,
    meaning: 'A task names a template that the package does not have.',
    remedy: 'Add the file to templates/, or for a script to scripts/.',
  },
  'SUTRA.VALIDATE.REDACTOR_NOT_FOUND': {
    ...refused,
    meaning: 'A model names a redactor that the package does not have.',
    remedy: 'Add the file to redactors/.',
  },
  'SUTRA.TEMPLATE.INVALID': {
    ...refused,
    meaning:
      'A template has a syntax error, or uses a helper, a block or a part of XSLT that does not exist here.',
    remedy: 'Correct the template at the reported line.',
  },
  'SUTRA.TEMPLATE.VALUE_UNESCAPED': {
    ...refused,
    meaning:
      'A warning: a template of the original format writes a value as it is, so the value can alter the XML or JSON.',
    remedy: 'Put the helper that the finding names before the value.',
  },
  'SUTRA.PACKAGE.TEXT_READ_AS_NUMBER': {
    ...refused,
    meaning:
      'A warning: an expression looks like a date or a code with a leading zero, but FEEL computes a number from it.',
    remedy: 'Write a string as ="01234", and a date as =date("2030-01-08").',
  },
  'SUTRA.TEMPLATE.ESCAPING_UNKNOWN': {
    ...refused,
    meaning:
      'A warning: the engine cannot tell how to escape a value of a template, because of its format or its place.',
    remedy:
      'Name the format in the file’s name, or move the value. If it needs no escaping, write it in three braces.',
  },
  'SUTRA.PACKAGE.ORIGINAL_UNSUPPORTED': {
    ...refused,
    meaning: 'A warning: an element of a package in the original format does something else here than there.',
    remedy: 'Change the element as the finding says.',
  },
  'SUTRA.PACKAGE.SCHEMA_UNKNOWN': {
    ...refused,
    meaning: 'A channel names a schema folder that the package does not have.',
    remedy: 'Add schemas/<name>/, or use the nearest name that the finding shows.',
  },
} as const satisfies CodeTable;
