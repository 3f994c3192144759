/**
 * Finds what the later steps of a process read of the value that a variable has at some point. It follows the value through
 * copies, loops and called processes, and stops on each path where a step replaces it.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { PackageFacts, type TypedParts } from '../../checks/types/package-facts.ts';
import { VariableTypes } from '../../checks/types/variable-types.ts';
import type { CompiledExpression } from '../../feel.ts';
import { anyType, type StaticType } from '../../feel/check/static-type.ts';
import { sendsOf } from '../../model/channel-uses.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { overlap } from '../../model/variables/accesses.ts';
import { placedExpressionsOf } from '../../model/variables/placed-expressions.ts';
import { expressionsIn, readsAndWrites } from '../../model/variables/reads-and-writes.ts';
import type { Point, WriteGraph } from '../../model/variables/write-graph.ts';
import { fieldReadsOf, PLAIN_USE, useOfEntry, type Use } from './field-reads.ts';

export interface LaterRead extends Use {
  readonly elementId: string;
}

/** Lists the reads of a variable at one point. */
type ReadsOf = (name: string) => readonly LaterRead[];

/** A value that is copied in a circle adds no reads the second time. */
const UNDER_WAY: readonly LaterRead[] = [];
const SENT: Use = { path: [], sentAs: anyType };

/** A value is followed through at most this many copies, and has at most this many different reads. Both are guesses. */
const MAX_COPIES = 100;
const MAX_READS = 2_000;

/** An operation migrates thousands of instances between the same two packages. */
const typesByPackage = new WeakMap<TypedParts, (process: ProcessDefinition) => VariableTypes>();
const readsByTypes = new WeakMap<VariableTypes, LaterReads>();

export function laterReadsOf(parts: TypedParts, process: ProcessDefinition): LaterReads {
  const types = getOrAdd(typesByPackage, parts, () => VariableTypes.ofPackage(new PackageFacts(parts)))(
    process,
  );
  return getOrAdd(readsByTypes, types, () => new LaterReads(types));
}

export class LaterReads {
  readonly graph: WriteGraph;
  readonly #types: VariableTypes;
  readonly #readers = new Map<Point, ReadsOf[]>();
  /** An undo step sees the values with which its activity finished, so a walk enters it only there, and never leaves it. */
  readonly #undoEntries = new Map<Point, Point>();
  readonly #undoBorders = new Set<Point>();
  readonly #knownReads = new Map<Point, Map<string, readonly LaterRead[]>>();
  readonly #knownTypes = new Map<Point, Map<string, readonly StaticType[]>>();
  /** These results lack the reads of a walk that was still under way, so they are forgotten when the outermost one ends. */
  readonly #partial: (readonly [Map<string, unknown>, string])[] = [];
  #hasMetCircle = false;
  #depth = 0;

  constructor(types: VariableTypes) {
    this.#types = types;
    this.graph = types.graph;
    for (const node of this.graph.process.nodes.values()) {
      this.#addReaders(node);
      if (node.kind !== 'boundaryEvent') continue;
      for (const trigger of node.triggers) {
        if (trigger.kind !== 'compensation' || trigger.handlerId === null) continue;
        const { entry, exit, anywhere } = this.graph.at(trigger.handlerId);
        this.#undoEntries.set(this.graph.at(node.attachedToId).ran, entry);
        this.#undoBorders.add(entry).add(exit).add(anywhere);
      }
    }
  }

  /** Lists the types that the variable can have at a point of the element, in an instance that this model has begun. */
  typesAt(point: Point, elementId: string, name: string): readonly StaticType[] {
    const known = getOrAdd(this.#knownTypes, point, () => new Map<string, readonly StaticType[]>());
    return getOrAdd(known, name, () =>
      this.#types.alternativesOf(name, { points: [point], scopeId: elementId }),
    );
  }

  from(start: Point, name: string): readonly LaterRead[] {
    const known = getOrAdd(this.#knownReads, start, () => new Map<string, readonly LaterRead[]>());
    const found = known.get(name);
    if (found === UNDER_WAY) this.#hasMetCircle = true;
    if (found !== undefined || this.#depth >= MAX_COPIES) return found ?? [];
    known.set(name, UNDER_WAY);
    this.#depth += 1;
    const reads = distinct(this.#walk(start, name));
    this.#depth -= 1;
    known.set(name, reads);
    if (this.#depth === 0) {
      for (const [table, key] of this.#partial.splice(0)) table.delete(key);
      this.#hasMetCircle = false;
    } else if (this.#hasMetCircle) this.#partial.push([known, name]);
    return reads;
  }

  #walk(start: Point, name: string): readonly LaterRead[] {
    const reads: (readonly LaterRead[])[] = [];
    const reached = new Set([start]);
    for (const point of reached) {
      const written = point === start ? [] : this.#pathsWritten(point, name);
      if (written.some((path) => path.length === 0)) continue;
      if (written.length > 0) {
        reads.push(this.from(point, name).flatMap((read) => beforeWrites(read, written)));
        continue;
      }
      for (const readsOf of this.#readers.get(point) ?? []) reads.push(readsOf(name));
      for (const next of point.next) if (!this.#undoBorders.has(next)) reached.add(next);
      reached.add(this.#undoEntries.get(point) ?? point);
    }
    return reads.flat();
  }

  /** Lists the paths inside the variable that the point writes. */
  #pathsWritten({ write }: Point, name: string): readonly (readonly string[])[] {
    if (write === null) return [];
    const fields = write.path.length === 0 ? this.#types.fieldsOf(write).fields : [write];
    return fields.filter(({ path }) => path[0] === name).map(({ path }) => path.slice(1));
  }

  #addReaders(node: FlowNode): void {
    const { begun, ran, exit, writes } = this.graph.at(node.id);
    const add = (point: Point, readsOf: ReadsOf): number =>
      getOrAdd(this.#readers, point, () => []).push(readsOf);
    const ofUserTask = node.kind === 'userTask' ? expressionsIn(node.details) : [];
    for (const { expression, points } of placedExpressionsOf(this.graph, node)) {
      for (const point of ofUserTask.includes(expression) ? [begun] : points)
        add(point, (name) => this.#readsIn(node, expression, name));
    }
    const { readsAll, decisionInputs } = readsAndWrites(node);
    const passesAll = readsAll && (node.kind === 'serviceTask' || node.kind === 'callActivity');
    add(begun, (name) => (passesAll || decisionInputs.includes(name) ? this.#usesOfInput(node, name) : []));
    for (const {
      origin,
      path: [list = ''],
    } of writes) {
      if (origin.kind === 'collected')
        add(ran, (name) => (name === origin.variable ? this.from(exit, list) : []));
    }
  }

  #readsIn(node: FlowNode, expression: CompiledExpression, name: string): readonly LaterRead[] {
    if (!expression.names.includes(name)) return [];
    if (expression.templateReads !== undefined) {
      if ('params' in node && node.params?.some((param) => param.name === name) === true) return [];
      return expression.templateReads.flatMap(({ path: [variable, ...path], isConditional }) =>
        variable === name ? { path, isConditional, elementId: node.id } : [],
      );
    }
    return this.#usesOf(node, expression).flatMap(({ elementId, ...use }) =>
      fieldReadsOf(expression.tree, use)
        .filter((read) => read.name === name)
        .map((read) => ({ ...read, elementId })),
    );
  }

  /** Lists how the result of one of the node's expressions is used. */
  #usesOf(node: FlowNode, expression: CompiledExpression): readonly LaterRead[] {
    const sent = [
      sendsOf(node).map(({ body }) => body),
      'reply' in node && node.reply,
      node.kind === 'endEvent' && this.graph.process.result,
    ];
    const params = 'params' in node ? (node.params ?? []) : [];
    const copies = this.graph
      .at(node.id)
      .writes.filter(({ origin }) => 'expression' in origin && origin.expression === expression);
    return [
      { ...(expressionsIn(sent).includes(expression) ? SENT : PLAIN_USE), elementId: node.id },
      ...params.flatMap((param) =>
        param.expression === expression ? this.#usesOfInput(node, param.name) : [],
      ),
      ...copies.flatMap((write) => {
        const [name = '', ...keys] = write.path;
        const point = this.graph.writesByName.get(name)?.find((each) => each.write === write);
        return keys.reduce(readsOfEntry, point === undefined ? [] : this.from(point, name));
      }),
    ];
  }

  #usesOfInput(node: FlowNode, name: string): readonly LaterRead[] {
    const { facts } = this.#types;
    const sent = { ...SENT, elementId: node.id };
    if ('implementation' in node && node.implementation.kind === 'channel') {
      const sentAs = facts.typeOfRequest(node.implementation.channel);
      return sentAs.kind === 'context' && !sentAs.entries.has(name)
        ? []
        : readsOfEntry([{ ...sent, sentAs }], name);
    }
    const process = node.kind === 'callActivity' ? facts.calledBy(node) : undefined;
    if (process === undefined) return [sent];
    const called = laterReadsOf(facts.parts, process);
    const inside = called.from(called.graph.at(process.id).begun, name);
    const input = process.inputs?.get(name);
    const sentAs = input === undefined ? anyType : facts.payloads.ofDeclared(input);
    return sentAs.kind === 'any' ? inside : [...inside, { ...sent, sentAs }];
  }
}

function readsOfEntry(reads: readonly LaterRead[], key: string): readonly LaterRead[] {
  return reads.flatMap((read) => {
    const use = useOfEntry(read, key);
    return use === null ? [] : { ...use, elementId: read.elementId };
  });
}

/** Returns the part of a read that writes to these fields leave to the earlier value. */
function beforeWrites(read: LaterRead, written: readonly (readonly string[])[]): readonly LaterRead[] {
  const touching = written.filter((path) => overlap(path, read.path));
  if (touching.length === 0) return [read];
  if (touching.some((path) => path.length <= read.path.length)) return [];
  return [{ ...read, sentAs: read.sentAs && anyType, isRequired: false, mayBeAbsent: true }];
}

/** Keeps the first of equal reads. */
function distinct(reads: readonly LaterRead[]): readonly LaterRead[] {
  const seen = new Map<StaticType | undefined, Set<string>>();
  const isFirst = ({
    path,
    sentAs,
    isRequired = false,
    mayBeAbsent = false,
    isConditional = false,
  }: Use): boolean => {
    const keys = getOrAdd(seen, sentAs, () => new Set<string>());
    const key = JSON.stringify([path, isRequired, mayBeAbsent, isConditional]);
    if (keys.has(key)) return false;
    keys.add(key);
    return true;
  };
  return reads.filter(isFirst).slice(0, MAX_READS);
}
