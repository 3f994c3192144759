/** Attaches Camunda 7's rules of execution to a file's processes. In an earlier edition, it warns where they would matter. */
import type { Finding } from '../../../../base/engine-error.ts';
import type { XmlElement } from '../../../data/xml/document.ts';
import { hasBehaviour } from '../../../edition.ts';
import type { ListenerTask } from '../../../model/depth-first.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import { depthFirstModelOf, writtenElementsOf } from './depth-first-model.ts';
import { earlierRuleFindings } from './earlier-rules.ts';
import { quirkFindings } from './quirks.ts';

interface Compiled {
  readonly processes: readonly ProcessDefinition[];
  readonly findings: readonly Finding[];
}

/** @param root the root of the file as its author wrote it */
export function withCamunda7Execution(
  compiled: Compiled,
  root: XmlElement,
  listenerTasks: ReadonlyMap<string, ListenerTask>,
): Compiled {
  const written = writtenElementsOf(root);
  const findings = [compiled.findings];
  const processes = compiled.processes.map((process) => {
    const depthFirst = depthFirstModelOf(process, written, listenerTasks);
    const hasRules = hasBehaviour(process, 'camunda7-execution');
    findings.push(
      hasRules
        ? quirkFindings(process, depthFirst, { processes: compiled.processes, written })
        : earlierRuleFindings(process, depthFirst),
    );
    return hasRules ? Object.freeze({ depthFirst, ...process }) : process;
  });
  return {
    processes,
    findings: findings.flat().sort((one, other) => (one.place.line ?? 0) - (other.place.line ?? 0)),
  };
}
