/** Tells a package of an earlier edition that the probes of its circuits use up the work that waits. */
import { hasBehaviour } from '../../edition.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { spendingProbesAdvice } from '../../model/service-policy.ts';
import type { LintCheck } from '../lint/lint-check.ts';

export function servicesWithCircuit({ services = [] }: PackageModel): NonNullable<PackageModel['services']> {
  return services.filter(({ policy }) => policy.circuit !== null);
}

export const checkSpendingProbes: LintCheck = (model) =>
  hasBehaviour(model, 'free-probes')
    ? []
    : servicesWithCircuit(model).map(({ name, place }) => ({ ...spendingProbesAdvice(name), place }));
