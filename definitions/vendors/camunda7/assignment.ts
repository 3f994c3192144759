/** Translates expressions and scripts that only set variables into FEEL script tasks. */
import { joined, part, stringLiteral, type Written } from '../../data/xml/source-text.ts';
import type { DialectContext } from '../dialect-context.ts';
import type { ElementDraft } from '../element-draft.ts';
import { tryJuel } from '../juel/written.ts';
import { makeScript } from '../task-drafts.ts';
import { inBraces, juelCallOf } from './code-work.ts';

const START = /^\s*[$#]\{\s*execution\.(?:setVariable\(\s*(['"])([^'"`\\]+)\1\s*,|(setProcessBusinessKey)\()/;

/** Translates an expression that only sets a variable into a script. For any other it returns false and changes nothing. */
export function bindAssignment(context: DialectContext, draft: ElementDraft, expression: Written): boolean {
  const [start, , name = 'businessKey'] = START.exec(expression.text) ?? [];
  const end = expression.text.lastIndexOf(')');
  if (start === undefined) return context.translatesScripts && bindComputedName(context, draft, expression);
  const value = part(expression, start.length, end);
  if (expression.text.slice(end + 1).trim() !== '}' || /[$#]\{/.test(value.text)) return false;
  const feel = tryJuel(context, joined(expression, ['${', value, '}']));
  if (typeof feel === 'string') return false;
  makeScript(context, draft, feel, { ...expression, text: name });
  return true;
}

function bindComputedName(context: DialectContext, draft: ElementDraft, expression: Written): boolean {
  const call = juelCallOf(expression);
  if (call?.target !== 'execution' || call.method !== 'setVariable' || call.args.length !== 2) return false;
  const [name = '', value = ''] = call.args.map((argument) => tryJuel(context, inBraces(argument)));
  if (typeof name === 'string' || typeof value === 'string') return false;
  makeScript(context, draft, joined(expression, ['scriptPut({}, ', name, ', ', value, ')']), null);
  return true;
}

/** Literals that Groovy, JavaScript and FEEL read alike: no escapes, no `$`, no fractions, no octal numbers. */
const LITERAL = String.raw`"[^"\\$\n\r]*"|'[^'\\\n\r]*'|true|false|null|0|-?[1-9]\d{0,8}`;
const STATEMENT = new RegExp(
  String.raw`\s*execution\.setVariable\(\s*(['"])(\w+)\1\s*,\s*(${LITERAL})\s*\)[ \t]*(?:;|\r?\n|$)`,
  'gy',
);

/** Translates a Groovy or JavaScript script that only sets variables to literals. For any other it returns false. */
export function bindLiteralScript(
  context: DialectContext,
  draft: ElementDraft,
  format: string,
  script: Written,
): boolean {
  if (!context.isCamunda7 || !/^(?:groovy|javascript|js|ecmascript)$/i.test(format.trim())) return false;
  const statements = [...script.text.matchAll(STATEMENT)];
  const length = statements.reduce((sum, [text]) => sum + text.length, 0);
  if (statements.length === 0 || script.text.slice(length).trim() !== '') return false;
  const values = new Map(statements.map(([, , name = '', value = '']) => [name, value]));
  const entries = [...values].flatMap(([name, value], index) => [
    `${index === 0 ? '' : ', '}"${name}": `,
    /^['"]/.test(value) ? stringLiteral({ ...script, text: value.slice(1, -1) }).text : value,
  ]);
  makeScript(context, draft, joined(script, ['{', ...entries, '}']), null);
  return true;
}
