/** Which version of a process or decision a call takes. */
import type { CompiledExpression } from '../feel.ts';
import type { ResultForm } from '../feel/camunda/names.ts';

/**
 * `caller`: that of the caller's own deployment, else the active one of another module of the tenant.
 * `latest`: the active one, of the caller's module first; when none is active, the caller's own.
 */
export type CallBinding<Text = string | CompiledExpression> = 'caller' | 'latest' | Pin<Text>;

/**
 * One version, which need not be active. `version`: by the deployment's number in its module. `versionTag`: the newest
 * with that tag. `deployment`: that of a deployment id, else as `caller`.
 */
export interface Pin<Text = string | CompiledExpression> {
  readonly kind: 'version' | 'versionTag' | 'deployment';
  readonly value: Text;
}

/** `q:call` on a business rule task: the decision is found by its id when the task runs, and has Camunda's reading. */
export interface DecisionCall {
  readonly decisionId: string | CompiledExpression;
  readonly binding: CallBinding;
  /** With null, the task gets the decision's value unchanged. */
  readonly form: ResultForm | null;
}
