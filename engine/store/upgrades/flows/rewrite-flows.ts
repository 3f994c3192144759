/** Keeps the meaning of stored flows. A flow that cannot be read is left as it is, so that its instances are held. */
import { quoteText } from '../../../../base/quote-text.ts';
import { buildDocument } from '../../../../definitions/notations/flows/build/document.ts';
import { writeBpmn } from '../../../../definitions/notations/flows/convert/write-bpmn.ts';
import { readFlow } from '../../../../definitions/notations/flows/read/read-flow.ts';
import { flowFilesOf } from '../../../../definitions/package/compile/flow-texts.ts';
import { withEquals } from '../../../../definitions/package/editing/add-equals.ts';
import type { StoredPackage } from '../stored-package.ts';
import { changedStepsOf } from './changed-steps.ts';
import { oldDocumentOf } from './old-document.ts';

/** Every string in a value was an expression, in every edition. */
export function addEquals(stored: StoredPackage): void {
  for (const { path, content } of flowFilesOf(stored.files)) {
    const { flow } = readFlow({ path, content });
    if (flow?.texts === undefined || flow.texts.length === 0) continue;
    const places = flow.texts.map(({ inside }) => inside(0));
    stored.write(path, withEquals(content, places));
    for (const text of flow.texts) {
      const message = `${quoteText(text.text)} is now a text, and no longer computed. To compute it, begin it with =.`;
      stored.note({ message, place: text.place(), text: text.text });
    }
  }
}

/** A flow that today's rules would build differently becomes the BPMN that it stood for. */
export function writeFlowsAsBpmn(stored: StoredPackage): void {
  if (stored.edition >= 5) return;
  for (const file of flowFilesOf(stored.files)) {
    const { flow } = readFlow(file);
    if (flow === null) continue;
    const bpmn = writeBpmn(oldDocumentOf(flow, stored.edition));
    if (bpmn === writeBpmn(buildDocument(flow, []).root)) continue;
    stored.remove(file.path);
    stored.write(`bpmn/${file.path}.bpmn`, Buffer.from(bpmn));
    for (const rewrite of changedStepsOf(flow)) stored.note(rewrite);
  }
}
