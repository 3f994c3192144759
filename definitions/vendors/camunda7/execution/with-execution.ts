/** Attaches the marks for Camunda 7's rules of execution to a file's processes, and warns of the differences that remain. */
import type { Finding } from '../../../../base/engine-error.ts';
import type { XmlElement } from '../../../data/xml/document.ts';
import type { ListenerTask } from '../../../model/element-marks.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import { isOfActivitiOrFlowable } from '../../made-for.ts';
import { elementMarksOf, writtenElementsOf } from './element-marks.ts';
import { forkFindings, quirkFindings } from './quirks.ts';

export interface Compiled {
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
  const isOfFork = isOfActivitiOrFlowable(root);
  const findings = [compiled.findings];
  const processes = compiled.processes.map((process) => {
    const marks = elementMarksOf(process, written, listenerTasks);
    const file = { processes: compiled.processes, written };
    findings.push(isOfFork ? forkFindings(process, marks) : quirkFindings(process, marks, file));
    return Object.freeze({ marks, ...process });
  });
  return {
    processes,
    findings: findings.flat().sort((one, other) => (one.place.line ?? 0) - (other.place.line ?? 0)),
  };
}
