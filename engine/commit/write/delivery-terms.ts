/** Chooses the terms that a request over HTTP is stored with. */
import { METHOD_HEADER } from '../../../definitions/model/connector.ts';
import type { SendEffect } from '../../core/state/effect.ts';
import type { DeliveryTerms } from '../../ports/transport.ts';

export function deliveryTermsOf({ headers }: SendEffect): DeliveryTerms | undefined {
  return ['GET', 'HEAD'].includes(headers[METHOD_HEADER] ?? '') ? { isReadOnly: true } : undefined;
}
