/** A binding says which version of a process or decision a call takes. */
import type { CompiledExpression } from '../feel.ts';
import type { ResultForm } from '../feel/camunda/names.ts';

/**
 * `caller` takes the version in the caller's own deployment, or else the active one in another module of the tenant.
 * `latest` takes the active version, first from the caller's module. If none is active, it takes the caller's own.
 */
export type CallBinding<Text = string | CompiledExpression> = 'caller' | 'latest' | Pin<Text>;

/**
 * A pin names one version, which need not be active. `version` is the deployment's number in its module, and `versionTag` takes
 * the newest version with that tag. `deployment` is a deployment's id, and falls back to the binding `caller`.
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
