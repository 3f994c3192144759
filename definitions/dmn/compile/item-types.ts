/** Compiles the item definitions of a package's decision models. Each model also sees the types that it imports. */
import type { Finding } from '../../../base/engine-error.ts';
import { shown } from '../../data/xml/shown.ts';
import type { TypeLookup } from '../../feel/compile/scope.ts';
import type { DmnModel } from '../model.ts';
import { ItemDefinitions } from '../types/item-definitions.ts';
import { TypeNames } from '../types/item-names.ts';
import { feelItems, type ItemTypes } from '../types/item-types.ts';
import { findingOf, TypeReferences } from '../types/type-references.ts';

/** An item definition may take these names of built-in types and hide them, because modelers offer no such types. */
const rarelyTypes: ReadonlySet<string> = new Set(['list', 'range', 'context']);

/** At most this many findings about types are reported, the same limit as for one file. */
const MAX_FINDINGS = 1_000;

/**
 * Compiles the types of models that may import each other. A missing import is reported elsewhere.
 * @param models all models that were read, including those with errors
 */
export function compileItemTypes(models: readonly DmnModel[]): {
  readonly byModel: ReadonlyMap<DmnModel, ItemTypes>;
  readonly findings: readonly Finding[];
} {
  const findings: Finding[] = [];
  const report = (finding: Finding): void => {
    if (findings.length < MAX_FINDINGS) findings.push(finding);
    else if (findings.length === MAX_FINDINGS) findings.push(tooMany(finding));
  };
  const references = new TypeReferences(new TypeNames(models));
  const definitions = new ItemDefinitions(references, report);
  const lookupOf =
    (model: DmnModel): TypeLookup =>
    (path) => {
      const found = references.names.findName(path.join('.'), model);
      return found?.kind === 'defined' ? definitions.typeOf(found.definition).feelType : null;
    };
  for (const model of models) {
    reportReserved(model, report);
    definitions.add(model);
  }
  definitions.finish(lookupOf);
  const typesOf = (model: DmnModel): ItemTypes => ({
    resolve(reference, reportUnknown) {
      const found = references.find(reference, model, reportUnknown);
      return found.kind === 'defined' ? definitions.typeOf(found.definition) : found.item;
    },
    lookup: lookupOf(model),
  });
  return { byModel: new Map(models.map((model) => [model, typesOf(model)])), findings };
}

function reportReserved({ items }: DmnModel, report: (finding: Finding) => void): void {
  for (const { name, place } of items) {
    if (!feelItems.has(name) || rarelyTypes.has(name)) continue;
    const message = `${shown(name)} is a type of FEEL; give the item definition another name`;
    report(findingOf('SUTRA.DMN.TYPE_NAME_RESERVED', place, message));
  }
}

function tooMany({ place }: Finding): Finding {
  const message = `the types have more than ${MAX_FINDINGS} faults, which are not listed; correct the first ones`;
  return findingOf('SUTRA.DMN.TOO_MANY_FINDINGS', place, message);
}
