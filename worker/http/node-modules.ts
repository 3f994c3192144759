/** Looks Node's modules up at run time, so that the SDK imports nothing and also loads in other runtimes. */

interface NodeProcess {
  readonly versions?: { readonly deno?: string; readonly bun?: string };
  readonly env?: Readonly<Record<string, string | undefined>>;
  getBuiltinModule?(id: string): unknown;
}

function runtimeProcess(): NodeProcess | undefined {
  return (globalThis as { readonly process?: NodeProcess }).process;
}

export function hasNodeModules(): boolean {
  return runtimeProcess()?.getBuiltinModule !== undefined;
}

/** Deno and Bun have Node's modules only for compatibility. */
export function isNode(): boolean {
  const { deno, bun } = runtimeProcess()?.versions ?? {};
  return hasNodeModules() && (deno ?? bun) === undefined;
}

/** `Module` declares the members that the caller uses. */
export function nodeModule<Module>(name: string): Module {
  if (!hasNodeModules()) throw new Error("this runtime does not have Node's modules");
  return runtimeProcess()?.getBuiltinModule?.(`node:${name}`) as Module;
}

export function environmentVariable(name: string): string | undefined {
  return runtimeProcess()?.env?.[name];
}
