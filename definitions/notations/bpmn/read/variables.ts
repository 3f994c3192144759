/** Reads `q:variables`. An entry that has only `sensitive` or `shows` declares no variable. */
import { attributeOf, type XmlElement } from '../../../data/xml/document.ts';
import { shown } from '../../../data/xml/shown.ts';
import type { ProcessDefinition } from '../../../model/model.ts';
import type { VariableDeclaration, Visibility } from '../../../model/variables/variable-declaration.ts';
import { Q_NAMESPACE } from '../namespaces.ts';
import { qChildren, type ReadContext } from './context.ts';
import { checkUnique } from './q.ts';

function entriesOf(process: XmlElement): readonly XmlElement[] {
  return qChildren(process, 'variables').flatMap((list) =>
    list.children.filter((child) => child.namespace === Q_NAMESPACE && child.localName === 'variable'),
  );
}

function declaresVariable({ attributes }: XmlElement): boolean {
  const settings = attributes.filter(({ namespace, name }) => namespace === '' && name !== 'name');
  return settings.length === 0 || settings.some(({ name }) => name !== 'sensitive' && name !== 'shows');
}

export function declaredNamesOf(process: XmlElement): ReadonlySet<string | null> {
  const entries = entriesOf(process).filter(declaresVariable);
  return new Set(entries.map((entry) => attributeOf(entry, 'name')));
}

export function readVariables(context: ReadContext, process: XmlElement): readonly VariableDeclaration[] {
  const entries = entriesOf(process);
  checkUnique(context, entries, (name) => name);
  return entries.filter(declaresVariable).map((entry) => {
    const name = attributeOf(entry, 'name') ?? '';
    const isTransient = attributeOf(entry, 'transient') === 'true';
    const isSubjectKey = attributeOf(entry, 'subjectKey') === 'true';
    if (isSubjectKey && isTransient) {
      const message = `the variable ${shown(name)} is transient, so it is never stored and cannot be a subject key`;
      context.report.error('SUTRA.Q.VALUE_INVALID', entry, message);
    }
    return Object.freeze({
      name,
      type: attributeOf(entry, 'type'),
      isTransient,
      ...(isSubjectKey && { isSubjectKey }),
      ...(attributeOf(entry, 'perRun') === 'true' && { isPerRun: true }),
    });
  });
}

export function readVisibility(
  context: ReadContext,
  process: XmlElement,
): Pick<ProcessDefinition, 'visibility'> {
  const visibility = new Map<string, Visibility>();
  for (const entry of entriesOf(process)) {
    const name = attributeOf(entry, 'name') ?? '';
    const sensitive = attributeOf(entry, 'sensitive');
    const shows = attributeOf(entry, 'shows')?.trim().split(/\s+/);
    if (sensitive === null && shows === undefined) continue;
    if (sensitive === 'false' && shows !== undefined) {
      const message = `the variable ${shown(name)} is not sensitive, so it shows all its fields; remove either sensitive or shows`;
      context.report.error('SUTRA.Q.VALUE_INVALID', entry, message);
    }
    const declared = {
      ...(sensitive !== null && { isSensitive: sensitive === 'true' }),
      ...(shows !== undefined && { shows: Object.freeze(shows) }),
    };
    visibility.set(name, Object.freeze(declared));
  }
  return visibility.size === 0 ? {} : { visibility };
}
