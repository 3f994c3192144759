/** Settings for TLS, for web pages that call the engine, and for what packages may use. */
import { isDestinationEntry, isReferenceEntry } from '../allow-list.ts';
import type { SettingRows } from './row.ts';

export const perimeterRows = {
  'sutra.http.tls.cert-file': {
    field: 'http.tls.certFile',
    enablesGroup: true,
    kind: 'path',
    default: null,
    meaning:
      "A PEM file with the server's certificate, followed by its chain. With it the port serves HTTPS only. A changed " +
      'file is loaded without a restart.',
  },
  'sutra.http.tls.key-file': {
    field: 'http.tls.keyFile',
    enablesGroup: true,
    kind: 'path',
    default: null,
    meaning: "A PEM file with the certificate's private key, not encrypted.",
  },
  'sutra.http.tls.client-ca-file': {
    field: 'http.tls.clientCaFile',
    kind: 'path',
    default: null,
    meaning:
      'A PEM file with certificate authorities. Every client must then present a certificate that one of them signed.',
  },
  'sutra.http.cors.origins': {
    field: 'http.corsOrigins',
    kind: 'list',
    default: null,
    entry: 'an origin without a path, such as https://app.example.com',
    isEntry: (text) => /^https?:[^*]*$/.test(text) && URL.canParse(text) && new URL(text).origin === text,
    meaning: "Web pages of these origins may call the engine. Unset: only the engine's own pages may.",
  },
  'sutra.http.allowed-hosts': {
    field: 'http.allowedHosts',
    kind: 'list',
    default: null,
    entry: 'a host name in lower case with an optional port, such as sutra.example.com',
    isEntry: (text) => /^[a-z0-9_](?:[a-z0-9_.-]*[a-z0-9])?(?::\d{1,5})?$/.test(text),
    meaning:
      'The names under which the engine is reached, beside `localhost` and IP addresses. A request for another name is ' +
      'refused. Unset: programs may use any name; browsers may too if TLS is on or authentication is required.',
  },
  'sutra.secrets.allow': {
    field: 'packages.secrets',
    kind: 'list',
    default: null,
    entry:
      'a reference such as env:ORDERS_TOKEN or secret:shop-*, optionally after "tenant=" or "tenant/module="',
    isEntry: isReferenceEntry,
    meaning:
      "The secret references that packages may use. Unset: none if authentication is required, otherwise all but the engine's own.",
  },
  'sutra.outbound.allow': {
    field: 'packages.outbound',
    kind: 'list',
    default: null,
    entry:
      'a destination such as https://api.example.com, *.example.com:8443 or 10.0.0.0/8, optionally after "tenant=" or "tenant/module="',
    isEntry: isDestinationEntry,
    meaning:
      'The destinations that packages may send to. Unset: none if authentication is required, otherwise all.',
  },
} as const satisfies SettingRows;
