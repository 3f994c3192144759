/**
 * Runs a package's scenarios with and without a slip, and tells whether the slip changes what one of them does. That is more than
 * the scenario expects: its whole path, every request, reply and user task, and each instance's end.
 */
import assert from 'node:assert/strict';
import { getOrAdd } from '../../../../base/get-or-add.ts';
import { runAtOnce } from '../../../../base/steps.ts';
import { loadSettings } from '../../../../config/load.ts';
import type { PackageFile, PackageModel } from '../../../../definitions/model/package-model.ts';
import { newPackageSteps } from '../../../../definitions/package/report/proofs.ts';
import { isScenarioFile, readScenario } from '../../../../definitions/package/scenarios/read-scenario.ts';
import type { Scenario } from '../../../../definitions/package/scenarios/scenario.ts';
import type { EmbeddedDatabase } from '../../../../engine/store/embedded/database.ts';
import { emptyDatabase } from '../../../../engine/store/maintenance/empty-database.ts';
import { judge } from '../../../../server/simulator/judge.ts';
import { ScenarioRun } from '../../../../server/simulator/scenario-run.ts';
import type { Slip } from './make-slips.ts';
import type { Subject } from './subjects.ts';

export interface Effect {
  readonly kind: 'none' | 'refused' | 'changed';
  /** These are the messages of the new incidents in the first scenario that has changed. */
  readonly incidents: readonly string[];
}

const { settings } = loadSettings({ env: { SUTRA_LOG_LEVEL: 'error' }, cwd: import.meta.dirname });

const TASK = 'element_id, title, assignee, candidate_users, candidate_groups, priority, form_key';
const USER_TASKS = {
  name: '',
  text: `SELECT ${TASK}, excluded_users FROM user_task UNION ALL SELECT ${TASK}, NULL FROM ended_user_task ORDER BY ${TASK}`,
};
const UUID = /[\da-f]{8}(?:-?[\da-f]{4}){3}-?[\da-f]{12}/g;

/** A slip that compiles to the same elements in a flow and in its BPMN is run only once. */
const effects = new Map<string, Promise<Effect>>();

export class Oracle {
  readonly #subject: Subject;
  readonly #model: PackageModel;
  readonly #database: EmbeddedDatabase;
  readonly #rightRuns = new Map();
  readonly #rightElements: ReadonlySet<string>;
  readonly #namedEnds: ReadonlySet<string>;
  readonly #scenarios: readonly Scenario[];

  constructor(subject: Subject, model: PackageModel, database: EmbeddedDatabase) {
    this.#subject = subject;
    this.#model = model;
    this.#database = database;
    this.#rightElements = new Set(elementsOf(model));
    const nodes = [...model.processes.values()].flatMap((process) => [...process.nodes.values()]);
    this.#namedEnds = new Set(
      nodes.filter(({ kind, name }) => kind === 'endEvent' && name !== null).map(({ id }) => id),
    );
    this.#scenarios = [...subject.addedScenarios, ...subject.files.filter(isScenarioFile)].flatMap((file) => {
      const { scenarios, findings } = readScenario(file, model);
      assert.deepEqual(findings, []);
      return scenarios;
    });
    assert.notEqual(this.#scenarios.length, 0, `${subject.name} has no scenario`);
  }

  async effectOf({ files, isOfStructure }: Pick<Slip, 'files' | 'isOfStructure'>): Promise<Effect> {
    const { model } = runAtOnce(newPackageSteps(files, {}));
    if (model === null) return { kind: 'refused', incidents: [] };
    const changes = elementsOf(model).filter((element) => !this.#rightElements.has(element));
    // Most expressions compile to the same without their `=`.
    if (changes.length === 0) return { kind: 'none', incidents: [] };
    return getOrAdd(effects, this.#subject.name + changes.join(), () =>
      this.#compare(files, model, changes, isOfStructure),
    );
  }

  async #compare(
    files: readonly PackageFile[],
    model: PackageModel,
    changes: readonly string[],
    isOfStructure: boolean,
  ): Promise<Effect> {
    // Short scenarios that are known to pass a changed element run first, which saves time.
    const ids = changes.map((element) => JSON.parse(element).id);
    const costOf = (scenario: Scenario) => {
      const path = this.#rightRuns.get(scenario)?.path;
      if (path === undefined) return 1_000;
      return path.length + (ids.some((id) => path.includes(id)) ? 0 : 2_000);
    };
    for (const scenario of this.#scenarios.toSorted((one, other) => costOf(one) - costOf(other))) {
      const right = await this.#rightRun(scenario);
      const { behaviour, work, path, incidents } = await this.#run(scenario, files, model);
      const hasWrongEnd = path.some((id) => this.#namedEnds.has(id) && !right.path.includes(id));
      if (isOfStructure ? work === right.work && !hasWrongEnd : behaviour === right.behaviour) continue;
      return { kind: 'changed', incidents: incidents.filter((each) => !right.incidents.includes(each)) };
    }
    return { kind: 'none', incidents: [] };
  }

  async #rightRun(scenario: Scenario) {
    if (!this.#rightRuns.has(scenario)) {
      const run = await this.#run(scenario, this.#subject.files, this.#model);
      assert.deepEqual(run.mismatches, [], `${this.#subject.name}: ${scenario.file} fails without a slip`);
      this.#rightRuns.set(scenario, run);
    }
    return this.#rightRuns.get(scenario);
  }

  async #run(scenario: Scenario, files: readonly PackageFile[], model: PackageModel) {
    const database = this.#database;
    await emptyDatabase(database);
    const run = new ScenarioRun({
      scenario,
      files,
      folderName: 'slips',
      model,
      settings,
      database,
      maxRounds: 200,
    });
    const { found, problems } = await run.run();
    const mismatches = [...problems, ...judge(scenario.expect, found)];
    // A flow derives ids from its text, so steps are compared by their positions.
    const ids = [...model.processes.values()].flatMap(({ nodes }) => [...nodes.keys()]);
    const traffic = [
      found.sent.map(({ channel, body }) => [channel, Buffer.from(body).toString()]),
      found.reply && [found.reply.status, Buffer.from(found.reply.body).toString()],
      await database.run(USER_TASKS, []),
    ];
    const described = (more: unknown, stepsOf: (path: readonly string[]) => unknown) => {
      const instances = found.instances.map(({ status, failure, path }) => [
        status,
        failure?.code,
        stepsOf(path),
      ]);
      return JSON.stringify([more, instances, traffic])
        .replaceAll(model.deploymentId, '')
        .replaceAll(UUID, '');
    };
    const kinds = new Map(
      [...model.processes.values()].flatMap(({ nodes }) => [...nodes].map(([id, { kind }]) => [id, kind])),
    );
    return {
      mismatches,
      path: found.instances.flatMap(({ path }) => path),
      behaviour: described(
        mismatches.map(({ code }) => code),
        (path) => path.map((id) => ids.indexOf(id)),
      ),
      // A path always differs if it lacks a dropped element, so a change of structure must show in the work or in a wrong end.
      work: described(null, (path) =>
        path.map((id) => kinds.get(id)).filter((kind) => /Task$|^callActivity/.test(kind)),
      ),
      incidents: found.instances.flatMap(({ failure }) => failure?.message ?? []),
    };
  }
}

/** Describes each compiled element without its place and its label. */
function elementsOf({ processes }: PackageModel): string[] {
  return [...processes.values()]
    .flatMap(({ nodes, flows, ...process }) => [
      process,
      ...[...nodes.values(), ...flows.values()].map((element) => ({ ...element, name: null })),
    ])
    .map((element) =>
      JSON.stringify(element, (key, value) => {
        if (key === 'place' || key === 'decision') return undefined;
        if (value instanceof Map || value instanceof Set) return [...value];
        return value?.tree === undefined ? value : value.text.trim();
      }),
    );
}
