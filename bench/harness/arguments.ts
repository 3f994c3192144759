/** Reads a benchmark's command line. One table of options gives the parser, the checks and the help. */
import { parseArgs } from 'node:util';

interface Option<Value> {
  readonly type: 'string' | 'boolean';
  readonly help: string;
  /** `given` has one entry for each time that the option appears. */
  readonly read: (given: readonly string[], name: string) => Value;
}

type Values<Table> = {
  readonly [Name in keyof Table]: Table[Name] extends Option<infer Value> ? Value : never;
};

type Parser<Value> = (text: string, name: string) => Value;

export function flag(help: string): Option<boolean> {
  return { type: 'boolean', help, read: (given) => given.length > 0 };
}

export function option<Value>(parse: Parser<Value>, fallback: string, help: string): Option<Value> {
  return {
    type: 'string',
    help: `${help} (${fallback})`,
    read: (given, name) => parse(given.at(-1) ?? fallback, name),
  };
}

export function repeated<Value>(parse: Parser<Value>, help: string): Option<readonly Value[]> {
  return { type: 'string', help, read: (given, name) => given.map((text) => parse(text, name)) };
}

export function optional<Value>(parse: Parser<Value>, help: string): Option<Value | undefined> {
  return { type: 'string', help, read: (given, name) => given.map((text) => parse(text, name)).at(-1) };
}

export function wholeNumber(text: string, name: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${name} must be a whole number above 0, not "${text}"`);
  return Number(text);
}

export function positiveNumber(text: string, name: string): number {
  const value = Number(text);
  if (!Number.isFinite(value) || value <= 0)
    throw new Error(`${name} must be a number above 0, not "${text}"`);
  return value;
}

export function oneOf<Word extends string>(words: readonly Word[]): Parser<Word> {
  return (text, name) => {
    const found = words.find((word) => word === text);
    if (found === undefined) throw new Error(`${name} must be one of ${words.join(', ')}, not "${text}"`);
    return found;
  };
}

export function listOf<Value>(parse: Parser<Value>): Parser<readonly Value[]> {
  return (text, name) => [...new Set(text.split(','))].map((item) => parse(item, name));
}

const COMMON = {
  rounds: option(wholeNumber, '3', 'rounds; each figure is their median'),
  json: optional(String, 'the file for the results (a new one in bench/results/)'),
  help: flag('print this text'),
};

type Arguments<Table> = Values<Table & typeof COMMON> & { readonly operands: readonly string[] };

/** Ends the process after `--help` or a bad argument. */
export function readArguments<Table extends Record<string, Option<unknown>>>(
  usage: string,
  table: Table,
  maxOperands = 0,
): Arguments<Table> {
  const rows = Object.entries<Option<unknown>>({ ...table, ...COMMON });
  try {
    const { values, positionals: operands } = parseArgs({
      allowPositionals: true,
      options: Object.fromEntries(rows.map(([name, { type }]) => [name, { type, multiple: true } as const])),
    });
    if ('help' in values) {
      console.log([usage, '', ...rows.map(([name, { help }]) => `  --${name.padEnd(18)}${help}`)].join('\n'));
      process.exit(0);
    }
    if (operands.length > maxOperands)
      throw new Error(`unexpected argument "${String(operands[maxOperands])}"`);
    const entries = rows.map(([name, { read }]) => [
      name,
      read(values[name]?.map(String) ?? [], `--${name}`),
    ]);
    return { ...Object.fromEntries(entries), operands } as Arguments<Table>;
  } catch (error) {
    // Node's advice on operands that begin with a dash would mislead.
    const reason = (error as Error).message.replace(/\. To specify a positional.*/s, '');
    console.error(`${reason}; see --help`);
    return process.exit(2);
  }
}
