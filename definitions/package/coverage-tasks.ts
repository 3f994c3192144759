/** Gives each coverage task the routes of the process that it names. */
import type { Finding } from '../../base/engine-error.ts';
import { quoteText } from '../../base/quote-text.ts';
import type { FlowNode, ProcessDefinition } from '../model/model.ts';

/** Changes `processes`, and adds to `findings`. */
export function linkCoverageTasks(processes: Map<string, ProcessDefinition>, findings: Finding[]): void {
  for (const process of processes.values()) {
    const linked = [...process.nodes].flatMap(([id, node]): [string, FlowNode][] => {
      if (node.kind !== 'serviceTask' || node.implementation.kind !== 'coverage') return [];
      const { processId } = node.implementation;
      const routes = processes.get(processId)?.routes;
      if (routes !== undefined)
        return [[id, Object.freeze({ ...node, implementation: { ...node.implementation, routes } })]];
      const message = `The package has no process ${quoteText(processId)} with a q:coverage.`;
      findings.push({ code: 'SUTRA.BPMN.REFERENCE_DANGLING', severity: 'error', message, place: node.place });
      return [];
    });
    if (linked.length > 0)
      processes.set(process.id, Object.freeze({ ...process, nodes: new Map([...process.nodes, ...linked]) }));
  }
}
