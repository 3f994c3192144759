/**
 * Enforces `channel_binding=require`, which the driver only prefers. Source: PostgreSQL manual, "SASL Authentication".
 *
 * A server in the middle can ask for another kind of login, or for none. So the connection is closed at any other request, before
 * the driver has answered it with the password.
 */
import type pg from 'pg';

const BOUND_MECHANISM = 'SCRAM-SHA-256-PLUS';

/** Call this before `connect`, so that these listeners come before the driver's. */
export function requireChannelBinding({ connection }: pg.Client, isEncrypted: boolean): void {
  let hasProof = false;
  const refuse = (why: string): void => {
    connection.stream.destroy();
    connection.emit('error', new Error(`the URL has channel_binding=require, but ${why}`));
  };
  for (const request of ['authenticationCleartextPassword', 'authenticationMD5Password'])
    connection.on(request, () => refuse('the server asks for a password without SCRAM'));
  connection.on('authenticationSASL', ({ mechanisms }: { readonly mechanisms: readonly string[] }) => {
    if (!isEncrypted) refuse('the connection has no TLS');
    else if (!mechanisms.includes(BOUND_MECHANISM)) refuse(`the server does not offer ${BOUND_MECHANISM}`);
  });
  // The driver checks the server's proof in this message, and fails the connection if it is wrong.
  connection.on('authenticationSASLFinal', () => (hasProof = true));
  connection.once('readyForQuery', () => {
    if (!hasProof) refuse('the server has accepted the login without it');
  });
}
