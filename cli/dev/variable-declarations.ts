/** Generates TypeScript declarations for the variables of a process, from the types that lint infers. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { variablesOf } from '../../definitions/checks/expressions/process-variables.ts';
import { fieldsOfTask, requiredNamesOf } from '../../definitions/checks/types/form-types.ts';
import { PackageFacts } from '../../definitions/checks/types/package-facts.ts';
import { VariableTypes } from '../../definitions/checks/types/variable-types.ts';
import type { ContextType, StaticType } from '../../definitions/feel/check/static-type.ts';
import type { FeelType } from '../../definitions/feel/compile/conformance.ts';
import type { ProcessDefinition, UserTask } from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import type { Origin } from '../../definitions/model/variables/reads-and-writes.ts';
import { RESULT_VARIABLE, type InputDeclaration } from '../../definitions/model/variables/signature.ts';

const UNKNOWN = 'unknown';
/** Types share their parts and may contain themselves, so one type spells out at most this many objects. */
const MAX_OBJECTS = 100;

export class VariableDeclarations {
  readonly #facts: PackageFacts;
  readonly #typesOf: (process: ProcessDefinition) => VariableTypes;
  /** These maps have the name under which the schema of each channel is declared. */
  readonly #byChannel = new Map<string, string>();
  readonly #byType = new Map<StaticType, string>();
  /** This is false for a package in the original format, in which lint infers no types. */
  readonly #isFollowed: boolean;
  readonly #typeOfFolder: (folder: string) => string;
  #objectCount = 0;

  constructor(model: PackageModel, typeOfFolder: (folder: string | null) => string) {
    this.#isFollowed = model.isOriginalFormat !== true;
    this.#typeOfFolder = typeOfFolder;
    this.#facts = new PackageFacts(model);
    this.#typesOf = VariableTypes.ofPackage(this.#facts);
    for (const { name, schemaName } of model.channels.values()) {
      const type = this.#facts.payloads.of(name, null);
      this.#byChannel.set(name, typeOfFolder(schemaName));
      if (type.kind === 'context' && type.entries.size > 0) this.#byType.set(type, typeOfFolder(schemaName));
    }
  }

  /** Every variable is optional, because an instance may not have come to the step that writes it. */
  linesOf(process: ProcessDefinition): string[] {
    const types = this.#typesOf(process);
    const { types: named, isComplete } = variablesOf(process, this.#facts.payloads);
    const written = new Map([...named.keys()].map((name) => [name, new Set<string>()]));
    for (const input of process.inputs?.values() ?? [])
      written.set(input.name, new Set(this.#membersOfInput(input)));
    const result = types.result();
    this.#objectCount = 0;
    if (result !== null)
      getOrAdd(written, RESULT_VARIABLE, () => new Set<string>()).add(this.#text(result.type, []));
    const merged = new Map<string, Set<string>>();
    for (const write of [...process.nodes.keys()].flatMap((id) => types.graph.at(id).writes)) {
      const { origin } = write;
      const isMerged = write.path.length === 0;
      const channel = isMerged ? null : channelOf(origin);
      for (const {
        path: [name = '', ...inside],
        value,
      } of types.fieldsOf(write).fields) {
        const members = getOrAdd(isMerged ? merged : written, name, () => new Set<string>());
        this.#objectCount = 0;
        if (channel !== null) members.add(this.#byChannel.get(channel) ?? UNKNOWN);
        else if (!this.#isFollowed || inside.length > 0 || !(value.isDeclared || isComplete))
          members.add(UNKNOWN);
        else for (const member of this.#membersOf(value.type, origin)) members.add(member);
      }
    }
    // A variable that a step names keeps that step's type, also if a form or a merged result may change it.
    for (const [name, members] of merged)
      if ((written.get(name)?.size ?? 0) === 0) written.set(name, members);
    const lines = [...written].map(
      ([name, members]) => `${JSON.stringify(name)}?: ${unionText([...members])};`,
    );
    return isComplete ? lines : [...lines, '[name: string]: unknown;'];
  }

  /** Returns the type of the variables that start a process with these inputs. */
  startOf(inputs: ReadonlyMap<string, InputDeclaration>): string {
    const members = [...inputs.values()].map(
      (input) =>
        `${JSON.stringify(input.name)}${input.isOptional ? '?' : ''}: ${unionText(this.#membersOfInput(input))}`,
    );
    return members.length === 0 ? 'Record<string, never>' : `{ ${members.join('; ')} }`;
  }

  #membersOfInput({ type, isOptional }: InputDeclaration): readonly string[] {
    return [
      type.kind === 'schema' ? this.#typeOfFolder(type.schemaName) : jsonTypeOf(type),
      ...(isOptional ? ['null'] : []),
    ];
  }

  /** Returns the type of the variables that complete a task. A field that the form may hide is optional. */
  completionOf(task: UserTask): string {
    const { fields, isOpen } = fieldsOfTask(task, this.#facts.parts);
    const required = requiredNamesOf(task, this.#facts.parts.forms);
    this.#objectCount = 0;
    const types = new Map<string, string[]>();
    for (const {
      path: [name = '', ...inside],
      value,
    } of fields) {
      getOrAdd(types, name, () => []).push(inside.length > 0 ? 'object' : this.#text(value.type, []));
    }
    const members = [...types].map(([name, type]) =>
      required.includes(name)
        ? `${JSON.stringify(name)}: ${unionText(type)}`
        : `${JSON.stringify(name)}?: ${unionText(type.flatMap((each) => [each, 'null']))}`,
    );
    // The type `{}` would accept any object.
    if (members.length === 0 && !isOpen) return '{ [name: string]: never }';
    return `{ ${[...members, ...(isOpen ? ['[name: string]: unknown'] : [])].join('; ')} }`;
  }

  /** An expression gives null if a value is missing, and so does a run of a loop that is ended early. */
  #membersOf(type: StaticType, origin: Origin): readonly string[] {
    if (origin.kind === 'collected' && origin.loop.completionCondition !== null && type.kind === 'list') {
      return [`(${unionText([this.#text(type.element, []), 'null'])})[]`];
    }
    const isCertain = ['item', 'collected', 'number'].includes(origin.kind);
    return [this.#text(type, []), ...(isCertain ? [] : ['null'])];
  }

  #text(type: StaticType, outer: readonly StaticType[]): string {
    switch (type.kind) {
      case 'string':
      case 'number':
      case 'boolean':
      case 'null':
        return type.values?.map((value) => JSON.stringify(value)).join(' | ') ?? type.kind;
      case 'list': {
        const element = this.#text(type.element, outer);
        return element.includes('|') ? `(${element})[]` : `${element}[]`;
      }
      case 'union':
        return unionText(type.members.map((member) => this.#text(member, outer)));
      case 'context':
        return this.#byType.get(type) ?? this.#objectText(type, outer);
      default:
        return UNKNOWN;
    }
  }

  #objectText(type: ContextType, outer: readonly StaticType[]): string {
    this.#objectCount += 1;
    if (outer.includes(type) || this.#objectCount > MAX_OBJECTS) return UNKNOWN;
    const members = [...type.entries].map(([name, entry]) => {
      const mark = type.required?.includes(name) === false ? '?' : '';
      const nulls = type.nullable?.includes(name) === false ? [] : ['null'];
      return `${JSON.stringify(name)}${mark}: ${unionText([this.#text(entry, [...outer, type]), ...nulls])}`;
    });
    const others = type.others === 'possible' || members.length === 0 ? ['[name: string]: unknown'] : [];
    return `{ ${[...members, ...others].join('; ')} }`;
  }
}

/** JSON carries a date, a time or a duration as a string. */
function jsonTypeOf(type: FeelType): string {
  if (type.kind === 'any') return UNKNOWN;
  if (type.kind === 'list') return `${jsonTypeOf(type.element)}[]`;
  if (type.kind !== 'context')
    return type.kind === 'number' || type.kind === 'boolean' ? type.kind : 'string';
  const members = [...type.entries].map(([name, entry]) => `${JSON.stringify(name)}: ${jsonTypeOf(entry)}`);
  return members.length === 0 ? 'object' : `{ ${members.join('; ')} }`;
}

/** Returns the channel whose schema the whole value has passed. */
function channelOf(origin: Origin): string | null {
  if (origin.kind === 'message') return origin.source.channel;
  if (origin.kind !== 'answer' || origin.task.implementation.kind !== 'channel') return null;
  return (origin.task.responseSource ?? origin.task.implementation).channel;
}

function unionText(members: readonly string[]): string {
  return members.length === 0 || members.includes(UNKNOWN) ? UNKNOWN : [...new Set(members)].join(' | ');
}
