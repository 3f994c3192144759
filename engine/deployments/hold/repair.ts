/**
 * Gives a stored deployment corrected files to run. Its id, its labels and the files that were deployed stay.
 *
 * P1 A repair changes nothing unless the files compile and pass the checks of a deployment.
 * P2 It never shows a variable that the deployment hides.
 * P3 It changes nothing that was settled when the deployment was activated or its instances were stored.
 * P4 It undoes nothing that an upgrade has rewritten, breaks no contract or key, and reorders no work, unless that is accepted.
 */
import { databaseNowMs } from '../../../base/database-time.ts';
import { EngineError, type Finding } from '../../../base/engine-error.ts';
import { runInSlices } from '../../../base/steps.ts';
import type { PackageAccess } from '../../../config/package-access.ts';
import type { ProcessDefinition } from '../../../definitions/model/model.ts';
import type { PackageFile, PackageModel } from '../../../definitions/model/package-model.ts';
import { deployedFiles } from '../../../definitions/package/identity.ts';
import { packageSteps, type PackageDraft } from '../../../definitions/package/package.ts';
import { changeFindings } from '../../../definitions/package/report/changes.ts';
import { withProofs } from '../../../definitions/package/report/proofs.ts';
import type { Scope } from '../../ports/scope.ts';
import { readDeploymentFiles } from '../../store/deployments.ts';
import { afterCommit } from '../../store/driver/connection-errors.ts';
import type { Database } from '../../store/driver/database.ts';
import { countHeldInstances } from '../../store/holds.ts';
import { recordRetentions } from '../../store/maintenance/retentions.ts';
import { followActivation } from '../../store/notices.ts';
import { readRepairTarget, replaceRunnableFiles, type RepairTarget } from '../../store/runnable-files.ts';
import { restartValueBackfill } from '../../store/searchable/searchable-values.ts';
import { readStartTimers } from '../../store/triggers/start-timers.ts';
import type { Log } from '../../telemetry/observe.ts';
import { requireAccepted, undoneRewrites } from '../acceptance.ts';
import { missingSecrets } from '../check-access.ts';
import { recordContracts } from '../contract-versions.ts';
import { prepareStores } from '../declared-stores.ts';
import { invalid, type Deployer } from '../deployer.ts';
import type { DeploymentRegistry } from '../registry.ts';
import { startTriggersOf } from '../start-points.ts';
import type { VersionSummary } from '../version-summary.ts';
import { reorderedWork } from './reordered-work.ts';
import type { HoldWatch } from './watch.ts';

export interface RepairOptions {
  readonly database: Database;
  readonly registry: DeploymentRegistry;
  readonly deployer: Deployer;
  readonly watch: HoldWatch;
  readonly wakeBackfills: () => void;
  readonly access: PackageAccess;
  readonly log: Log;
}

export interface Repaired {
  readonly deploymentId: string;
  readonly revision: number;
  /** This many instances are held after the repair, because they do not fit these files or need another deployment's repair. */
  readonly heldCount: number;
  readonly warnings: readonly Finding[];
}

/** What is known of the files that the deployment has run so far. Its processes may lack nodes if it does not compile. */
interface Present {
  readonly files: readonly PackageFile[];
  readonly model: PackageModel | null;
  readonly processes: PackageDraft['processes'];
  readonly errorKeys: ReadonlySet<string>;
}

/** @throws EngineError SUTRA.DEPLOYMENT.REPAIR_REFUSED, or the refusal of a deployment */
export async function repairDeployment(
  options: RepairOptions,
  deploymentId: string,
  files: readonly PackageFile[],
  scope: Scope,
  accepted: readonly string[],
): Promise<Repaired> {
  const { database, registry, deployer, access } = options;
  const target = await readRepairTarget(database, deploymentId);
  if (target === null)
    throw new EngineError('SUTRA.DEPLOYMENT.NOT_FOUND', `There is no deployment ${deploymentId}.`);
  await registry.sync();
  registry.removed.refuse(target.tenant);
  const present = await readPresent(options, deploymentId);
  const { model, warnings } = await compile(options, deploymentId, target, deployedFiles(files), present);
  const reason =
    labelChange(target, model) ??
    uncovered(target, present, model) ??
    searchChange(target, model) ??
    (target.state === 'active' ? await startChange(database, present.model, model) : null);
  if (reason !== null) throw refusal(deploymentId, reason);
  await deployer.checkRunnable(model, scope, target.state !== 'retired');
  const risks = [
    ...missingSecrets(model, access),
    ...(target.state === 'retired' ? [] : await harmsOf(present.model, model)),
    ...undoneRewrites(target.rewrites ?? [], present.files, model.files),
  ];
  requireAccepted(model, risks, accepted);
  await storeRepair(options, target, deploymentId, model);
  const revision = target.revision + 1;
  options.log.info('deployment-repaired', { deploymentId, revision });
  await deployer.published().finally(options.wakeBackfills);
  const { count } = await afterCommit(
    options.watch.check().then(() => countHeldInstances(database, deploymentId)),
  );
  return {
    deploymentId,
    revision,
    heldCount: count,
    warnings: [...warnings, ...risks],
  };
}

/** Any step may have an instance, as for `lint --against`. Files that do not compile cannot be compared. */
async function harmsOf(present: PackageModel | null, model: PackageModel): Promise<readonly Finding[]> {
  if (present === null) return [];
  return [...changeFindings(present, model), ...(await runInSlices(reorderedWork(present, model)))];
}

async function readPresent({ database, registry }: RepairOptions, deploymentId: string): Promise<Present> {
  const model = await registry.model(deploymentId);
  const files = await readDeploymentFiles(database, deploymentId);
  let processes: Present['processes'] = new Map();
  const { findings } = await runInSlices(
    packageSteps(files, { storedId: deploymentId, onDraft: (draft) => ({ processes } = draft) }),
  );
  const judged = model === null ? findings : await runInSlices(withProofs(model, findings));
  return {
    files,
    model,
    processes: model?.processes ?? processes,
    errorKeys: new Set(judged.map(errorKey)),
  };
}

/**
 * Compiles the files as every replica will, and then with all checks. A stored package skips those, so an error that the present
 * files have too is only a warning. To correct it might take changes that the instances do not fit.
 */
async function compile(
  { registry }: RepairOptions,
  storedId: string,
  { tenant, module, version }: RepairTarget,
  files: readonly PackageFile[],
  { errorKeys, model: presentModel }: Present,
): Promise<{ readonly model: PackageModel; readonly warnings: readonly Finding[] }> {
  const options = { storedId, folderName: `${tenant}--${module}--${version}` };
  const checked = await runInSlices(packageSteps(files, options));
  const parts = registry.heap.newParts(true);
  const { model } = await runInSlices(packageSteps(files, { parts, ...options }));
  if (model === null) throw invalid(checked.findings);
  // Files that do not compile may have had any proof.
  const findings =
    presentModel === null ? checked.findings : await runInSlices(withProofs(model, checked.findings));
  const added = findings.filter(
    (finding) => finding.severity === 'error' && !errorKeys.has(errorKey(finding)),
  );
  if (added.length > 0) throw invalid(added);
  await registry.heap.requireRoom(parts, () => registry.loadAll());
  return { model, warnings: findings.map((finding) => ({ ...finding, severity: 'warning' })) };
}

/** An edit moves the lines of the others. */
function errorKey({ severity, code, message, place }: Finding): string {
  return JSON.stringify([severity, code, place.file, place.elementId ?? message]);
}

function labelChange({ tenant, module, version }: RepairTarget, { identity }: PackageModel): string | null {
  const [old, given] = [
    `${tenant}/${module}/${version}`,
    `${identity.tenant}/${identity.module}/${identity.version}`,
  ];
  return old === given ? null : `its labels are ${old}, and package.yaml has ${given}`;
}

/** If the present files do not compile, the summary that was stored when they last did knows the hidden names too. */
function uncovered({ summary }: RepairTarget, present: Present, { processes }: PackageModel): string | null {
  const stored = present.model === null && summary !== null ? declaredNamesIn(summary) : [];
  const namesIn = (all: Iterable<ProcessDefinition>): readonly string[] =>
    [...all].flatMap(({ secrets }) => secrets?.names ?? []);
  const kept = namesIn(processes.values());
  const lost = new Set(
    [...stored, ...namesIn(present.processes.values())].filter((name) => !kept.includes(name)),
  );
  if (lost.size === 0) return null;
  return `the files would show ${[...lost].join(', ')}, which it hides; declare each with sensitive: true`;
}

/** An earlier release has also listed computed names in `hiddenNames`. */
function declaredNamesIn(text: string): readonly string[] {
  const { processSecrets, hiddenNames = [] } =
    (JSON.parse(text) as { summary?: Partial<VersionSummary> }).summary ?? {};
  return processSecrets?.flatMap(({ declaredSecrets }) => declaredSecrets) ?? hiddenNames;
}

function searchChange({ searchable }: RepairTarget, model: PackageModel): string | null {
  const added = model.searchable?.find((path) => searchable?.includes(path) !== true);
  return added === undefined
    ? null
    : `its instances are not indexed by ${added}; deploy a new version for that`;
}

/** Arming the starts anew would run a cycle's times again. Without the present model, only the armed timers are known. */
async function startChange(
  database: Database,
  present: PackageModel | null,
  model: PackageModel,
): Promise<string | null> {
  const nowMs = databaseNowMs();
  const starts = startTriggersOf(model)(nowMs, []);
  const isSame =
    present === null
      ? (await readStartTimers(database, model.deploymentId)).every(({ processId, elementId }) =>
          model.processes.get(processId)?.nodes.has(elementId),
        )
      : JSON.stringify(startTriggersOf(present)(nowMs, [])) === JSON.stringify(starts);
  return isSame
    ? null
    : 'the files change a timer or a signal that starts instances; deploy a new version for that';
}

function refusal(deploymentId: string, reason: string): EngineError {
  return new EngineError(
    'SUTRA.DEPLOYMENT.REPAIR_REFUSED',
    `Deployment ${deploymentId} was not repaired: ${reason}.`,
    {
      attributes: { deploymentId },
    },
  );
}

async function storeRepair(
  { database, access, registry }: RepairOptions,
  target: RepairTarget,
  deploymentId: string,
  model: PackageModel,
): Promise<void> {
  const stored = {
    ...model.identity,
    id: deploymentId,
    files: model.files,
    searchable: model.searchable,
    plainPaths: model.plainPaths,
    retention: model.retention,
    storeTables: await prepareStores(database, access, model),
    sendsNotices: model.noticeChannel !== undefined,
  };
  await database.transaction(async (transaction) => {
    // The files decide which values are hidden or plain, also in the instances of other modules that call their processes.
    // The backfill waits until no replica writes by the earlier files.
    await restartValueBackfill(transaction, target.tenant, registry.graceMs);
    if (!(await replaceRunnableFiles(transaction, target, stored)))
      throw refusal(deploymentId, 'it was changed at the same time; download its files again');
    await recordContracts(transaction, model);
    if (target.state !== 'active') return;
    await recordRetentions(transaction, model);
    await followActivation(transaction, deploymentId);
  });
}
