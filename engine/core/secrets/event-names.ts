/** A model may compute the name of a message or signal. If it comes from a secret, it still correlates, and readers do not get it. */
import type { CompiledExpression } from '../../../definitions/feel.ts';
import type { Site } from '../data/evaluate.ts';
import { WITHHELD_TEXT } from './masking.ts';
import { causeOf } from './site-marks.ts';

interface NameMark {
  readonly isNameHidden?: true;
}

export function markOfName(site: Site, computedName: CompiledExpression | undefined): NameMark {
  return computedName !== undefined && causeOf(site, computedName) !== null ? { isNameHidden: true } : {};
}

export function shownName(name: string, { isNameHidden }: NameMark): string {
  return isNameHidden === true ? WITHHELD_TEXT : name;
}
