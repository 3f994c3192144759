/** Tries the slips of one package: lint reads each, and the oracle runs it. */
import type { Finding } from '../../../../base/engine-error.ts';
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { compilePackage } from '../../../../definitions/package/package.ts';
import { lintFiles } from '../../../../definitions/package/report/lint.ts';
import { isScenarioFile } from '../../../../definitions/package/scenarios/read-scenario.ts';
import type { EmbeddedDatabase } from '../../../../engine/store/embedded/database.ts';
import { slipsOf, type Slip } from './make-slips.ts';
import { Oracle } from './oracle.ts';
import { isModel, type Subject } from './subjects.ts';

export const OUTCOMES = ['at its step', 'at a use', 'incident', 'missed'] as const;

export interface Result {
  readonly subject: Subject;
  readonly slip: Slip;
  readonly outcome: (typeof OUTCOMES)[number] | 'harmless';
  readonly findings: readonly Finding[];
}

export const isFound = ({ outcome }: Result) => outcome === 'at its step' || outcome === 'at a use';

/** A mistake has the same name in both notations. */
export const mistakeOf = ({ name }: Subject, { kind, meant }: Slip) =>
  `${name}: ${kind} ${meant.replaceAll('&quot;', '"').replaceAll('&gt;', '>')}`;

export interface TrialOptions {
  readonly database: EmbeddedDatabase;
  readonly seed: number;
  /** Lint then sees the package as if its author had written no scenario. */
  readonly hidesScenarios?: boolean;
  isChosen(mistake: string, slip: Slip): boolean;
}

export async function trySlips(subject: Subject, options: TrialOptions): Promise<Result[]> {
  const lint = ({ files }) =>
    lintFiles(files.filter((file) => !options.hidesScenarios || !isScenarioFile(file)));
  const { model } = compilePackage(subject.files);
  const slips = slipsOf(subject, model, options.seed).filter((slip) =>
    options.isChosen(mistakeOf(subject, slip), slip),
  );
  if (slips.length === 0) return [];
  const oracle = new Oracle(subject, model, options.database);
  const before = new Set(lint(subject).map(({ message }) => message));
  const results: Result[] = [];
  for (const slip of slips) {
    const { kind, incidents } = await oracle.effectOf(slip);
    const findings = kind === 'none' ? [] : lint(slip).filter(({ message }) => !before.has(message));
    results.push({
      subject,
      slip,
      ...(kind === 'none' ? { outcome: 'harmless', findings } : outcomeOf(slip, findings, incidents)),
    });
  }
  return results;
}

/** A finding elsewhere counts only if it is in a model and quotes the name, as at a step that reads a dropped output. */
function outcomeOf(slip: Slip, findings: readonly Finding[], incidents: readonly string[]) {
  const atStep = findings.filter(({ place }) => place.file === slip.file && slip.isInStep(place.line));
  if (atStep.length > 0) return { outcome: 'at its step', findings: atStep };
  if (slip.isOfStructure) {
    // Such a slip has no name to quote, and often no step is left at its place.
    const inModels = findings.filter(({ place }) => isModel({ path: place.file ?? '' }));
    if (inModels.length > 0) return { outcome: 'at a use', findings: inModels };
    return { outcome: incidents.length > 0 ? 'incident' : 'missed', findings: [] };
  }
  const name = slip.written || slip.meant;
  const quotes = (message: string) =>
    message.split(/["'`]/).some((part) => part === name || part === slip.meant);
  const atUse = findings.filter(
    ({ place, message }) => isModel({ path: place.file ?? '' }) && quotes(message),
  );
  if (atUse.length > 0) return { outcome: 'at a use', findings: atUse };
  const isNamed = incidents.some((message) => message.split(/[^\w-]/).includes(name));
  return { outcome: isNamed ? 'incident' : 'missed', findings: [] };
}

/** Lists the mistakes that matter in both notations, and whose findings have other codes in one than in the other. */
export function differencesOf(results: readonly Result[]): string[] {
  const codes = new Map();
  for (const { subject, slip, outcome, findings } of results) {
    if (outcome === 'harmless') continue;
    const mistake = mistakeOf(subject, slip);
    const own = getOrAdd(codes, mistake, () => ({ flows: [], bpmn: [] }))[subject.notation];
    own.push(...(findings.length === 0 ? ['nothing'] : findings.map(({ code }) => code)));
  }
  return [...codes].flatMap(([mistake, { flows, bpmn }]) => {
    const [one, other] = [flows, bpmn].map((each) => [...new Set<string>(each)].toSorted().join(', '));
    return one === other || one === '' || other === ''
      ? []
      : `${mistake}: ${one} in a flow, ${other} in BPMN`;
  });
}
