/** Tells a package of an earlier edition that the probes of its circuits use up the work that waits. */
import { quoteText } from '../../../base/quote-text.ts';
import { hasBehaviour, keptMeaning } from '../../edition.ts';
import type { PackageModel } from '../../model/package-model.ts';
import type { LintCheck } from '../lint/lint-check.ts';

export function servicesWithCircuit({ services = [] }: PackageModel): NonNullable<PackageModel['services']> {
  return services.filter(({ policy }) => policy.circuit !== null);
}

export function spendingProbesAdvice(service: string): ReturnType<typeof keptMeaning> {
  const effect = `each failed probe of the circuit of ${quoteText(service)} uses an attempt of a task or call that waits, so a long outage ends them in incidents; give them more attempts, or the circuit a longer open-for`;
  return keptMeaning(effect, 6);
}

export const checkSpendingProbes: LintCheck = (model) =>
  hasBehaviour(model, 'free-probes')
    ? []
    : servicesWithCircuit(model).map(({ name, place }) => ({ ...spendingProbesAdvice(name), place }));
