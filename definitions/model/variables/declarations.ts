/** Tells what a process declares about its names. */
import type { ProcessDefinition } from '../model.ts';

export function declaredSecretsOf({ visibility }: ProcessDefinition): readonly string[] {
  return [...(visibility ?? [])].flatMap(([name, { isSensitive }]) => (isSensitive === true ? name : []));
}

export function openNamesOf({ visibility }: ProcessDefinition): readonly string[] {
  return [...(visibility ?? [])].flatMap(([name, { isSensitive }]) => (isSensitive === false ? name : []));
}

/** Tells whether the process declares a variable of this name, or says what readers see of it. */
export function isDeclaredIn({ variables, visibility }: ProcessDefinition, name: string): boolean {
  return variables.has(name) || visibility?.has(name) === true;
}
