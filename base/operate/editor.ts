/** These are the answers of the editor's routes. They are private to `sutra dev` and its console. */

/** A form and a message are both described by a JSON Schema. */
export type FileKind = 'process' | 'flow' | 'table' | 'form' | 'message';

export interface EditedPackage {
  readonly name: string;
  readonly files: readonly { readonly path: string; readonly kind: FileKind }[];
  /** This changes whenever a file of the package does. */
  readonly revision: string;
  /** This says why the folder cannot be read. */
  readonly problem: string | null;
  /** This is null until `sutra dev` has handled the files that are on disk. */
  readonly outcome: SaveOutcome | null;
}

export interface SaveOutcome {
  /** The id is null if the package was refused. */
  readonly deploymentId: string | null;
  readonly errors: readonly string[];
}

export interface QAttribute {
  readonly name: string;
  readonly kind: string;
  readonly isRequired: boolean;
  readonly owners: readonly string[] | null;
  readonly choices: readonly string[] | null;
}

/** A row of the table of `q:` elements. */
export interface QElement {
  readonly name: string;
  readonly owners: readonly string[] | null;
  readonly parents: readonly string[];
  readonly repeatableOn: readonly string[] | 'all';
  readonly attributes: readonly QAttribute[];
}

export interface Vocabulary {
  readonly descriptor: object;
  readonly elements: readonly QElement[];
}

export interface EditableFile {
  readonly kind: 'editable';
  /** The bytes to which an edit is applied, in the file's encoding, as base64. */
  readonly source: string;
}

export interface EditableSchema extends EditableFile {
  readonly json: string;
}

export interface EditableTable extends EditableFile {
  readonly xml: string;
}

export interface EditableModel extends EditableFile {
  readonly xml: string;
  /** The ids of the steps and arrows that the file's diagram lacks. */
  readonly undrawn: readonly string[];
}

export interface ShownModel {
  readonly kind: 'shown';
  /** This says where the model is edited instead. */
  readonly reason: string;
  readonly xml: string | null;
  readonly picture: {
    readonly xml: string;
    readonly shapes: readonly { id: string; elementIds: readonly string[]; detail: string | null }[];
  } | null;
}

/** The version is a hash of the file, or null if the file does not exist. */
export type OpenedFile<Editable = EditableFile> = (Editable | ShownModel) & {
  readonly version: string | null;
};

/** The author's changes are the difference between `before` and `after`, both as the page writes them. */
export interface Edit {
  readonly source: string;
  readonly before: string;
  readonly after: string;
}

export interface ModelFinding {
  readonly code: string;
  readonly severity: 'error' | 'warning';
  readonly message: string;
  readonly file: string | null;
  readonly line: number | null;
  /** The id is null for a finding in another file. */
  readonly elementId: string | null;
  /** This locates the finding in its element, such as `param-1-expression` or `timeDuration`. */
  readonly fieldId: string | null;
  /** Only a finding in an open DMN file has this. It is null outside the file's decisions. */
  readonly cell?: TableCell | null;
}

/** These are indexes from 0, because the parts of a table need not have ids. */
export interface TableCell {
  readonly decision: number;
  /** This is null in the head of the table. */
  readonly rule: number | null;
  /** The inputs come first, and then the outputs. This is null for a whole rule or decision. */
  readonly column: number | null;
}

export interface TriedValues {
  /** The index of the decision in its file. */
  readonly decision: number;
  readonly values: readonly (readonly [input: string, text: string])[];
}

export interface TableTrial {
  readonly inputs: readonly {
    readonly name: string;
    readonly type: string;
    readonly fields: readonly string[];
  }[];
  /** The numbers of the rules that match, from 1. This is null if no table was evaluated. */
  readonly rules: readonly number[] | null;
  /** The result as JSON, or null if there is a problem. */
  readonly result: string | null;
  readonly problem: string | null;
}

export interface KnownPath {
  readonly path: string;
  readonly type: string;
}

/** An expression sees the variables `before` or `after` its step, or those of the `called` process. */
export type Moment = 'before' | 'after' | 'called';

export interface OfferedChannel {
  readonly name: string;
  readonly transport: string;
  readonly direction: 'inbound' | 'outbound' | 'both';
  /** The folder under `schemas/` that checks what arrives on the channel. */
  readonly schema: string | null;
  /** A message for the channel, as JSON. */
  readonly sample: string;
}

export interface OfferedDecision {
  readonly id: string;
  readonly path: string;
  readonly inputs: readonly string[];
}

export interface ModelCheck {
  readonly findings: readonly ModelFinding[];
  readonly channels: readonly OfferedChannel[];
  readonly decisions: readonly OfferedDecision[];
  readonly forms: readonly string[];
  readonly processes: readonly { readonly id: string; readonly isInFile: boolean }[];
  /** The variables at the selected element. */
  readonly variables: Readonly<Record<Moment, readonly KnownPath[]>>;
}

export interface FormPreview {
  /** This says why the JSON Schema is no valid form. */
  readonly problem: string | null;
  /** The form as form-js renders it. */
  readonly schema: Readonly<Record<string, unknown>>;
  readonly yesOrNoFields: readonly string[];
  /** The paths of the properties that no field can show, such as `properties/tags`. */
  readonly leftOut: readonly string[];
}

export type NewChannel =
  | { readonly name: string; readonly kind: 'pull' | 'http-in' }
  | { readonly name: string; readonly kind: 'http-out'; readonly url: string };
