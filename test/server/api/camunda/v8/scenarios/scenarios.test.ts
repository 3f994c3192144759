/**
 * Small Camunda 8 models and the results that Camunda gives, run through the Camunda 8 API.
 *
 * A language model wrote the scenarios, and read their results in Camunda's source, tests and manual. None was run in Camunda.
 * Each names its source:
 *
 * - A name such as `…Test` or `…Processor` is a class in `zeebe/engine` of camunda/camunda at 288940c9 (8.6). "Later" marks a later
 *   version of it. Issues and pull requests are those of that repository.
 * - `manual PAGE` is in camunda/camunda-docs.
 * - `feel FILE` is in camunda/feel-scala at 392c537d, and `dmn FILE` in camunda/dmn-scala at 317b1cc.
 *
 * No scenario may differ in silence. One that differs has `instead`, with the `refusal` of one of its requests, or with the `warning`
 * of its upload and the `steps` that hold here. `support/nodes.ts` explains the models, and `support/steps.ts` the steps.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { anyDatabase } from '../../../../../support/database.ts';
import { startCamunda8 } from '../fixture.ts';
import { scenarios as adHoc } from './ad-hoc.ts';
import { scenarios as calls } from './calls.ts';
import { scenarios as compensation } from './compensation.ts';
import { scenarios as decisions } from './decisions.ts';
import { scenarios as errors } from './errors.ts';
import { scenarios as eventSubProcesses } from './event-sub-processes.ts';
import { scenarios as events } from './events.ts';
import { scenarios as feel } from './feel.ts';
import { scenarios as gateways } from './gateways.ts';
import { scenarios as incidents } from './incidents.ts';
import { scenarios as jobs } from './jobs.ts';
import { scenarios as listeners } from './listeners.ts';
import { scenarios as mappings } from './mappings.ts';
import { scenarios as messages } from './messages.ts';
import { scenarios as multiInstance } from './multi-instance.ts';
import { runSteps } from './support/steps.ts';
import { Refusal, Tenant } from './support/tenant.ts';
import { scenarios as userTasks } from './user-tasks.ts';
import { scenarios as variables } from './variables.ts';
import { scenarios as versions } from './versions.ts';

const SUBJECTS = [
  adHoc,
  calls,
  compensation,
  decisions,
  errors,
  eventSubProcesses,
  events,
  feel,
  gateways,
  incidents,
  jobs,
  listeners,
  mappings,
  messages,
  multiInstance,
  userTasks,
  variables,
  versions,
];

async function check(tenant, { files, steps, later, instead = {} }) {
  const run = async () => {
    await tenant.upload([files].flat());
    await runSteps(tenant, instead.steps ?? steps, later);
  };
  const { refusal, warning } = instead;
  await (refusal
    ? assert.rejects(run, (error) => error instanceof Refusal && refusal.test(error.message))
    : run());
  if (warning) assert.match(tenant.warnings.join('\n'), warning);
}

for (const target of anyDatabase()) {
  describe(`Camunda 8's scenarios on ${target.name}`, { concurrency: 6 }, () => {
    let database, engine;
    before(async () => {
      database = await target.open();
      engine = await startCamunda8(database);
    });
    after(() => engine.stop());

    for (const scenario of SUBJECTS.flat()) {
      const { id, source, types, instead } = scenario;
      const outcome = instead ? (instead.refusal ? 'is refused' : 'gets a warning') : 'gives the same result';
      test(`${id} ${outcome} (${source})`, () => check(new Tenant(engine, database, id, types), scenario));
    }
  });
}
