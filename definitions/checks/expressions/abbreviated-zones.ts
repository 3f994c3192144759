/** Reports a time zone in FEEL that is an abbreviation. Timers and schedules refuse one, but FEEL takes the runtime's guess. */
import { quoteText } from '../../../base/quote-text.ts';
import { childExpressions, type Expression } from '../../feel/ast.ts';
import { isKnownZone } from '../../feel/temporal/zones.ts';
import { isZoneName } from '../../model/time/local-time.ts';
import { placedExpressionsOf } from '../../model/variables/reads-and-writes.ts';
import { warning, type ProcessCheck } from '../lint/lint-check.ts';
import { callOf } from '../nulls/guards.ts';

/** Matches the zone of `17:00:00@BST`, of `17:00:00+01:00[BST]`, and of a `@BST` that is joined to a time. */
const AFTER_TIME = /(?:^|:\d\d(?:\.\d+)?Z?)[@[]([A-Za-z]{3})\]?$/;

export const checkAbbreviatedZones: ProcessCheck = (process) =>
  placedExpressionsOf(process).flatMap(({ expressions, place }) =>
    [...new Set(expressions.flatMap(({ tree }) => zonesIn(tree)))]
      .filter((zone) => isKnownZone(zone) && !isZoneName(zone))
      .map((zone) =>
        warning(
          'SUTRA.LINT.ZONE_ABBREVIATED',
          place,
          `The time zone ${quoteText(zone)} is an abbreviation, which may be read as another zone than you mean; write a name such as Europe/London, or an offset`,
        ),
      ),
  );

function zonesIn(tree: Expression): readonly string[] {
  if (tree.kind === 'string' || tree.kind === 'at')
    return AFTER_TIME.exec(tree.kind === 'at' ? tree.text : tree.value)?.slice(1) ?? [];
  const [name, , zone] = callOf(tree);
  const given = name === 'date and time' && zone?.kind === 'string' ? [zone.value] : [];
  return [...given, ...childExpressions(tree).flatMap(zonesIn)];
}
