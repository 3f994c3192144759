/**
 * Translates the Java methods that FEEL has equivalents for, and suggests replacements for the rest.
 *
 * - A method is recognised by its name and argument count, whatever it is called on. A bean cannot be told from a variable, so a
 *   bean with such a method is read as a variable.
 * - The other engine's objects `execution` and `task` stay variables with properties. The caller decides whether they exist, and
 *   what replaces them (`Replacements` in paths.ts).
 */
import { shown } from '../../../data/xml/shown.ts';
import { asValue, called, type FeelText, levels, withOperands, written } from './feel-text.ts';
import { JuelError } from './juel-error.ts';
import { asCollection, emptiness, equal } from './operators.ts';
import { element, property, type Replacements, variable } from './paths.ts';

export interface JuelCall {
  readonly base: FeelText;
  readonly method: string;
  readonly args: readonly FeelText[];
  /** The offset of the method's name in the JUEL source. */
  readonly offset: number;
  readonly replacements: Replacements;
}

/** Translates one method call. Only as many of `args` are meaningful as the method's key in the table says. */
type Method = (call: JuelCall, args: readonly [FeelText, FeelText]) => FeelText;

const string = { kind: 'string' } as const;
const number = { kind: 'number' } as const;
const boolean = { kind: 'boolean' } as const;

/** The translations of methods, keyed by `name/argument count`. */
const methods: Readonly<Record<string, Method | undefined>> = {
  'size/0': ({ base, offset }) =>
    withOperands(offset, [asCollection(base)], ([of = base]) => {
      const counted = ['if ', of, ' instance of context then get entries(', of, ') else ', of];
      return called(offset, 'count', [written(offset, counted)], number);
    }),
  'isEmpty/0': ({ base, offset }) => emptiness(base, offset),
  'length/0': ({ base, offset }) => called(offset, 'string length', [base], number),
  'toString/0': ({ base, offset }) => called(offset, 'string', [asValue(base)], string),
  'toLowerCase/0': ({ base, offset }) => called(offset, 'lower case', [base], string),
  'toUpperCase/0': ({ base, offset }) => called(offset, 'upper case', [base], string),
  'equals/1': ({ base, offset }, [other]) => equal('=', base, other, offset),
  'equalsIgnoreCase/1': ({ base, offset }, [other]) =>
    equal(
      '=',
      called(offset, 'lower case', [base], string),
      called(offset, 'lower case', [other], string),
      offset,
    ),
  'startsWith/1': ({ base, offset }, [other]) => called(offset, 'starts with', [base, other], boolean),
  'endsWith/1': ({ base, offset }, [other]) => called(offset, 'ends with', [base, other], boolean),
  'contains/1': contains,
  'containsKey/1': ({ base, offset }, [key]) =>
    called(
      offset,
      'list contains',
      [written(offset, ['get entries(', asCollection(base), ').key']), key],
      boolean,
    ),
  'get/1': ({ base, offset, replacements }, [index]) => element(base, index, offset, replacements),
  'substring/1': (call, [begin]) => substring(call, begin, null),
  'substring/2': (call, [begin, end]) => substring(call, begin, end),
  // A Spin JSON value is a plain FEEL value here, so Spin's accessors have nothing to unwrap.
  'prop/1': ({ base, offset, replacements }, [name]) => element(base, name, offset, replacements),
  'elements/0': ({ base }) => base,
  'stringValue/0': ({ base }) => base,
  'numberValue/0': ({ base }) => base,
  'boolValue/0': ({ base }) => base,
};

/** Translates a method call into FEEL. @throws JuelError if FEEL has no equivalent */
export function methodCall(call: JuelCall): FeelText {
  const { base, method, args } = call;
  if (base.path === 'execution' || base.path === 'task') return engineCall(call, base.path);
  const key = `${method}/${args.length}`;
  const translate = Object.hasOwn(methods, key) ? methods[key] : undefined;
  const [first = base, second = base] = args;
  if (translate !== undefined) return translate(call, [first, second]);
  throw refusedMethod(call);
}

/** Translates `contains`. Its base may be a string or a list, which is often known only at run time. */
function contains({ base, offset }: JuelCall, [sought]: readonly [FeelText, FeelText]): FeelText {
  if (base.kind === 'string') return called(offset, 'contains', [base, sought], boolean);
  return withOperands(offset, [asCollection(base), asValue(sought)], ([of = base, part = sought]) => {
    const choice = ['if ', of, ' instance of string then ', called(offset, 'contains', [of, part])];
    const parts = [...choice, ' else ', called(offset, 'list contains', [of, part])];
    return written(offset, parts, { ...boolean, level: levels.conditional });
  });
}

/** Translates `substring` only for literal bounds that select at least one character, as FEEL cannot take an empty substring. */
function substring({ base, offset }: JuelCall, begin: FeelText, end: FeelText | null): FeelText {
  const [from, to] = [wholeNumber(begin), end === null ? Infinity : wholeNumber(end)];
  if (from === null || to === null || to <= from) {
    const message =
      'substring is translated with whole numbers, the second the larger one; write FEEL: substring(text, start, length)';
    throw new JuelError('call', message, offset);
  }
  const start = written(begin.offset, [String(from + 1)]);
  const length = end === null ? [] : [written(end.offset, [String(to - from)])];
  return called(offset, 'substring', [base, start, ...length], string);
}

function wholeNumber({ kind, literal }: FeelText): number | null {
  return kind === 'number' && literal !== null && /^\d{1,9}$/.test(literal) ? Number(literal) : null;
}

/** Translates a method call on the other engine's `execution` or `task` object. */
function engineCall({ base, method, args, offset, replacements }: JuelCall, object: string): FeelText {
  const [first] = args;
  if (method === 'getVariable' && args.length === 1 && first !== undefined) {
    if (first.kind === 'string' && first.literal !== null)
      return variable(first.literal, first.offset, replacements);
    const message = 'which variable this is must be known beforehand; write its name in quotes';
    throw new JuelError('call', message, first.offset);
  }
  const getter = getterName(method);
  if (getter !== null && args.length === 0) return property(base, getter, offset, replacements);
  if (/^(?:set|remove)/.test(method)) {
    const message = `an expression sets no variable, and ${object}.${method}() does; set it in an output mapping`;
    throw new JuelError('assignment', message, offset);
  }
  const remedy = method === 'hasVariable' ? 'compare the variable with null' : "write the variable's name";
  const message = `there is no ${shown(`${object}.${method}`)} here; ${remedy}, or let a worker compute it`;
  throw new JuelError('call', message, offset);
}

/** `getTotal` and `isPaid` read the properties `total` and `paid`. */
export function getterName(method: string): string | null {
  const name = /^(?:get|is)(\p{Lu}[\p{L}\p{N}_]*)$/u.exec(method)?.[1];
  return name === undefined ? null : name.slice(0, 1).toLowerCase() + name.slice(1);
}

function refusedMethod({ base, method, args, offset }: JuelCall): JuelError {
  const { path } = base;
  const isBean = path !== null && !path.includes('.');
  const getter = args.length === 0 ? getterName(method) : null;
  const remedy = 'let a worker compute it in a task before, or write it in FEEL';
  if (getter !== null && path !== null && !/^(?:execution|task)\./.test(path)) {
    const message = `there are no Java objects here, so nothing has the method ${shown(method)}; write ${shown(`${path}.${getter}`)} for the property of a variable, or ${remedy}`;
    return new JuelError(isBean ? 'bean' : 'call', message, offset);
  }
  const message = isBean
    ? `there are no beans here: ${shown(`${path}.${method}`)} cannot be called; ${remedy}`
    : `FEEL has no method ${shown(method)}; ${remedy}`;
  return new JuelError(isBean ? 'bean' : 'call', message, offset);
}
