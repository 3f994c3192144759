/** Before 0.9.0, `sensitive` alone also declared a variable, which began as null and which iterations shared. `shared` does that now. */
import { isMap } from 'yaml';
import { decodeFileText } from '../../../base/file-text.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { PackageFile } from '../../../definitions/data/package-file.ts';
import { attributeOf } from '../../../definitions/data/xml/document.ts';
import { enclosingIdsOf } from '../../../definitions/model/compensation.ts';
import type { ProcessDefinition, SubProcess } from '../../../definitions/model/model.ts';
import { allAccessesOf, type Access } from '../../../definitions/model/variables/accesses.ts';
import { readsAndWrites } from '../../../definitions/model/variables/reads-and-writes.ts';
import { hasRunsAtOnce, runScopesOf } from '../../../definitions/model/variables/run-scopes.ts';
import { Q_NAMESPACE } from '../../../definitions/notations/bpmn/namespaces.ts';
import { encodeLike } from '../../../definitions/package/editing/encode-like.ts';
import {
  elementsIn,
  readWritten,
  withReplacements,
} from '../../../definitions/package/editing/written-xml.ts';
import type { StoredPackage } from './stored-package.ts';

export async function keepSharingSecrets(stored: StoredPackage): Promise<void> {
  // Compiling every stored package would lengthen the upgrade's pause.
  if (!stored.files.some(mayDeclareSecrets)) return;
  const { draft } = await stored.compile();
  for (const process of draft?.processes.values() ?? []) {
    const { file = '' } = process.place;
    for (const name of process.visibility?.keys() ?? []) {
      if (process.variables.has(name)) continue;
      const keepers = keepersOf(process, name);
      if (keepers.some((keeper) => isRace(process, keeper, name))) continue;
      if (file.endsWith('.bpmn')) shareInBpmn(stored, file, process.id, name);
      else shareInFlow(stored, file, name);
      const message = `${quoteText(name)} now belongs to the iteration or sub-process that sets it, because sensitive alone declares no variable. To share it, declare it as shared too.`;
      if (keepers[0] !== undefined) stored.note({ message, place: keepers[0].place });
    }
  }
}

function mayDeclareSecrets({ content }: PackageFile): boolean {
  return decodeFileText(content)?.includes('sensitive') !== false;
}

/** Lists the loops and sub-processes that may now keep the variable to themselves. */
function keepersOf(process: ProcessDefinition, name: string): readonly SubProcess[] {
  const mayWrite = ({ kind, path: [written = name] }: Access): boolean => kind !== 'read' && written === name;
  return [...process.nodes.values()]
    .filter((node) => node.kind === 'subProcess')
    .filter((node) => {
      const run = runScopesOf(process).byLoopId.get(node.id);
      if (run === undefined) return node.variables.has(name);
      const isOuter = run.outer.has(name) && !run.assumed.has(name);
      const isItem = readsAndWrites(node).locals.includes(name);
      return !isOuter && !isItem && accessesInside(process, node).some(mayWrite);
    });
}

/** Parallel iterations that read the variable could get each other's value, so that sharing is not kept. */
function isRace(process: ProcessDefinition, keeper: SubProcess, name: string): boolean {
  const isRead = ({ kind, path }: Access): boolean => kind === 'read' && path[0] === name;
  return hasRunsAtOnce(keeper.loop) && accessesInside(process, keeper).some(isRead);
}

function accessesInside(process: ProcessDefinition, { id }: SubProcess): readonly Access[] {
  return [...process.nodes.values()]
    .filter((node) => enclosingIdsOf(process, node.id).includes(id))
    .flatMap((node) => allAccessesOf(process, node));
}

function shareInFlow(stored: StoredPackage, path: string, name: string): void {
  stored.editYaml(path, (document) => {
    const declaration = document.getIn(['variables', name]);
    if (isMap(declaration)) declaration.set('shared', 'true');
    return isMap(declaration);
  });
}

function shareInBpmn(stored: StoredPackage, path: string, processId: string, name: string): void {
  const content = stored.files.find((file) => file.path === path)?.content ?? new Uint8Array();
  const { text, root } = readWritten(content);
  const additions = root.children
    .filter(({ element }) => attributeOf(element, 'id') === processId)
    .flatMap(elementsIn)
    .map(({ element }) => element)
    .filter((each) => each.namespace === Q_NAMESPACE && each.localName === 'variable')
    .filter((each) => attributeOf(each, 'name') === name)
    .map((each) => each.offset + `<${each.name}`.length)
    .map((at) => ({ from: at, to: at, text: ' shared="true"' }));
  stored.write(path, encodeLike(content, withReplacements(text, additions)));
}
