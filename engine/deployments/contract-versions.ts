/** Keeps the schemas and the effect of a contract `name@version` as they were first deployed. */
import { EngineError } from '../../base/engine-error.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import {
  contractDifferences,
  contractDigest,
  contractDocumentOf,
  type ContractDocument,
} from '../../definitions/package/contract-document.ts';
import type { StatementRunner } from '../ports/statement-runner.ts';
import { findContracts, insertContracts } from '../store/contracts.ts';

/**
 * Records the package's contracts, in the transaction that deploys it. A channel without a contract is compared too, or
 * deleting its `task:` block would turn `effect: once` off.
 * @throws EngineError SUTRA.DEPLOYMENT.CONTRACT_CHANGED
 */
export async function recordContracts(runner: StatementRunner, model: PackageModel): Promise<void> {
  const versioned = [...model.channels.values()].filter(({ name }) => /.@./.test(name));
  if (versioned.length === 0) return;
  const declared = versioned
    .filter(({ task }) => task?.contract !== undefined)
    .map((channel) => {
      const document = contractDocumentOf(model, channel);
      return { channel: channel.name, digest: contractDigest(document), document: JSON.stringify(document) };
    });
  if (declared.length > 0) await insertContracts(runner, model.identity, declared);
  const names = versioned.map(({ name }) => name);
  for (const stored of await findContracts(runner, model.identity, names)) {
    const channel = model.channels.get(stored.channel);
    if (channel === undefined) continue;
    const earlier = JSON.parse(stored.document) as ContractDocument;
    const changed = contractDifferences(earlier, contractDocumentOf(model, channel));
    if (changed.length === 0) continue;
    throw new EngineError(
      'SUTRA.DEPLOYMENT.CONTRACT_CHANGED',
      `Channel ${channel.name} was deployed before with another ${changed.join(' and ')}. Give the changed contract a new version.`,
      { attributes: { channel: channel.name, changed }, place: channel.place },
    );
  }
}
