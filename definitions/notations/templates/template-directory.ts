/** The templates of a package, compiled when an element names them. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { decodeFileText } from '../../../base/file-text.ts';
import { getOrAdd } from '../../../base/get-or-add.ts';
import type { PackageFile } from '../../data/package-file.ts';
import { compileExpression, type CompiledExpression } from '../../feel.ts';
import { ESCAPED_AS } from './escaping.ts';
import { compileHandlebars } from './handlebars.ts';
import type { ValuePlace } from './places.ts';
import { chooseBasicFormat, chooseFormat } from './template-format.ts';
import { TemplateSyntaxError, type Tag } from './template.ts';
import { compileXslt } from './xslt.ts';

export const MAX_TEMPLATE_BYTES = 262_144;
export const TEMPLATE_NAME = /^[^\s:"'()=]+\.(?:hbs|xslt?)$/;

export interface Template {
  readonly expression: CompiledExpression;
  readonly contentType: string;
}

/** A placeholder for a template that is invalid or unavailable. It is never rendered. */
const STAND_IN: Template = { expression: compileExpression('vars'), contentType: 'text/plain' };

const HELPER_NAMES = { xml: 'escapeXml', json: 'escapeJson', csv: 'escapeCsv', form: 'escapeUrl' };

export class TemplateDirectory {
  /** A model that is read without its package gets this directory, which has every template. */
  static readonly unknown = new TemplateDirectory(null, false);

  readonly #files: ReadonlyMap<string, PackageFile> | null;
  readonly #isOriginalFormat: boolean;
  readonly #compiled = new Map<string, Map<string | null, Template>>();
  readonly #findings = new Map<string, Finding>();

  constructor(files: readonly PackageFile[] | null, isOriginalFormat: boolean) {
    this.#files = files === null ? null : new Map(files.map((file) => [file.path, file]));
    this.#isOriginalFormat = isOriginalFormat;
  }

  namesIn(folder: string): readonly string[] {
    const paths = [...(this.#files?.keys() ?? [])].filter((path) => path.startsWith(`${folder}/`));
    return paths.map((path) => path.slice(folder.length + 1));
  }

  /** Returns null if the package has no such file. @param contentType the type that the element names for the text */
  find(path: string, contentType: string | null): Template | null {
    if (this.#files === null) return { ...STAND_IN, contentType: contentType ?? STAND_IN.contentType };
    const file = this.#files.get(path);
    if (file === undefined) return null;
    const byType = getOrAdd(this.#compiled, path, () => new Map<string | null, Template>());
    return getOrAdd(byType, contentType, () => this.#compile(file, contentType));
  }

  /** Returns the findings of all templates. It is called once all models have been read. */
  finish(): readonly Finding[] {
    for (const [path] of this.#files ?? []) {
      if (this.#compiled.has(path)) continue;
      this.#note('SUTRA.PACKAGE.NOT_EXECUTED', 'warning', `${path} is a template that nothing renders`, {
        file: path,
      });
      if (this.#isOriginalFormat && TEMPLATE_NAME.test(path)) this.find(path, 'text/plain');
    }
    return [...this.#findings.values()];
  }

  #compile(file: PackageFile, named: string | null): Template {
    const { path, content } = file;
    try {
      if (content.byteLength > MAX_TEMPLATE_BYTES)
        throw new TemplateSyntaxError(`it has more than ${MAX_TEMPLATE_BYTES} bytes`, { file: path });
      if (!path.endsWith('.hbs'))
        return { expression: compileXslt(file), contentType: named ?? 'application/xml' };
      const text = decodeFileText(content);
      if (text === null || text.includes('\0'))
        throw new TemplateSyntaxError('it is not UTF-8 text', { file: path });
      if (text.trim() === '') throw new TemplateSyntaxError('it is empty', { file: path });
      return this.#isOriginalFormat ? this.#unescaped(path, text, named) : this.#escaped(path, text, named);
    } catch (error) {
      if (!(error instanceof TemplateSyntaxError)) throw error;
      const message = `The template cannot be used: ${error.message.replace(/\.$/, '')}`;
      this.#note('SUTRA.TEMPLATE.INVALID', 'error', message, error.place);
      return STAND_IN;
    }
  }

  #unescaped(path: string, text: string, named: string | null): Template {
    const { contentType, format } = chooseBasicFormat(path, text, named);
    const escaping = ESCAPED_AS[format ?? 'text'];
    const onValue = ({ name, place }: Tag): void => {
      if (escaping === 'text') return;
      const message = `${name} is not escaped in the original format, so its value can alter the text around it; use ${HELPER_NAMES[escaping]}`;
      this.#note('SUTRA.TEMPLATE.VALUE_UNESCAPED', 'warning', message, place);
    };
    return {
      expression: compileHandlebars(path, text, { format: escaping, escapes: 'nothing', onValue }),
      contentType,
    };
  }

  #escaped(path: string, text: string, named: string | null): Template {
    const { contentType, format } = chooseFormat(path, text, named);
    const onValue = ({ name, place }: Tag, { doubt }: ValuePlace): void => {
      const problem =
        format === null
          ? `is not escaped, because the format of ${named ?? 'the file'} is not known; end the file's name in that of a format, such as .json.hbs or .txt.hbs`
          : doubt &&
            `stands ${doubt}, where its value can be altered or can alter the text around it; move it`;
      if (problem !== undefined)
        this.#note(
          'SUTRA.TEMPLATE.ESCAPING_UNKNOWN',
          'warning',
          `${name} ${problem}, or escape it yourself and write {{{…}}}`,
          place,
        );
    };
    return {
      expression: compileHandlebars(path, text, { format: format ?? 'text', escapes: 'by-place', onValue }),
      contentType,
    };
  }

  #note(code: string, severity: Finding['severity'], message: string, place: Place): void {
    this.#findings.set(JSON.stringify([code, place]), { code, severity, message: `${message}.`, place });
  }
}
