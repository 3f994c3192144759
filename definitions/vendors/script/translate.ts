/**
 * Translates a simple Groovy or JavaScript script into one FEEL expression. The script itself is never executed.
 *
 * The statements are followed at deployment: a local variable is replaced by its value, and an `if` becomes a choice
 * between the rest of the script after each branch. The variables that the script sets become a context.
 */
import { rewritten, type Written } from '../../data/xml/source-text.ts';
import { asValue, called, type FeelText, written } from '../../feel/camunda/juel/feel-text.ts';
import { JuelError } from '../../feel/camunda/juel/juel-error.ts';
import { conditional } from '../../feel/camunda/juel/operators.ts';
import { compiled } from '../../feel/camunda/juel/translate.ts';
import type { JuelNode } from '../../feel/camunda/juel/tree.ts';
import { type DialectContext, warnOfDifference, inElement } from '../dialect-context.ts';
import { noteRead, operandsOf } from '../juel/variables.ts';
import { replacementsOf } from '../juel/written.ts';
import {
  contextOf,
  isExecution,
  ScriptExpressions,
  type ScriptSetting,
  type ScriptState,
} from './expressions.ts';
import { parseScript, type Statement } from './parse.ts';
import { scriptLanguageOf, unsupported } from './tokens.ts';

/** A script gives the `value` of a parameter or condition, the condition of an `event`, or the variables that a task sets. */
export type ScriptUse = 'value' | 'event' | { readonly resultVariable: string | null };

const MAX_UNITS = 500_000;
const MAX_STATEMENTS = 200;
const UNTYPED = /^(?:def|var|let|const|Object)$/;

/** Translates a script into FEEL. If there is no translation, it returns the reason as a string and reports nothing. */
export function tryScript(
  context: DialectContext,
  format: string,
  script: Written,
  use: ScriptUse,
): Written | string {
  const language = scriptLanguageOf(format);
  if (language === null || !context.isExactJuel)
    return 'only simple Groovy and JavaScript of Camunda 7 is translated';
  // The plain translation decides what is refused or left to a worker. The exact one covers fewer scripts.
  const plain = translated(script.text, use, {
    language,
    replacements: replacementsOf(context),
    isExact: false,
  });
  if (typeof plain === 'string') return plain;
  const exact = translated(script.text, use, {
    language,
    replacements: replacementsOf(context),
    isExact: true,
  });
  const isExact = typeof exact !== 'string';
  const { text, offsets, read, differences } = isExact ? exact : plain;
  for (const node of read) noteRead(context, script, node, use === 'event' ? 'false' : 'fails');
  if (typeof exact === 'string')
    differences.add(
      `the methods, indexes, operators or blocks of this script can give another result than in its language, because ${exact}`,
    );
  for (const why of differences) warnOfDifference(context, script, inElement(context, why));
  if (!isExact && language === 'javascript' && /juelDivisor|\d\.\d| \* /.test(text))
    warnOfDifference(
      context,
      script,
      'this script calculates in exact decimals; JavaScript calculates in binary',
    );
  return rewritten(script, text, offsets);
}

interface Translation {
  readonly text: string;
  readonly offsets: readonly number[];
  readonly read: readonly JuelNode[];
  readonly differences: Set<string>;
}

function translated(
  script: string,
  use: ScriptUse,
  options: Pick<ScriptSetting, 'language' | 'replacements' | 'isExact'>,
): Translation | string {
  const read: JuelNode[] = [];
  const differences = new Set<string>();
  let spent = 0;
  const setting: ScriptSetting = {
    reads: (node) => read.push(node),
    differs: (why) => differences.add(why),
    spend(units, offset) {
      spent += units;
      if (spent > MAX_UNITS) throw unsupported('a script of this size', offset);
    },
    ...options,
  };
  try {
    const { statements } = parseScript(script, options.language);
    const start = { locals: new Map(), variables: new Map(), computed: null };
    const { pieces } = new ScriptPaths(setting, use).follow(statements, start, null, 0);
    return { read, differences, ...compiled(pieces, 'camunda') };
  } catch (error) {
    if (error instanceof JuelError) return error.message;
    throw error;
  }
}

/** Marks where a block ends, with the outer values of the local variables that the block has declared. */
interface BlockEnd {
  readonly kind: 'blockEnd';
  readonly hidden: readonly (readonly [name: string, outer: FeelText | undefined])[];
}

function afterBlock(state: ScriptState, { hidden }: BlockEnd): ScriptState {
  const locals = new Map(state.locals);
  for (const [name, outer] of hidden) {
    if (outer === undefined) locals.delete(name);
    else locals.set(name, outer);
  }
  return { ...state, locals };
}

class ScriptPaths {
  readonly #setting: ScriptSetting;
  readonly #use: ScriptUse;

  constructor(setting: ScriptSetting, use: ScriptUse) {
    this.#setting = setting;
    this.#use = use;
  }

  /** @param last the value of the script if it ends here @throws JuelError */
  follow(
    statements: readonly (Statement | BlockEnd)[],
    state: ScriptState,
    last: FeelText | null,
    depth: number,
  ): FeelText {
    const [statement, ...rest] = statements;
    if (statement === undefined) return this.#result(state, last);
    if (statement.kind === 'import') return this.follow(rest, state, last, depth);
    if (statement.kind === 'blockEnd') return this.follow(rest, afterBlock(state, statement), last, depth);
    const { node } = statement;
    if (depth > MAX_STATEMENTS) throw unsupported('a script of this length', node.offset);
    this.#setting.spend(statements.length, node.offset);
    const expressions = new ScriptExpressions(this.#setting, state);
    if (statement.kind === 'if') {
      const after = (branch: readonly Statement[]): FeelText =>
        this.follow(
          [...branch, ...(rest.length === 0 ? [] : this.#endOf(branch, state)), ...rest],
          state,
          null,
          depth + 1,
        );
      const [whenTrue, whenFalse] = statement.branches;
      const choice = conditional(expressions.truth(node), [after(whenTrue), after(whenFalse)], node.offset);
      // Each further `if` doubles the text, and each enclosing one copies it.
      this.#setting.spend(choice.pieces.length, node.offset);
      return choice;
    }
    if (statement.kind === 'local') {
      const value = localValue(statement.type, node, expressions);
      const locals = new Map(state.locals).set(statement.name, value);
      const isValue = this.#setting.language === 'groovy' || statement.type === null;
      const result = this.follow(rest, { ...state, locals }, isValue ? value : last, depth + 1);
      if (mayFail(node, state)) this.#warnIfUnused(value, result);
      return result;
    }
    const remaining = statement.kind === 'return' ? [] : rest;
    const changed = this.#afterSetting(node, state, expressions);
    if (changed !== null) return this.follow(remaining, changed, null, depth + 1);
    const isUsed =
      remaining.length === 0 && (typeof this.#use === 'string' || this.#use.resultVariable !== null);
    if (!isUsed && node.kind === 'method') throw unsupported('a call for its effect', node.offset);
    const value = expressions.of(node);
    const result = this.follow(remaining, state, value, depth + 1);
    if (mayFail(node, state)) this.#warnIfUnused(value, result);
    return result;
  }

  #warnIfUnused({ pieces: [first] }: FeelText, result: FeelText): void {
    if (first !== undefined && !result.pieces.includes(first))
      this.#setting.differs(
        'this script has a value that nothing uses, which is not computed here; Camunda 7 computes it, and fails if that fails',
      );
  }

  /** JavaScript's `var` belongs to the whole script. Any other declaration ends with its block. */
  #endOf(block: readonly Statement[], { locals }: ScriptState): readonly BlockEnd[] {
    const { isExact, language } = this.#setting;
    const names = block.flatMap((each) =>
      each.kind === 'local' && each.type !== null && (each.type !== 'var' || language === 'groovy')
        ? each.name
        : [],
    );
    return isExact && names.length > 0
      ? [{ kind: 'blockEnd', hidden: names.map((name) => [name, locals.get(name)]) }]
      : [];
  }

  /** Returns the state after a call of `execution.setVariable`, or null if the node is no such call. */
  #afterSetting(node: JuelNode, state: ScriptState, { of }: ScriptExpressions): ScriptState | null {
    if (node.kind !== 'method' || node.method !== 'setVariable' || !isExecution(node.base)) return null;
    const [name, value, more] = node.args;
    if (typeof this.#use === 'string' || state.computed !== null || !name || !value || more)
      throw unsupported('setting a variable here', node.offset);
    if (name.kind !== 'string') return { ...state, computed: [of(name), asValue(of(value))] };
    return { ...state, variables: new Map(state.variables).set(name.value, asValue(of(value))) };
  }

  #result({ variables, computed }: ScriptState, last: FeelText | null): FeelText {
    const value = last === null ? written(0, ['null'], { kind: 'null' }) : asValue(last);
    if (typeof this.#use === 'string') return value;
    const { resultVariable } = this.#use;
    const all = contextOf(
      resultVariable === null ? variables : new Map(variables).set(resultVariable, value),
      0,
    );
    return computed === null ? all : called(0, 'scriptPut', [all, ...computed]);
  }
}

/** Whether the node reads a variable that may be missing, or a member of a value that may be null. */
function mayFail(node: JuelNode, state: ScriptState): boolean {
  if (node.kind === 'name') return !state.locals.has(node.name);
  return 'base' in node ? !isExecution(node.base) : operandsOf(node).some((each) => mayFail(each, state));
}

/** Groovy converts a value to the type of its variable. */
function localValue(type: string | null, node: JuelNode, expressions: ScriptExpressions): FeelText {
  if (type === 'boolean') return expressions.truth(node);
  const value = expressions.of(node);
  if (type === null || UNTYPED.test(type)) return value;
  if (type !== 'String') throw unsupported(`a variable of the type ${type}`, node.offset);
  return value.kind === 'string'
    ? value
    : called(node.offset, 'juelMethod', [asValue(value), '"toString"', '[]']);
}
