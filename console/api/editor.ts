/** Only `sutra dev` has the editor. Its pages name the editor's style sheet, by which the console knows. */
import type { EditedPackage } from '../../base/operate/editor.ts';
import { path, post } from './client.ts';

export const editorStyle =
  document.querySelector<HTMLMetaElement>('meta[name=editor-style]')?.content ?? null;
export const hasEditor = editorStyle !== null;

export function callEditor<Result>(name: string, body: object = {}): Promise<Result> {
  return post(path`/admin/editor/${name}`, body);
}

export function listPackages(): Promise<readonly EditedPackage[]> {
  return callEditor('packages');
}
