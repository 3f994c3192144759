/** Attaches Camunda 7's rules of execution to a file's processes. In an earlier edition, it advises that they are missing. */
import type { Finding } from '../../../../base/engine-error.ts';
import type { XmlElement } from '../../../data/xml/document.ts';
import { hasBehaviour, keptMeaning } from '../../../edition.ts';
import type { ListenerTask } from '../../../model/element-marks.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import { elementMarksOf, writtenElementsOf } from './element-marks.ts';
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
    if (!hasBehaviour(process, 'camunda7-execution')) {
      const advice = keptMeaning('this process runs by the rules of BPMN, and not by those of Camunda 7');
      findings.push([{ ...advice, place: process.place }]);
      return process;
    }
    const depthFirst = elementMarksOf(process, written, listenerTasks);
    findings.push(quirkFindings(process, depthFirst, { processes: compiled.processes, written }));
    return Object.freeze({ depthFirst, ...process });
  });
  return {
    processes,
    findings: findings.flat().sort((one, other) => (one.place.line ?? 0) - (other.place.line ?? 0)),
  };
}
