/** Lists the migrations in the order in which they run. Never edit a released one; add another. */
import type { FollowUp } from './format/follow-ups.ts';
import * as initial from './migrations/0001-initial.ts';
import * as partsRecordsCalls from './migrations/0002-parts-records-calls.ts';
import * as signalsAndStarts from './migrations/0003-signals-and-starts.ts';
import * as largeValues from './migrations/0004-large-values.ts';
import * as lostLocks from './migrations/0005-lost-locks.ts';
import * as deadLetters from './migrations/0006-dead-letters.ts';
import * as summarizedRanges from './migrations/0007-summarized-ranges.ts';
import * as progress from './migrations/0008-progress.ts';
import * as historyAsText from './migrations/0009-history-as-text.ts';
import * as fetchByBytes from './migrations/0010-fetch-by-bytes.ts';
import * as messageBuffer from './migrations/0011-message-buffer.ts';
import * as identity from './migrations/0012-identity.ts';
import * as encryption from './migrations/0013-encryption.ts';
import * as releasesAndWorkers from './migrations/0014-releases-and-workers.ts';
import * as contracts from './migrations/0015-contracts.ts';
import * as instanceSearch from './migrations/0016-instance-search.ts';
import * as services from './migrations/0017-services.ts';
import * as userTasks from './migrations/0018-user-tasks.ts';
import * as pollers from './migrations/0019-pollers.ts';
import * as runs from './migrations/0020-runs.ts';
import * as streams from './migrations/0021-streams.ts';
import * as brokerSessionsAndSignalTraces from './migrations/0022-broker-sessions-and-signal-traces.ts';
import * as oldRelease from './migrations/0023-old-release.ts';
import * as oldReads from './migrations/0024-old-reads.ts';
import * as format from './migrations/0025-format.ts';
import * as oldReleases from './migrations/0026-old-releases.ts';
import * as send from './migrations/0027-send.ts';
import * as searchable from './migrations/0028-searchable.ts';
import * as taskValues from './migrations/0029-task-values.ts';
import * as taskKeys from './migrations/0030-task-keys.ts';
import * as operations from './migrations/0031-operations.ts';
import * as ceilingUse from './migrations/0032-ceiling-use.ts';
import * as schedules from './migrations/0033-schedules.ts';
import * as calledInstances from './migrations/0034-called-instances.ts';
import * as auditChain from './migrations/0035-audit-chain.ts';
import * as tenantRate from './migrations/0036-tenant-rate.ts';
import * as erasure from './migrations/0037-erasure.ts';
import * as instanceOutcomes from './migrations/0038-instance-outcomes.ts';
import * as dataStores from './migrations/0039-data-stores.ts';
import * as brokerWaiting from './migrations/0040-broker-waiting.ts';
import * as format4 from './migrations/0041-format-4.ts';
import * as jobKeys from './migrations/0042-job-keys.ts';
import * as orderedSends from './migrations/0043-ordered-sends.ts';
import * as unknownOutcomes from './migrations/0044-unknown-outcomes.ts';
import * as format5 from './migrations/0045-format-5.ts';
import * as purges from './migrations/0046-purges.ts';
import * as lateResults from './migrations/0047-late-results.ts';
import * as lists from './migrations/0048-lists.ts';
import * as events from './migrations/0049-events.ts';
import * as storedErasures from './migrations/0050-stored-erasures.ts';
import * as camunda8Clients from './migrations/0051-camunda8-clients.ts';
import * as versionSummaries from './migrations/0052-version-summaries.ts';
import * as singleJobs from './migrations/0053-single-jobs.ts';
import * as format6 from './migrations/0054-format-6.ts';
import * as excludedUsers from './migrations/0055-excluded-users.ts';
import * as movableFunctions from './migrations/0056-movable-functions.ts';
import * as sharedSendCommits from './migrations/0057-shared-send-commits.ts';
import * as keyWatches from './migrations/0058-key-watches.ts';
import * as conflictHint from './migrations/0059-conflict-hint.ts';
import * as format7 from './migrations/0060-format-7.ts';
import * as itemWarnings from './migrations/0061-item-warnings.ts';
import * as formerSecrets from './migrations/0062-former-secrets.ts';
import * as outageGrace from './migrations/0063-outage-grace.ts';
import * as restores from './migrations/0064-restores.ts';
import * as failingWork from './migrations/0065-failing-work.ts';
import * as actsForUsers from './migrations/0066-acts-for-users.ts';
import * as evenRates from './migrations/0067-even-rates.ts';
import * as removedTenants from './migrations/0068-removed-tenants.ts';
import * as ends from './migrations/0069-ends.ts';
import * as format8 from './migrations/0070-format-8.ts';
import * as requestSecrets from './migrations/0071-request-secrets.ts';
import * as deliveryDoubt from './migrations/0072-delivery-doubt.ts';
import * as causedStarts from './migrations/0073-caused-starts.ts';
import * as deliveryGrace from './migrations/0074-delivery-grace.ts';
import * as removedPackages from './migrations/0075-removed-packages.ts';
import * as shownCodes from './migrations/0076-shown-codes.ts';
import * as oldTexts from './migrations/0077-old-texts.ts';
import * as itemNotes from './migrations/0078-item-notes.ts';
import * as reruns from './migrations/0079-reruns.ts';
import * as firstRerun from './migrations/0080-first-rerun.ts';
import * as teamFigures from './migrations/0081-team-figures.ts';
import * as taskAnswers from './migrations/0082-task-answers.ts';
import * as accounts from './migrations/0083-accounts.ts';
import * as startRequests from './migrations/0084-start-requests.ts';
import * as keyedJobs from './migrations/0085-keyed-jobs.ts';
import * as pausedTimes from './migrations/0086-paused-times.ts';
import * as incidentNotices from './migrations/0087-incident-notices.ts';
import * as keyContents from './migrations/0088-key-contents.ts';
import * as secretDigests from './migrations/0089-secret-digests.ts';
import * as splits from './migrations/0090-splits.ts';
import * as channelCounts from './migrations/0091-channel-counts.ts';
import * as orderedSubjects from './migrations/0092-ordered-subjects.ts';
import * as olderRemovals from './migrations/0093-older-removals.ts';
import * as format9 from './migrations/0094-format-9.ts';
import * as runnableFiles from './migrations/0095-runnable-files.ts';
import * as unhashedKeys from './migrations/0096-unhashed-keys.ts';
import * as taskLocks from './migrations/0097-task-locks.ts';
import * as shownSecrets from './migrations/0098-shown-secrets.ts';
import * as checkedFiles from './migrations/0099-checked-files.ts';
import * as packagePolicies from './migrations/0100-package-policies.ts';
import * as keptTimers from './migrations/0101-kept-timers.ts';
import * as keptWork from './migrations/0102-kept-work.ts';
import * as keySecret from './migrations/0103-key-secret.ts';
import * as upgradeGrace from './migrations/0104-upgrade-grace.ts';
import * as replicationSessions from './migrations/0105-replication-sessions.ts';
import * as refusedPackages from './migrations/0106-refused-packages.ts';
import * as lettersByTenant from './migrations/0107-letters-by-tenant.ts';
import * as storedDoubts from './migrations/0108-stored-doubts.ts';
import * as hiddenKeys from './migrations/0109-hidden-keys.ts';
import * as senderMarks from './migrations/0110-sender-marks.ts';
import * as recordMarks from './migrations/0111-record-marks.ts';
import * as pausedInstances from './migrations/0112-paused-instances.ts';
import * as mailboxes from './migrations/0113-mailboxes.ts';
import * as searchableValues from './migrations/0114-searchable-values.ts';
import * as processRetentions from './migrations/0115-process-retentions.ts';
import * as exportCursors from './migrations/0116-exports.ts';
import * as instanceKeys from './migrations/0117-instance-keys.ts';
import * as reportViews from './migrations/0118-report-views.ts';

export interface Migration extends FollowUp {
  /** Versions count up from 1 without gaps. */
  readonly version: number;
  readonly sql: string;
  /** Set this if the text names tables only inside the functions that it defines. */
  readonly locksNoTable?: boolean;
  /** These tables refuse the writes of a replica that is older than the database's format. A new database needs no such guards. */
  readonly guards?: { readonly format: number; readonly tables: readonly string[] };
  /** Replicas below this format must have stopped, because the text raises the database's format to it. */
  readonly oldestFormat?: number;
  /** The text reads these tables whole, although they grow with the work. A new migration leaves that to a backfill. */
  readonly scans?: readonly string[];
  /** After the text, the migrator rewrites the stored packages (`upgrades/rewrite-packages.ts`). */
  readonly rewritesPackages?: true;
  /** A dry run shows this sentence about what will change. */
  readonly change?: string;
  /** A dry run shows this sentence about what a person must do. */
  readonly step?: string;
}

export const migrations: readonly Migration[] = [
  initial,
  partsRecordsCalls,
  signalsAndStarts,
  largeValues,
  lostLocks,
  deadLetters,
  summarizedRanges,
  progress,
  historyAsText,
  fetchByBytes,
  messageBuffer,
  identity,
  encryption,
  { ...releasesAndWorkers, scans: ['external_task'] },
  { ...contracts, scans: ['external_task'] },
  { ...instanceSearch, scans: ['instance'] },
  { ...services, scans: ['external_task'] },
  userTasks,
  pollers,
  runs,
  streams,
  brokerSessionsAndSignalTraces,
  oldRelease,
  oldReads,
  format,
  oldReleases,
  { ...send, scans: ['dead_letter'] },
  searchable,
  taskValues,
  taskKeys,
  operations,
  ceilingUse,
  schedules,
  calledInstances,
  auditChain,
  tenantRate,
  erasure,
  instanceOutcomes,
  dataStores,
  brokerWaiting,
  format4,
  { ...jobKeys, scans: ['run_step'] },
  { ...orderedSends, scans: ['outbox'] },
  unknownOutcomes,
  format5,
  purges,
  lateResults,
  lists,
  events,
  storedErasures,
  camunda8Clients,
  versionSummaries,
  singleJobs,
  format6,
  excludedUsers,
  movableFunctions,
  sharedSendCommits,
  keyWatches,
  conflictHint,
  format7,
  itemWarnings,
  formerSecrets,
  outageGrace,
  restores,
  failingWork,
  actsForUsers,
  evenRates,
  removedTenants,
  ends,
  format8,
  requestSecrets,
  deliveryDoubt,
  causedStarts,
  deliveryGrace,
  removedPackages,
  shownCodes,
  {
    ...oldTexts,
    step: 'If packages have sensitive variables, old errors may show short secrets. The migration names those tenants, and the command that withholds the texts.',
  },
  itemNotes,
  reruns,
  firstRerun,
  teamFigures,
  taskAnswers,
  accounts,
  startRequests,
  keyedJobs,
  pausedTimes,
  incidentNotices,
  keyContents,
  secretDigests,
  splits,
  channelCounts,
  orderedSubjects,
  olderRemovals,
  format9,
  runnableFiles,
  unhashedKeys,
  taskLocks,
  shownSecrets,
  checkedFiles,
  packagePolicies,
  keptTimers,
  keptWork,
  keySecret,
  upgradeGrace,
  replicationSessions,
  refusedPackages,
  lettersByTenant,
  storedDoubts,
  hiddenKeys,
  senderMarks,
  recordMarks,
  pausedInstances,
  mailboxes,
  searchableValues,
  processRetentions,
  exportCursors,
  instanceKeys,
  reportViews,
];
