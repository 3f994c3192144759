/** Whether only this machine can reach a host. Takes an IPv6 address with or without the brackets of a URL. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|::1|\[::1\]|127(?:\.\d{1,3}){3})$/i.test(host);
}

/** Without a host, Node listens on `::`, or on `0.0.0.0` where the system has no IPv6. Naming `::` would fail there. */
export function listenAddress({ host, port }: { readonly host: string; readonly port: number }): {
  host?: string;
  port: number;
} {
  return host === '::' ? { port } : { host, port };
}
