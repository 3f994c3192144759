/**
 * Loads the server's certificate, key and client authorities, and reloads them when their files change.
 *
 * The files are polled, because a watch does not survive the ways in which they are renewed: Kubernetes and certbot replace a
 * link. Files that cannot be used are logged once, and the last good ones stay in use.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { asError } from '../../../base/as-error.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { Poll } from '../../../base/wake-loop.ts';
import type { Settings } from '../../../config/settings.ts';
import type { Log } from '../../../engine/telemetry/observe.ts';

export type TlsSettings = NonNullable<Settings['http']['tls']>;

const POLL_MS = 1_000;

interface Pem {
  readonly cert: string;
  readonly key: string;
  readonly ca?: string;
}

export class TlsFiles {
  readonly #settings: TlsSettings;
  readonly #log: Log;
  #pem: Pem;
  #expiresAtMs: number;
  #lastFailure: string | null = null;
  #poll: Poll | undefined;

  /** @throws EngineError SUTRA.HTTP.TLS_INVALID */
  constructor(settings: TlsSettings, log: Log) {
    this.#settings = settings;
    this.#log = log;
    this.#pem = readPem(settings);
    this.#expiresAtMs = Date.parse(checked(this.#pem, settings, log).validTo);
    if (this.#expiresAtMs < Date.now()) log.error('http.tls-expired', { file: settings.certFile });
  }

  get options(): SecureContextOptions {
    return { minVersion: 'TLSv1.2', ...this.#pem };
  }

  get expiresAtMs(): number {
    return this.#expiresAtMs;
  }

  /** Polls the TLS files, and calls `changed` whenever new and valid ones have been loaded. */
  watch(changed: () => void): void {
    this.#poll = new Poll(POLL_MS, () => {
      try {
        if (this.#reload()) changed();
        this.#lastFailure = null;
      } catch (error) {
        const reason = asError(error).message;
        if (reason !== this.#lastFailure)
          this.#log.error('http.tls-reload-failed', {
            reason,
            notice: 'The previous certificate stays in use.',
          });
        this.#lastFailure = reason;
      }
    });
    this.#poll.resume();
  }

  stop(): void {
    void this.#poll?.stop();
  }

  #reload(): boolean {
    const pem = readPem(this.#settings);
    if (pem.cert === this.#pem.cert && pem.key === this.#pem.key && pem.ca === this.#pem.ca) return false;
    const { validFrom, validTo } = checked(pem, this.#settings, this.#log);
    const isValidNow = Date.parse(validFrom) <= Date.now() && Date.now() <= Date.parse(validTo);
    if (!isValidNow && pem.cert !== this.#pem.cert)
      throw invalid(
        `the certificate in ${this.#settings.certFile} is valid only from ${validFrom} to ${validTo}`,
      );
    this.#pem = pem;
    this.#expiresAtMs = Date.parse(validTo);
    this.#log.info('http.tls-reloaded', { expiresAt: new Date(validTo).toISOString() });
    return true;
  }
}

function readPem({ certFile, keyFile, clientCaFile }: TlsSettings): Pem {
  const read = (file: string): string => {
    try {
      return readFileSync(file, 'utf8');
    } catch (cause) {
      throw invalid(`a TLS file cannot be read: ${asError(cause).message}`);
    }
  };
  return {
    cert: read(certFile),
    key: read(keyFile),
    ...(clientCaFile === null ? {} : { ca: read(clientCaFile) }),
  };
}

/** Validates the TLS files, and returns the server's own certificate. */
function checked(pem: Pem, { certFile, keyFile, clientCaFile }: TlsSettings, log: Log): X509Certificate {
  const [certificate] = certificatesIn(pem.cert, certFile);
  if (clientCaFile !== null) checkAuthorities(pem.ca ?? '', clientCaFile, log);
  try {
    // OpenSSL compares a key only with a certificate of the same algorithm.
    if (!certificate.checkPrivateKey(createPrivateKey(pem.key)))
      throw new Error('they do not belong together');
    createSecureContext(pem);
  } catch (cause) {
    throw invalid(
      `${keyFile} is not the unencrypted PEM key of the certificate in ${certFile}: ${asError(cause).message}`,
    );
  }
  return certificate;
}

/** OpenSSL lets a client in only by a chain that ends at a root of the file. The client may send the authorities in between. */
function checkAuthorities(text: string, file: string, log: Log): void {
  const all = certificatesIn(text, file);
  // A block of this kind can be a trust anchor without being a root.
  if (text.includes('BEGIN TRUSTED CERTIFICATE')) return;
  const nameOf = (name: string): string => JSON.stringify(name.replaceAll('\n', ', '));
  const orphans = all.filter((one) => !all.some((other) => other.subject === one.issuer));
  const problem = orphans
    .map((one) => `${nameOf(one.subject)} was issued by ${nameOf(one.issuer)}`)
    .join('; ');
  if (!all.some((one) => one.subject === one.issuer))
    throw invalid(
      `sutra.http.tls.client-ca-file ${file} has no root certificate, so no client could connect. Add it: ${problem}`,
    );
  if (orphans.length > 0) log.warn('http.tls-issuer-missing', { file, problem });
  for (const { subject, validTo } of all)
    if (Date.parse(validTo) < Date.now()) log.warn('http.tls-authority-expired', { file, subject });
}

/** Parses every certificate in the file, because Node would silently skip a damaged one. */
function certificatesIn(text: string, file: string): [X509Certificate, ...X509Certificate[]] {
  try {
    const blocks = text
      .split(/(?=-----BEGIN )/)
      .filter((block) => /^-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-/.test(block));
    const [first, ...rest] = blocks.map((block) => new X509Certificate(block));
    if (first !== undefined) return [first, ...rest];
  } catch (cause) {
    throw invalid(`${file} has a damaged certificate: ${asError(cause).message}`);
  }
  throw invalid(`${file} has no certificate in PEM format`);
}

function invalid(message: string): EngineError {
  return new EngineError('SUTRA.HTTP.TLS_INVALID', message);
}
