/** An engine that requires authentication, for measuring what that costs. */
import { randomBytes } from 'node:crypto';
import { HttpClient } from '../harness/http-client.ts';

const adminKey = randomBytes(24).toString('hex');
// The `sutra` commands that this process starts read the key from here.
process.env['ADMIN_API_KEY'] = adminKey;

export const AUTH_REQUIRED: Readonly<Record<string, string>> = {
  SUTRA_AUTH_MODE: 'required',
  SUTRA_ADMIN_OPEN: 'false',
  SUTRA_ADMIN_API_KEY: 'env:ADMIN_KEY',
  ADMIN_KEY: adminKey,
};

/** Creates a producer and worker of the tenant `bench`. Returns the URL with its key, which `HttpClient` then sends. */
export async function signIn(url: string): Promise<string> {
  const admin = new HttpClient(withKey(url, adminKey), 1);
  const create = async (path: string, body: object): Promise<{ id: string; key: string }> => {
    const { status, text } = await admin.post(path, JSON.stringify(body));
    if (status !== 201) throw new Error(`${path} was answered ${String(status)}: ${text}`);
    return JSON.parse(text) as { id: string; key: string };
  };
  const grants = [
    { role: 'producer', tenant: 'bench' },
    { role: 'worker', tenant: 'bench' },
    { role: 'viewer' },
  ];
  const { id } = await create('/admin/principals', { name: 'bench', grants });
  const { key } = await create(`/admin/principals/${id}/keys`, {});
  admin.close();
  return withKey(url, key);
}

function withKey(url: string, key: string): string {
  return url.replace('://', `://:${key}@`);
}
