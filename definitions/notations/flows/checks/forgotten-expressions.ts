/** Refuses a text in a flow's values that could be an expression without its `=`. */
import type { Finding } from '../../../../base/engine-error.ts';
import { shown } from '../../../data/xml/shown.ts';
import { stringLiteral, type Written } from '../../../data/xml/source-text.ts';
import { compileExpression, isFeel } from '../../../feel.ts';
import { childExpressions, type Expression } from '../../../feel/ast.ts';
import { isVariableName } from '../../bpmn/q-values.ts';
import type { FlowCode } from '../codes.ts';
import { stepsOf } from '../flow-parts.ts';
import type { Flow } from '../flow.ts';

export const EQUALS_MISSING: FlowCode = 'SUTRA.FLOWS.EQUALS_MISSING';

export interface FlowNames {
  readonly has: (name: string) => boolean;
  /** The flow may be given variables of any other name. */
  readonly isOpen: boolean;
}

/** The names of a flow of which nothing is known. */
const ANY_NAMES: FlowNames = { has: () => false, isOpen: true };

/** Prose has none of these. */
const CODE: ReadonlySet<Expression['kind']> = new Set([
  'string',
  'at',
  'path',
  'filter',
  'invocation',
  'list',
  'context',
] as const);

const CONSTANTS: ReadonlySet<Expression['kind']> = new Set(['number', 'boolean', 'null'] as const);

/** Matches a date, or a word such as `eu-west-1` or `text/csv`, which FEEL would read as arithmetic. */
const COMPOUND = /^[\p{L}\p{N}_.]+(?:[-/][\p{L}\p{N}_.]+)+$/u;

/** Matches a name before a property, an operator or the end of a placeholder. It finds an expression that has a slip too. */
const NAME_IN_CODE = /(?<![\p{L}\p{N}_.@/?&=-])[\p{L}_][\p{L}\p{N}_]*(?=\.\p{L}|\}| *[*<>=+] |\s*[!=]=)/gu;

/** The place of a finding is that of the missing `=`. */
export function checkTexts(flow: Flow, names: FlowNames): readonly Finding[] {
  const { texts = [] } = flow;
  // The outputs of a `flow` step read the variables of the called flow, which may be in another package.
  const outputs = stepsOf(flow).flatMap((step) => (step.verb === 'flow' ? step.output : []));
  const ofCalled = new Set(outputs.map(({ value }) => value.place));
  return texts.flatMap((text) => {
    const reason = reasonToDoubt(text.text.trim(), ofCalled.has(text.place) ? ANY_NAMES : names);
    return reason === null ? [] : [refusalOf(text, reason)];
  });
}

function reasonToDoubt(text: string, { has, isOpen }: FlowNames): string | null {
  const used = Array.from(text.matchAll(NAME_IN_CODE), ([name]) => name).find(has);
  if (!isFeel(text)) return used === undefined ? null : `the flow has the variable ${shown(used)}`;
  const { tree, names } = compileExpression(text);
  if (CONSTANTS.has(tree.kind)) return null;
  const known = names.find(has);
  const isCompound = COMPOUND.test(text);
  if (hasCode(tree, isCompound) || (names.length === 0 && !isCompound)) return 'it reads like FEEL';
  if (known !== undefined && (!isCompound || isOpen || names.every(has)))
    return `the flow has the variable ${shown(known)}`;
  const mayBeGiven = isOpen && !isCompound && names.every(isVariableName);
  return mayBeGiven ? `the flow may be given a variable ${shown(names[0] ?? text)}` : null;
}

function hasCode(node: Expression, isCompound: boolean): boolean {
  const children = childExpressions(node);
  const isFormula =
    node.kind === 'arithmetic' && !isCompound && children.some(({ kind }) => kind === 'number');
  return CODE.has(node.kind) || isFormula || children.some((child) => hasCode(child, isCompound));
}

function refusalOf(written: Written, reason: string): Finding {
  const { text } = written;
  const edits =
    text.length > 60 || text.includes('\n')
      ? 'begin an expression with =, and write a text as ="…"'
      : `write =${text} for the expression, or =${stringLiteral(written).text} for the text`;
  const message = `${shown(text)} could be an expression without its =, because ${reason}; ${edits}.`;
  return { code: EQUALS_MISSING, severity: 'error', message, place: written.inside(0) };
}
