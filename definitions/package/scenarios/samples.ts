/** Collects the values of scenarios, with which lint compares the names in the models. */
import { ERROR_REPORTS, type Sample } from '../../checks/names/samples.ts';
import { parseExactJson } from '../../data/values/exact-json.ts';
import type { Value } from '../../data/values/value.ts';
import type { Answer, Scenario, ScenarioStep } from './scenario.ts';

type Unplaced = Omit<Sample, 'file'>;

export function samplesOf({ file, steps, answers, expect }: Scenario): readonly Sample[] {
  const variables = Object.fromEntries([...expect.variables].map(([name, { value }]) => [name, value]));
  const samples: readonly Unplaced[] = [
    ...steps.flatMap(ofStep),
    ...[...answers].flatMap(([channel, listed]) =>
      listed.answers.flatMap((answer) => ofAnswer(channel, answer)),
    ),
    ...expect.sent.map(({ channel, body }): Unplaced => ({
      kind: 'sent',
      owner: channel,
      value: body?.value ?? null,
    })),
    { kind: 'variables', owner: '', value: variables },
  ];
  return samples.map((sample) => ({ ...sample, file }));
}

function ofStep(step: ScenarioStep): readonly Unplaced[] {
  switch (step.kind) {
    case 'send': {
      // A message that must be refused is wrong on purpose.
      const body = typeof step.becomes === 'object' ? null : parseExactJson(step.body);
      return body?.ok === true ? [{ kind: 'received', owner: step.channel, value: body.value as Value }] : [];
    }
    case 'start':
      return [{ kind: 'started', owner: step.process, value: step.variables }];
    case 'complete':
      return [{ kind: 'submitted', owner: step.element, value: step.variables }];
    case 'answer':
      return ofAnswer(step.channel, step);
    default:
      return [];
  }
}

function ofAnswer(channel: string, { outcome }: Answer): readonly Unplaced[] {
  if (outcome.kind === 'bpmn-error')
    return [{ kind: 'received', owner: ERROR_REPORTS, value: outcome.variables }];
  if (outcome.kind !== 'result' || outcome.result.kind !== 'value') return [];
  return [{ kind: 'received', owner: channel, value: outcome.result.value }];
}
