/** Reads `q:coverage`, which declares paths through a process to track, and the tasks that report on them. */
import { attributeOf, type XmlElement } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { CoverageTask, Route } from '../../../model/coverage.ts';
import type { GraphDraft } from '../graph.ts';
import { qChildren, type ReadContext } from './context.ts';
import { rejectQ } from './q.ts';

export function readRoutes(
  context: ReadContext,
  process: XmlElement,
  { flows }: GraphDraft,
): { routes?: readonly Route[] } {
  const { report } = context;
  const routes = new Map<string, Route>();
  for (const element of qChildren(process, 'coverage')) {
    const path = attributeOf(element, 'path') ?? '';
    const flowIds = attributeOf(element, 'flows')?.match(/\S+/g) ?? [];
    if (routes.has(path))
      report.error(
        'SUTRA.Q.NAME_DUPLICATE',
        element,
        `the path ${shown(path)} is declared twice; choose another name`,
      );
    for (const id of flowIds.filter((each) => !flows.has(each))) {
      const message = `q:coverage names ${shown(id)}, which is no sequence flow of the process${report.suggest(id, flows.keys())}`;
      report.error('SUTRA.BPMN.REFERENCE_DANGLING', element, message);
    }
    routes.set(path, { path, flowIds });
  }
  return routes.size === 0 ? {} : { routes: [...routes.values()] };
}

/** Returns null if the implementation is not a coverage task. */
export function readCoverageTask(
  context: ReadContext,
  element: XmlElement,
  implementation: string,
): CoverageTask | null {
  const [, action, processId = ''] = /^coverage:(report|reset):(.+)$/.exec(implementation) ?? [];
  if (element.localName !== 'serviceTask' || (action !== 'report' && action !== 'reset')) return null;
  const unread = ['source', 'alias', 'header', 'timeout', 'retry', 'throw', 'param', 'output'];
  rejectQ(context, element, unread, 'it calls nothing');
  return { kind: 'coverage', action, processId, routes: [] };
}
