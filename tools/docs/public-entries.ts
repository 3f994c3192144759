/** Lists what programs written against a release depend on, one line per fact. See public-record.ts. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from '@typescript/typescript6';
import type { Command } from 'commander';

/** The tables of one build. They are parameters so that an earlier release's checkout can be listed too. */
export interface PublicTables {
  readonly rootDir: string;
  readonly routes: readonly { readonly method: string; readonly path: string }[];
  readonly settings: readonly (readonly [key: string, environmentName: string])[];
  readonly commands: readonly Command[];
  readonly codes: readonly (readonly [code: string, row: { readonly httpStatus: number }])[];
  readonly metrics: Readonly<Record<string, { readonly kind: string; readonly labels?: readonly string[] }>>;
}

/** Sorted. A fact that can grow, such as a metric's labels, has a line per item. */
export function publicEntries(tables: PublicTables): string[] {
  const entries = [
    ...tables.routes.map(({ method, path }) => `route ${path} ${method}`),
    ...tables.settings.map(([key, name]) => `setting ${key} ${name}`),
    ...tables.commands.flatMap((command) => commandEntries('command sutra', command)),
    ...exportEntries(tables.rootDir),
    ...tables.codes.map(([code, { httpStatus }]) => `code ${code} ${httpStatus}`),
    ...Object.entries(tables.metrics).flatMap(([name, { kind, labels = [] }]) => [
      `metric ${name} ${kind}`,
      ...labels.map((label) => `metric ${name} label ${label}`),
    ]),
  ];
  return [...new Set(entries)].sort();
}

function commandEntries(parent: string, command: Command): string[] {
  const path = `${parent} ${command.name()}`;
  return [
    path,
    ...command.aliases().map((alias) => `${parent} ${alias}`),
    ...command.registeredArguments.map((_, index) => `${path} <argument ${index + 1}>`),
    ...command.options.flatMap(({ short, long, required, argChoices = [] }) => {
      const flags = [short, long].filter((flag) => flag !== undefined);
      const values = [required ? ' <value>' : '', ...argChoices.map((choice) => ` ${choice}`)];
      return flags.flatMap((flag) => values.map((value) => `${path} ${flag}${value}`));
    }),
    ...command.commands.flatMap((child) => commandEntries(path, child)),
  ];
}

interface Manifest {
  readonly name: string;
  readonly exports: Readonly<Record<string, string | { readonly default: string }>>;
}

/** An entry file lists its names in `export { ... }` clauses, so its syntax is enough. */
function exportEntries(rootDir: string): string[] {
  const manifest = JSON.parse(readFileSync(join(rootDir, 'package.json'), 'utf8')) as Manifest;
  return Object.entries(manifest.exports).flatMap(([subpath, target]) => {
    const entry = `export ${manifest.name}${subpath.slice(1)}`;
    if (typeof target === 'string') return [entry];
    const path = join(rootDir, target.default.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts'));
    const { statements } = ts.createSourceFile(path, readFileSync(path, 'utf8'), ts.ScriptTarget.Latest);
    return statements.flatMap((node) => {
      if (!ts.isExportDeclaration(node) || !node.exportClause || !ts.isNamedExports(node.exportClause)) {
        throw new Error(`${path} may only hold statements of the form: export { ... } from '...'`);
      }
      return node.exportClause.elements.flatMap(({ name, isTypeOnly }) => {
        const line = `${entry} ${name.text}`;
        return isTypeOnly || node.isTypeOnly ? [line] : [line, `${line} at run time`];
      });
    });
  });
}
