/** Writes the recommended settings into each file that shows them. The rest of such a file is not generated. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { recommendations } from '../../config/recommended.ts';
import { ROOT_DIR } from './code-tables.ts';

const TEMPLATE = 'cli/templates/typescript/sutra.yaml.tmpl';
const FILES = [
  TEMPLATE,
  'examples/hosting/sutra.yaml',
  'examples/hosting/kubernetes.yaml',
  'docs/production.md',
];

/** Matches the first line `sutra:`, with the lines that are indented below it. */
const SETTINGS = /^( *)sutra:\n(?:\1 .*\n)*/m;

/** Authentication needs a first key. The check does not ask for it, because an installation may remove it later. */
const ADMIN_KEY = {
  key: 'sutra.admin.api-key',
  value: 'env:ADMIN_API_KEY',
  purpose: "This variable holds the first administrator's key.",
  isOnlyForProduction: true,
} as const;

export function recommendedSettingsFiles(): (readonly [path: string, text: string])[] {
  return FILES.map((path) => {
    const text = readFileSync(join(ROOT_DIR, path), 'utf8');
    if (!SETTINGS.test(text)) throw new Error(`${path} has no line "sutra:" for the recommended settings`);
    const lines = ['sutra:', ...settingLines(path === TEMPLATE).map((line) => `  ${line}`)];
    return [
      path,
      text.replace(SETTINGS, (_, indent: string) => lines.map((line) => `${indent}${line}\n`).join('')),
    ];
  });
}

/** A new project must start without a key, so its file has the settings of production as comments. */
function settingLines(isForDevelopment: boolean): string[] {
  const rows = [...recommendations, ADMIN_KEY].map((row) => ({
    setting: `${row.key.replace(/^sutra\./, '')}: ${row.value}`,
    purpose: row.purpose,
    isComment: isForDevelopment && row.isOnlyForProduction === true,
  }));
  const active = rows
    .filter(({ isComment }) => !isComment)
    .flatMap(({ purpose, setting }) => [`# ${purpose}`, setting]);
  if (!isForDevelopment) return active;
  const comments = rows.filter(({ isComment }) => isComment).map(({ setting }) => `#   ${setting}`);
  return [...active, '# In production, add these, so that every request needs a key:', ...comments];
}
