/** Checks the names that no schema describes, by comparing them with the rest of the package and with its scenarios. */
import type { Finding } from '../../../base/engine-error.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { asAdvice } from '../../advice.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { PackageFacts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { confirmSamples, SpellingCollector } from './collect-spellings.ts';
import { placedReadsOf } from './placed-reads.ts';
import { sampledVariablesOf, type Sample } from './samples.ts';
import { Spellings } from './spellings.ts';
import type { Suspect } from './suspect.ts';
import { unsentFieldsOf } from './unsent-fields.ts';
import { unsetVariablesOf } from './unset-variables.ts';

/** Nobody corrects more at once. */
const MAX_FINDINGS = 100;

/** @param reported the findings of the other checks, which are not repeated */
export function checkNames(
  model: PackageModel,
  samples: readonly Sample[],
  reported: readonly Finding[],
): readonly Finding[] {
  // In the original format, a call's mappings read its answer under a name that no variable has.
  if (model.isOriginalFormat === true) return [];
  const messages = new Map<string, string[]>();
  const messagesAt = ({ place }: Pick<Finding, 'place'>): string[] =>
    getOrAdd(messages, JSON.stringify([place.file, place.elementId]), () => []);
  for (const finding of reported) messagesAt(finding).push(finding.message);
  // This finding names both the thrown code and that of the handler.
  const uncaught = reported.flatMap(({ code, message }) =>
    code === 'SUTRA.LINT.ERROR_NOT_CAUGHT' ? message : [],
  );
  const findings: Finding[] = [];
  for (const { name, ...suspect } of suspectsOf(model, samples)) {
    const earlier = messagesAt(suspect);
    if (
      [...earlier, ...uncaught].some(
        (message) => message.includes(quoteText(name)) || message.includes(`'${name}'`),
      )
    )
      continue;
    earlier.push(suspect.message);
    findings.push(asAdvice({ ...suspect, severity: 'warning', message: `${suspect.message}.` }));
    if (findings.length === MAX_FINDINGS) break;
  }
  return findings;
}

function* suspectsOf(model: PackageModel, samples: readonly Sample[]): Generator<Suspect> {
  const facts = PackageFacts.forCheck(model, 'a misspelt name');
  const processes = [...model.processes.values()].map(VariableTypes.ofPackage(facts));
  const spellings = new Spellings();
  confirmSamples(spellings, samples);
  for (const types of processes) {
    const reads = placedReadsOf(types.graph);
    const sampled = sampledVariablesOf(types.graph.process, samples);
    yield* unsetVariablesOf(types, reads, sampled, samples);
    new SpellingCollector(spellings, types, sampled).collect(reads, samples);
  }
  yield* spellings.suspects(facts);
  yield* unsentFieldsOf(facts, processes, samples);
}
