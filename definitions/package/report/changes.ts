/** Reports how a new version of a package conflicts with running ones: one finding for each channel or process, and kind of conflict. */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { runAtOnce } from '../../../base/steps.ts';
import { conflictsOfCalls as callConflicts } from '../../checks/changes/call-conflicts.ts';
import { differences, type Conflict, type ConflictKind } from '../../checks/changes/conflict.ts';
import { versionConflicts } from '../../checks/changes/find-conflicts.ts';
import { formOfReceivers } from '../../checks/changes/key-conflicts.ts';
import { channelUsesOf, isUsedByProcess } from '../../model/channel-uses.ts';
import { MAX_ALIAS_LENGTH } from '../../model/messaging.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { markAdvice } from './mark-advice.ts';

export { callConflicts, differences, formOfReceivers, versionConflicts, type Conflict };

export interface VersionConflict extends Conflict {
  /** This names the running version, and counts its work if that is known. */
  readonly version: string;
}

interface Wording {
  readonly code: string;
  readonly subject: 'Channel' | 'Process' | 'Module';
  readonly harm: (versions: string) => string;
  /** This names the value to which the paths of the mismatches refer. */
  readonly value: string;
  readonly remedy: (name: string) => string;
}

const MAX_FINDINGS = 50;
const MAX_MISMATCHES = 5;
const MAX_VERSIONS = 5;
const ADVICE = 'SUTRA.CHANGE.SENDERS_UNKNOWN';

const giveDefault = (): string =>
  'Write `if <field> = null then <default> else <field>` where a step reads the field';
const checkSenders = (): string =>
  'Check that every sender fits the change, or keep this as it was and add another channel for the new messages';

const ofChannel = {
  code: 'SUTRA.CHANGE.CONTRACT_BROKEN',
  subject: 'Channel',
  remedy: (name: string) =>
    `Keep the channel as it was, and add ${quoteText(nextName(name))} with the new contract`,
} as const;
const ofMessage = {
  ...ofChannel,
  value: 'the message',
  remedy: () =>
    'Keep the channel as it was until those instances have ended, and add another for the new message',
} as const;
const ofProcess = {
  code: 'SUTRA.CHANGE.CALLER_BROKEN',
  subject: 'Process',
  remedy: () => 'Keep the process as it was until nothing calls it, and give the changed one a new id',
} as const;
const ofIdentity = { code: 'SUTRA.CHANGE.IDENTITY_CHANGED', subject: 'Channel', value: 'the key' } as const;
const ofSender = { code: 'SUTRA.CHANGE.SENDER_BROKEN', subject: 'Channel', value: 'the message' } as const;
const ofRequest = {
  code: 'SUTRA.CHANGE.OLD_REQUEST_KEPT',
  subject: 'Channel',
  value: 'the request',
} as const;
const ofStart = {
  ...ofSender,
  subject: 'Process',
  value: 'the input',
  harm: (versions: string) => `a start that ${versions} takes may fail as soon as this version is deployed`,
  remedy: () =>
    'Keep the process as it was until no application starts it so, and give the changed one a new id',
} as const;
const ofKeyValue = {
  ...ofStart,
  remedy: () =>
    `Check that no sender has such a value, or leave the key out for it: \`if <value> != null and string length(string(<value>)) <= ${MAX_ALIAS_LENGTH} then string(<value>) else null\``,
} as const;
const ofCalled = {
  ...ofStart,
  code: ADVICE,
  harm: (versions: string) =>
    `${versions} calls it itself, but an application that also starts it may fail as soon as this version is deployed`,
} as const;

const WORDINGS: Readonly<Record<ConflictKind, Wording>> = {
  request: {
    ...ofChannel,
    value: 'the input',
    harm: (versions) => `${versions} can still send the old input`,
  },
  answer: {
    ...ofChannel,
    value: 'the answer',
    harm: (versions) => `the new worker's answers may not fit ${versions}`,
  },
  effect: { ...ofChannel, value: 'the effect', harm: (versions) => `${versions} can still repeat a task` },
  message: {
    ...ofMessage,
    harm: (versions) => `new messages may not fit the steps that wait for them in ${versions}`,
  },
  'refused-message': {
    ...ofMessage,
    harm: (versions) => `${versions} can still wait for messages that the new schema may refuse`,
  },
  'channel-gone': {
    code: 'SUTRA.CHANGE.CHANNEL_GONE',
    subject: 'Channel',
    value: 'the channel',
    harm: (versions) => `it is gone or has another transport or direction, but ${versions} can still use it`,
    remedy: () => 'Keep it in channels.yaml, with its worker or its sender, until that work has ended',
  },
  inputs: {
    ...ofProcess,
    value: 'the input',
    harm: (versions) => `the calls of ${versions} may not fit its inputs`,
  },
  result: {
    ...ofProcess,
    value: 'the result',
    harm: (versions) => `its result may not fit the steps of ${versions}`,
  },
  'process-gone': {
    ...ofProcess,
    value: 'the process',
    harm: (versions) => `it is gone, but ${versions} can still call it`,
    remedy: () => 'Keep the process until nothing calls it',
  },
  key: {
    ...ofIdentity,
    subject: 'Process',
    harm: (versions) =>
      `the instances of ${versions} keep their old keys, so a message or a search may miss them, or the same work may start twice`,
    remedy: () =>
      'Keep the old keys until those instances have ended. A new key can be listed after the old ones, without "unique"',
  },
  module: {
    ...ofIdentity,
    subject: 'Module',
    harm: (versions) =>
      `this package does not replace ${versions} or share its keys, so the same work may start twice`,
    remedy: () => 'Keep the labels, or first undeploy the old package and let its work end',
  },
  dedup: {
    ...ofIdentity,
    harm: (versions) => `a repeat of a message that ${versions} has taken may count as new, and run twice`,
    remedy: () => 'Keep this as it was, or deploy when no sender will repeat an earlier message',
  },
  concurrency: {
    ...ofIdentity,
    harm: (versions) =>
      `the tasks of ${versions} keep their old keys, so new tasks for the same thing may run beside them`,
    remedy: () => 'Keep the key as it was until that work has ended',
  },
  timer: {
    ...ofIdentity,
    subject: 'Process',
    harm: (versions) =>
      `its start timer has a past date that another process of ${versions} had, so that work may start again`,
    remedy: () => 'Remove the timer, or give it a future date',
  },
  sender: {
    ...ofSender,
    harm: (versions) => `a sender that works with ${versions} may fail as soon as this version is deployed`,
    remedy: checkSenders,
  },
  reply: {
    ...ofSender,
    value: 'the reply',
    harm: (versions) => `a sender that reads the responses of ${versions} may not understand the new ones`,
    remedy: () => 'Keep the old reply and only add fields to it, or add another channel for the new reply',
  },
  'reply-schema': {
    ...ofSender,
    value: 'the reply',
    harm: (versions) => `a request that gets its reply from ${versions} may now fail at the reply's schema`,
    remedy: () => 'Make the reply fit its schema, or widen the schema',
  },
  needs: {
    ...ofSender,
    harm: (versions) => `a message that works with ${versions} may fail in this version`,
    remedy: giveDefault,
  },
  'key-value': ofKeyValue,
  'key-length': { ...ofKeyValue, code: ADVICE },
  address: {
    ...ofSender,
    harm: (versions) =>
      `its old address stops working when ${versions} and all earlier ones with that address have retired (seconds after their last work ends, or after this deployment if they have none)`,
    remedy: () =>
      'Keep the old address until every sender has moved, and add another channel for the new one',
  },
  start: ofStart,
  'start-gone': ofStart,
  'called-start': {
    ...ofCalled,
    remedy: () =>
      'Keep the old inputs and make each new one optional, unless no application starts the process',
  },
  'called-gone': ofCalled,
  'start-form': {
    ...ofStart,
    code: ADVICE,
    value: 'the request',
    harm: (versions) => `a request that ${versions} takes may be refused as soon as this version is deployed`,
    remedy: () => 'Change the portals that make such requests first',
  },
  'start-needs': { ...ofStart, code: ADVICE, remedy: giveDefault },
  branch: {
    ...ofSender,
    code: ADVICE,
    harm: (versions) => `a sender that works with ${versions} may fail if it takes a changed branch`,
    remedy: checkSenders,
  },
  early: {
    ...ofSender,
    code: ADVICE,
    harm: (versions) => `a prompt message that ${versions} takes may now come too early, and be refused`,
    remedy: () => "Keep the wait's `queue`, and give the start the wait's alias or the channel a `buffer`",
  },
  'slow-reply': {
    ...ofSender,
    code: ADVICE,
    harm: (versions) => `a sender that gets its reply from ${versions} may get a 202 if that step is slow`,
    remedy: () => 'Put the step after the reply, unless the reply needs it',
  },
  'called-job': {
    ...ofChannel,
    code: ADVICE,
    value: 'the input',
    harm: (versions) => `${versions} calls it itself, but the jobs of an application may now be refused`,
  },
  job: {
    ...ofSender,
    value: 'the input',
    harm: (versions) => `a job that ${versions} takes may be refused as soon as this version is deployed`,
    remedy: ofChannel.remedy,
  },
  schedule: {
    ...ofSender,
    value: 'the stored input',
    harm: () => 'its scheduled jobs may no longer run',
    remedy: () => 'Set each schedule again so that it fits, delete it, or keep the channel as it was',
  },
  repeat: {
    ...ofRequest,
    harm: (versions) => `${versions} can still repeat a request that may have had its effect`,
    remedy: () => 'Migrate the instances, and pause the service until then if no request may be repeated',
  },
  connector: {
    ...ofRequest,
    harm: (versions) => `${versions} will still send the old request to the old address`,
    remedy: () =>
      'Keep the old address and its credentials working until that work has ended. A migration changes only the requests that are not yet stored',
  },
};

/** Compares two versions without an engine. Every process is taken to have instances, and a channel that none uses to have jobs. */
export function changeFindings(before: PackageModel, after: PackageModel): readonly Finding[] {
  const uses = channelUsesOf(before);
  const conflicts = [
    ...runAtOnce(versionConflicts(before, after)),
    ...runAtOnce(callConflicts(before, before, after)),
  ];
  return conflictFindings(
    conflicts
      .filter(
        ({ processId, name, isOfSenders }) =>
          isOfSenders || processId !== null || !isUsedByProcess(uses, name),
      )
      .map((conflict) => ({ ...conflict, version: `version ${before.identity.version}` })),
  );
}

/** Groups the conflicts that make one finding. */
export function groupConflicts<Each extends Conflict>(
  conflicts: readonly Each[],
): readonly (readonly Each[])[] {
  const groups = new Map<string, Each[]>();
  for (const conflict of conflicts)
    getOrAdd(groups, `${conflict.kind} ${conflict.name}`, () => []).push(conflict);
  return [...groups.values()];
}

/** Advice comes last, so that it cannot crowd out a warning. */
export function conflictFindings(conflicts: readonly VersionConflict[]): readonly Finding[] {
  const reported = new Set(conflicts.map(({ kind, name }) => `${kind} ${name}`));
  const distinct = conflicts.filter(
    ({ coveredBy = [], name }) => !coveredBy.some((kind) => reported.has(`${kind} ${name}`)),
  );
  const marked = markAdvice(groupConflicts(distinct).flatMap(findingOf));
  const rankOf = (finding: Finding): number => Number(finding.code === ADVICE);
  const findings = marked.toSorted((one, other) => rankOf(one) - rankOf(other));
  if (findings.length <= MAX_FINDINGS) return findings;
  const message = `Only ${MAX_FINDINGS} of ${findings.length} conflicts with running versions are listed.`;
  // Each code is accepted separately, so none may be left out.
  const codes = new Set(findings.slice(MAX_FINDINGS).map(({ code }) => code));
  const rest = [...codes].flatMap((code) => findings.find((finding) => finding.code === code) ?? []);
  return [...findings.slice(0, MAX_FINDINGS), ...rest.map((finding) => ({ ...finding, message, place: {} }))];
}

function findingOf(group: readonly VersionConflict[]): readonly Finding[] {
  const [first] = group;
  if (first === undefined) return [];
  const { code, subject, harm, value, remedy } = WORDINGS[first.kind];
  const mismatches = [...new Set(group.flatMap((each) => each.mismatches))];
  const details = mismatches.map(({ kind, path, text, isClause }) => {
    if (isClause) return text;
    const field = path.length === 0 ? value : quoteText(path.join('.'));
    return kind === 'unknown' ? `${field} cannot be compared, because it ${text}` : `${field} ${text}`;
  });
  const versions = listed(
    group.map(({ version }) => version),
    MAX_VERSIONS,
    ' and ',
  );
  const cause = details.length === 0 ? '' : `: ${listed(details, MAX_MISMATCHES, '; ')}`;
  const isUnknown = mismatches.length > 0 && mismatches.every(({ kind }) => kind === 'unknown');
  const message = `${subject} ${quoteText(first.name)}: ${harm(versions)}${cause}. ${remedy(first.name)}${isUnknown ? ', unless you know that the change is safe' : ''}.`;
  return [
    {
      code: isUnknown && code !== ADVICE ? 'SUTRA.CHANGE.NOT_COMPARABLE' : code,
      severity: 'warning',
      message,
      place: first.place,
    },
  ];
}

function listed(texts: readonly string[], maxCount: number, separator: string): string {
  const distinct = [...new Set(texts)];
  const rest = distinct.length > maxCount ? [`${distinct.length - maxCount} more`] : [];
  return [...distinct.slice(0, maxCount), ...rest].join(separator);
}

/** `book` is followed by `book@2`, and `book@2.1` by `book@3`. */
function nextName(name: string): string {
  const [base = name, version = ''] = name.split('@');
  return `${base}@${Number(/\d+/.exec(version)?.[0] ?? 1) + 1}`;
}
