/** Runs instances of an old version against the workers of a changed one, and asks whether the findings foresaw the harm. ajv judges the values. */
import { Ajv } from 'ajv';
import { getOrAdd } from '../../../../../base/get-or-add.ts';
import { changeFindings } from '../../../../../definitions/package/report/changes.ts';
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
/** ajv compiles each schema object only once. */
const schemas = new WeakMap();

function harmsOf(version, model, next, seed, hasOptional) {
  const harms = [];
  const check = (side, value, what) => {
    if (
      !ajv.validate(
        getOrAdd(schemas, side, () => schemaOf(side)),
        value,
      )
    )
      harms.push(`${what} ${JSON.stringify(value)}: ${ajv.errorsText()}`);
  };
  const random = new Random(seed, 'typed');
  const world = worldOf(seed);
  const run = new EngineRun(model, world);
  const turn = run.turn.bind(run);
  run.turn = (label, usual) => {
    const { id, request } = callOf(label);
    const answer = typedAnswer(next, label, random, hasOptional) ?? usual;
    if (id?.startsWith('sureAsk')) {
      check(next.contract.input, request, 'the new worker gets');
      check(version.contract.answer, answer.result, 'the old version refuses');
    }
    const read = fieldReadBy(version, id);
    if (read !== undefined && (read.isRequired || hasOptional) && request.read === undefined)
      harms.push(`${id} misses ${read.name}`);
    return turn(label, answer);
  };
  play(run, world, seed);
  return harms;
}

/** @param findingsOf stands in for the comparison, to show that the oracle notices a wrong one */
export function judgeDeployment(flow, seed, findingsOf = changeFindings) {
  const random = new Random(seed, 'change');
  const version = typedVersion(flow, random);
  const { next, isSafe, ...change } = changeOf(version, random);
  const before = compileVersion(version).model;
  const after = compileVersion(next).model;
  if (before === null || after === null) return 'refused';
  // Advice about outside senders must not excuse harm to an instance.
  const finding = findingsOf(before, after).find(({ code }) => code !== 'SUTRA.CHANGE.SENDERS_UNKNOWN');
  const story = (text) => `${JSON.stringify(change)} of ${JSON.stringify(version.contract)}\n${text}`;
  if (isSafe && finding !== undefined)
    return { kind: 'a safe change has a finding', story: story(finding.message) };
  const [harm] = [true, false].flatMap((hasOptional, index) =>
    harmsOf(version, before, next, `${seed}.${index}`, hasOptional),
  );
  if (finding !== undefined)
    return harm === undefined ? 'reported, and no harm seen' : 'reported and harmful';
  return harm === undefined ? 'silent and harmless' : { kind: 'harm without a finding', story: story(harm) };
}
