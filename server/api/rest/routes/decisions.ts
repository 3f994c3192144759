/** The route that says why the decisions of an instance came out as they did. It reads the instance's history. */
import { isInScope } from '../../../../engine/ports/scope.ts';
import { readHistory, readInstance } from '../../../../engine/store/queries/instances.ts';
import { decodeCursor, encodeCursor } from '../../../../engine/store/queries/list.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { decisionView } from '../../views/decision-view.ts';
import { entriesOf } from '../../views/timeline.ts';
import { instanceParams } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc } from '../rest-route.ts';
import { instanceNotFound } from './history.ts';

const LIST = 'decisions';
const PART = /^\d{1,9}$/;
/** One page reads so many turns, and ends at so many decisions, each of which brings its tables. Guesses. */
const PAGE_TURNS = 1_000;
const PAGE_DECISIONS = 20;

export const decisionsRoute = defineRoute({
  method: 'GET',
  path: '/sutra/instances/{id}/decisions',
  grant: 'read',
  operationId: 'listInstanceDecisions',
  tag: 'instances',
  summary:
    'The decisions that the instance has made, in time order: their inputs, matched rules and outputs, with the tables.',
  params: instanceParams,
  query: { cursor: q.paging().cursor },
  answers: {
    200: jsonDoc('A page of decisions. It may be empty and still have a `nextCursor`.', 'DecisionPage'),
  },
  codes: ['SUTRA.INSTANCE.NOT_FOUND', 'SUTRA.OPERATE.ID_INVALID', 'SUTRA.OPERATE.CURSOR_INVALID'],
  handle: async ({ params: { id }, query: { cursor }, scope }, { database, deployments }) => {
    // The turn before the next one to read, and how many decisions of that next one were given already.
    const [afterTurn = 0, skipped = 0] =
      cursor === null ? [] : decodeCursor(LIST, cursor, [PART, PART]).map(Number);
    const turns = await readHistory(database, id, afterTurn, PAGE_TURNS);
    if (turns.length === 0 && cursor === null && (await readInstance(database, id)) === null)
      throw instanceNotFound(id);
    const decisions: object[] = [];
    const answer = (next: readonly number[] | null): ReturnType<typeof jsonAnswer> =>
      jsonAnswer(200, {
        instanceId: id,
        decisions,
        nextCursor: next && encodeCursor(LIST, next.map(String)),
      });
    for (const row of turns.filter(({ entries }) => entries.includes('"decided"'))) {
      const made = entriesOf(row).filter(({ event }) => event === 'decided');
      for (const [index, entry] of made.entries()) {
        if (row.turn === afterTurn + 1 && index < skipped) continue;
        if (decisions.length === PAGE_DECISIONS) return answer([row.turn - 1, index]);
        const model = await deployments.model(String(entry.detail['deploymentId']));
        // A call may have reached another module, whose tables the caller may not read.
        decisions.push(decisionView(entry, model && isInScope(scope, model.identity) ? model : null));
      }
    }
    const last = turns.at(-1)?.turn;
    const hasMore = last !== undefined && (await readHistory(database, id, last, 1)).length > 0;
    return answer(hasMore ? [last, 0] : null);
  },
});
