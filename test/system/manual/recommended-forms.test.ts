/** What users copy from the README, the guide, the examples and the templates has the keys, types and commands that we recommend. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { parse, stringify } from 'yaml';
import { listedCommands } from '../../../cli/command-loaders.ts';
import { loadSettings } from '../../../config/load.ts';
import { lintFiles } from '../../../definitions/package/report/lint.ts';
import { projectDir } from '../../support/command.ts';
import { blocksOf, read } from './page-blocks.ts';

function filesUnder(folder) {
  return readdirSync(join(projectDir, folder), { withFileTypes: true })
    .filter(({ name }) => !/^\.|^node_modules$|^__pycache__$/.test(name))
    .flatMap((entry) =>
      entry.isDirectory() ? filesUnder(`${folder}/${entry.name}`) : `${folder}/${entry.name}`,
    );
}

const pages = [
  'README.md',
  ...readdirSync(join(projectDir, 'docs'))
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
];
const blocks = pages.flatMap((page) =>
  blocksOf(page).map((block) => ({ ...block, path: `${page} ${block.value ?? ''}` })),
);
const files = ['examples', 'cli/templates'].flatMap(filesUnder).map((path) => ({ path, text: read(path) }));
const copied = [...blocks, ...files.filter(({ path }) => !path.startsWith('examples/hosting/'))];
const captures = (text, pattern) => [...text.matchAll(pattern)].map((match) => match[1]);
const pathsWith = (pattern) => copied.filter(({ text }) => pattern.test(text)).map(({ path }) => path);

it('every package has only keys that the reference lists, and repeats no default', () => {
  const packages = copied.filter(({ path }) => path.endsWith('/package.yaml'));
  assert.ok(packages.length > 15);
  const listed = Object.keys(JSON.parse(read('docs/package.schema.json')).properties);
  for (const { path, text } of packages)
    for (const key of Object.keys(parse(text))) assert.ok(listed.includes(key), `${path}: ${key}`);
  assert.deepEqual(pathsWith(/(?:strict-conditions|stable-keys): true/), []);
});

it('no file or block has an older key', () => {
  const older = captures(read('docs/reference/package-keys.md'), /^\| `([\w-]+)` .*\bolder (?:key|form)/gm);
  assert.ok(older.includes('retries'));
  assert.deepEqual(
    pathsWith(new RegExp(`[ {](?:${older.join('|')}|max-attempts): |maxAttempts=|pull://`)),
    [],
  );
});

it('no example or template calls the constructor of a worker or client', () => {
  const withSdk = files.filter(({ path }) => /\.(?:ts|mjs|py|tmpl)$/.test(path));
  const calling = withSdk.filter(({ text }) => /\b(?:new |sutra\.)(?:Worker|Client)[<(]/.test(text));
  assert.deepEqual(
    calling.map(({ path }) => path),
    [],
  );
});

it('no page constructs a worker or a client, because the guide teaches one way to make each', () => {
  const constructs = /(?<!\w|\bpg\.)(?:Worker|Client)(?:<[^(\n]*>)?\(/;
  for (const text of ['new Worker({', 'new Client<Types>(', 'sutra.Client(']) assert.match(text, constructs);
  assert.deepEqual(
    pages.filter((page) => constructs.test(read(page))),
    [],
  );
});

it('no page hides a file name or an instruction in a comment', () => {
  const hidden = pages.flatMap((page) => {
    const prose = read(page).replaceAll(/```.*?```/gs, '');
    return captures(prose, /<!-- (?!tested: )(.*?)-->/gs).map((comment) => `${page}: ${comment}`);
  });
  assert.deepEqual(hidden, []);
});

it('every fetch says how many tasks it takes, so that it locks none that it will not do', () => {
  const fetching = copied.filter(({ text }) => /fetch-and-lock|fetchAndLock/.test(text));
  assert.ok(fetching.length > 5);
  assert.deepEqual(
    fetching.filter(({ text }) => !text.includes('maxTasks')).map(({ path }) => path),
    [],
  );
});

it('every block of commands is run, or names the files that run it', () => {
  for (const { path, marker, value, language, text } of blocks) {
    if (/^(?:npx|npm|curl|psql|pg_\w+|sutra(?! (?:work )?is ready)) /m.test(text))
      assert.equal(language, 'sh', `${path}${text}`);
    if (marker === 'tested')
      assert.ok(
        value.split(',').every((file) => existsSync(join(projectDir, file))),
        path,
      );
  }
  const tests = read('test/system/manual/manual.test.ts') + read('test/system/manual/tutorial.test.ts');
  const withCommands = pages.filter((page) =>
    blocksOf(page).some(({ language, marker }) => language === 'sh' && marker !== 'tested'),
  );
  assert.deepEqual(
    withCommands.filter((page) => !tests.includes(`'${page}'`)),
    [],
  );
});

it("every command in a sentence or a block has today's name, and only options that exist", async () => {
  const commands = await listedCommands();
  const lines = pages.flatMap((page) => captures(read(page), /(?:`|npx )sutra ([a-z][^`\n|&]*)/g));
  assert.ok(lines.length > 100);
  const wrong = lines.filter((line) => {
    const [noun, verb = '', ...rest] = line.split(' ');
    const group = commands.find((each) => each.name() === noun);
    const hasVerb = group?.commands.length > 0 && /^[a-z]/.test(verb);
    const command = hasVerb ? group.commands.find((each) => each.name() === verb) : group;
    const flags = [verb, ...rest].filter((word) => word.startsWith('--'));
    return (
      !command ||
      flags.some((flag) => ![...command.options, ...group.options].some(({ long }) => long === flag))
    );
  });
  assert.deepEqual(wrong, []);
});

it('the channels that a page shows without a package have no findings, except that nothing uses them', () => {
  const shown = blocks.filter(
    ({ marker, text }) => marker === undefined && /^(?:channels|- name):/.test(text),
  );
  assert.ok(shown.length > 5);
  for (const { path, text } of shown) {
    const environment = captures(text, /\${(\w+)/g);
    const texts = {
      'package.yaml': stringify({
        labels: { tenant: 'a', module: 'b', version: 'c' },
        environment,
      }),
      'channels.yaml': text.startsWith('-') ? `channels:\n${text}` : text,
      'flows/first.yaml': `steps: [${text.includes('name: reports') ? 'start: reports, ' : ''}end: done]`,
    };
    const findings = lintFiles(
      Object.entries(texts).map(([name, content]) => ({ path: name, content: Buffer.from(content) })),
    );
    assert.deepEqual(
      findings
        .filter(({ code }) => !code.includes('UNUSED'))
        .map(({ code, message }) => `${path}${code} ${message}`),
      [],
    );
  }
});

it('the engine takes every block of settings', (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'sutra-settings-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  const settings = blocks.filter(({ language, text }) => language === 'yaml' && /^sutra[.:]/.test(text));
  assert.ok(settings.length > 4);
  const env = {
    ADMIN_API_KEY: 'k'.repeat(64),
    SUTRA_ADMIN_API_KEY: 'env:ADMIN_API_KEY',
    SUTRA_AUTH_MODE: 'required',
  };
  for (const { path, text } of settings) {
    writeFileSync(join(cwd, 'sutra.yaml'), text);
    assert.deepEqual(loadSettings({ cwd, env }).warnings ?? [], [], path);
  }
});
