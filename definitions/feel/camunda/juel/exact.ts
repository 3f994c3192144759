/**
 * Translates the JUEL of a Camunda 7 file where FEEL's own operators and functions would differ from Java's.
 * The result calls feel/camunda/juel-members.ts, so it is in Camunda's FEEL.
 */
import { TYPE_TAG } from '../../../data/values/java-object.ts';
import { ALL_VARIABLES } from '../names.ts';
import { decisionAccessor } from './decision-result.ts';
import { asValue, called, type FeelKind, type FeelText, isFeelName, quoted, written } from './feel-text.ts';
import { getterName } from './methods.ts';
import { asNumber, binaryOperators } from './operators.ts';
import type { Replacements } from './paths.ts';
import type { JuelNode } from './tree.ts';

type NodeOf<Kind extends JuelNode['kind']> = Extract<JuelNode, { readonly kind: Kind }>;
type Translate = (node: JuelNode) => FeelText;

/** Lists the methods of `juelMethod` by name and number of arguments, with the kind of each result. */
const METHODS: ReadonlyMap<string, FeelKind> = new Map([
  ...['toString/0', 'trim/0', 'concat/1', 'substring/1', 'substring/2', 'toDate/0'].map(
    (key) => [key, 'string'] as const,
  ),
  ...['equals/1', 'isBlank/0', 'hasProp/1'].map((key) => [key, 'boolean'] as const),
  ...['length/0', 'indexOf/1'].map((key) => [key, 'number'] as const),
]);

/** The units of Joda's `plusDays` and its like. */
const UNITS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    Years: 'P1Y',
    Months: 'P1M',
    Weeks: 'P7D',
    Days: 'P1D',
    Hours: 'PT1H',
    Minutes: 'PT1M',
    Seconds: 'PT1S',
  }),
);

/** Translates a JUEL node with Java's exact behaviour. Returns null to leave the node to the ordinary translation. */
export function exactly(node: JuelNode, of: Translate, replacements: Replacements): FeelText | null {
  const { offset } = node;
  const accessor = decisionAccessor(node, of, replacements);
  if (accessor !== null) return accessor;
  if (node.kind === 'name') return quotedVariable(node.name, offset, replacements);
  if (node.kind === 'property')
    return isEngine(node.base) ? null : member('juelProperty', of(node.base), node.name, offset);
  if (node.kind === 'binary') return operation(node, of);
  if (node.kind === 'method')
    return isEngine(node.base) ? engineCall(node, of, replacements) : methodCall(node, of);
  if (node.kind !== 'function') return null;
  const [first, second] = node.args;
  if (node.name === 'dateTime' && first === undefined) return called(offset, 'now', []);
  const isSpin = (node.name === 'S' || node.name === 'JSON') && first !== undefined && second === undefined;
  return isSpin ? called(offset, 'juelJson', [of(first)]) : null;
}

/** Converts a value to a string as Java does. A variable's companion type variable tells whether a client sent a `Double`. */
export function exactText(node: JuelNode, value: FeelText): FeelText {
  const hasNote = node.kind === 'name' && value.kind === 'unknown' && /^\w+$/.test(node.name);
  // The type variable gets the offset of the opening brace, so that it is not mistaken for a variable that must exist.
  const note = hasNote ? written(node.offset - 1, [`\`${node.name}${TYPE_TAG}\``]) : 'null';
  return called(node.offset, 'juelText', [asValue(value), note], { kind: 'string' });
}

/** Returns the property that a getter call such as `getTotal()` reads, or null if the node is not a getter call. */
export function getterOf(node: JuelNode): string | null {
  const isCandidate = node.kind === 'method' && node.args.length === 0 && !isEngine(node.base);
  return isCandidate && !/^is(?:Empty|Blank|Null)$|^getClass$/.test(node.method)
    ? getterName(node.method)
    : null;
}

function isEngine(node: JuelNode): boolean {
  return node.kind === 'name' && node.name === 'execution';
}

/** Writes a variable's name in backticks if FEEL needs them. Returns null if it does not, or the name cannot be quoted. */
function quotedVariable(name: string, offset: number, replacements: Replacements): FeelText | null {
  if (isFeelName(name) || replacements.has(name) || !/^[^`\p{C}]+$/u.test(name) || name.includes('__proto__'))
    return null;
  return written(offset, [`\`${name}\``], { isPlain: true, path: name });
}

function member(reader: string, base: FeelText, name: string, offset: number): FeelText {
  return called(offset, reader, [base, quoted(name)], {
    path: base.path === null ? null : `${base.path}.${name}`,
  });
}

function operation({ operator, left, right, offset }: NodeOf<'binary'>, of: Translate): FeelText | null {
  if ((operator === '/' || operator === '%') && !(right.kind === 'number' && Number(right.text) !== 0)) {
    const divisor = called(right.offset, 'juelDivisor', [asNumber(of(right))], { kind: 'number' });
    return binaryOperators[operator](of(left), divisor, offset);
  }
  // JUEL can compare a string that has a fraction with `2.0`, but not with `2`. FEEL cannot tell them apart, so the literal is checked.
  const isWholeDouble = (node: JuelNode): boolean =>
    node.kind === 'number' && /[.eE]/.test(node.text) && Number.isInteger(Number(node.text));
  if (!/[<>=]/.test(operator) || isWholeDouble(left) === isWholeDouble(right)) return null;
  const side = (node: JuelNode): FeelText =>
    isWholeDouble(node) || node.kind === 'null' ? of(node) : called(node.offset, 'juelDouble', [of(node)]);
  return binaryOperators[operator](side(left), side(right), offset);
}

function engineCall(
  { method, args, offset }: NodeOf<'method'>,
  of: Translate,
  replacements: Replacements,
): FeelText | null {
  const [name, second] = args;
  if (name === undefined || second !== undefined || !/^(?:get|has)Variable$/.test(method)) return null;
  if (name.kind !== 'string') {
    const all = replacements.get(ALL_VARIABLES);
    if (all === undefined) return null;
    // The context of all variables gets the offset of the dot, so that it is not mistaken for a variable of the model.
    const [variables, key] = [written(offset - 1, [all]), exactText(name, of(name))];
    return method === 'getVariable'
      ? called(offset, 'juelProperty', [variables, key])
      : called(offset, 'juelMethod', [variables, '"hasProp"', written(offset, ['[', key, ']'])], {
          kind: 'boolean',
        });
  }
  if (method === 'getVariable') return quotedVariable(name.value, name.offset, replacements);
  const variable = of({ kind: 'name', name: name.value, offset: name.offset });
  const facts = { kind: 'boolean', isTotal: true } as const;
  // The expression that stands for a loop's counter is null outside of a loop.
  return variable.isPlain
    ? called(offset, 'juelHasVariable', [variable], facts)
    : called(offset, 'is defined', [variable], facts);
}

function methodCall(node: NodeOf<'method'>, of: Translate): FeelText | null {
  const { base, method, args, offset } = node;
  const key = `${method}/${args.length}`;
  const [first] = args;
  const kind = METHODS.get(key);
  if (kind !== undefined) {
    const listed = args.flatMap((arg, index) => [index === 0 ? '' : ', ', asValue(of(arg))]);
    return called(
      offset,
      'juelMethod',
      [asValue(of(base)), quoted(method), written(offset, ['[', ...listed, ']'])],
      { kind },
    );
  }
  if (key === 'prop/1' && first?.kind === 'string') return member('juelProp', of(base), first.value, offset);
  if (key === 'value/0' && base.kind !== 'name') return of(base);
  if (key === 'isNull/0') return binaryOperators['=='](of(base), of({ kind: 'null', offset }), offset);
  const [, direction, unit = ''] = /^(plus|minus)(\w+)\/1$/.exec(key) ?? [];
  const duration = UNITS.get(unit);
  if (duration !== undefined && first !== undefined && isTime(base)) {
    const sign = direction === 'plus' ? '+' : '-';
    return written(offset, [
      '(',
      of(base),
      ` ${sign} duration("${duration}") * (`,
      asNumber(of(first)),
      '))',
    ]);
  }
  const getter = isTime(base) ? null : getterOf(node);
  return getter === null ? null : member('juelProperty', of(base), getter, offset);
}

function isTime(node: JuelNode): boolean {
  return node.kind === 'method'
    ? isTime(node.base)
    : node.kind === 'function' && /^(?:dateTime|now)$/.test(node.name);
}
