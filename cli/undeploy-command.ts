import { InvalidArgumentError, type Command } from 'commander';
import { EngineError } from '../base/engine-error.ts';
import { LABEL } from '../definitions/package/identity.ts';
import type { EngineClient } from './client/engine-client.ts';
import { rowsOf, shown, stringField } from './client/row.ts';
import { operateCommand, runAndShow, type OperateOptions } from './operate/command.ts';

export function undeployCommand(): Command {
  return operateCommand('undeploy')
    .description('Drain a deployment: it starts no more instances, and retires when its work is done.')
    .argument('<deployment>', 'its id, or tenant/module for the one that is active', deployment)
    .action((given: string, options: OperateOptions) =>
      runAndShow(
        options,
        async (client) => client.delete(`/admin/deployments/${await idOf(client, given)}`),
        (answer) => `${shown(answer, 'id')} is ${shown(answer, 'state')}`,
      ),
    );
}

function deployment(text: string): string {
  const parts = text.split('/');
  if (/^dep-[0-9a-f]{24}$/.test(text) || (parts.length === 2 && parts.every((part) => LABEL.test(part))))
    return text;
  throw new InvalidArgumentError('It must be an id that begins with dep-, or tenant/module.');
}

async function idOf(client: EngineClient, given: string): Promise<string> {
  const [tenant, module] = given.split('/');
  if (module === undefined) return given;
  const page = await client.get('/sutra/deployments', { tenant, module, state: 'active' });
  const id = stringField(rowsOf(page, 'deployments')[0] ?? {}, 'id');
  if (id !== null) return id;
  throw new EngineError('SUTRA.DEPLOYMENT.NOT_FOUND', `${given} has no active deployment`);
}
