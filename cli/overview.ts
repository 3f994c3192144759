/** The text of `sutra --help`. It fits one screen, and no command is loaded for it. */
import { nouns } from './operate/nouns.ts';

const sections: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Write a package, and run it:': {
    create: 'Make a package that runs; with --typescript, a project with a worker and a test',
    dev: 'Start an engine that deploys each save, and shows errors at their lines',
    types: 'Write TypeScript types from its schemas',
    lint: 'Find errors and likely mistakes',
    simulate: 'Run its scenarios on an engine in memory',
    convert: 'Turn a flow into BPMN, or BPMN into flows',
    decide: 'Evaluate the decisions of a DMN file; for one FEEL expression, sutra explain',
    serve: 'Start the engine',
    deploy: 'Send a package to a running engine; to take it out of use, sutra undeploy',
    work: 'Do tasks with any program or local endpoint',
    config: 'Print every setting, and where it came from',
    db: "Check, migrate or encrypt the engine's database",
    split: 'Move some tenants to a second PostgreSQL server',
  },
  'Operate a running engine, as in `sutra instance list`; `sutra instance --help` lists the verbs:': {
    ...Object.fromEntries(
      Object.entries(nouns).map(([noun, { description }]) => [noun, description.split('.')[0] ?? '']),
    ),
    audit: 'List who changed what; also verify, export',
    export: 'Write a JSON line for each ended instance, with its variables and history',
  },
};

export function overview(): string {
  return [
    'Usage: sutra <command> [options]     A BPMN workflow engine whose work is pulled by workers.',
    ...Object.entries(sections).flatMap(([title, rows]) => [
      title,
      ...Object.entries(rows).map(([name, text]) => `  ${name.padEnd(13)}${text}`),
    ]),
    'More: sutra help <command> [verb], assess, import-instances, whoami, completion <shell>, --version',
    '',
  ].join('\n');
}
