/** `sutra.credentials.handles`: the operator says which secret a handle stands for, and in which tenant and module. */

export interface CredentialHandle {
  /** Null stands for any tenant. The same holds for `module`. */
  readonly tenant: string | null;
  readonly module: string | null;
  readonly handle: string;
  readonly reference: string;
}

export const HANDLE_FORM =
  'tenant/module/handle=env:NAME or tenant/module/handle=secret:NAME, with * for any tenant or module';

const ENTRY = /^([^/=\s]+)\/([^/=\s]+)\/([A-Za-z0-9][A-Za-z0-9._-]{0,99})=((?:env|secret):\S+)$/;

/** Returns null if the entry is malformed. */
export function parseHandle(entry: string): CredentialHandle | null {
  const [, tenant, module, handle, reference] = ENTRY.exec(entry) ?? [];
  if (tenant === undefined || module === undefined || handle === undefined || reference === undefined)
    return null;
  return {
    tenant: tenant === '*' ? null : tenant,
    module: module === '*' ? null : module,
    handle,
    reference,
  };
}

/** Returns the secret reference of the first entry that matches the tenant, the module and the handle. */
export function referenceOf(
  handles: readonly CredentialHandle[],
  wanted: { readonly tenant: string; readonly module: string; readonly handle: string },
): string | undefined {
  return handles.find(
    ({ tenant, module, handle }) =>
      handle === wanted.handle &&
      (tenant ?? wanted.tenant) === wanted.tenant &&
      (module ?? wanted.module) === wanted.module,
  )?.reference;
}
