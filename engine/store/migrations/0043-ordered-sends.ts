/**
 * Lets the relay find the send that is ahead of another one with the same key.
 *
 * Shape: the key and the turn of an ordered send are members of `outbox.policy`. The index is partial, so other rows cost nothing.
 *
 * Rejected: columns of their own, which every insert would have to bind; and `outbox_instance`, through which each of an
 * instance's thousands of sends would read all the others.
 *
 * Locks: outbox, against writes, while it is read once.
 */
export const version = 43;
export const name = '0043-ordered-sends';

export const sql = `
-- CLAIM_ORDERED_DELIVERIES, CLAIM_NEXT_DELIVERY.
CREATE INDEX outbox_order ON outbox ((policy ->> 'orderKey'), (policy -> 'turn'), id)
  WHERE policy ->> 'orderKey' IS NOT NULL AND state <> 'poisoned';
`;
