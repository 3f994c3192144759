/**
 * Reports a variable that is read and probably never set. The compiler reports those of which it is sure. It stays silent after a
 * step that may set any variable, and in BPMN without schemas.
 */
import { getOrAdd } from '../../../base/get-or-add.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Value } from '../../data/values/value.ts';
import type { FlowNode, ProcessDefinition } from '../../model/model.ts';
import { namesReadIn } from '../../model/variables/reads-and-writes.ts';
import { reachedFrom, type PlacedWrite, type Site } from '../../model/variables/write-graph.ts';
import type { VariableTypes } from '../types/variable-types.ts';
import type { PlacedReads } from './placed-reads.ts';
import { keysOf, sampledValuesOf, type Sample } from './samples.ts';
import { truthOf } from './similar-words.ts';
import type { Suspect } from './suspect.ts';
import { isLikelyTypo, isOneKeyApart } from './typos.ts';

/** The engine gives these names a value where they are read. */
export const ENGINE_NAMES =
  /^(?:payload|header|event|loopCounter|activationCount|(?:number|nr)Of\w*Instances)$/;
const ENGINE_CODE = /^SUTRA\.\w/;

export function* unsetVariablesOf(
  types: VariableTypes,
  reads: readonly PlacedReads[],
  sampled: ReadonlyMap<string, readonly Value[]>,
  samples: readonly Sample[],
): Generator<Suspect> {
  const { process } = types.graph;
  const known = new Set([...types.names(), ...(process.inputs?.keys() ?? []), ...sampled.keys()]);
  const read = namesReadIn(process);
  const merges = mergesOf(types);
  for (const { expression, paths, site, place } of reads) {
    for (const [name = '', field = ''] of paths) {
      if (ENGINE_NAMES.test(name) || process.flows.has(name)) continue;
      const variable = types.lookUp(name, site);
      if (typeof variable !== 'string' || (variable === 'unlisted' && known.has(name))) continue;
      types.facts.spend(known.size + merges.length * samples.length);
      const meant = [...known].find(
        (other) =>
          isLikelyTypo(name, other) ||
          (other !== name && other.toLowerCase() === name.toLowerCase()) ||
          (sampled.has(other) && !read.has(other) && isOneKeyApart(name, other)),
      );
      const giver = merges.findLast(({ origin }) => keysOf(sampledValuesOf(origin, samples)).includes(field));
      const suspect = (remedy: string): Suspect => ({
        code: 'SUTRA.FEEL.NAME_UNKNOWN',
        name,
        place,
        message: `No earlier step names the variable ${quoteText(name)}; ${remedy}, or declare it if it comes from outside`,
      });
      if (meant !== undefined) yield suspect(`write ${quoteText(meant)} in both places if they are the same`);
      else if (giver !== undefined)
        yield suspect(`make it the output of the step that gets ${quoteText(field)}`);
      // Several processes may share a template, and each may set only some of its variables.
      else if (
        (variable === 'missing' || setsOnlyNamedVariables(types, site)) &&
        expression.templateReads === undefined
      )
        yield suspect(
          expression.tree.kind === 'name' ? `set it first, write ${literalsOf(name)}` : 'set it first',
        );
    }
  }
}

function literalsOf(word: string): string {
  const truth = truthOf(word);
  return `${truth === null ? '' : `=${truth} for a boolean, `}=${quoteText(word)} for a string`;
}

/**
 * Whether the model names all variables that a step can count on. A worker can send others with its error, but only the steps
 * after a handler for that code can expect them. A code that the process throws itself is taken to be no worker's.
 *
 * @param site without one, the answer holds for the whole process
 */
export function setsOnlyNamedVariables(types: VariableTypes, site?: Site): boolean {
  const { id } = types.graph.process;
  const earlier = site === undefined ? null : reachedFrom(site.points, 'previous');
  types.facts.spend(earlier?.size ?? 0);
  const isLaterHandler = ({ origin, node }: PlacedWrite): boolean =>
    origin.kind === 'error-report' && earlier?.has(types.graph.at(node.id).exit) === false;
  const ownCodes = ownCodesOf(types.graph.process);
  const namesNoCodeOfWorker = ({ node }: PlacedWrite): boolean =>
    'triggers' in node &&
    node.triggers.every(
      (each) =>
        each.kind === 'error' &&
        (each.errorCode === null || ENGINE_CODE.test(each.errorCode) || ownCodes.has(each.errorCode)),
    );
  return (
    mergesOf(types).every((write) => namesNoCodeOfWorker(write) || isLaterHandler(write)) &&
    !types.isOpenAt({ points: [types.graph.at(id).begun], scopeId: id })
  );
}

const codesOfProcess = new WeakMap<ProcessDefinition, ReadonlySet<string>>();

function ownCodesOf(process: ProcessDefinition): ReadonlySet<string> {
  const codesOf = (node: FlowNode): readonly string[] => {
    if ('throws' in node) return node.throws.map(({ errorCode }) => errorCode);
    const results = node.kind === 'endEvent' ? node.results : [];
    return results.flatMap((result) => (result.kind === 'error' ? result.errorCode : []));
  };
  return getOrAdd(codesOfProcess, process, () => new Set([...process.nodes.values()].flatMap(codesOf)));
}

/** Lists the writes that may set variables of any name. */
function mergesOf(types: VariableTypes): readonly PlacedWrite[] {
  const writes = (types.graph.writesByName.get(undefined) ?? []).flatMap(({ write }) => write ?? []);
  return writes.filter((write) => types.fieldsOf(write).isOpen);
}
