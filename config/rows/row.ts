/** The shape of a setting's row, and the bounds that several rows share. */
interface RowBase {
  /** The field's path in `Settings`, such as `http.port`. The type of `Settings` follows from these paths. */
  readonly field: string;
  /** Turns the parsed value into the field's value, where the two differ. */
  readonly convert?: (parsed: never) => unknown;
  /** The field's whole group, such as `http.tls`, is null while this key is unset. */
  readonly enablesGroup?: true;
  /** The default is written as an operator would write it. If it is null, the setting is unset unless configured. */
  readonly default: string | null;
  /** One sentence for the reference page. */
  readonly meaning: string;
}

export type SettingRow =
  | (RowBase & {
      readonly kind: 'integer';
      readonly min: number;
      readonly max: number;
    })
  | (RowBase & { readonly kind: 'duration'; readonly minMs: number; readonly maxMs: number })
  | (RowBase & { readonly kind: 'boolean' })
  /** `form` describes the value for the reference page. `check` says why a value is refused, or null. */
  | (RowBase & {
      readonly kind: 'text';
      readonly form: string;
      readonly check?: (text: string) => string | null;
    })
  | (RowBase & { readonly kind: 'host' })
  /** Relative paths start at the working directory. */
  | (RowBase & { readonly kind: 'path' })
  | (RowBase & { readonly kind: 'database-url' })
  | (RowBase & { readonly kind: 'schema-name' })
  /** Entries separated by commas, or a YAML list; `none` is the empty list. `entry` describes one for messages. */
  | (RowBase & { readonly kind: 'list'; readonly entry: string; readonly isEntry: (text: string) => boolean })
  /** `env:NAME` or `secret:NAME`, never the secret itself. With `isReadAtUse`, the settings keep the reference. */
  | (RowBase & { readonly kind: 'secret-reference'; readonly isReadAtUse?: true });

export const DAY_MS = 86_400_000;

/** The runtime's timers hold 2^31-1 ms (24.8 days); a longer one would fire at once. */
export const TIMER_MAX_MS = 24 * DAY_MS;

/** The longest duration is a century, which the database can still add to its clock or subtract from it. */
export const SPAN_MAX_MS = 36_500 * DAY_MS;

export type SettingRows = Readonly<Record<string, SettingRow>>;

/** Returns the `convert` of a list whose entries have a parser. An unset list becomes an empty one. */
export function parsedEntries<Entry>(
  parse: (text: string) => Entry | null,
): (texts: readonly string[] | null) => readonly Entry[] {
  return (texts) => (texts ?? []).map((text) => parse(text)).filter((entry) => entry !== null);
}
