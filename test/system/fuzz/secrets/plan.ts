/** A random package with secrets, what its workers do, and what the rules promise to show of it. */
import type { Random } from '../random.ts';
import { FIRST_TERMS, SENSITIVE_NAMES, type Term } from './terms.ts';

/** How a call ends. With `repeat`, a worker completes its task without a result. With `flaky`, its first attempt fails. */
export type Ending = 'result' | 'repeat' | 'flaky' | 'named-error' | 'own-error' | 'failure';

export interface Call {
  readonly ending: Ending;
  /** No secret reaches its request, so readers get its body and all that its worker says. */
  readonly isClean: boolean;
}

export class Plan {
  /** The flows by id, without declarations. */
  readonly flows: Record<string, object> = {};
  readonly files: Record<string, string> = {};
  readonly channels: object[] = [];
  /** The declarations of the main flow that show something. */
  readonly openings: Record<string, object> = {};
  readonly calls = new Map<string, Call>();
  /** The kinds of steps that it has. */
  readonly kinds = new Set<string>();
  /** The variables and fields of the main flow. */
  readonly terms: Term[] = [...FIRST_TERMS];
  readonly isAudited: boolean;
  /** The instance is migrated when it waits for this time. */
  readonly migratesAt: number | null;
  #count = 0;

  constructor(random: Random) {
    this.isAudited = random.chance(0.7);
    this.migratesAt = random.chance(0.25) ? random.below(3) : null;
  }

  newId(prefix: string): string {
    return `${prefix}${(this.#count += 1)}`;
  }
}

export interface Edition {
  readonly tenant: string;
  /** The second version declares nothing sensitive, so only the instance's marks hide its secrets. */
  readonly version: 1 | 2;
  readonly isDeclared: boolean;
  readonly apiUrl: string;
  readonly searchable?: readonly string[];
}

export function packageOf(
  plan: Plan,
  { tenant, version, isDeclared, apiUrl, searchable }: Edition,
): Record<string, string> {
  const secrets = version === 1 ? SENSITIVE_NAMES.map((name) => [name, { sensitive: true }]) : [];
  const variables = isDeclared ? { ...Object.fromEntries(secrets), ...plan.openings } : {};
  const channels = [{ name: 'work', transport: 'pull', task: { effect: 'harmless' } }, ...plan.channels];
  const flows = Object.entries(plan.flows).map(([id, flow]) => [
    `flows/${id}.yaml`,
    JSON.stringify(id === 'main' ? { variables, ...flow } : flow),
  ]);
  return {
    'package.yaml': JSON.stringify({
      labels: { tenant, module: 'shop', version: String(version) },
      audit: plan.isAudited,
      searchable,
    }),
    'channels.yaml': JSON.stringify({ channels }).replaceAll('$API', apiUrl).replaceAll('$TENANT', tenant),
    ...Object.fromEntries(flows),
    ...plan.files,
  };
}
