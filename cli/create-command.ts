import { join } from 'node:path';
import { Command } from 'commander';
import { createPackage } from './create-package.ts';

const EDITOR_URL = 'http://127.0.0.1:8080/console/editor';

export function createCommand(): Command {
  return new Command('create')
    .description(
      'Make a package that runs: a process, its channels, a schema, a scenario that tests it, and a page that says how to run it.',
    )
    .argument('<name>', 'a new folder; its last part is the name of the package and of its process')
    .option('--bpmn', 'the process as a BPMN model with a diagram, not as a flow in YAML')
    .option('--typescript', 'a project around the package, with a typed worker and a test')
    .option('--tenant <label>', 'the tenant that owns the package', 'main')
    .action(async (folder: string, options: { bpmn?: true; typescript?: true; tenant: string }) => {
      const notation = options.bpmn === true ? 'bpmn' : 'flow';
      const isProject = options.typescript === true;
      const paths = await createPackage(folder, { tenant: options.tenant, notation, isProject });
      const files = paths.map((path) => `  ${join(folder, path)}\n`);
      process.stdout.write(`created\n${files.join('')}${nextSteps(folder, isProject)}`);
      if (notation === 'bpmn')
        process.stdout.write(
          `to draw the process, run "${isProject ? 'npm run dev' : `sutra dev ${folder}`}" and open ${EDITOR_URL}\n`,
        );
    });
}

function nextSteps(folder: string, isProject: boolean): string {
  if (isProject) return `next\n  cd ${folder}\n  npm install\n  npm test\n  npm run dev\n`;
  return `next\n  sutra lint ${folder}\n  sutra simulate ${folder}\n  ${join(folder, 'README.md')} says how to run it\n`;
}
