/** The preview of a dry run: what a turn would have done. It has locations and kinds, but no bodies or values. */
import { isDeepStrictEqual } from 'node:util';
import type { Context, Value } from '../../definitions/data/values/value.ts';
import { publicKeyOf } from '../core/keys/public-key.ts';
import type { MigrationNote } from '../core/migration/notes/note.ts';
import { shownName } from '../core/secrets/event-names.ts';
import type { StoredMarks } from '../core/secrets/instance-marks.ts';
import { namesIn } from '../core/secrets/mark.ts';
import type { Effect, WarningEffect } from '../core/state/effect.ts';
import type { Snapshot, Wait } from '../core/state/snapshot.ts';

/** A dry turn as it was applied under the lock of its instance. */
export interface DryTurn {
  readonly before: Snapshot;
  readonly after: Snapshot;
  readonly effects: readonly Effect[];
  readonly nowMs: number;
  /** These joins would wait for a token that cannot come. */
  readonly deadJoins: readonly string[];
}

export interface TurnPreview {
  readonly instanceId: string;
  readonly status: Snapshot['status'];
  readonly failure: { readonly code: string; readonly message: string; readonly elementId: string } | null;
  readonly tokens: readonly { readonly id: number; readonly elementId: string; readonly state: string }[];
  readonly waits: readonly WaitPreview[];
  /** The turn would open these of the `waits`. */
  readonly newWaits: readonly WaitPreview[];
  /** The turn would end these waits. A call's task or delivery would be withdrawn with its wait. */
  readonly endedWaits: readonly WaitPreview[];
  readonly sends: readonly { readonly elementId: string; readonly channel: string }[];
  readonly signals: readonly { readonly elementId: string; readonly name: string }[];
  /** Data stores with records that would be written. */
  readonly stores: readonly string[];
  readonly deadJoins: readonly string[];
  readonly warnings?: readonly string[];
  readonly notes?: readonly MigrationNote[];
  /** Everything else that would change. */
  readonly changes: readonly Change[];
}

/** The details of a cancellation's history entry that list undo steps, each with its warning. */
const CANCELLATION_WARNINGS = {
  undoStepsLeft: 'leaves these undo steps, which will not run',
  undoStepsInDoubt:
    'may leave these undo steps; when the instance has ended, look in its history and at their targets before you run them by hand',
};

export function cancellationWarnings(
  event: string,
  detail: Readonly<Record<string, unknown>>,
): readonly string[] {
  const subject = event === 'undoLeft' ? 'ending the activity' : 'the cancellation';
  return Object.entries(CANCELLATION_WARNINGS).flatMap(([name, text]) =>
    name in detail ? `${subject} ${text}: ${String(detail[name])}` : [],
  );
}

/** Returns the field `warnings` of an answer, or no field if the command gave none. */
export function warningsIn(effects: readonly Effect[]): Pick<TurnPreview, 'warnings'> {
  const warnings = effects.flatMap((effect) => {
    if (isCommandWarning(effect)) return String(effect.detail['message']);
    if (effect.kind !== 'history') return [];
    if (effect.event === 'migrationWarning') return String(effect.detail['message']);
    if (effect.event === 'cancelled' || effect.event === 'cancelling' || effect.event === 'undoLeft')
      return cancellationWarnings(effect.event, effect.detail);
    if (effect.event === 'messageDropped')
      return `the queued messages on channel ${String(effect.detail['channel'])} (${String(effect.detail['count'])}) can no longer be taken, and become dead letters`;
    if (effect.event !== 'undoUnchanged') return [];
    const { name, tokenId } = effect.detail;
    const remedy =
      tokenId === undefined
        ? 'if it fails on that value, set the variable again'
        : `to change it there, set the variable with the tokenId ${String(tokenId)} (--token ${String(tokenId)})`;
    return `the undo step ${effect.elementId ?? ''} still sees ${String(name)} as it was when its step finished; ${remedy}`;
  });
  warnings.push(...abandonmentWarnings(effects));
  return warnings.length === 0 ? {} : { warnings };
}

/** A wide loop may abandon thousands of calls. The history names them all. */
const MAX_NAMED_CALLS = 20;

function abandonmentWarnings(effects: readonly Effect[]): readonly string[] {
  const calls = effects.flatMap((effect) =>
    effect.kind === 'history' && effect.event === 'callAbandoned'
      ? `${effect.elementId ?? ''} with the key ${publicKeyOf(String(effect.detail['idempotencyKey']))}`
      : [],
  );
  if (calls.length === 0) return [];
  const restCount = calls.length - MAX_NAMED_CALLS;
  const rest = restCount > 0 ? `, and ${String(restCount)} more, which the history names` : '';
  const named = calls.slice(0, MAX_NAMED_CALLS).join(', ');
  return [
    `these abandoned calls may have had their effect, so look them up at their targets: ${named}${rest}`,
  ];
}

/** Returns the field `notes` of a migration's answer, or no field if it gave none. */
export function notesIn(effects: readonly Effect[]): Pick<TurnPreview, 'notes'> {
  const notes = effects.filter(isNote).map(({ note }) => note);
  return notes.length === 0 ? {} : { notes };
}

function isNote(effect: Effect): effect is WarningEffect & { readonly note: MigrationNote } {
  return 'note' in effect;
}

function isCommandWarning(effect: Effect): effect is WarningEffect & { readonly event: 'commandWarning' } {
  return effect.kind === 'warning' && effect.event === 'commandWarning';
}

interface Change {
  readonly kind: string;
  readonly elementId: string | null;
  /** This is the name of the variable, alias or field, or the time at which the timer would be due. */
  readonly name: string | null;
}

/** These effects have their own field in the preview, or only record a change. Every other kind is listed in `changes`. */
const SHOWN_EFFECTS: ReadonlySet<Effect['kind']> = new Set([
  'send',
  'signalThrown',
  'recordWritten',
  'callWithdrawn',
  'timerCleared',
  'messageDue',
  'queueDropped',
  'runEnded',
  'statusChanged',
  'history',
] as const);
const SHOWN_FIELDS: ReadonlySet<string> = new Set<keyof Snapshot>([
  'status',
  'failure',
  'pause',
  'mailbox',
  'tokens',
  'waits',
  'scopes',
  'parts',
  'partsBytes',
  'nextSequence',
  'overwrites',
  'trace',
  'ends',
  'marks',
  'quotedValues',
  'formerNames',
]);

export interface WaitPreview {
  readonly kind: Wait['kind'];
  readonly elementId: string;
  readonly tokenId: number | null;
}

/** @param given the variables that the command sets */
export function previewOf({ before, after, effects, deadJoins }: DryTurn, given: Context = {}): TurnPreview {
  const { instanceId, status, failure } = after;
  const [waitsBefore, waitsAfter] = [waitsOf(before), waitsOf(after)];
  const stillThere = new Set(waitsAfter.map(({ id }) => id));
  const there = new Set(waitsBefore.map(({ id }) => id));
  return {
    instanceId,
    status,
    failure: failure && { code: failure.code, message: failure.message, elementId: failure.elementId },
    tokens: [...after.tokens, ...(after.parts ?? []).flatMap(({ tokens }) => tokens)].map(
      ({ id, elementId, state }) => ({ id, elementId, state }),
    ),
    waits: waitsAfter.map(waitPreview),
    newWaits: waitsAfter.filter(({ id }) => !there.has(id)).map(waitPreview),
    endedWaits: waitsBefore.filter(({ id }) => !stillThere.has(id)).map(waitPreview),
    sends: effects.flatMap((effect) =>
      effect.kind === 'send' ? [{ elementId: effect.elementId, channel: effect.channel }] : [],
    ),
    signals: effects.flatMap((effect) =>
      effect.kind === 'signalThrown'
        ? [{ elementId: effect.elementId, name: shownName(effect.name, effect) }]
        : [],
    ),
    stores: [
      ...new Set(effects.flatMap((effect) => (effect.kind === 'recordWritten' ? [effect.store] : []))),
    ],
    deadJoins,
    ...warningsIn(effects),
    ...notesIn(effects),
    changes: [
      ...stateChanges(before, after, given),
      ...effects
        .filter((effect) => !SHOWN_EFFECTS.has(effect.kind) && !isCommandWarning(effect) && !isNote(effect))
        .map(effectChange),
    ],
  };
}

function effectChange(effect: Effect): Change {
  const name =
    'dueAtMs' in effect ? new Date(effect.dueAtMs).toISOString() : 'name' in effect ? effect.name : null;
  if (effect.kind === 'callIncident') return { kind: effect.kind, elementId: effect.call.elementId, name };
  return { kind: effect.kind, elementId: 'elementId' in effect ? effect.elementId : null, name };
}

/** Lists the changes to the instance itself, to the variables of each remaining scope, and to each remaining wait. */
function stateChanges(before: Snapshot, after: Snapshot, given: Context): readonly Change[] {
  const scopes = new Map(scopesOf(before).map((scope) => [scope.id, scope]));
  const waits = new Map(waitsOf(before).map((wait) => [wait.id, wait]));
  const isChanged = changeTest(after.marks, given);
  return [
    ...differences('instanceChanged', null, before, after).filter(
      ({ name }) => !SHOWN_FIELDS.has(name ?? ''),
    ),
    ...scopesOf(after).flatMap(({ id, elementId, variables }) =>
      differences('variableChanged', elementId, scopes.get(id)?.variables ?? {}, variables, isChanged),
    ),
    ...waitsOf(after).flatMap((wait) =>
      differences('waitChanged', wait.elementId, waits.get(wait.id) ?? wait, wait),
    ),
  ];
}

type ChangeTest = (name: string, before: unknown, after: unknown) => boolean;

const differs: ChangeTest = (_name, before, after) => !isDeepStrictEqual(before, after);

/** Hidden values are not compared, or a dry run would confirm a guess. Such a variable is listed if it is new, or the command sets it. */
function changeTest(marks: StoredMarks | undefined, given: Context): ChangeTest {
  if (marks === undefined) return differs;
  const names = new Set(marks.names);
  const marked = new Set([...names, ...marks.variables.map(([, name]) => name)]);
  const unlisted = new Set(marks.variables.flatMap(([, name, , isUnlisted]) => (isUnlisted ? name : [])));
  return (name, before, after) => {
    if (marks.isAll || unlisted.has(name)) return Object.hasOwn(given, name);
    if (before === undefined || after === undefined) return before !== after;
    const isHidden = marked.has(name) || namesIn(before as Value, names).length > 0;
    return isHidden ? Object.hasOwn(given, name) : differs(name, before, after);
  };
}

function differences(
  kind: string,
  elementId: string | null,
  before: object,
  after: object,
  isChanged = differs,
): readonly Change[] {
  return Object.keys({ ...before, ...after })
    .filter((name) => isChanged(name, Reflect.get(before, name), Reflect.get(after, name)))
    .map((name) => ({ kind, elementId, name }));
}

function scopesOf({ scopes, parts = [] }: Snapshot): Snapshot['scopes'] {
  return [...scopes, ...parts.flatMap((part) => part.scopes)];
}

function waitsOf({ waits, parts = [] }: Snapshot): readonly Wait[] {
  return [...waits, ...parts.flatMap((part) => part.waits)];
}

function waitPreview({ kind, elementId, tokenId }: Wait): WaitPreview {
  return { kind, elementId, tokenId };
}
