import { EngineError } from '../../../../../base/engine-error.ts';
/** The modification and the migration of a process instance. Both can skip any step, so they need the grant of a move. */
import { MIGRATION_CODES } from '../../../../../base/operate/acceptable.ts';
import type { Context } from '../../../../../definitions/data/values/value.ts';
import type { ProcessDefinition } from '../../../../../definitions/model/model.ts';
import type { Modification } from '../../../../../engine/core/state/stimulus.ts';
import type { Services } from '../../../services.ts';
import type { ActiveElement } from '../../shared/active-elements.ts';
import { notFound, type CamundaCall } from '../../shared/camunda-route.ts';
import { Reader } from '../../shared/lists/listing.ts';
import { instructionsOf } from '../../shared/start-instructions.ts';
import { shownKeyOf } from '../answers.ts';
import { processOfKey } from '../definitions.ts';
import { innerIdOf } from '../keys.ts';
import { requireInstance } from '../process-instances.ts';
import { command } from '../protocol.ts';
import { RequestBody, requiredBody } from '../request-body.ts';
import { longKeyOf } from '../short-keys.ts';
import { activeIdsOf, elementWithId } from './active-element-instances.ts';

const PATH = 'process-instances/{processInstanceKey}';
const modification = requiredBody([
  'activateInstructions',
  'moveInstructions',
  'terminateInstructions',
  'operationReference',
]);
const migration = requiredBody(['targetProcessDefinitionKey', 'mappingInstructions', 'operationReference']);

export const modificationRoutes = [
  command('POST', `${PATH}/modification`, { grant: 'operate', body: modification }, modify),
  command('POST', `${PATH}/migration`, { grant: 'operate', body: migration }, migrate),
];

const ACTIVATION = ['elementId', 'ancestorElementInstanceKey', 'variableInstructions'];
const MOVE = [
  'sourceElementInstruction',
  'targetElementId',
  'ancestorScopeInstruction',
  'variableInstructions',
];
const SOURCE = ['sourceType', 'sourceElementId', 'sourceElementInstanceKey'];
const ANCESTOR = ['ancestorScopeType', 'ancestorElementInstanceKey'];

/** Camunda's clients send this key where they have none. */
const NO_KEY = '-1';

function entriesOf(body: RequestBody, name: string, known: readonly string[]): readonly RequestBody[] {
  return instructionsOf(body.raw(name), (why) => body.refusal(name, why)).map(
    (given, index) => new RequestBody(given, known, `${name}[${index}]`),
  );
}

/** Translates the instructions of one request, by the instance as it was when the request came. */
class Instructions {
  readonly starts: Modification[] = [];
  readonly cancels: Modification[] = [];
  variables: Context = {};
  readonly #services: Services;
  readonly #instance: { readonly id: string; readonly processId: string };
  readonly #active: ReadonlyMap<ActiveElement, readonly string[]>;

  constructor(
    services: Services,
    instance: { readonly id: string; readonly processId: string },
    active: ReadonlyMap<ActiveElement, readonly string[]>,
  ) {
    this.#services = services;
    this.#instance = instance;
    this.#active = active;
  }

  async activate(entry: RequestBody): Promise<void> {
    this.#start(entry, entry.text('elementId'), await this.#ancestorOf(entry));
  }

  async terminate(entry: RequestBody): Promise<void> {
    if (entry.has('elementId'))
      this.cancels.push({ action: 'cancel', elementId: entry.text('elementId'), tokenId: null });
    else this.#cancel(await this.#elementOf(entry, 'elementInstanceKey'));
  }

  async move(entry: RequestBody): Promise<void> {
    const source = entry.object('sourceElementInstruction', SOURCE);
    const sourceId = source.optionalText('sourceElementId');
    const all = [...this.#active.keys()].filter(({ elementId }) => elementId === sourceId);
    // A loop moves as a whole, and not once more for each of its runs.
    const moved =
      sourceId === null
        ? [await this.#elementOf(source, 'sourceElementInstanceKey')]
        : all.filter(({ isLoop }) => isLoop === all[0]?.isLoop);
    if (moved.length === 0) throw source.refusal('sourceElementId', 'names no active element');
    const ancestor = entry.has('ancestorScopeInstruction')
      ? entry.object('ancestorScopeInstruction', ANCESTOR)
      : null;
    const named = ancestor && (await this.#ancestorOf(ancestor));
    for (const element of moved) {
      const isBeside = ancestor?.text('ancestorScopeType') === 'sourceParent';
      this.#start(entry, entry.text('targetElementId'), isBeside ? (element.parentTokenId ?? 0) : named);
      this.#cancel(element);
    }
  }

  #cancel({ elementId, tokenId }: ActiveElement): void {
    this.cancels.push({ action: 'cancel', elementId, tokenId });
  }

  #start(entry: RequestBody, elementId: string, tokenId: number | null): void {
    this.starts.push({ action: 'start', elementId, tokenId });
    for (const each of entriesOf(entry, 'variableInstructions', ['variables', 'scopeId'])) {
      if (![null, '', this.#instance.processId].includes(each.optionalText('scopeId')))
        throw each.refusal(
          'scopeId',
          'must be empty or the id of the process; set local variables once the element is active',
        );
      this.variables = { ...this.variables, ...each.variables() };
    }
  }

  /** Returns the token of the sub-process to start in: 0 for the process, and null if none is named. */
  async #ancestorOf(entry: RequestBody): Promise<number | null> {
    const name = 'ancestorElementInstanceKey';
    if ((entry.optionalText(name) ?? NO_KEY) === NO_KEY) return null;
    return (await this.#idOf(entry, name)) === this.#instance.id
      ? 0
      : (await this.#elementOf(entry, name)).tokenId;
  }

  async #elementOf(entry: RequestBody, name: string): Promise<ActiveElement> {
    const element = elementWithId(this.#active, await this.#idOf(entry, name));
    if (element === undefined) throw entry.refusal(name, 'names no active element of this process instance');
    return element;
  }

  async #idOf(entry: RequestBody, name: string): Promise<string | null> {
    return innerIdOf(await longKeyOf(this.#services.database, entry.text(name)));
  }
}

async function modify(services: Services, call: CamundaCall<RequestBody>): Promise<void> {
  const { body, caller } = call;
  const reason = body.reason('modified');
  const instance = await requireInstance(services, call);
  const reader = new Reader(services);
  const process = (await reader.read(instance.id))?.process;
  if (process === undefined || instance.endedAt !== null)
    throw notFound('The process instance is not active.');
  const given = new Instructions(services, instance, await activeIdsOf(instance, reader));
  for (const entry of entriesOf(body, 'activateInstructions', ACTIVATION)) await given.activate(entry);
  for (const entry of entriesOf(body, 'moveInstructions', MOVE)) await given.move(entry);
  for (const entry of entriesOf(body, 'terminateInstructions', ['elementId', 'elementInstanceKey']))
    await given.terminate(entry);
  const { starts, cancels, variables } = given;
  // Starts come first, so that a sub-process stays open for them. If it is itself cancelled, they begin in a new one.
  const isEarly = ({ elementId }: Modification): boolean =>
    starts.some((start) => isInside(process, start.elementId, elementId));
  const instructions = [...cancels.filter(isEarly), ...starts, ...cancels.filter((each) => !isEarly(each))];
  if (instructions.length === 0) return;
  const stimulus = { kind: 'modify', callId: instance.callId, instructions, variables } as const;
  await services.instances.by(caller.principal).run(instance.rootId, stimulus, reason);
}

function isInside(process: ProcessDefinition, elementId: string, outerId: string): boolean {
  const parentId = process.nodes.get(elementId)?.parentId;
  return parentId !== undefined && (parentId === outerId || isInside(process, parentId, outerId));
}

async function migrate(services: Services, call: CamundaCall<RequestBody>): Promise<void> {
  const { body, caller, scope } = call;
  const reason = body.reason('migrated');
  const instance = await requireInstance(services, call);
  if (instance.callId !== 0) {
    const message = `A called process instance moves only with its root; migrate ${await shownKeyOf(services, instance, instance.rootId)} instead.`;
    throw new EngineError('SUTRA.COMPAT.NOT_ROOT', message);
  }
  const { model, processId } = await processOfKey(services, body.text('targetProcessDefinitionKey'), scope);
  if (processId !== instance.processId)
    throw body.refusal(
      'targetProcessDefinitionKey',
      `is a version of ${processId}, but must be one of ${instance.processId}`,
    );
  const elements = new Map<string, string>();
  for (const entry of entriesOf(body, 'mappingInstructions', ['sourceElementId', 'targetElementId'])) {
    if (elements.has(entry.text('sourceElementId')))
      throw entry.refusal('sourceElementId', 'is mapped twice');
    elements.set(entry.text('sourceElementId'), entry.text('targetElementId'));
  }
  const stimulus = {
    kind: 'migrate',
    deploymentId: model.deploymentId,
    elements: Object.fromEntries(elements),
    // Camunda migrates an instance of its own models wherever the elements are mapped.
    accepted: model.processes.get(processId)?.rules.isOfOtherEngine === true ? MIGRATION_CODES : [],
  } as const;
  await services.instances.by(caller.principal).run(instance.rootId, stimulus, reason);
}
