/** Works out the marks of expressions where a token evaluates them. In an instance without marks, all are clean. */
import { ownProperty, type Context } from '../../../definitions/data/values/value.ts';
import { ALL_VARIABLES, type CompiledExpression } from '../../../definitions/feel.ts';
import type { ParamDefinition } from '../../../definitions/model/model.ts';
import { ANSWER } from '../../../definitions/model/original-body.ts';
import { resolve, type Site } from '../data/evaluate.ts';
import { lookUp, visibleContext } from '../data/scope-variables.ts';
import { markOfExpression, type Marked, type Reader } from './expression-marks.ts';
import type { Mark } from './mark-types.ts';
import { CLEAN, fieldOf, hidden, join, UNKNOWN, withFields } from './mark.ts';
import { WITHHELD_TEXT } from './masking.ts';
import { causeIn, openMarks } from './scope-marks.ts';

/** @param own gives the names that only this expression sees */
export function readerAt(site: Site, own?: (name: string) => Marked | undefined): Reader {
  const { scope, message } = site;
  const marks = openMarks(scope);
  const { body = CLEAN, headers } = message?.secrets ?? {};
  const ofMessage = (name: string): Mark => {
    if (name === 'header' || name === 'event') return hidden(headers);
    if (name === ANSWER || name === 'payload') return body;
    return Object.hasOwn(message?.scoped?.local ?? {}, name) ? fieldOf(body, name, marks.names) : CLEAN;
  };
  const read = (name: string): Marked => {
    const value = resolve(site, name);
    if (name !== ALL_VARIABLES || lookUp(scope, name) !== undefined)
      return { mark: join(marks.of(scope.graph.process, name), ofMessage(name)), value };
    const all = visibleContext(scope);
    return { mark: marks.ofAll(scope.graph.process, all), value: all };
  };
  return { names: marks.names, read: (name) => own?.(name) ?? read(name) };
}

/** Returns what a template or decision sees: its parameters, and the variables. */
export function readerWithParams(site: Site, params: readonly ParamDefinition[], values: Context): Reader {
  return readerAt(site, (name) => {
    const param = params.findLast((each) => each.name === name);
    return param && { mark: markOf(site, param.expression), value: ownProperty(values, name) };
  });
}

/** Returns the mark of the expression's result. Call it before that result is written. */
export function markOf(site: Site, expression: CompiledExpression): Mark {
  const { marks } = site.scope.writes;
  if (marks === null) return CLEAN;
  return marks.isAll ? hidden(UNKNOWN) : markOfExpression(expression, readerAt(site));
}

/** Returns the mark of the context that has the result of each parameter under its name. */
export function markOfParams(site: Site, params: readonly ParamDefinition[]): Mark {
  if (site.scope.writes.marks === null) return CLEAN;
  return withFields(new Map(params.map(({ name, expression }) => [name, markOf(site, expression)])));
}

/** Returns the cause for which a text or key that the expression gives is hidden, or null. */
export function causeOf(site: Site, expression: CompiledExpression): string | null {
  return causeIn(site.scope, markOf(site, expression));
}

/** Returns a computed value as a failure's message may quote it. */
export function quotable(site: Site, source: CompiledExpression | string | null, text: string): string {
  return source === null || typeof source === 'string' || causeOf(site, source) === null
    ? text
    : WITHHELD_TEXT;
}
