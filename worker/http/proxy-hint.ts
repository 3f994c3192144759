/** Returns the end of a message about a response that is not the engine's, with the likely cause of its status. */
export function proxyHint(status: number): string {
  if (status === 413) return ': a proxy takes no body of this size; in nginx, raise client_max_body_size';
  return status === 502 || status === 504 ? ': a proxy got no answer from the engine' : '';
}
