/**
 * Reads the files of `scenarios/`, whose format is in docs/reference/testing.md.
 *
 * Every mistake is reported with its line and column before anything runs, including a name that the package does not have. A
 * file with a mistake yields no scenario.
 */
import type { Finding } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { PackageFile, PackageModel } from '../../model/package-model.ts';
import { parseZonedTime } from '../../model/time/calendar-text.ts';
import { YamlFile, type YamlCodes, type YamlEntry } from '../../notations/yaml/reader.ts';
import { SCENARIOS_FOLDER } from '../identity.ts';
import { checkNames } from './check-names.ts';
import type { ScenarioCode } from './codes.ts';
import { readAnswers } from './read-answers.ts';
import { readExpectations, expectationKeys } from './read-expectations.ts';
import { readSteps, laterKinds } from './read-steps.ts';
import type { Scenario } from './scenario.ts';

const yamlCodes = {
  yamlInvalid: 'SUTRA.SCENARIO.YAML_INVALID',
  keyUnknown: 'SUTRA.SCENARIO.KEY_UNKNOWN',
  keyMissing: 'SUTRA.SCENARIO.KEY_MISSING',
  valueInvalid: 'SUTRA.SCENARIO.VALUE_INVALID',
} as const satisfies YamlCodes & Readonly<Record<string, ScenarioCode>>;

/** The limit on nesting leaves room for a message's body below the format's own keys. */
const MAX_DEPTH = 40;

/** A scenario starts on this fixed Monday morning, so that its result does not depend on the day on which it runs. */
export const DEFAULT_START = '2030-01-07T09:00:00Z';

export interface ScenariosReading {
  readonly scenarios: readonly Scenario[];
  readonly findings: readonly Finding[];
}

export function isScenarioFile({ path }: PackageFile): boolean {
  return path.toLowerCase().startsWith(`${SCENARIOS_FOLDER}/`) && /\.ya?ml$/i.test(path);
}

/** Reads the scenarios among the files of the package that compiled to `model`. */
export function readScenarios(files: readonly PackageFile[], model: PackageModel): ScenariosReading {
  const scenarios: Scenario[] = [];
  const findings: Finding[] = [];
  for (const file of files.filter(isScenarioFile)) {
    const reading = readScenario(file, model);
    findings.push(...reading.findings);
    scenarios.push(...reading.scenarios);
  }
  return { scenarios, findings };
}

/** Reads one file, which yields at most one scenario. */
export function readScenario(file: PackageFile, model: PackageModel): ScenariosReading {
  const yaml = new YamlFile(file, yamlCodes, { maxDepth: MAX_DEPTH });
  const root = yaml.root('the scenario');
  const scenario = root === null ? null : read(root);
  if (scenario !== null) {
    checkNames(scenario, model, (code, message, place) => {
      yaml.error(code, message, place);
    });
  }
  const isGood = scenario !== null && yaml.findings.length === 0;
  return { scenarios: isGood ? [scenario] : [], findings: yaml.findings };
}

function read(root: YamlEntry): Scenario {
  root.refuseUnknownKeys(['name', 'at', 'start', 'signal', 'send', 'workers', 'later', 'expect'], {
    expect: expectationKeys,
    'an entry of later': laterKinds,
  });
  for (const key of ['name', 'expect']) if (!root.has(key)) root.missing(key);
  return {
    file: root.file.path,
    name: root.text('name') ?? root.file.path,
    place: root.place,
    startsAtMs: startsAt(root),
    steps: readSteps(root),
    answers: readAnswers(root),
    expect: readExpectations(root),
  };
}

function startsAt(root: YamlEntry): number {
  const text = root.text('at') ?? DEFAULT_START;
  const time = parseZonedTime(text);
  if (typeof time !== 'string') return time.atMs;
  root.error(
    yamlCodes.valueInvalid,
    `at is ${quoteText(text)}; it must be an instant such as ${DEFAULT_START}`,
    'at',
  );
  return 0;
}
