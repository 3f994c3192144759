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
import { fillForm, form, optional, required } from '../../notations/yaml/forms.ts';
import { mapped, named } from '../../notations/yaml/kinds.ts';
import { YamlFile, type YamlFormat } from '../../notations/yaml/reader.ts';
import { text } from '../../notations/yaml/scalars.ts';
import { YamlMapping } from '../../notations/yaml/value.ts';
import { SCENARIOS_FOLDER } from '../identity.ts';
import { checkNames } from './check-names.ts';
import { workers } from './read-answers.ts';
import { expectations } from './read-expectations.ts';
import { inputFields, later } from './read-steps.ts';
import type { Scenario } from './scenario.ts';

const format: YamlFormat = {
  yamlInvalid: 'SUTRA.SCENARIO.YAML_INVALID',
  keyUnknown: 'SUTRA.SCENARIO.KEY_UNKNOWN',
  keyMissing: 'SUTRA.SCENARIO.KEY_MISSING',
  valueInvalid: 'SUTRA.SCENARIO.VALUE_INVALID',
  keyMisplaced: 'SUTRA.SCENARIO.KEY_CONFLICT',
  // The parts of a scenario use the same words for different things, so a wrong key is not sent from one part to another.
  placesAround: (_, around) => around().filter(([where]) => where.startsWith('directly')),
};

/** The limit on nesting leaves room for a message's body below the format's own keys. */
const MAX_DEPTH = 40;

/** A scenario starts on this fixed Monday morning, so that its result does not depend on the day on which it runs. */
export const DEFAULT_START = '2030-01-07T09:00:00Z';

const instant = mapped(text, (written, value) => {
  const time = parseZonedTime(written);
  if (typeof time !== 'string') return time.atMs;
  return value.invalid(`at is ${quoteText(written)}; it must be an instant such as ${DEFAULT_START}`);
});

export const scenarioForm = form({
  name: required(text, 'A sentence that says what the scenario shows.'),
  at: optional(instant, `The instant at which it begins. Default: \`${DEFAULT_START}\`.`),
  ...inputFields,
  later: optional(later, 'The further steps: `send`, `start`, `signal`, or one of the keys below.'),
  workers: optional(workers, 'The answers for each pull channel, HTTP channel or `registered:<name>`.'),
  expect: required(named('expectations', expectations), 'What must be true at the end.'),
});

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
  const yaml = new YamlFile(file, format, { maxDepth: MAX_DEPTH });
  const root = YamlMapping.rootOf(yaml, 'the scenario');
  const scenario = root === null ? null : read(root);
  if (scenario !== null) {
    checkNames(scenario, model, (code, message, place) => {
      yaml.error(code, message, place);
    });
  }
  const isGood = scenario !== null && yaml.findings.length === 0;
  return { scenarios: isGood ? [scenario] : [], findings: yaml.findings };
}

function read(root: YamlMapping): Scenario | null {
  const { values } = fillForm(root, scenarioForm, null);
  if (values.expect === null) return null;
  const steps = [values.start, values.signal, values.send, ...(values.later ?? [])].flatMap(
    (each) => each ?? [],
  );
  if (steps.length === 0 && root.file.findings.length === 0)
    root.error(format.keyMissing, 'the scenario needs something that happens: send, start, signal or later');
  return {
    file: root.file.path,
    name: values.name ?? root.file.path,
    place: root.place(),
    startsAtMs: values.at ?? Date.parse(DEFAULT_START),
    steps,
    answers: values.workers ?? new Map(),
    expect: values.expect,
  };
}
