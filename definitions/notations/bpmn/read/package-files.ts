/** Files of the package that an element names. */
import type { XmlElement } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { Decision, DecisionModel } from '../../../dmn/decisions.ts';
import type { Template } from '../../templates/template-directory.ts';
import type { ReportCode } from '../report.ts';
import type { ReadContext } from './context.ts';

/** Returns null after reporting that there is no such file. */
export function findTemplate(
  { templates, report }: ReadContext,
  element: XmlElement,
  [folder, name]: readonly [folder: string, name: string],
  contentType: string | null,
  code: ReportCode = 'SUTRA.RESOLVE.TEMPLATE.UNKNOWN',
): Template | null {
  const template = templates.find(`${folder}/${name}`, contentType);
  if (template === null)
    report.error(
      code,
      element,
      `${folder}/ has no file ${shown(name)}${report.suggest(name, templates.namesIn(folder))}`,
    );
  return template;
}

/** Combines the decisions of a file in `rules/` into one. It returns null if there is no such file, which has been reported. */
export function findDecisionFile(
  { decisions, report }: ReadContext,
  element: XmlElement,
  name: string,
  join: (model: DecisionModel) => Decision,
): Decision | null {
  const model = decisions.models.find(({ file }) => file === `rules/${name}`);
  if (model !== undefined) return join(model);
  const found = decisions.find(name);
  if (found.kind === 'assumed') return found.decision;
  const known = decisions.models.map(({ file }) => file.slice('rules/'.length));
  if (found.kind !== 'uncertain')
    report.error(
      'SUTRA.BPMN.DECISION_UNKNOWN',
      element,
      name.endsWith('.srl')
        ? 'the rule language of the original format is not supported; write the rules in DMN'
        : `rules/ has no file ${shown(name)}${report.suggest(name, known)}`,
    );
  return null;
}
