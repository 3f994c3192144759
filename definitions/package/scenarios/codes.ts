/** Lists the error codes for invalid scenario files and for failed scenarios. */
import type { CodeTable } from '../../../base/engine-error.ts';
import { mistake } from '../../codes.ts';

export const scenarioCodes = {
  'SUTRA.SCENARIO.YAML_INVALID': mistake(
    'A scenario is not readable YAML, nests too deep, or uses anchors or aliases.',
    'Correct the file at the named line and column.',
  ),
  'SUTRA.SCENARIO.KEY_UNKNOWN': mistake(
    'A scenario has a key that does not exist.',
    'Move or correct the key as the finding says, or remove it.',
  ),
  'SUTRA.SCENARIO.KEY_MISSING': mistake(
    'A scenario lacks a key that it needs.',
    'Add the named key; docs/reference/package-keys.md has all of them.',
  ),
  'SUTRA.SCENARIO.KEY_CONFLICT': mistake(
    'A scenario has two keys that exclude each other, or a key that has no effect where it stands.',
    'Keep the key that is meant.',
  ),
  'SUTRA.SCENARIO.VALUE_INVALID': mistake(
    'A value in a scenario has the wrong type or is out of its range.',
    'Write a value as the finding describes it.',
  ),
  'SUTRA.SCENARIO.NAME_UNKNOWN': mistake(
    'A scenario names a channel, process or element that the package does not have, or a BPMN error that nothing in it catches.',
    'Use the nearest name that the finding shows, or correct the package.',
  ),
  'SUTRA.SCENARIO.NONE_FOUND': mistake(
    'The package has no scenario, or none of the name that was asked for.',
    'Put one into scenarios/ as docs/reference/testing.md shows, or correct the name.',
  ),
  'SUTRA.SCENARIO.MESSAGE_REFUSED': mistake(
    'A step of the scenario was refused by the engine as it would be in production.',
    'The message has the code of the refusal. Correct the step or the model, or expect it: `refused: <code>`.',
  ),
  'SUTRA.SCENARIO.MESSAGE_ACCEPTED': mistake(
    'A message was accepted that the scenario expects to be refused, to be a duplicate, or to be buffered.',
    'Correct the expectation, or what makes the engine take the message.',
  ),
  'SUTRA.SCENARIO.ANSWER_REFUSED': mistake(
    'The engine refused the answer that the scenario gives for a worker.',
    'Correct the answer: the message has the code of the refusal and what it says.',
  ),
  'SUTRA.SCENARIO.NOT_WAITING': mistake(
    'A step completes a user task at which the instance does not wait, or answers a task that no worker holds.',
    'See the path that was taken; send what leads to the task first.',
  ),
  'SUTRA.SCENARIO.NEVER_AT_REST': mistake(
    'The process never stopped to wait, or a timer fired more often than a scenario allows.',
    'Look for a loop in the model or in the answers, or let less time pass.',
  ),
  'SUTRA.SCENARIO.EXPECTATION_FAILED': mistake(
    'Something is not as the scenario expects it.',
    'Compare what was expected with what was found, and the path that was taken.',
  ),
} as const satisfies CodeTable;

export type ScenarioCode = keyof typeof scenarioCodes;
