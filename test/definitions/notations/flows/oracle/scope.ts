/** The variables of the interpreter's flows, loop runs and undo steps. */
import { forkBetween } from './paths.ts';

export class Scope {
  values = new Map();

  constructor(parent, { names, undone = new Set() }) {
    this.parent = parent;
    this.names = new Set(names);
    this.undone = undone;
  }

  holderOf(name) {
    return this.names.has(name) ? this : this.parent?.holderOf(name);
  }

  get(name) {
    return this.holderOf(name)?.values.get(name);
  }

  set(name, value) {
    const holder = this.holderOf(name) ?? this;
    holder.names.add(name);
    holder.values.set(name, value);
  }

  visibleNames() {
    return [...(this.parent?.visibleNames() ?? []), ...this.names];
  }
}

/** Rule 2: paths that run at once may both read a variable, or both update it. The branches of `any` may do anything. */
export class Accesses {
  #all = [];
  #variables;
  #races;

  /** @param races gets the names of the variables on which two paths have raced */
  constructor(variables, races) {
    this.#variables = variables;
    this.#races = races;
  }

  add({ scope, forks, isUndoing }, name, kind) {
    const holder = scope.holderOf(name);
    if (holder === undefined || isUndoing || this.#variables[name]?.shared) return;
    for (const other of this.#all) {
      if (other.holder !== holder || other.name !== name || (kind === other.kind && kind !== 'write'))
        continue;
      if (forkBetween(forks, other.forks)?.canRace) this.#races.add(name);
    }
    this.#all.push({ holder, name, kind, forks });
  }
}
