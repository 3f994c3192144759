/** A note names a change of the new version that does not apply to a migrated instance. It never refuses a migration. */
export const NOTE_KINDS = [
  'stepPassed',
  'timerKept',
  'timerBegun',
  'userTaskKept',
  'requestKept',
  'more',
] as const;

/** A note has only texts of the models and no data, so an operation may store it in clear. */
export interface MigrationNote {
  readonly kind: (typeof NOTE_KINDS)[number];
  readonly processId: string;
  readonly elementId: string | null;
  readonly message: string;
  /** This command applies the change after the migration. It is null if none can, or if it could repeat an effect. */
  readonly command: string | null;
}
