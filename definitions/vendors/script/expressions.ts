/** Translates a script's expressions into FEEL, with the operators of its language (feel/camunda/script-operators.ts). */
import { shown } from '../../data/xml/shown.ts';
import { DECISION_RESULT } from '../../feel/camunda/juel/decision-result.ts';
import { getterOf } from '../../feel/camunda/juel/exact.ts';
import {
  asValue,
  atLeast,
  called,
  contextParts,
  type FeelText,
  levels,
  quoted,
  written,
} from '../../feel/camunda/juel/feel-text.ts';
import { javaCall } from '../../feel/camunda/juel/java-calls.ts';
import { binaryOperators, conditional, unaryOperators } from '../../feel/camunda/juel/operators.ts';
import type { Replacements } from '../../feel/camunda/juel/paths.ts';
import { translateExactly } from '../../feel/camunda/juel/translate.ts';
import type { JuelNode } from '../../feel/camunda/juel/tree.ts';
import { type ScriptLanguage, unsupported } from './tokens.ts';

type NodeOf<Kind extends JuelNode['kind']> = Extract<JuelNode, { readonly kind: Kind }>;

/** Records the effects of a script's statements so far. The FEEL text of a value is copied to each place that uses it. */
export interface ScriptState {
  readonly locals: ReadonlyMap<string, FeelText>;
  readonly variables: ReadonlyMap<string, FeelText>;
  /** The variable that the script has set under a computed name. No variable may be read or set afterwards. */
  readonly computed: readonly [name: FeelText, value: FeelText] | null;
}

export interface ScriptSetting {
  readonly language: ScriptLanguage;
  readonly replacements: Replacements;
  /** Whether the translation has the behaviour `exact-translation`. */
  readonly isExact: boolean;
  /** Reports a reason why the result can differ from that of the script's language. */
  readonly differs: (why: string) => void;
  /** Reports a node that reads a variable of the process. */
  readonly reads: (node: JuelNode) => void;
  /** Counts work, and throws when there is too much: each use of a local variable copies its text. */
  readonly spend: (units: number, offset: number) => void;
}

/** The expressions that may give a collection built by the script itself. A local variable reuses the same object. */
const builtTexts = new WeakSet<FeelText>();

const BOOLEAN = { kind: 'boolean', isTotal: true } as const;
/** Matches the names of classes, packages and objects of the script engine. */
const NO_VARIABLE = /^(?:\p{Lu}.*|java|javax|org|com|task|console|environment)$/u;
const OF_EXECUTION =
  /^(?:get|has)Variable$|^(?:get)?(?:id|processInstanceId|currentActivityId|(?:process)?BusinessKey)$/i;

export function isExecution(node: JuelNode): boolean {
  return node.kind === 'name' && (node.name === 'execution' || node.name === 'connector');
}

export class ScriptExpressions {
  readonly #setting: ScriptSetting;
  readonly #state: ScriptState;

  constructor(setting: ScriptSetting, state: ScriptState) {
    this.#setting = setting;
    this.#state = state;
  }

  /** @throws JuelError */
  readonly of = (node: JuelNode): FeelText => {
    const text = this.#translated(node);
    this.#setting.spend(text.pieces.length, node.offset);
    if (node.kind === 'function' && /^@(?:list|map|[-+*])$/.test(node.name) && text.kind === 'unknown')
      builtTexts.add(text);
    return text;
  };

  /** Translates a node as a condition, by its language's rules of truthiness. */
  truth(node: JuelNode): FeelText {
    const [left, right] = node.kind === 'function' && /^@(?:&&|\|\|)$/.test(node.name) ? node.args : [];
    if (node.kind === 'function' && left !== undefined && right !== undefined)
      return binaryOperators[node.name === '@&&' ? '&&' : '||'](
        this.truth(left),
        this.truth(right),
        node.offset,
      );
    const value = this.of(node);
    return value.kind === 'boolean' ? asValue(value) : this.#called('scriptTruth', [value], BOOLEAN);
  }

  #translated(node: JuelNode): FeelText {
    if (node.kind === 'name') return this.#name(node);
    if (node.kind === 'function' && node.name.startsWith('@')) return this.#operation(node);
    if (node.kind === 'method' || node.kind === 'property')
      return isExecution(node.base) ? this.#ofExecution(node) : this.#member(node);
    // A script can call only Spin's functions. The others exist only in JUEL.
    if (node.kind === 'function' && !/^(?:S|JSON)$/.test(node.name))
      throw unsupported(`the function ${shown(node.name)}`, node.offset);
    return this.#asInJuel(node);
  }

  #asInJuel(node: JuelNode, of = this.of): FeelText {
    const { isExact, replacements, language } = this.#setting;
    const operand = (inner: JuelNode): FeelText =>
      node.kind === 'method' ? asOperand(of(inner)) : of(inner);
    return (
      (isExact ? javaCall(node, operand, replacements, language) : null) ??
      translateExactly(node, of, replacements)
    );
  }

  #name(node: NodeOf<'name'>): FeelText {
    const known = this.#state.locals.get(node.name) ?? this.#variable(node.name, node.offset);
    if (known !== undefined) return known;
    if (isExecution(node)) throw unsupported(`${node.name} as a value`, node.offset);
    this.#setting.reads(node);
    return this.#asInJuel(node);
  }

  /** Returns the value that the script has given a process variable, or undefined if it has not set it. */
  #variable(name: string | null, offset: number): FeelText | undefined {
    const { variables, computed } = this.#state;
    if (computed !== null || (name === null && variables.size > 0))
      throw unsupported('a computed name beside other variables', offset);
    return name === null ? undefined : variables.get(name);
  }

  #ofExecution(node: NodeOf<'method' | 'property'>): FeelText {
    const member = node.kind === 'method' ? node.method : node.name;
    if (!OF_EXECUTION.test(member)) throw unsupported(`execution.${member} at this place`, node.offset);
    const [name] = node.kind === 'method' ? node.args : [];
    const known = name && this.#variable(name.kind === 'string' ? name.value : null, node.offset);
    if (known !== undefined)
      return member === 'hasVariable' ? written(node.offset, ['true'], BOOLEAN) : known;
    const base: JuelNode = { kind: 'name', name: 'execution', offset: node.base.offset };
    if (name?.kind === 'string') this.#setting.reads({ ...node, base });
    const isOwn = (inner: JuelNode): boolean =>
      inner === base || (inner.kind === 'name' && inner.offset === name?.offset && name.kind === 'string');
    return this.#asInJuel({ ...node, base }, (inner) =>
      isOwn(inner) ? this.#asInJuel(inner) : this.of(inner),
    );
  }

  #member(node: NodeOf<'method' | 'property'>): FeelText {
    const { base, offset } = node;
    const [argument] = node.kind === 'method' && node.args.length === 1 ? node.args : [];
    if (base.kind === 'name' && !this.#state.locals.has(base.name)) {
      const call = node.kind === 'method' ? `${base.name}.${node.method}` : '';
      if (argument !== undefined && call === 'JSON.parse')
        return called(offset, 'juelJson', [this.of(argument)]);
      if (argument !== undefined && call === 'JSON.stringify')
        return called(offset, 'to json', [asValue(this.of(argument))], { kind: 'string' });
      const mayBeBean =
        getterOf(node) !== null &&
        !(base.name === DECISION_RESULT && this.#setting.replacements.has(base.name));
      if (NO_VARIABLE.test(base.name) || mayBeBean)
        throw unsupported(`a class or bean such as ${shown(base.name)}`, base.offset);
    }
    const [guarded] = base.kind === 'function' && base.name === '@?.' ? base.args : [];
    const given = this.of(guarded ?? base);
    // JUEL gives null for a member of null, where a script throws.
    const checksItself =
      this.#setting.isExact && node.kind === 'method' && /^(?:toString|equals)$/.test(node.method);
    if (node.kind === 'method') this.#reportClassComparison(node);
    const value =
      guarded === undefined && !checksItself ? called(offset, 'scriptPresent', [asValue(given)]) : given;
    const isJavaScript = this.#setting.language === 'javascript';
    const own =
      isJavaScript && node.kind === 'method' && node.method === 'includes'
        ? { ...node, method: 'contains' }
        : node;
    const isEmptiness =
      this.#setting.isExact && !isJavaScript && node.kind === 'property' && node.name === 'empty';
    const member = isEmptiness
      ? called(offset, 'juelCall', [value, quoted('groovy empty'), '[]'])
      : isJavaScript && node.kind === 'property' && node.name === 'length'
        ? called(offset, 'scriptLength', [value])
        : this.#asInJuel(own, (inner) => (inner === base ? value : this.of(inner)));
    if (guarded === undefined) return member;
    const parts = ['if ', atLeast(levels.sum, given), ' = null then null else ', asValue(member)];
    return written(offset, parts, { level: levels.conditional });
  }

  /** These methods compare the Java classes of their values, which JSON does not keep. */
  #reportClassComparison({ method, args }: NodeOf<'method'>): void {
    const { language, differs } = this.#setting;
    if (language !== 'groovy' || !/^(?:equals|contains|containsKey|indexOf|get)$/.test(method)) return;
    if (args.some(isInterpolated))
      differs(
        'a string with $ in it equals the same text here; in Groovy it is a GString, which a list, a map or equals() tells from a String',
      );
    if (args.some((argument) => argument.kind === 'number' && argument.text.includes('.')))
      differs(
        `${method}() compares numbers by their value; in Groovy a literal with a fraction is a BigDecimal, which equals no Double`,
      );
  }

  #operation(node: NodeOf<'function'>): FeelText {
    const { args, offset } = node;
    const sign = node.name.slice(1);
    if (sign === 'list') {
      const items = args.flatMap((item, index) => [index === 0 ? '' : ', ', asValue(this.of(item))]);
      return written(offset, ['[', ...items, ']']);
    }
    if (sign === 'map') return this.#map(node);
    const [left, right, third] = args;
    if (sign === 'new' || left === undefined) throw unsupported('an object of a class', offset);
    if (sign === '!') return unaryOperators['!'](this.truth(left), offset);
    if (right === undefined) return unaryOperators['-'](this.#number(left), offset);
    if (third !== undefined) return conditional(this.truth(left), [this.of(right), this.of(third)], offset);
    if (sign === '&&' || sign === '||') {
      const isLogic =
        this.#setting.language === 'groovy' ||
        [left, right].every((side) => this.of(side).kind === 'boolean');
      if (isLogic) return this.truth(node);
      // JavaScript gives one of the operands.
      const [whenTrue, whenFalse] = sign === '&&' ? [right, left] : [left, right];
      return conditional(this.truth(left), [this.of(whenTrue), this.of(whenFalse)], offset);
    }
    return this.#setting.isExact && '+-*/%'.includes(sign)
      ? this.#arithmetic(sign, left, right, offset)
      : this.#binary(sign, left, right, offset);
  }

  #arithmetic(sign: string, left: JuelNode, right: JuelNode, offset: number): FeelText {
    const { language, differs } = this.#setting;
    const [one, other] = [this.of(left), this.of(right)];
    const isText = sign === '+' && one.kind === 'string';
    // Groovy keeps the zeros at the end of a decimal literal.
    const added =
      isText && language === 'groovy' && other.kind === 'number' && other.literal !== null
        ? quoted(other.literal)
        : asOperand(other);
    const hasFraction = [one, other].some(
      ({ kind, literal }) => kind === 'number' && literal?.includes('.') === true,
    );
    const isProduct = sign === '*' && one.literal === null && other.literal === null;
    if (language === 'groovy' && !isText && (hasFraction || isProduct || sign === '/'))
      differs(
        'this script calculates in exact decimals; Groovy calculates with a Double in binary, lets an Integer overflow, and writes 2.5 * 2 as 5.0',
      );
    else if (language === 'groovy' && mayUseDouble(sign, left, right))
      differs(
        'if a variable here is a Double, Groovy calculates in binary, where 0.1 + 0.2 is not 0.3, and an Integer can overflow; this script calculates in exact decimals',
      );
    return called(
      offset,
      'scriptArithmetic',
      [asOperand(one), quoted(`${language} ${sign}`), added],
      isText ? { kind: 'string' } : {},
    );
  }

  #binary(sign: string, left: JuelNode, right: JuelNode, offset: number): FeelText {
    if (sign === '-' || sign === '*')
      return binaryOperators[sign](this.#number(left), this.#number(right), offset);
    if (sign === '/' || sign === '%') {
      const divisor = called(offset, 'juelDivisor', [this.#number(right)], { kind: 'number' });
      return binaryOperators[sign](this.#number(left), divisor, offset);
    }
    const operator = quoted(`${this.#setting.language} ${sign}`);
    const operands = [asValue(this.of(left)), operator, asValue(this.of(right))];
    const { isExact, language } = this.#setting;
    const mayBeCharacter = isExact && language === 'groovy' && [left, right].every(mayBeNumberOrCharacter);
    return called(
      offset,
      mayBeCharacter ? 'scriptComparison' : 'scriptOperation',
      operands,
      sign === '+' ? {} : BOOLEAN,
    );
  }

  #map({ args, offset }: NodeOf<'function'>): FeelText {
    const entries = args.flatMap((key, index) => {
      const value = args[index + 1];
      if (index % 2 === 1 || value === undefined) return [];
      if (key.kind !== 'string') throw unsupported('a computed key', key.offset);
      return [[key.value, asValue(this.of(value))] as const];
    });
    return contextOf(new Map(entries), offset);
  }

  #number(node: JuelNode): FeelText {
    const value = this.of(node);
    return value.kind === 'number'
      ? value
      : this.#called('scriptNumber', [asValue(value)], { kind: 'number' });
  }

  #called(name: string, [value]: readonly [FeelText], traits: Parameters<typeof called>[3]): FeelText {
    return called(value.offset, name, [value, quoted(this.#setting.language)], traits);
  }
}

function asOperand(text: FeelText): FeelText {
  return builtTexts.has(text) ? called(text.offset, 'scriptCollection', [text]) : asValue(text);
}

/** Whether an operation may calculate with a variable that has a fraction. As in JUEL, a step of 1 is taken for counting. */
function mayUseDouble(sign: string, left: JuelNode, right: JuelNode): boolean {
  const operands = [left, right];
  const isStep = '+-'.includes(sign) && operands.some((node) => node.kind === 'number' && node.text === '1');
  const isWhole = (node: JuelNode): boolean =>
    node.kind === 'number' || (node.kind === 'method' && /^(?:size|length|indexOf)$/.test(node.method));
  return !isStep && !operands.some(isTextOrCollection) && !operands.every(isWhole);
}

function isTextOrCollection(node: JuelNode): boolean {
  if (node.kind !== 'function') return node.kind === 'string';
  return node.name === '@+' ? node.args.some(isTextOrCollection) : /^@(?:list|map)$/.test(node.name);
}

function mayBeNumberOrCharacter(node: JuelNode): boolean {
  return node.kind === 'string' ? node.value.length === 1 : node.kind !== 'null' && node.kind !== 'boolean';
}

/** Whether the node is an interpolated string, which the parser turns into a sum whose text parts have the string's own offset. */
function isInterpolated(node: JuelNode): boolean {
  return node.kind === 'function' && node.name === '@+' && node.args[1]?.offset === node.offset;
}

export function contextOf(entries: ReadonlyMap<string, FeelText>, offset: number): FeelText {
  return written(
    offset,
    contextParts(entries, ({ pieces }) => pieces.map(({ text }) => text).join('')),
  );
}
