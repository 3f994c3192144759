/** The routes that evaluate a decision, and that say from an instance's history why its decisions came out as they did. */
import { EngineError } from '../../../../base/engine-error.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import { MAX_NAME_LENGTH } from '../../../../channels/pull/task-limits.ts';
import { isInScope } from '../../../../engine/ports/scope.ts';
import { readHistory, readInstance } from '../../../../engine/store/queries/instances.ts';
import { decodeCursor, encodeCursor } from '../../../../engine/store/queries/list.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { decisionView, withoutDecisionValues } from '../../views/decision-view.ts';
import { evaluateDecision, modelsWithDecisions } from '../../views/evaluate-decision.ts';
import { hasOldSecrets } from '../../views/old-secrets.ts';
import { entriesOf } from '../../views/timeline.ts';
import * as about from '../concerns.ts';
import { instanceParams, nameOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { object, variables } from '../request-fields.ts';
import { defineRoute, jsonBody, jsonDoc, OPTIONAL } from '../rest-route.ts';
import { instanceNotFound } from './history.ts';

const LIST = 'decisions';
const PART = /^\d{1,9}$/;
/** A page is bounded in turns and in decisions, because each decision brings its tables. Both numbers are guesses. */
const PAGE_TURNS = 1_000;
const PAGE_DECISIONS = 20;

export const decisionsRoute = defineRoute({
  method: 'GET',
  path: '/sutra/instances/{id}/decisions',
  concerns: about.instance,
  grant: 'read',
  operationId: 'listInstanceDecisions',
  tag: 'instances',
  summary:
    'The decisions that the instance has made, in time order: their inputs, matched rules and outputs, with the tables.',
  params: instanceParams,
  query: {
    fromTurn: q.integer(
      { minimum: 1, maximum: 999_999_999, default: 1 },
      'The first page begins with this turn.',
    ),
    cursor: q.paging().cursor,
  },
  answers: {
    200: jsonDoc('A page of decisions. It may be empty and still have a `nextCursor`.', 'DecisionPage'),
  },
  codes: ['SUTRA.INSTANCE.NOT_FOUND'],
  handle: async ({ params: { id }, query: { fromTurn, cursor }, scope }, services) => {
    const { database, deployments } = services;
    // The cursor has the last turn that was fully listed, and how many decisions of the next turn were already returned.
    const [afterTurn = 0, skipped = 0] =
      cursor === null ? [fromTurn - 1] : decodeCursor(LIST, cursor, [PART, PART]).map(Number);
    const turns = await readHistory(database, id, afterTurn, PAGE_TURNS);
    if (turns.length === 0 && cursor === null && (await readInstance(database, id)) === null)
      throw instanceNotFound(id);
    const isHidden = await hasOldSecrets(services, { instanceId: id });
    const decisions: object[] = [];
    const answer = (next: readonly number[] | null): ReturnType<typeof jsonAnswer> =>
      jsonAnswer(200, {
        instanceId: id,
        decisions,
        nextCursor: next && encodeCursor(LIST, next.map(String)),
      });
    for (const row of turns.filter(({ entries }) => entries.includes('"decided"'))) {
      const decided = entriesOf(row).filter(({ event }) => event === 'decided');
      for (const [index, entry] of decided.entries()) {
        if (row.turn === afterTurn + 1 && index < skipped) continue;
        if (decisions.length === PAGE_DECISIONS) return answer([row.turn - 1, index]);
        const model = await deployments.model(String(entry.detail['deploymentId']));
        // A call may have reached another module, whose tables the caller may not read.
        decisions.push(
          decisionView(
            isHidden ? withoutDecisionValues(entry) : entry,
            model && isInScope(scope, model.identity) ? model : null,
          ),
        );
      }
    }
    const last = turns.at(-1)?.turn;
    const hasMore = last !== undefined && (await readHistory(database, id, last, 1)).length > 0;
    return answer(hasMore ? [last, 0] : null);
  },
});

export const evaluateRoute = defineRoute({
  method: 'POST',
  path: '/sutra/decisions/{decision}/evaluate',
  concerns: about.starts,
  grant: 'messages:send',
  checksScope: true,
  operationId: 'evaluateDecision',
  tag: 'decisions',
  summary: 'Evaluates a decision of an active deployment, by its id or name. Nothing is stored.',
  params: { decision: nameOf("a decision's id or name", MAX_NAME_LENGTH) },
  query: {
    tenant: q.text('Whose decision, when several tenants have it.'),
    module: q.text('Whose decision, when several modules have it.'),
  },
  body: jsonBody('EvaluateDecisionRequest', object({ variables: variables.default({}) }), OPTIONAL),
  answers: { 200: jsonDoc('Its result.', 'EvaluatedDecision') },
  codes: [
    'SUTRA.DECISION.NOT_FOUND',
    'SUTRA.DECISION.AMBIGUOUS',
    'SUTRA.CORE.DECISION_FAILED',
    'SUTRA.CORE.COST_LIMIT',
    'SUTRA.CORE.VALUE_TOO_LARGE',
  ],
  handle: async ({ params: { decision: name }, query, body, scope }, services) => {
    const found = (await modelsWithDecisions(services, scope)).flatMap(({ model, isActive }) => {
      const { tenant, module } = model.identity;
      if (!isActive || (query.tenant ?? tenant) !== tenant || (query.module ?? module) !== module) return [];
      const named = model.decisions.find(name);
      const decision = model.decisions.called(name) ?? (named.kind === 'found' ? named.decision : null);
      return decision === null ? [] : [{ model, decision: decision.byCamunda ?? decision }];
    });
    const [first] = found;
    if (first === undefined)
      throw new EngineError(
        'SUTRA.DECISION.NOT_FOUND',
        `no active deployment has a decision ${quoteText(name)}`,
      );
    if (found.length > 1) {
      const modules = found.map(({ model: { identity } }) => `${identity.tenant}/${identity.module}`).sort();
      const message = `the decision ${quoteText(name)} is in ${modules.join(', ')}; name one with tenant and module`;
      throw new EngineError('SUTRA.DECISION.AMBIGUOUS', message, { attributes: { modules } });
    }
    const { model, decision } = first;
    const { value, failure } = await evaluateDecision(services, { decision }, body.variables, {
      failsAsStep: true,
    });
    if (failure !== null) throw new EngineError(failure.code, failure.message);
    const { deploymentId, identity } = model;
    return jsonAnswer(200, { decision: decision.name, deploymentId, version: identity.version, value });
  },
});
