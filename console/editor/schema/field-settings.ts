/** The keywords that an author types for a field, such as its label and its limits. */
import type { Node } from 'jsonc-parser';
import { itemsOf, memberOf, nodeAt, setMember, sourceOf, type JsonPath } from './json-text.ts';

interface Setting {
  readonly label: string;
  /** @throws Error with advice if the keyword cannot have this value */
  readonly toJson: (typed: string, old: Node | undefined) => string;
}

export const SETTINGS = {
  title: { label: 'Label', toJson: asString },
  description: { label: 'Description', toJson: asString },
  enum: { label: 'Choices, one on each line', toJson: asChoices },
  minimum: { label: 'Minimum', toJson: asNumber },
  maximum: { label: 'Maximum', toJson: asNumber },
  minLength: { label: 'Minimum length', toJson: asCount },
  maxLength: { label: 'Maximum length', toJson: asCount },
  pattern: { label: 'Pattern', toJson: asPattern },
  minItems: { label: 'Fewest items', toJson: asCount },
  maxItems: { label: 'Most items', toJson: asCount },
} satisfies Record<string, Setting>;

export type SettingName = keyof typeof SETTINGS;

export function isSetting(keyword: string): keyword is SettingName {
  return Object.hasOwn(SETTINGS, keyword);
}

/** Returns a keyword's value as an author types it: a string without quotes, and choices as lines. */
export function settingOf(text: string, schema: Node | undefined, keyword: string): string {
  const node = memberOf(schema, keyword);
  if (node === undefined) return '';
  if (keyword === 'enum')
    return itemsOf(node)
      .flatMap(({ type, value }) => (type === 'null' ? [] : String(value)))
      .join('\n');
  return node.type === 'string' ? String(node.value) : sourceOf(text, node);
}

/** An empty value removes the keyword. @throws Error */
export function setSetting(text: string, path: JsonPath, keyword: SettingName, typed: string): string {
  const { toJson }: Setting = SETTINGS[keyword];
  const isRemoved = typed.trim() === '' && keyword !== 'enum';
  return setMember(
    text,
    path,
    keyword,
    isRemoved ? undefined : toJson(typed, nodeAt(text, [...path, keyword])),
  );
}

/** Tells whether a lower limit is above its upper one, so that no value can pass. */
export function hasCrossedLimits(schema: Node | undefined): boolean {
  const isAbove = (lower: SettingName, upper: SettingName): boolean =>
    Number(memberOf(schema, lower)?.value) > Number(memberOf(schema, upper)?.value);
  return (
    isAbove('minimum', 'maximum') || isAbove('minLength', 'maxLength') || isAbove('minItems', 'maxItems')
  );
}

function asString(typed: string): string {
  return JSON.stringify(typed);
}

/** The digits are written as they were typed, because a double would round them. */
function asNumber(typed: string): string {
  if (/^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:e[+-]?\d+)?$/i.test(typed.trim())) return typed.trim();
  throw new Error('Write a number such as 1500 or 0.25, without separators.');
}

function asCount(typed: string): string {
  if (/^(?:0|[1-9]\d*)$/.test(typed.trim())) return typed.trim();
  throw new Error('Write a whole number, such as 20.');
}

function asPattern(typed: string): string {
  // This throws a message that names the mistake.
  RegExp(typed, 'u');
  return asString(typed);
}

function asChoices(typed: string, old: Node | undefined): string {
  const lines = new Set(typed.split('\n').map((line) => line.trim()));
  lines.delete('');
  if (lines.size === 0) throw new Error('Write at least one choice.');
  const allowsNull = itemsOf(old).some(({ type }) => type === 'null');
  return `[${[...lines].map(asString).join(', ')}${allowsNull ? ', null' : ''}]`;
}
