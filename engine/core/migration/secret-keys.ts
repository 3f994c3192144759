/** Hides the keys that an instance has computed from a name before a new version declared that name sensitive. */
import { messageTriggersOf, type ProcessDefinition } from '../../../definitions/model/model.ts';
import { isBusinessKeyHidden } from '../data/aliases.ts';
import { markOfExpression, type Marked } from '../secrets/expression-marks.ts';
import type { InstanceMarks } from '../secrets/instance-marks.ts';
import { flattened, hiddenBy } from '../secrets/mark.ts';
import { openMarks } from '../secrets/scope-marks.ts';
import { BUSINESS_KEY } from '../state/called-instance.ts';
import type { AliasValue } from '../state/snapshot.ts';
import type { Step } from '../state/step.ts';
import { receiverAt, takesMessages } from './key-places.ts';

/** @param processes those of both versions, because the instance keeps the keys of the old one */
export function hideSecretKeys(next: Step, processes: readonly ProcessDefinition[]): void {
  const names = new Set(processes.flatMap((process) => secretKeysOf(process, openMarks(next.root))));
  if (isBusinessKeyHidden(next.root)) names.add(BUSINESS_KEY);
  const marked = (key: AliasValue): AliasValue => (names.has(key.name) ? { ...key, isSecret: true } : key);
  for (const [index, key] of next.aliases.entries()) next.aliases[index] = marked(key);
  for (const wait of [...next.waits.values()].filter(takesMessages))
    if (wait.aliases.some(({ name }) => names.has(name)))
      next.replaceWait({ ...wait, aliases: wait.aliases.map(marked) });
}

/** Nothing notes which element has registered a value, so the names of the keys are judged. */
function secretKeysOf(process: ProcessDefinition, marks: InstanceMarks): readonly string[] {
  const receivers = [...process.nodes.values()].flatMap((node) => [
    receiverAt(node),
    ...messageTriggersOf(node),
  ]);
  return receivers.flatMap(({ aliases, source }) => {
    const read = (name: string): Marked => ({
      mark: marks.of(process, name === 'payload' && source ? source.variable : name),
      value: undefined,
    });
    return aliases.flatMap(({ name, expression }) => {
      const mark = markOfExpression(expression, { names: marks.names, read });
      return hiddenBy(flattened(mark, undefined, marks.names)) === null ? [] : name;
    });
  });
}
