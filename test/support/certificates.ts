/** Makes X.509 certificates for `localhost`. Node can only read them, and `npm test` needs no other program. */
import { generateKeyPairSync, randomBytes, sign, type KeyObject } from 'node:crypto';

export interface Certificate {
  readonly name: string;
  readonly cert: string;
  readonly key: string;
  readonly privateKey: KeyObject;
}

const DAY_MS = 86_400_000;

function der(tag: number, ...parts: Buffer[]): Buffer {
  const { length } = Buffer.concat(parts);
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.from([tag, ...size]), ...parts]);
}

const hex = (text: string) => Buffer.from(text, 'hex');
const sequence = (...parts: Buffer[]) => der(0x30, ...parts);
const nameOf = (name: string) =>
  sequence(der(0x31, sequence(hex('0603550403'), der(0x0c, Buffer.from(name)))));
const timeIn = (days: number) =>
  der(
    0x17,
    Buffer.from(`${new Date(Date.now() + days * DAY_MS).toISOString().replace(/\D/g, '').slice(2, 14)}Z`),
  );
const ECDSA_WITH_SHA256 = sequence(hex('06082a8648ce3d040302'));
const IS_AUTHORITY = sequence(hex('0603551d13'), der(0x04, sequence(hex('0101ff'))));
const forHosts = (...names: Buffer[]) => sequence(hex('0603551d11'), der(0x04, sequence(...names)));
const LOOPBACK = der(0x87, hex('7f000001'));
const FOR_LOCALHOST = forHosts(der(0x82, Buffer.from('localhost')), LOOPBACK);

function hostsOf(name: string): Buffer {
  if (name.endsWith('.test')) return forHosts(der(0x82, Buffer.from(name)));
  return name === '127.0.0.1' ? forHosts(LOOPBACK) : FOR_LOCALHOST;
}

/** Without an issuer it is an authority that has signed itself. Negative `days` make one that has expired. One named `127.0.0.1` or `*.test` is for that host alone. */
export function certificate(
  name: string,
  issuer?: Certificate,
  days = 2,
  isAuthority = issuer === undefined,
): Certificate {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const content = sequence(
    hex('a003020102'),
    der(0x02, hex('01'), randomBytes(8)),
    ECDSA_WITH_SHA256,
    nameOf(issuer?.name ?? name),
    sequence(timeIn(-10), timeIn(days)),
    nameOf(name),
    publicKey.export({ type: 'spki', format: 'der' }),
    der(0xa3, sequence(isAuthority ? IS_AUTHORITY : hostsOf(name))),
  );
  const signature = der(0x03, hex('00'), sign('sha256', content, issuer?.privateKey ?? privateKey));
  const lines = sequence(content, ECDSA_WITH_SHA256, signature)
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  const cert = `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
  return { name, cert, key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })), privateKey };
}
