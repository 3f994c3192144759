/** The supervisor and its processes exchange these messages over the channel of `node:cluster`. */
import type { Reload, SettingsState } from '../../config/ceilings.ts';
import type { Question } from '../../engine/ports/siblings.ts';

export type ToProcess =
  /** The answer to `hello`. A process reads no file, which may have changed or become invalid since the supervisor's start. */
  | { readonly kind: 'start'; readonly state: SettingsState }
  | { readonly kind: 'reload'; readonly reload: Reload }
  | { readonly kind: 'ping' }
  | { readonly kind: 'question'; readonly id: number; readonly question: Question }
  /** The answer to `ask`. */
  | { readonly kind: 'reports'; readonly question: Question; readonly reports: readonly unknown[] };

export type ToSupervisor =
  | { readonly kind: 'hello' | 'pong' }
  | { readonly kind: 'ready'; readonly url: string }
  /** The process takes no more connections, and the supervisor sends it no more questions. */
  | { readonly kind: 'stopping' }
  | { readonly kind: 'ask'; readonly question: Question }
  /** The answer to `question`. The report is null if the process could not produce it. */
  | { readonly kind: 'report'; readonly id: number; readonly report: unknown };
