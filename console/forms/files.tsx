/** Handles the files of a form. A variable holds them as a list of `StoredFile`, and form-js as a key into its file registry. */
import { FilePicker, FormContext } from '@bpmn-io/form-js-viewer';
import { useContext } from 'preact/hooks';
import { isObject } from '../../base/plain-data.ts';
import { download } from '../components/download.ts';

/** In base64 this is under 7 MiB, which leaves room for the other fields in a request of the default 10 MiB. */
const MAX_FILES_MIB = 5;

interface StoredFile {
  name: string;
  contentType: string;
  size: number;
  base64: string;
}

export interface FileRegistry {
  getFiles(key: unknown): File[];
  setFiles(key: string, files: File[]): void;
}

const stored = new WeakMap<File, unknown>();

/** Returns null unless the value is a list of stored files. */
export function filesOf(value: unknown): File[] | null {
  if (!Array.isArray(value) || value.length === 0) return null;
  const files = value.map((item: unknown) => {
    const { name, base64 } = isObject(item) ? item : {};
    if (typeof name !== 'string' || typeof base64 !== 'string') return null;
    try {
      const file = new File([Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0))], name);
      stored.set(file, item);
      return file;
    } catch {
      return null;
    }
  });
  return files.every((file) => file !== null) ? files : null;
}

/** @throws Error if the files that the person has chosen are too large together */
export function checkSize(files: readonly File[]): void {
  const chosen = files.filter((file) => !stored.has(file));
  if (chosen.reduce((sum, { size }) => sum + size, 0) <= MAX_FILES_MIB * 2 ** 20) return;
  const names = chosen.map(({ name }) => name).join(', ');
  throw new Error(
    `The files of a form can have ${MAX_FILES_MIB} MiB in all. Choose smaller ones than ${names}.`,
  );
}

export async function toStored(file: File): Promise<unknown> {
  if (stored.has(file)) return stored.get(file);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  const contentType = file.type || 'application/octet-stream';
  return { name: file.name, contentType, size: bytes.length, base64 } satisfies StoredFile;
}

/** Extends the file picker of form-js with the size limit, and with buttons to download and remove the files. */
export function FileField(props: Parameters<typeof FilePicker>[0]) {
  const { getService } = useContext<{ getService: (name: string) => FileRegistry }>(FormContext as never);
  const files = getService('fileRegistry').getFiles(props.value);
  const isEditable = !props.readonly && !props.disabled;
  return (
    <div class="file-field">
      <FilePicker {...props} />
      <div class="row">
        {isEditable && <small class="muted">Up to {MAX_FILES_MIB} MiB in all.</small>}
        {files.map((file) => (
          <button type="button" class="quiet" onClick={() => download(file)}>
            Download {file.name}
          </button>
        ))}
        {isEditable && files.length > 0 && (
          <button type="button" class="quiet" onClick={() => props.onChange({ value: '' })}>
            Clear
          </button>
        )}
      </div>
    </div>
  );
}

FileField.config = FilePicker.config;
