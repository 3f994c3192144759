/** Tells whether a deployment's warning is about the running system, which lint cannot see. `strict` refuses for these. */
export function isAboutRunningSystem({ code }: { readonly code: string }): boolean {
  return (
    code.startsWith('SUTRA.CHANGE.') ||
    code === 'SUTRA.DEPLOYMENT.SECRET_MISSING' ||
    code === 'SUTRA.CHANNELS.VARIABLE_UNSET'
  );
}
