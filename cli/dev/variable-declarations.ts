/** Generates TypeScript declarations for the variables of a process, from the types that lint infers. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { variablesOf } from '../../definitions/checks/expressions/process-variables.ts';
import { fieldsOfTask, requiredNamesOf } from '../../definitions/checks/types/form-types.ts';
import { PackageFacts } from '../../definitions/checks/types/package-facts.ts';
import { VariableTypes } from '../../definitions/checks/types/variable-types.ts';
import type { Expression } from '../../definitions/feel/ast.ts';
import type { ContextType, StaticType } from '../../definitions/feel/check/static-type.ts';
import type { FeelType } from '../../definitions/feel/compile/conformance.ts';
import type { ProcessDefinition, UserTask } from '../../definitions/model/model.ts';
import type { PackageModel } from '../../definitions/model/package-model.ts';
import { namesReadIn, type Origin } from '../../definitions/model/variables/reads-and-writes.ts';
import { RESULT_VARIABLE, type InputDeclaration } from '../../definitions/model/variables/signature.ts';

const UNKNOWN = 'unknown';
/** Types share their parts and may contain themselves, so one type spells out at most this many objects. */
const MAX_OBJECTS = 100;
/** An expression reads a message under these names. */
const OF_MESSAGE: readonly string[] = ['payload', 'header', 'event'];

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
    const { isComplete } = variablesOf(process, this.#facts.payloads);
    const variables = this.#variablesOf(process, (name) => isComplete || types.isSetOnlyByName(name));
    // A variable that no step sets is there if the start or a merged result gives it.
    const unset = isComplete
      ? []
      : [...namesReadIn(process)].filter((name) => !variables.has(name) && !OF_MESSAGE.includes(name));
    return [...variables, ...unset.map((name) => [name, UNKNOWN] as const)].map(
      ([name, type]) => `${JSON.stringify(name)}?: ${type};`,
    );
  }

  /** Returns the type of the variables that start a process by its id. Without `inputs`, they may have any name. */
  startOf(process: ProcessDefinition): string {
    const { inputs } = process;
    if (inputs === undefined) {
      const typed = [...this.#variablesOf(process, () => false)].filter(([, type]) => type !== UNKNOWN);
      const members = typed.map(([name, type]) => `${JSON.stringify(name)}?: ${type}`);
      return `{ ${[...members, '[name: string]: unknown'].join('; ')} }`;
    }
    const members = [...inputs.values()].map(
      (input) =>
        `${JSON.stringify(input.name)}${input.isOptional ? '?' : ''}: ${unionText(this.#membersOfInput(input))}`,
    );
    return members.length === 0 ? 'Record<string, never>' : `{ ${members.join('; ')} }`;
  }

  /** @param isInferred tells whether a variable has the types of its steps even if no schema, form or decision declares them */
  #variablesOf(
    process: ProcessDefinition,
    isInferred: (name: string) => boolean,
  ): ReadonlyMap<string, string> {
    const types = this.#typesOf(process);
    const named = variablesOf(process, this.#facts.payloads).types;
    const written = new Map([...named.keys()].map((name) => [name, new Set<string>()]));
    for (const input of process.inputs?.values() ?? [])
      written.set(input.name, new Set(this.#membersOfInput(input)));
    const result = types.result();
    this.#objectCount = 0;
    if (result !== null)
      getOrAdd(written, RESULT_VARIABLE, () => new Set<string>()).add(this.#text(result.type, []));
    const merged = new Map<string, Set<string>>();
    const undeclared = new Set<string>();
    for (const write of [...process.nodes.keys()].flatMap((id) => types.graph.at(id).writes)) {
      const { origin } = write;
      const isMerged = write.path.length === 0;
      const channel = isMerged ? null : channelOf(origin);
      const constants = isMerged ? null : constantTypesOf(origin);
      for (const {
        path: [name = '', ...inside],
        value,
      } of types.fieldsOf(write).fields) {
        const members = getOrAdd(isMerged ? merged : written, name, () => new Set<string>());
        this.#objectCount = 0;
        if (!isMerged && !value.isDeclared) undeclared.add(name);
        if (channel !== null) members.add(this.#byChannel.get(channel) ?? UNKNOWN);
        else if (!this.#isFollowed || inside.length > 0 || !(value.isDeclared || isInferred(name)))
          members.add(UNKNOWN);
        else for (const member of constants ?? this.#membersOf(value.type, origin)) members.add(member);
        // A declared variable begins as null.
        if (constants !== null && process.variables.has(name)) members.add('null');
      }
    }
    // A value that depends on itself is unknown to lint.
    for (const [name, members] of written) {
      const isOwn = this.#isFollowed && process.inputs?.has(name) !== true && isInferred(name);
      if (members.has(UNKNOWN) && isOwn && types.staysNumber(name))
        written.set(name, new Set(['number', 'null']));
    }
    // A declared type of a step outlasts a form or a merged result that may change the variable.
    for (const [name, members] of merged) {
      const own = written.get(name) ?? new Set<string>();
      if (own.size === 0 || undeclared.has(name)) written.set(name, new Set([...own, ...members]));
    }
    return new Map([...written].map(([name, members]) => [name, unionText([...members])]));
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

/** Lists the types of an expression that can only give constants, or returns null. A text is a type of its own. */
function constantTypesOf(origin: Origin): readonly string[] | null {
  const typesOf = (node: Expression): readonly string[] | null => {
    if (node.kind === 'string') return [JSON.stringify(node.value)];
    if (node.kind === 'number' || node.kind === 'boolean' || node.kind === 'null') return [node.kind];
    if (node.kind !== 'if') return null;
    const [ofThen, ofElse] = [typesOf(node.consequent), typesOf(node.alternative)];
    return ofThen && ofElse && [...ofThen, ...ofElse];
  };
  return origin.kind === 'mapping' || origin.kind === 'script' ? typesOf(origin.expression.tree) : null;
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
