/** Runs the static checks (feel/check/check-expression.ts) on all expressions of a package. */
import type { Finding, Place } from '../../../base/engine-error.ts';
import { quoteText } from '../../../base/quote-text.ts';
import type { Steps } from '../../../base/steps.ts';
import { checkExpression, type FeelFinding } from '../../feel/check/check-expression.ts';
import { anyType, type StaticType } from '../../feel/check/static-type.ts';
import {
  expectations,
  type ChannelExpression,
  type ModelExpression,
  messageNames,
} from '../../model/expression-use.ts';
import type { ProcessDefinition } from '../../model/model.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { checkLiteralSettings } from '../omissions/literal-settings.ts';
import { checkCollected } from '../types/check-at-site.ts';
import { checkInputs, checkReply } from '../types/check-inputs.ts';
import { PackageFacts, type TypedParts } from '../types/package-facts.ts';
import { VariableTypes } from '../types/variable-types.ts';
import { CheckedProcess, placedFindings } from './checked-process.ts';
import { checkUnquoted } from './misread-constants.ts';
import { PayloadTypes } from './payload-types.ts';

/** The findings are cut off at this number, because nobody corrects thousands at once. */
const MAX_FINDINGS = 500;

export interface CheckedParts {
  readonly channels: PackageModel['channels'];
  readonly schemas: PackageModel['schemas'];
  readonly forms?: PackageModel['forms'];
  readonly isOriginalFormat?: boolean | undefined;
  readonly processes: Iterable<ProcessDefinition>;
  readonly channelExpressions: readonly ChannelExpression[];
  readonly modelExpressions: readonly ModelExpression[];
}

/** The findings are not sorted. */
export function* checkUses(parts: CheckedParts): Steps<readonly Finding[]> {
  const payloads = new PayloadTypes(parts);
  const all = [...parts.processes];
  const facts = new PackageFacts({
    forms: new Map(),
    ...parts,
    processes: new Map(all.map((each) => [each.id, each])),
  });
  const typesOf = VariableTypes.ofPackage(facts);
  // In the original format, a call's mappings read its answer under a name that no variable has.
  const followed = new Set(
    all.filter((process) => parts.isOriginalFormat !== true && hasTypes(process, facts.parts)),
  );
  const findings: Finding[] = [];
  // Advice has a bound of its own, so that it never pushes out a finding that counts.
  const advice: Finding[] = [];
  const add = (found: readonly Finding[]): void => {
    for (const finding of found) (finding.isAdvice === true ? advice : findings).push(finding);
  };
  for (const use of parts.channelExpressions) {
    if (findings.length >= MAX_FINDINGS) break;
    add(checkChannelExpression(use, payloads, facts.payloads));
  }
  const processes = all.map(
    (process) => new CheckedProcess(process, payloads, followed.has(process) ? typesOf(process) : null),
  );
  const owners = ownersOf(processes);
  for (const use of parts.modelExpressions) {
    if (findings.length >= MAX_FINDINGS) break;
    yield;
    const { file, elementId } = use.placeAt(0);
    const owner = owners.get(ownerKey(file, elementId));
    add(checkUnquoted(use));
    if (owner !== undefined) add(owner.check(use, elementId ?? ''));
  }
  for (const process of followed) {
    for (const node of process.nodes.values()) {
      yield;
      add([checkInputs, checkReply, checkCollected].flatMap((check) => check(node, typesOf(process))));
    }
  }
  for (const process of all) {
    yield;
    add(checkLiteralSettings(process, typesOf));
  }
  const counted = findings.length < MAX_FINDINGS ? findings : cutOff(findings.slice(0, MAX_FINDINGS));
  return [...counted, ...advice.slice(0, MAX_FINDINGS), ...(facts.isExhausted ? [tooLarge] : [])];
}

const tooLarge: Finding = {
  code: 'SUTRA.PACKAGE.TYPES_NOT_FOLLOWED',
  severity: 'warning',
  isAdvice: true,
  message:
    'The processes are too large for lint to follow the types of all their variables, so it may miss a wrong field.',
  place: {},
};

/** A BPMN file without any schema, form or decision may get its data in ways that it does not tell. */
function hasTypes({ nodes, place }: ProcessDefinition, { channels, schemas, forms }: TypedParts): boolean {
  if (schemas.size + forms.size > 0 || /\.ya?ml$/i.test(place.file ?? '')) return true;
  if ([...channels.values()].some(({ folder }) => (folder?.xsd ?? null) !== null)) return true;
  return [...nodes.values()].some(
    (node) => 'implementation' in node && node.implementation.kind === 'decision',
  );
}

function cutOff(findings: readonly Finding[]): readonly Finding[] {
  const hasErrors = findings.some(({ severity }) => severity === 'error');
  const message = `Of the findings in expressions no more than ${MAX_FINDINGS} are listed; correct these first.`;
  const severity = hasErrors ? 'error' : 'warning';
  return [...findings, { code: 'SUTRA.BPMN.TOO_MANY_FINDINGS', severity, message, place: {} }];
}

function checkChannelExpression(
  use: ChannelExpression,
  basic: PayloadTypes,
  full: PayloadTypes,
): readonly Finding[] {
  const { role, channel, expression } = use;
  const isOfMessage = role === 'dedupKey';
  const check = (payload: StaticType): readonly FeelFinding[] => {
    const names = messageNames(payload);
    // The other roles are evaluated over a request, which is no event.
    if (!isOfMessage) names.delete('event');
    return checkExpression(expression.tree, { names, unknownNames: 'error' }, expectations[role]).findings;
  };
  const findings = check(isOfMessage ? basic.of(channel, null) : anyType);
  const followed = check(isOfMessage ? full.of(channel, null) : full.ofInput(channel));
  const key = {
    dedupKey: 'dedup-key',
    priority: 'priority',
    fairnessKey: 'fairness-key',
    concurrencyKey: 'concurrency-key',
  }[role];
  return placedFindings(use, findings, followed).map(({ message, ...finding }) => ({
    ...finding,
    message: `${key} of channel ${quoteText(channel)}: ${message}${message.endsWith('?') ? '' : '.'}`,
  }));
}

/** Elements are told apart by their ids within a file. */
function ownerKey(file: Place['file'], elementId: Place['elementId']): string {
  return JSON.stringify([file ?? '', elementId ?? '']);
}

function ownersOf(processes: readonly CheckedProcess[]): ReadonlyMap<string, CheckedProcess> {
  const owners = new Map<string, CheckedProcess>();
  for (const checked of processes) {
    const { id, place, nodes, flows } = checked.process;
    for (const elementId of [id, ...nodes.keys(), ...flows.keys()]) {
      owners.set(ownerKey(place.file, elementId), checked);
    }
  }
  return owners;
}
