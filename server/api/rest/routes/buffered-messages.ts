/** Lists and discards buffered messages. See docs/reference/messages.md. */
import * as lists from '../../../../base/operate/list-filters.ts';
import { listBufferedMessages } from '../../../../engine/store/queries/buffered-messages.ts';
import { jsonAnswer } from '../../http/answer.ts';
import { sightOf } from '../../views/message-keys.ts';
import { catchUpWithPackages } from '../../views/sensitive-data.ts';
import * as about from '../concerns.ts';
import { uuidOf } from '../path-parameters.ts';
import * as q from '../query-parameters.ts';
import { defineRoute, jsonDoc, type RestRoute } from '../rest-route.ts';

const common = { grant: 'operate', tag: 'buffered messages' } as const;

export const bufferedMessageRoutes: readonly RestRoute[] = [
  defineRoute({
    method: 'GET',
    path: '/admin/buffered-messages',
    concerns: about.bufferedMessages,
    operationId: 'listBufferedMessages',
    summary: 'Lists the buffered messages, oldest first, without headers and bodies.',
    ...common,
    query: { ...q.filters(lists.bufferedMessages), ...q.largePaging() },
    answers: { 200: jsonDoc('A page of buffered messages.', 'BufferedMessagePage') },
    handle: async ({ query, scope, caller }, services) => {
      const [filter, paging] = q.splitPage(query);
      const { rows, nextCursor } = await listBufferedMessages(
        services.database,
        { scope, ...filter },
        paging,
      );
      await catchUpWithPackages(services);
      const messages = rows.flatMap(({ headers, ...row }) => {
        const { areKeysHidden, shownKey } = sightOf(services, caller.scope('admin'), { ...row, headers });
        // A filter must not confirm a guess of a hidden key.
        if (areKeysHidden && typeof filter.correlationKey === 'string') return [];
        return {
          ...row,
          correlationKeys: row.correlationKeys.map(shownKey),
          dedupKey: shownKey(row.dedupKey),
        };
      });
      return jsonAnswer(200, { messages, nextCursor });
    },
  }),
  defineRoute({
    method: 'DELETE',
    path: '/admin/buffered-messages/{id}',
    concerns: about.bufferedMessages,
    operationId: 'discardBufferedMessage',
    summary: 'Removes a buffered message, so that no instance receives it.',
    ...common,
    params: { id: uuidOf("a buffered message's id") },
    answers: { 200: jsonDoc('Removed.', 'DiscardMessageAnswer') },
    codes: ['SUTRA.BUFFER.NOT_FOUND'],
    handle: async ({ params: { id: messageId } }, { buffer }) => {
      await buffer.discard(messageId);
      return jsonAnswer(200, { messageId, status: 'DISCARDED' });
    },
  }),
];
