/** Records are listed by their keys, and timers and tasks are sorted by time and priority. So no view hides those. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import { warning } from '../../checks/lint/lint-check.ts';
import type { CompiledExpression } from '../../feel.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { declaredSensitiveNames, mentionsOf, openNamesOf, timersOf } from '../sensitive-names.ts';
import { usesOf } from '../store-uses.ts';

interface Shown {
  readonly kind: 'key' | 'time' | 'priority';
  readonly owner: string;
  readonly expression: CompiledExpression | null;
  readonly place: Place;
}

/** Warns of each such value that is computed from a hidden one. */
export function checkShownSecrets({ processes, channels }: PackageModel): readonly Finding[] {
  const sensitive = declaredSensitiveNames(processes.values());
  const check = ({ kind, owner, expression, place }: Shown, open: readonly string[]): readonly Finding[] => {
    const source = sensitive.find(
      (name) => expression !== null && mentionsOf(expression).has(name) && !open.includes(name),
    );
    if (source === undefined) return [];
    const message =
      `the ${kind} of ${owner} is computed from the sensitive ${quoteText(source)}, and operators are shown it; ` +
      `use another value, or if the ${kind} may be seen, put it into a variable with sensitive: false and use that`;
    return [warning('SUTRA.LINT.SENSITIVE_VALUE_SHOWN', place, message)];
  };
  const ofProcesses = [...processes.values()].flatMap((process) => {
    const references = new Set(usesOf(process).map(({ reference }) => reference));
    const keys = [...references].map(({ store, key, place }): Shown => ({
      kind: 'key',
      owner: `a record in ${quoteText(store)}`,
      expression: key,
      place,
    }));
    const times = [...process.nodes.values()]
      .flatMap(timersOf)
      .map(({ expression, place }): Shown => ({ kind: 'time', owner: 'this timer', expression, place }));
    return [...keys, ...times].flatMap((each) => check(each, openNamesOf(process)));
  });
  const ofChannels = [...channels.values()].flatMap(({ name, task, place }) => {
    const owner = `a task on ${quoteText(name)}`;
    return check({ kind: 'priority', owner, expression: task?.priority ?? null, place }, []);
  });
  return [...ofProcesses, ...ofChannels];
}
