/** Shows the calls that were interrupted while under way, and lets an operator decide about any call without an outcome. */
import { path, post } from '../../api/client.ts';
import type { NameOf } from '../../api/models.ts';
import type { InstanceDetail, InterruptedCall } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { Action } from '../../components/action.tsx';
import { Field, jsonOf, TextArea, type FormValues } from '../../components/fields.tsx';
import { formatRelative } from '../../components/format.ts';
import { Card } from '../../components/layout.tsx';
import { TwoLines } from '../../components/values.tsx';

const STATES: Readonly<Record<InterruptedCall['state'], string>> = {
  awaited: 'Waiting for its report',
  succeeded: 'Succeeded, and is being undone',
  failed: 'Nothing to undo',
  unknown: 'Outcome unknown',
  incident: 'Outcome unknown, so its flow waits for a decision',
};

function describeCall({ state, isPastUndoing, hasSucceeded }: InterruptedCall): string {
  if (state !== 'incident' || !isPastUndoing) return STATES[state];
  return `${hasSucceeded ? 'Succeeded, and no' : 'No'} undo steps can run for it, so deal with its effect by hand`;
}

export function InterruptedCalls({ instance, nameOf }: { instance: InstanceDetail; nameOf: NameOf }) {
  const { id, interruptedCalls = [] } = instance;
  const canOperate = useCan('operate');
  if (interruptedCalls.length === 0) return null;
  return (
    <Card title="Interrupted calls">
      <ul class="items">
        {interruptedCalls.map((call) => (
          <li key={call.number}>
            <div>
              <TwoLines below={`Call ${call.number} on ${call.channel}`}>
                <strong>{nameOf(call.elementId)}</strong>
              </TwoLines>
            </div>
            <div>
              <TwoLines below={call.awaitedUntil && `The wait ends ${formatRelative(call.awaitedUntil)}`}>
                {describeCall(call)}
              </TwoLines>
            </div>
            {canOperate && call.state === 'incident' && (
              <div class="row end">
                {!call.isPastUndoing && <Undo instanceId={id} number={call.number} />}
                <LetGo instanceId={id} number={call.number} />
              </div>
            )}
            <small>
              Idempotency key <code>{call.idempotencyKey}</code>
            </small>
          </li>
        ))}
      </ul>
    </Card>
  );
}

interface CallProps {
  instanceId: string;
  number: number;
}

function resolve(
  { instanceId, number }: CallProps,
  decision: object,
  { reason }: FormValues,
): Promise<unknown> {
  const url = path`/admin/instances/${instanceId}/interrupted-calls/${String(number)}/resolve`;
  return post(url, { ...decision, reason: reason || undefined });
}

function Undo(call: CallProps) {
  const undo = async (values: FormValues): Promise<string> => {
    await resolve(call, { action: 'undo', result: jsonOf('The result', values['result']) }, values);
    return 'The call is being undone.';
  };
  return (
    <Action label="Undo" title="Undo this call" run={undo}>
      <p>Do this if the call had its effect. Its undo steps get the result that you found at its target.</p>
      <TextArea label="Result, as JSON" name="result" isRequired />
      <Field label="Reason" name="reason" />
    </Action>
  );
}

/** Decides about a call that still waits for its response. */
export function ResolveWaiting(call: CallProps) {
  if (!useCan('operate')) return null;
  const done = async (values: FormValues): Promise<string> => {
    await resolve(call, { action: 'done', result: jsonOf('The result', values['result']) }, values);
    return 'The flow goes on.';
  };
  const notDone = async (values: FormValues): Promise<string> => {
    await resolve(call, { action: 'not-done' }, values);
    return 'The call has timed out.';
  };
  return (
    <div class="row end">
      <Action label="It was done" title="Record the result of this call" submit="Record" run={done}>
        <p>The flow goes on with the result that you found at the target of the call.</p>
        <TextArea label="Result, as JSON" name="result" isRequired />
        <Field label="Reason" name="reason" />
      </Action>
      <Action
        label="It was not done"
        title="Record that this call had no effect"
        submit="Record"
        run={notDone}
      >
        <p>The call times out, so its handler may do the work in another way.</p>
        <Field label="Reason" name="reason" />
      </Action>
    </div>
  );
}

/** The list of incidents offers this too, because the instance may have been deleted. */
export function LetGo(call: CallProps) {
  const letGo = async (values: FormValues): Promise<string> => {
    await resolve(call, { action: 'let-go' }, values);
    return 'The call is not undone.';
  };
  return (
    <Action label="Let go" title="Let this call go" run={letGo}>
      <p>
        Do this if the call had no effect, or if you have dealt with its effect yourself. No undo steps run
        for it, and a flow that it holds goes on. A call that was not interrupted times out.
      </p>
      <Field label="Reason" name="reason" />
    </Action>
  );
}
