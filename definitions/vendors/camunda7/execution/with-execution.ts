/** Attaches the marks for Camunda 7's rules of execution to a file's processes, and advises where the edition decides those rules. */
import type { Finding } from '../../../../base/engine-error.ts';
import type { XmlElement } from '../../../data/xml/document.ts';
import { keptMeaning, VENDOR_EDITION } from '../../../edition.ts';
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
    if (!process.rules.runsDepthFirst && !isOfFork) {
      const advice = keptMeaning('this process runs by the rules of BPMN, and not by those of Camunda 7');
      findings.push([{ ...advice, place: process.place }]);
      return process;
    }
    const marks = elementMarksOf(process, written, listenerTasks);
    const file = { processes: compiled.processes, written };
    findings.push(isOfFork ? forkFindings(process, marks) : quirkFindings(process, marks, file));
    return process.rules.runsDepthFirst ? Object.freeze({ marks, ...process }) : process;
  });
  return {
    processes,
    findings: findings.flat().sort((one, other) => (one.place.line ?? 0) - (other.place.line ?? 0)),
  };
}

/** Tells a package without `edition`, once, that release 0.3.0 ran its Camunda 7 processes by other rules. */
export function changedRulesAdvice(processes: Iterable<ProcessDefinition>): readonly Finding[] {
  const first = [...processes].find(({ rules }) => rules.runsDepthFirst);
  if (first === undefined) return [];
  const message =
    'the Camunda 7 processes of this package run by that engine’s rules, and release 0.3.0 ran them by those of BPMN; ' +
    `name edition ${VENDOR_EDITION} or 3.5 to confirm that, or edition 3 to keep the earlier rules`;
  return [
    {
      code: 'SUTRA.PACKAGE.MEANING_CHANGED',
      severity: 'warning',
      message,
      place: first.place,
      isAdvice: true,
    },
  ];
}
