/**
 * Holds the decision models of a package, and compiles them only when a decision is used. Compiled tables take about fifty
 * times the size of their files, and the instances of an old version have usually passed its decisions.
 *
 * The ids and names in `models` are always there. Reading anything else compiles the files at once, unless `load` has done so.
 */
import { InvariantError } from '../../base/invariant-error.ts';
import { runAtOnce, type Steps } from '../../base/steps.ts';
import { comparePlaces } from '../data/xml/file-report.ts';
import type { CompiledDecisions, Decision, DecisionModel } from './decisions.ts';
import type { DmnModel } from './model.ts';

type DecisionName = Pick<Decision, 'kind' | 'id' | 'name' | 'place' | 'versionTag'>;

/** Counts the uses of all decisions, to tell which was used last. */
let useCount = 0;

export class LazyDecisions {
  readonly models: readonly DecisionModel[];
  readonly #compile: () => Steps<CompiledDecisions>;
  #compiled: CompiledDecisions | null = null;
  /** A decision with a higher number was used more recently. */
  lastUse = 0;
  /** This is called after the use of a decision has compiled the files. */
  onUnplannedLoad: (() => void) | undefined;

  /** @param compiled the result of `compile`, if the caller has it */
  constructor(
    sources: readonly DmnModel[],
    compile: () => Steps<CompiledDecisions>,
    compiled: CompiledDecisions | null,
  ) {
    this.#compile = compile;
    this.#compiled = compiled;
    // The names are copied, because each may be a slice that keeps the whole text of its file in memory.
    this.models = sources.map((source) => {
      const names = structuredClone(namesIn(source));
      // If a Camunda file is valid both ways, its compiled source is the standard reading.
      const decisions = compiled?.models.find(({ file }) => file === source.file)?.decisions ?? [];
      const hasBoth = decisions.some(({ byCamunda }) => byCamunda !== undefined);
      return this.#modelOf({ ...names, isOfCamunda: names.isOfCamunda || hasBoth });
    });
  }

  get isLoaded(): boolean {
    return this.#compiled !== null;
  }

  *load(): Steps<CompiledDecisions> {
    const compiled = this.#compiled ?? (yield* this.#compile());
    // A use may have compiled the files while these steps were paused.
    return (this.#compiled ??= compiled);
  }

  release(): void {
    this.#compiled = null;
  }

  #modelOf({ decisions, isOfCamunda, ...names }: ReturnType<typeof namesIn>): DecisionModel {
    const model = (): DecisionModel => this.#use(names.file);
    const standIns = decisions.map((name) => {
      const decision = remembered(model, name);
      const byCamunda = isOfCamunda ? standIn(name, () => decision().byCamunda ?? decision()) : undefined;
      return standIn(name, decision, byCamunda);
    });
    return Object.freeze({
      ...names,
      decisions: standIns,
      get source() {
        return model().source;
      },
    });
  }

  #use(file: string): DecisionModel {
    this.lastUse = useCount += 1;
    let compiled = this.#compiled;
    if (compiled === null) {
      compiled = runAtOnce(this.load());
      this.onUnplannedLoad?.();
    }
    const model = compiled.models.find((each) => each.file === file);
    if (model === undefined) throw new InvariantError(`${file} was deployed, and no longer compiles`);
    return model;
  }
}

function namesIn({ file, id, namespace, name, dialect, decisions, services, knowledgeModels }: DmnModel) {
  const named = (kind: Decision['kind'], element: Omit<DecisionName, 'kind' | 'versionTag'>) => ({
    kind,
    id: element.id,
    name: element.name,
    place: element.place,
  });
  const all: DecisionName[] = [
    ...decisions.map((each) => ({ ...named('decision', each), versionTag: each.versionTag })),
    ...services.map((each) => ({ ...named('decision-service', each), versionTag: null })),
    ...knowledgeModels.map((each) => ({ ...named('knowledge-model', each), versionTag: null })),
  ];
  all.sort((one, other) => comparePlaces(one.place, other.place));
  return { file, id, namespace, name, isOfCamunda: dialect !== 'standard', decisions: all };
}

/** Finds the decision in the compiled model. It remembers only the position, so that the model can be released. */
function remembered(model: () => DecisionModel, { name, place }: DecisionName): () => Decision {
  let index = -1;
  return () => {
    const { decisions } = model();
    if (index < 0) index = decisions.findIndex((each) => comparePlaces(each.place, place) === 0);
    const decision = decisions[index];
    if (decision === undefined) throw new InvariantError(`${name} was deployed, and no longer compiles`);
    return decision;
  };
}

/** The result is frozen, so that freezing a process which holds it does not read its properties. */
function standIn(name: DecisionName, decision: () => Decision, byCamunda?: Decision): Decision {
  return Object.freeze({
    ...name,
    ...(byCamunda && { byCamunda }),
    get inputs() {
      return decision().inputs;
    },
    get resultType() {
      return decision().resultType;
    },
    get shape() {
      return decision().shape;
    },
    get sources() {
      return decision().sources;
    },
    evaluate: (...args: Parameters<Decision['evaluate']>) => decision().evaluate(...args),
  });
}
