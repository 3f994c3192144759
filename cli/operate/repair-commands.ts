/** `sutra deployment download` and `sutra deployment repair` get and replace the files that a deployment runs. */
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Command } from 'commander';
import { EngineError, type Finding } from '../../base/engine-error.ts';
import { REPAIR_CODES } from '../../base/operate/acceptable.ts';
import { acceptOption } from '../client/accept-option.ts';
import { Refusal, type EngineClient } from '../client/engine-client.ts';
import { rowsOf, shown, stringField, type Row } from '../client/row.ts';
import { uploadRepair, type UploadOptions } from '../client/upload.ts';
import { note, operateCommand, runAndShow, type OperateOptions } from './command.ts';

const ID_HELP = 'its id, as an incident or sutra deployment list shows it';

export function repairCommands(): readonly Command[] {
  return [downloadCommand(), repairCommand()];
}

function downloadCommand(): Command {
  return operateCommand('deployment download')
    .description('Write the files that a deployment runs into a folder, to correct them.')
    .argument('<deployment>', ID_HELP)
    .argument('<folder>', 'a new or empty folder')
    .action((id: string, folder: string, options: OperateOptions) =>
      runAndShow(
        options,
        async (client) => {
          if ((await readdir(folder).catch(() => [])).length > 0)
            throw new EngineError('SUTRA.CLI.FOLDER_NOT_EMPTY', `${folder} is not empty`);
          const answer = await client.get(`/admin/deployments/${encodeURIComponent(id)}/files`);
          return { paths: await writeFiles(folder, rowsOf(answer, 'files')) };
        },
        () => `wrote the files of ${id} into ${folder}`,
      ),
    );
}

async function writeFiles(folder: string, files: readonly Row[]): Promise<readonly string[]> {
  // The imports from definitions are lazy, because every other command would wait for them.
  const { pathProblem } = await import('../../definitions/package/layout.ts');
  const paths: string[] = [];
  for (const file of files) {
    const path = stringField(file, 'path') ?? '';
    const problem = pathProblem(path);
    if (problem !== null)
      throw new EngineError('SUTRA.PACKAGE.PATH_UNSAFE', `${JSON.stringify(path)}: ${problem}`);
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), Buffer.from(stringField(file, 'base64') ?? '', 'base64'));
    paths.push(path);
  }
  return paths;
}

function repairCommand(): Command {
  return operateCommand('deployment repair')
    .description('Replace the files that a deployment runs. Its instances go on with them, also held ones.')
    .argument('<deployment>', ID_HELP)
    .argument('<folder>', 'the folder with all its files')
    .addOption(acceptOption(REPAIR_CODES))
    .action((id: string, folder: string, options: OperateOptions & UploadOptions) =>
      runAndShow(
        options,
        async (client) => {
          const answer = await send(client, id, folder, options);
          if (answer['heldCount'] !== 0)
            note(`warning: held instances: ${shown(answer, 'heldCount')}; see sutra incident list`);
          return answer;
        },
        (answer) => `repaired ${id}; it runs revision ${shown(answer, 'revision')}`,
      ),
    );
}

async function send(client: EngineClient, id: string, folder: string, options: UploadOptions): Promise<Row> {
  const { readPackageFolder } = await import('../../definitions/package/folder.ts');
  const { formatFindings } = await import('../../definitions/package/report/format.ts');
  const noteFindings = (findings: unknown): void => {
    if (Array.isArray(findings) && findings.length > 0) note(formatFindings(findings as readonly Finding[]));
  };
  try {
    const answer = await uploadRepair(client, id, await readPackageFolder(folder), options);
    noteFindings(answer['warnings']);
    return answer;
  } catch (error) {
    if (error instanceof Refusal) noteFindings(error.attributes['findings']);
    throw error;
  }
}
