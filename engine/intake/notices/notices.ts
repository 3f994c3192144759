/**
 * Turns the queued incidents of a module into outbox rows for its `on-incident` channel.
 *
 * T1 Each incident is counted by exactly one notice. The last notice of a minute stands for all incidents that wait.
 * T2 A notice belongs to no instance, so no cancellation withdraws it.
 * T3 A notice that its channel cannot express becomes a dead letter, so that it does not hold up the later ones.
 */
import { EngineError } from '../../../base/engine-error.ts';
import { InvariantError } from '../../../base/invariant-error.ts';
import { asNoticeId } from '../../../base/new-id.ts';
import type { Settings } from '../../../config/settings.ts';
import type { TurnBudget } from '../../../definitions/feel.ts';
import type { ChannelDefinition, PackageModel } from '../../../definitions/model/package-model.ts';
import { encodeBody } from '../../codec/codec.ts';
import type { OutboxRowOf } from '../../commit/write/outbox-row.ts';
import { ElementFailure } from '../../core/state/element-failure.ts';
import type { DeploymentRegistry } from '../../deployments/registry.ts';
import type { StatementRunner } from '../../ports/statement-runner.ts';
import { insertDeadLetters } from '../../store/dead-letters.ts';
import type { Database } from '../../store/driver/database.ts';
import {
  countSentNotices,
  lockNoticeSender,
  takeQueuedIncidents,
  type NoticeSender,
} from '../../store/notices.ts';
import { insertOutboxRows } from '../../store/outbox/outbox.ts';
import { messageLetter } from '../../turns/dead-letter.ts';
import type { SettledTurn } from '../../turns/ports.ts';
import { noticeOf, sendOf, type Notice } from './notice.ts';

/** One notice counts at most this many incidents, which bounds its statement. Any others wait for the next minute. */
const MAX_COUNTED = 50_000;

export interface NoticesOptions {
  readonly database: Database;
  readonly deployments: Pick<DeploymentRegistry, 'live' | 'modelToRun'>;
  readonly settings: Pick<Settings, 'console' | 'deadLetter'>;
  readonly outboxRowOf: OutboxRowOf;
  readonly budget: () => TurnBudget;
}

interface Route {
  readonly model: PackageModel;
  readonly channel: ChannelDefinition;
}

export class Notices {
  readonly #options: NoticesOptions;

  constructor(options: NoticesOptions) {
    this.#options = options;
  }

  /** Tells whether any notice can be due. A deployment stays live until its notices have been sent. */
  isInUse(): boolean {
    return this.#options.deployments.live().some(({ model }) => model.noticeChannel !== undefined);
  }

  /** Stores the notices for which the module's minute has room. @param wake is told the transport once they have committed */
  async send({ tenant, module }: NoticeSender, wake?: (transport: string) => void): Promise<SettledTurn> {
    const { database, settings } = this.#options;
    const consoleUrl = settings.console.url?.replace(/\/+$/, '') ?? '/console';
    const transport = await database.transaction(async (transaction) => {
      const sender = await lockNoticeSender(transaction, tenant, module);
      if (sender === null) return null;
      const route = await this.#routeOf(sender.deploymentId, transaction);
      let sentCount = 0;
      for (; sentCount < sender.room; sentCount += 1) {
        const limit = sentCount === sender.room - 1 ? MAX_COUNTED : 1;
        const groups = await takeQueuedIncidents(transaction, tenant, module, limit);
        if (groups[0] === undefined) break;
        await this.#store(transaction, route, noticeOf(groups[0], groups, consoleUrl));
      }
      if (sentCount > 0) await countSentNotices(transaction, tenant, module, sentCount);
      return route.channel.transport;
    });
    if (transport === null) return 'busy';
    wake?.(transport);
    return 'done';
  }

  /** @throws EngineError if this replica cannot use the channel. The notices then wait, because another replica may. */
  async #routeOf(deploymentId: string, runner: StatementRunner): Promise<Route> {
    const model = await this.#options.deployments.modelToRun(deploymentId, runner);
    const channel = model?.channels.get(model.noticeChannel?.value ?? '');
    if (model === null || channel === undefined)
      throw new InvariantError(`deployment ${deploymentId} has no channel for notices`);
    if (channel.unresolved !== undefined)
      throw new EngineError('SUTRA.PACKAGE.NOTICE_UNSENDABLE', channel.unresolved);
    return { model, channel };
  }

  async #store(runner: StatementRunner, route: Route, notice: Notice): Promise<void> {
    const { outboxRowOf, budget } = this.#options;
    const { model, channel } = route;
    const id = asNoticeId(notice.incidentId);
    try {
      const send = sendOf(notice, model.deploymentId, channel, budget());
      await insertOutboxRows(runner, [{ ...outboxRowOf({ id }, send, model), id }]);
    } catch (error) {
      if (!(error instanceof ElementFailure)) throw error;
      await this.#keepUnsendable(runner, route, notice, error);
    }
  }

  /** @throws EngineError if there is no room for a dead letter, so that the incidents stay queued */
  async #keepUnsendable(
    runner: StatementRunner,
    { model, channel }: Route,
    notice: Notice,
    failure: ElementFailure,
  ): Promise<void> {
    const reason = `The notice of an incident cannot be sent to channel ${channel.name}: ${failure.message}`;
    const error = new EngineError('SUTRA.PACKAGE.NOTICE_UNSENDABLE', reason);
    const message = { ...model.identity, channel: channel.name, headers: {}, ...encodeBody(null, notice) };
    const letter = { ...messageLetter(message, null, error), id: asNoticeId(notice.incidentId) };
    const kept = await insertDeadLetters(runner, [letter], this.#options.settings.deadLetter.maxCount);
    if (kept.length === 0) throw error;
  }
}
