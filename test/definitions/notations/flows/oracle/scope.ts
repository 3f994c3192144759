/** The variables of the interpreter's flows, loop runs and undo steps. */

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
