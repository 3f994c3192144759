/** Whether only this machine can reach a host. Takes an IPv6 address with or without the brackets of a URL. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|::1|\[::1\]|127(?:\.\d{1,3}){3})$/i.test(host);
}
