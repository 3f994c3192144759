/** Instances that are migrated between two whole packages, with their schemas and their history. */
import assert from 'node:assert/strict';
import { compilePackage } from '../../../definitions/package/package.ts';
import { CallTargets } from '../../../engine/commit/apply/call-targets.ts';
import { DEPLOYMENT_ID, Instance } from './instance.ts';
import { migrated, NEXT_ID } from './migration.ts';

export function modelOf(files) {
  const { model, findings } = compilePackage(
    Object.entries(files).map(([path, text]) => ({ path, content: Buffer.from(text) })),
  );
  assert.ok(model, JSON.stringify(findings));
  return model;
}

export function betweenPackages(old, next, processId = 'order') {
  const calls = new CallTargets(
    new Map([
      [DEPLOYMENT_ID, old],
      [NEXT_ID, next],
    ]),
    [],
    100,
  );
  return new Instance(old.processes.get(processId), { calls });
}

/** Migrates the instance, and returns the warnings about its data. */
export function warningsOf(instance) {
  const warnings = migrated(instance).lastEffects.filter(({ event }) => event === 'migrationWarning');
  return warnings
    .map(({ detail }) => detail.message)
    .filter((message) => !message.startsWith('the pending '));
}
