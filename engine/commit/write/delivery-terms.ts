/** Chooses the terms that a request over HTTP is stored with. */
import { METHOD_HEADER } from '../../../definitions/model/connector.ts';
import type { PackageModel } from '../../../definitions/model/package-model.ts';
import { probeTermsOf } from '../../../definitions/model/task-contract.ts';
import type { SendEffect } from '../../core/state/effect.ts';
import type { DeliveryTerms } from '../../ports/transport.ts';

export function deliveryTermsOf({ headers }: SendEffect, model: PackageModel): DeliveryTerms {
  const isReadOnly = ['GET', 'HEAD'].includes(headers[METHOD_HEADER] ?? '');
  return { ...(isReadOnly && { isReadOnly }), ...probeTermsOf(model) };
}
