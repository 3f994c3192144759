/**
 * Recognises the variables that Kubernetes gives every pod for each Service of its namespace. A Service named `sutra` or
 * `sutra-db` brings variables that begin with `SUTRA_` and are no settings. One named `sutra-http` even brings
 * `SUTRA_HTTP_PORT=tcp://10.0.0.1:8080`.
 *
 * Source: Kubernetes documentation, "Service", section "Environment variables".
 */

const LINK_NAME = /_SERVICE_(?:HOST|PORT(?:_\w+)?)$|_PORT_\d+_(?:TCP|UDP|SCTP)(?:_PROTO|_PORT|_ADDR)?$/;
const LINK_ADDRESS = /^(?:tcp|udp|sctp):\/\//;

/** Whether Kubernetes has set this variable for a Service. `SUTRA_PORT=8080` does not count: it is a misspelt setting. */
export function isServiceLink(name: string, value: string, isSetting: boolean): boolean {
  return name.endsWith('_PORT') && LINK_ADDRESS.test(value) ? true : !isSetting && LINK_NAME.test(name);
}
