/** Migrates instances to a changed version at random turns, and asks whether the warnings foresaw the harm. ajv judges the requests. */
import { Ajv } from 'ajv';
import { Random } from '../../../../system/fuzz/random.ts';
import {
  callOf,
  changeOf,
  compileVersion,
  fieldReadBy,
  schemaOf,
  typedAnswer,
  typedVersion,
} from './changes.ts';
import { play, worldOf } from './compare.ts';
import { EngineRun } from './engine-run.ts';

const ajv = new Ajv({ validateSchema: false });

/** Every stored answer still fits after these changes. So does it after any change to the input. */
const SAFE_CHANGES = new Set([
  'add an optional field',
  'make a field optional',
  'widen a type',
  'use a reference',
  'forbid other fields',
]);

function harmOf(next, inputSchema, label) {
  const { id, request } = callOf(label);
  if (id?.startsWith('sureAsk') && !ajv.validate(inputSchema, request))
    return `${label}: ${ajv.errorsText()}`;
  const field = fieldReadBy(next, id);
  if (field === undefined) return null;
  if (request.read === undefined) return field.isRequired ? `${id} misses ${field.name}` : null;
  const { type = 'string' } = schemaOf({ fields: [{ name: 'read', type: field.type }] }).properties.read;
  const found = Array.isArray(request.read) ? 'array' : typeof request.read;
  return found === type.replace('integer', 'number') ? null : `${label} is no ${type}`;
}

/** Returns null if the instance was never migrated. */
function migratedRun([version, next], [before, after], seed, hasOptional) {
  const random = new Random(seed, 'typed');
  const world = worldOf(seed);
  const run = new EngineRun(before, world);
  const turn = run.turn.bind(run);
  const inputSchema = schemaOf(next.contract.input);
  let outcome = null;
  run.turn = (label, usual) => {
    const earlier = new Set(label === null ? [] : run.open.map((each) => each.replace('late ', '')));
    const sent = turn(label, typedAnswer(outcome ? next : version, label, random, hasOptional) ?? usual);
    if (outcome !== null) {
      const made = run.open.filter((each) => !earlier.has(each.replace('late ', '')));
      outcome.harms.push(...made.flatMap((each) => harmOf(next, inputSchema, each) ?? []));
    } else if (
      run.end === null &&
      random.chance(label?.includes('sureAsk') ? 0.7 : 0.05) &&
      run.migrate(after)
    )
      outcome = { warnings: run.warnings, harms: [], label };
    return sent;
  };
  play(run, world, seed);
  return outcome;
}

/** Few random changes break a field that a step reads, so half of the flows get such a one. */
function chosenChange(version, random) {
  const changes = Array.from({ length: random.pick([1, 40]) }, () => changeOf(version, random));
  const isRead = (key) => version.contract.reads.some((read) => read.key === key);
  return changes.find(({ key, name }) => isRead(key) && /^(rename|move|change)/.test(name)) ?? changes[0];
}

export function judgeMigration(flow, seed) {
  const random = new Random(seed, 'change');
  const version = typedVersion(flow, random);
  const { next, name, sideName, key } = chosenChange(version, random);
  const models = [compileVersion(version).model, compileVersion(next).model];
  if (models.includes(null)) return 'refused';
  const runs = [true, false].flatMap(
    (hasOptional, index) => migratedRun([version, next], models, `${seed}.${index}`, hasOptional) ?? [],
  );
  for (const { warnings, harms, label } of runs) {
    const story = `${name} ${key} of ${JSON.stringify(version.contract)}\nmigrated after ${label}\n${warnings[0] ?? harms[0]}`;
    if (warnings.length > 0 && (sideName === 'input' || SAFE_CHANGES.has(name)))
      return { kind: 'a safe change has a warning', story };
    if (harms.length > 0 && warnings.length === 0) return { kind: 'harm without a warning', story };
  }
  if (runs.length === 0) return 'not migrated';
  if (runs.some(({ harms }) => harms.length > 0)) return 'reported and harmful';
  return runs.some(({ warnings }) => warnings.length > 0)
    ? 'reported, and no harm seen'
    : 'silent and harmless';
}
