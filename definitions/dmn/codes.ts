/** Error codes of decision models. The last group occurs during evaluation, and all others at deployment. */
import type { CodeTable } from '../../base/engine-error.ts';
import { mistake, refusal } from '../codes.ts';

const CORRECT = 'Correct the file at the reported line and column, then deploy again.';

export const dmnCodes = {
  // These codes concern the file as a whole.
  'SUTRA.DMN.ROOT_INVALID': refusal(
    'The root of a DMN file is not the definitions element of DMN 1.1 to 1.5.',
    CORRECT,
  ),
  'SUTRA.DMN.NAMESPACE_INVALID': refusal(
    'An element has no namespace, that of another DMN version than the file, or one that only resembles that of DMN.',
    'Use the namespace of the root element, or its prefix.',
  ),
  'SUTRA.DMN.TOO_MANY_FINDINGS': refusal(
    'A DMN file has more errors than are listed.',
    'Correct the listed ones first.',
  ),
  'SUTRA.DMN.TOO_MANY_EXPRESSIONS': refusal(
    'A DMN file has more expressions and unary tests than the limit allows.',
    'Split the model into several files.',
  ),

  // These codes are for content that is not valid DMN.
  'SUTRA.DMN.ELEMENT_UNKNOWN': refusal('An element of the DMN namespace does not exist in DMN.', CORRECT),
  'SUTRA.DMN.ELEMENT_MISPLACED': refusal('A DMN element stands where DMN does not allow it.', CORRECT),
  'SUTRA.DMN.ELEMENT_REPEATED': refusal('A DMN element that may occur once occurs twice.', CORRECT),
  'SUTRA.DMN.ELEMENT_MISSING': refusal('A DMN element lacks another one that it must hold.', CORRECT),
  'SUTRA.DMN.ATTRIBUTE_UNKNOWN': refusal('A DMN element has an attribute that DMN does not know.', CORRECT),
  'SUTRA.DMN.ATTRIBUTE_MISSING': refusal('A DMN element lacks an attribute that it must have.', CORRECT),
  'SUTRA.DMN.VALUE_INVALID': refusal('An attribute has a value that its type does not allow.', CORRECT),
  'SUTRA.DMN.TEXT_UNEXPECTED': refusal('Text stands between elements, where nothing reads it.', CORRECT),

  // These codes concern names and references.
  'SUTRA.DMN.ID_DUPLICATE': refusal('Two elements of a DMN file have the same id.', CORRECT),
  'SUTRA.DMN.NAME_DUPLICATE': refusal(
    'Two elements in the same scope of a decision model have the same name.',
    'Rename one of them.',
  ),
  'SUTRA.DMN.REFERENCE_INVALID': refusal(
    'A reference to another element is neither #id nor namespace#id.',
    'Write # and the id of the element.',
  ),
  'SUTRA.DMN.REFERENCE_DANGLING': refusal(
    'An element refers to an id that no element of the needed kind has.',
    CORRECT,
  ),

  // These codes are for valid DMN that the engine does not execute.
  'SUTRA.DMN.LANGUAGE_UNSUPPORTED': refusal(
    'An expression, or the types of a model, are written in a language other than FEEL.',
    'Write them in FEEL, and take the attribute with the language away.',
  ),
  'SUTRA.DMN.FUNCTION_KIND_UNSUPPORTED': refusal(
    'A function is written in Java or PMML.',
    'Write it in FEEL, or call a worker before the decision.',
  ),
  'SUTRA.DMN.VALUES_NOT_IMPORTED': refusal(
    'An expression takes its text from another file.',
    'Write the values into the expression.',
  ),
  'SUTRA.DMN.IMPORT_UNREAD': mistake(
    'A warning: a model imports something other than a decision model, and the import is ignored.',
    'Take the import away, or write what it has as item definitions.',
  ),

  // These codes concern expressions.
  'SUTRA.DMN.EXPRESSION_MISSING': refusal('An expression that is needed is missing or blank.', CORRECT),
  'SUTRA.DMN.LOGIC_MISSING': mistake(
    'A warning: a decision or a business knowledge model has no logic, so its value is null.',
    'Write its expression, or make it an input.',
  ),
  'SUTRA.DMN.CONTEXT_RESULT_MISPLACED': refusal(
    'An entry of a context has no name. Only the last entry, which is the result, may lack one.',
    'Give the entry a name, or move it to the end.',
  ),
  'SUTRA.DMN.RELATION_ROW_INVALID': refusal(
    'A row of a relation does not have one cell for each column.',
    CORRECT,
  ),

  // These codes concern decision tables.
  'SUTRA.DMN.RULE_INVALID': refusal(
    'A rule of a decision table does not have one entry for each input and each output.',
    CORRECT,
  ),
  'SUTRA.DMN.RULES_MISSING': mistake(
    'A warning: a decision table has no rules, so it never decides.',
    'Add rules to the table.',
  ),
  'SUTRA.DMN.OUTPUT_NAME_MISSING': refusal(
    'A decision table has several outputs, and one without a name.',
    'Give each output a name: it is the key in the result.',
  ),
  'SUTRA.DMN.AGGREGATION_INVALID': refusal(
    'A decision table aggregates though its hit policy is not COLLECT.',
    'Set hitPolicy="COLLECT", or take the aggregation away.',
  ),

  // These codes concern types.
  'SUTRA.DMN.TYPE_UNKNOWN': refusal(
    'A type reference names no type of FEEL, of the model or of what it imports.',
    'Add the item definition, or use the nearest name that the finding shows.',
  ),
  'SUTRA.DMN.TYPE_CYCLIC': refusal(
    'An item definition refers to itself through a cycle of type references.',
    CORRECT,
  ),
  'SUTRA.DMN.TYPE_NAME_RESERVED': refusal('An item definition has the name of a type of FEEL.', 'Rename it.'),
  'SUTRA.DMN.ITEM_DEFINITION_INVALID': refusal(
    'An item definition has more than one of these: a type reference, components and a function.',
    'Keep one of them.',
  ),
  'SUTRA.DMN.ALLOWED_VALUES_INVALID': refusal(
    'Allowed values or a type constraint name something other than the value, ?, and functions of FEEL.',
    'Write values, ranges and conditions on ?; put strings in quotes.',
  ),

  // These codes arise when a package's models are compiled together.
  'SUTRA.DMN.NAMESPACE_DUPLICATE': refusal(
    'Two decision models of the package have the same namespace, and another one imports it.',
    'Give one of them another namespace.',
  ),
  'SUTRA.DMN.IMPORT_UNKNOWN': refusal(
    'A model imports a namespace that no decision model of the package has.',
    'Add the imported model to the package, or correct the namespace.',
  ),
  'SUTRA.DMN.REQUIREMENT_CYCLE': refusal(
    'Decisions, or decision services, require each other in a circle, so that none of them can be made.',
    'Take one of the requirements away.',
  ),
  'SUTRA.DMN.PRIORITIES_MISSING': refusal(
    'A decision table chooses by priority, and no output lists its values.',
    'List the output values, the highest priority first.',
  ),

  // These codes arise when a decision is evaluated.
  'SUTRA.DMN.TYPE_MISMATCH': mistake(
    'An input, an argument or a result is not of the type that the decision model declares for it.',
    'Correct the data, or the type in the model.',
  ),
  'SUTRA.DMN.VALUE_NOT_ALLOWED': mistake(
    'An input, an argument or a result is not among the values that the decision model allows.',
    'Correct the data, or the allowed values in the model.',
  ),
  'SUTRA.DMN.HIT_POLICY_VIOLATED': mistake(
    'Rules of a decision table match together, or give different outputs, against its hit policy.',
    'Correct the rules of the table so that they do not overlap, or choose another hit policy.',
  ),
} as const satisfies CodeTable;

export type DmnCode = keyof typeof dmnCodes;
