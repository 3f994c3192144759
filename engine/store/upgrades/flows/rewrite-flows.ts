/** Keeps the meaning of stored flows. A flow that cannot be read is left as it is, so that its instances are held. */
import { quoteText } from '../../../../base/quote-text.ts';
import type { PackageFile } from '../../../../definitions/data/package-file.ts';
import { buildDocument } from '../../../../definitions/notations/flows/build/document.ts';
import {
  ANY_NAMES,
  checkTexts,
} from '../../../../definitions/notations/flows/checks/forgotten-expressions.ts';
import { writeBpmn } from '../../../../definitions/notations/flows/convert/write-bpmn.ts';
import { readFlow } from '../../../../definitions/notations/flows/read/read-flow.ts';
import { withEquals } from '../../../../definitions/package/editing/add-equals.ts';
import type { StoredPackage } from '../stored-package.ts';
import { changedStepsOf } from './changed-steps.ts';
import { oldDocumentOf } from './old-document.ts';

/** Every string in a value was an expression, in every edition. */
export function addEquals(stored: StoredPackage): void {
  for (const { path, content } of flowsOf(stored)) {
    const { flow } = readFlow({ path, content });
    if (flow?.texts === undefined || flow.texts.length === 0) continue;
    const places = flow.texts.map(({ inside }) => inside(0));
    stored.write(path, withEquals(content, places));
    // A text that a new package is refused for cannot change its meaning in silence.
    const refused = new Set(checkTexts(flow, ANY_NAMES).map(({ place }) => JSON.stringify(place)));
    for (const text of flow.texts) {
      if (refused.has(JSON.stringify(text.inside(0)))) continue;
      const message = `${quoteText(text.text)} is now a text, and no longer computed. To compute it, begin it with =.`;
      stored.note({ message, place: text.place() });
    }
  }
}

/** A flow that today's rules would build differently becomes the BPMN that it stood for. */
export function writeFlowsAsBpmn(stored: StoredPackage): void {
  if (stored.edition >= 5) return;
  for (const file of flowsOf(stored)) {
    const { flow } = readFlow(file);
    if (flow === null) continue;
    const bpmn = writeBpmn(oldDocumentOf(flow, stored.edition));
    if (bpmn === writeBpmn(buildDocument(flow, []).root)) continue;
    stored.remove(file.path);
    stored.write(`bpmn/${file.path}.bpmn`, Buffer.from(bpmn));
    for (const rewrite of changedStepsOf(flow)) stored.note(rewrite);
  }
}

function flowsOf({ files }: StoredPackage): readonly PackageFile[] {
  return files.filter(({ path }) => /^flows\/.*\.ya?ml$/.test(path));
}
