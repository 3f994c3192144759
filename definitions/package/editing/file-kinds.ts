/** Says how the editor creates, opens and changes each kind of file. */
import type { Edit, EditableFile, FileKind, ShownModel } from '../../../base/operate/editor.ts';
import type { PackageFile } from '../../model/package-model.ts';
import { isFlowPath, standardPath } from '../standard-names.ts';
import { applyEdit } from './apply-edit.ts';
import { keepDialect } from './keep-dialect.ts';
import { emptyModel, isBpmnPath, openModel } from './open-model.ts';
import { applySchemaEdit, emptySchema, openSchema } from './schema-file.ts';
import { applyTableEdit, emptyTable, openTable } from './tables/table-file.ts';

interface FileFormat {
  /** Returns the content with which a new file begins. */
  empty(path: string): PackageFile;
  /** @param files all files of the package */
  open(file: PackageFile, files: readonly PackageFile[]): EditableFile | ShownModel;
  /** Returns the new content of the file. */
  apply(edit: Edit): Buffer;
}

const bpmn: FileFormat = {
  empty: emptyModel,
  open: openModel,
  apply: (edit) => keepDialect(Buffer.from(edit.source, 'base64'), applyEdit(edit)),
};
const jsonSchema: FileFormat = { empty: emptySchema, open: openSchema, apply: applySchemaEdit };

/** A flow is shown as the BPMN that it compiles to. */
export const fileFormats: Readonly<Record<FileKind, FileFormat>> = {
  process: bpmn,
  flow: bpmn,
  table: { empty: emptyTable, open: openTable, apply: applyTableEdit },
  form: jsonSchema,
  message: jsonSchema,
};

/** Returns null for a file that the editor does not open. */
export function fileKindOf(path: string): FileKind | null {
  if (isBpmnPath(path)) return 'process';
  if (isFlowPath(path)) return 'flow';
  const standard = standardPath(path);
  if (/^rules\/.*\.dmn$/.test(standard)) return 'table';
  if (/^forms\/.*\.json$/.test(standard)) return 'form';
  return /^schemas\/[^/]+\/[^/]*\.json$/.test(standard) ? 'message' : null;
}
