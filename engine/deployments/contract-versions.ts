/** Keeps the schemas and the effect of a contract `name@version` as they were first deployed. */
import { EngineError } from '../../base/engine-error.ts';
import type { ChannelDefinition, PackageModel } from '../../definitions/model/package-model.ts';
import {
  contractDifferences,
  contractDigest,
  contractDocumentOf,
  hasContract,
  type ContractDocument,
} from '../../definitions/package/contract-document.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { findContracts, insertContracts } from '../store/contracts.ts';
import type { DeploymentRegistry } from './registry.ts';

/** Loads the active version of the package's module, if the package has a contract to compare with it. */
export async function activeBeside(
  registry: Pick<DeploymentRegistry, 'live' | 'model'>,
  model: PackageModel,
): Promise<PackageModel | null> {
  if (versionedIn(model).length === 0) return null;
  const { tenant, module } = model.identity;
  const active = registry
    .live()
    .find(
      ({ state, model: { identity } }) =>
        state === 'active' && identity.tenant === tenant && identity.module === module,
    );
  return active === undefined ? null : registry.model(active.id);
}

/**
 * Records the package's contracts, in the transaction that deploys it.
 * @throws EngineError SUTRA.DEPLOYMENT.CONTRACT_CHANGED
 */
export async function recordContracts(
  runner: StatementRunner,
  model: PackageModel,
  active: PackageModel | null = null,
): Promise<void> {
  const declared = versionedIn(model)
    .filter(hasContract)
    .map((channel) => {
      const document = contractDocumentOf(model, channel);
      return { channel: channel.name, digest: contractDigest(document), document: JSON.stringify(document) };
    });
  if (declared.length > 0) await insertContracts(runner, model.identity, declared);
  await checkContracts(runner, model, active);
}

function versionedIn({ channels }: PackageModel): readonly ChannelDefinition[] {
  return [...channels.values()].filter(({ name }) => /.@./.test(name));
}

/**
 * A channel of another transport is compared too, or changing its transport would turn `effect: once` off.
 * @param active the module's active version, which has passed this check. A contract that equals its own is unchanged, even if the
 *   release that stored the row wrote the same schema files in another form.
 * @throws EngineError SUTRA.DEPLOYMENT.CONTRACT_CHANGED
 */
export async function checkContracts(
  runner: StatementRunner,
  model: PackageModel,
  active: PackageModel | null,
): Promise<void> {
  const names = versionedIn(model).map(({ name }) => name);
  if (names.length === 0) return;
  for (const stored of await findContracts(runner, model.identity, names)) {
    const channel = model.channels.get(stored.channel);
    if (channel === undefined) continue;
    const earlier = JSON.parse(stored.document) as ContractDocument;
    const document = contractDocumentOf(model, channel);
    const changed = contractDifferences(earlier, document);
    if (changed.length === 0 || (active !== null && hasDocument(active, channel.name, document))) continue;
    throw new EngineError(
      'SUTRA.DEPLOYMENT.CONTRACT_CHANGED',
      `Channel ${channel.name} was deployed before with another ${changed.join(' and ')}. Give the changed contract a new version.`,
      { attributes: { channel: channel.name, changed }, place: channel.place },
    );
  }
}

function hasDocument(model: PackageModel, name: string, document: ContractDocument): boolean {
  const channel = model.channels.get(name);
  return (
    channel !== undefined && contractDifferences(contractDocumentOf(model, channel), document).length === 0
  );
}
