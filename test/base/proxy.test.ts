import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { proxyFor } from '../../base/http/proxy.ts';

const hostFor = (url: string, env: Record<string, string>) =>
  proxyFor(new URL(url), (name) => env[name])?.host ?? null;

describe('the proxy of a request', () => {
  it('is that of its scheme, and the lower-case variable wins', () => {
    const env = { HTTPS_PROXY: 'upper.test:1', https_proxy: 'http://lower.test:2' };
    assert.deepEqual([hostFor('https://a.test', env), hostFor('http://a.test', env)], ['lower.test:2', null]);
    assert.equal(hostFor('http://a.test', { HTTP_PROXY: 'upper.test:1' }), 'upper.test:1');
  });

  it('is refused without its value when it is no HTTP proxy', () => {
    assert.throws(() => hostFor('https://a.test', { HTTPS_PROXY: 'socks5://user:secret@proxy.test' }), {
      code: 'HTTPS_PROXY_INVALID',
      message: 'HTTPS_PROXY is no http or https URL',
    });
  });

  for (const [url, noProxy, isDirect] of [
    ['https://localhost:1', '', true],
    ['https://127.0.0.9', '', true],
    ['https://[::1]', '', true],
    ['https://a.test', '', false],
    ['https://a.test', '*', true],
    ['https://b.a.test', 'x.test, A.test', true],
    ['https://b.a.test', '.a.test', true],
    ['https://b.a.test', '*.a.test', true],
    ['https://ba.test', 'a.test', false],
    ['https://a.test', 'a.test:443', true],
    ['https://a.test:8443', 'a.test:443', false],
    ['https://192.0.2.7', '192.0.2.0/24', true],
    ['https://192.0.3.7', '192.0.2.0/24,192.0.3.0/99', false],
    ['https://192.0.2.7', '2.7', false],
    ['https://[2001:db8::1]', '2001:db8::/32', true],
    ['https://[2001:db8::1]:8443', '[2001:db8::1]:8443', true],
  ] as const) {
    it(`is ${isDirect ? 'none' : 'used'} for ${url} with NO_PROXY=${noProxy}`, () => {
      assert.equal(
        hostFor(url, { HTTPS_PROXY: 'proxy.test:3128', NO_PROXY: noProxy }),
        isDirect ? null : 'proxy.test:3128',
      );
    });
  }
});
