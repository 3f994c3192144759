/** Gives each process of a package that has secrets their names, and what the model derives from them. */
import { messageTriggersOf, type ProcessDefinition } from '../../model/model.ts';
import { declaredSecretsOf } from '../../model/variables/declarations.ts';
import { RESULT_VARIABLE } from '../../model/variables/signature.ts';
import { usesOf } from '../store-uses.ts';
import { Derivation } from './derivation.ts';
import { NodeTraces, ofParams, type TracedPackage } from './node-traces.ts';
import { atMost, hidingTrace, LIKELY, POSSIBLE, type Certainty, type Traces } from './traces.ts';

export interface TracedSecrets {
  readonly derivation: Derivation;
  readonly nodes: readonly NodeTraces[];
}

/** Returns null if the package has no secrets. */
export function traceSecrets(model: TracedPackage): TracedSecrets | null {
  const processes = [...model.processes.values()];
  const names = processes.flatMap(declaredSecretsOf);
  if (names.length === 0 && !processes.some(hasRedactors)) return null;
  const derivation = new Derivation(names);
  const nodes = processes.flatMap((process) =>
    [...process.nodes.values()].map((node) => new NodeTraces(derivation, model, process, node)),
  );
  // Only the process of an instance's root gets this variable, once all its steps are done.
  const setResult = (process: ProcessDefinition) => (): void => {
    const variables = derivation.variablesOf(process);
    variables.write([RESULT_VARIABLE], atMost(LIKELY, ofParams(process.result ?? [], variables)));
  };
  derivation.settle([...nodes.map((node) => () => node.apply()), ...processes.map(setResult)]);
  return { derivation, nodes };
}

/** The processes of a package without secrets stay as they are. */
export function withSecrets(model: TracedPackage): TracedPackage['processes'] {
  const derivation = traceSecrets(model)?.derivation;
  if (derivation === undefined) return model.processes;
  const names = [...derivation.names];
  // A field with a declared name needs no mark, because its key travels with it.
  const entryOf = (key: string, traces: Traces, least: Certainty): (readonly [string, string])[] => {
    const unnamed = traces.filter(({ at }) => !at.some((each) => derivation.names.has(each)));
    const trace = hidingTrace(unnamed, least);
    return trace === undefined ? [] : [[key, trace.secret]];
  };
  // A record keeps no marks, so the least doubt hides its store.
  const stores = [...model.processes.values()]
    .flatMap(usesOf)
    .map(({ reference }) => `store:${reference.store}`)
    .flatMap((key) => entryOf(key, derivation.read(key), POSSIBLE));
  return new Map(
    [...model.processes].map(([id, process]) => {
      const variables = derivation.variablesOf(process);
      const computed = [...variables.written]
        .filter((name) => !derivation.names.has(name))
        .flatMap((name) => entryOf(name, variables.read(name), LIKELY));
      const secrets = { names, derived: new Map([...computed, ...stores]) };
      return [id, Object.freeze({ ...process, secrets })];
    }),
  );
}

function hasRedactors({ nodes }: ProcessDefinition): boolean {
  return [...nodes.values()]
    .flatMap(messageTriggersOf)
    .some(({ source }) => (source.rules?.redactors.length ?? 0) > 0);
}
