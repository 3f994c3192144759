/** An engine with authentication on, and principals that call it. */
import assert from 'node:assert/strict';
import { TestEngine, type TestEngineOptions } from './engine.ts';

export const ADMIN_KEY = 'the-admin-key-of-the-tests';

/** The environment of an engine that requires authentication. */
export const AUTH_REQUIRED = {
  SUTRA_AUTH_MODE: 'required',
  SUTRA_ADMIN_OPEN: 'false',
  SUTRA_ADMIN_API_KEY: 'env:TEST_ADMIN_KEY',
  TEST_ADMIN_KEY: ADMIN_KEY,
};

/** The same engine, with a credential on every call. A test's own `authorization` header wins. */
export class SignedIn extends TestEngine {
  readonly headers: { readonly authorization: string };

  constructor({ engine, log }: TestEngine, credential: string) {
    super(engine, log);
    this.headers = { authorization: `Bearer ${credential}` };
  }

  override call(...[method, path, body, headers, signal]: Parameters<TestEngine['call']>) {
    return super.call(method, path, body, { ...this.headers, ...headers }, signal);
  }
}

/** Starts an engine that requires authentication. The result calls it with the admin key. */
export async function startSecured(options: TestEngineOptions): Promise<SignedIn> {
  return new SignedIn(
    await TestEngine.start({ ...options, env: { ...AUTH_REQUIRED, ...options.env } }),
    ADMIN_KEY,
  );
}

export function anonymous({ engine, log }: TestEngine): TestEngine {
  return new TestEngine(engine, log);
}

let count = 0;

/**
 * Creates a principal with a key, and returns the engine as that principal calls it:
 * `await principalWith(admin, [{ role: 'worker', tenant: 'acme' }])`. `more`: `name`, `groups` or `subject`.
 */
export async function principalWith(admin: TestEngine, grants: readonly object[], more: object = {}) {
  const created = await admin.post('/admin/principals', { name: `principal-${++count}`, grants, ...more });
  assert.equal(created.status, 201, JSON.stringify(created.body));
  const { id, name } = created.body as unknown as { id: string; name: string };
  const issued = await admin.post(`/admin/principals/${id}/keys`, {});
  assert.equal(issued.status, 201, JSON.stringify(issued.body));
  const { id: keyId, key } = issued.body as unknown as { id: string; key: string };
  return Object.assign(new SignedIn(admin, key), { id, name, key, keyId });
}
