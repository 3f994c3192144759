/** The flags of a declared variable. Reading and writing YAML, and building and reading BPMN, all go by this table. */

export const variableFlags = [
  {
    field: 'isSensitive',
    key: 'sensitive',
    attribute: 'sensitive',
    about:
      'Whether the value is hidden from operators. With `false`, it is shown even if it is computed from a sensitive one.',
  },
  {
    field: 'isTransient',
    key: 'transient',
    attribute: 'transient',
    about: 'Whether the value is dropped when the instance waits.',
  },
  {
    field: 'isSubjectKey',
    key: 'subject-key',
    attribute: 'subjectKey',
    about: 'Whether its value names a person, whose instances can be erased by it.',
  },
  {
    field: 'isShared',
    key: 'shared',
    attribute: 'shared',
    about:
      'Whether parallel iterations and branches may write and read it in any order. Otherwise that is refused as a race.',
  },
  {
    field: 'isPerRun',
    key: 'per-run',
    attribute: 'perRun',
    about:
      'Whether each iteration of a `for-each` has its own value. Iterations otherwise share a declared variable.',
  },
] as const;

type VariableFlag = (typeof variableFlags)[number];

/** A flag that the author has not written is absent, which need not mean the same as `false`. */
export type VariableFlags = Readonly<Partial<Record<VariableFlag['field'], boolean>>>;

/** @param read returns the flag as it is written, or null */
export function readVariableFlags(read: (flag: VariableFlag) => boolean | null): VariableFlags {
  const flags: Partial<Record<VariableFlag['field'], boolean>> = {};
  for (const flag of variableFlags) {
    const value = read(flag);
    if (value !== null) flags[flag.field] = value;
  }
  return flags;
}

/** Makes one value for each flag, under its name in YAML or in BPMN. */
export function byFlag<Name extends 'key' | 'attribute', Value>(
  name: Name,
  make: (flag: VariableFlag) => Value,
): Record<VariableFlag[Name], Value> {
  return Object.fromEntries(variableFlags.map((flag) => [flag[name], make(flag)])) as Record<
    VariableFlag[Name],
    Value
  >;
}
