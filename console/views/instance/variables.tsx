/** The variables of an instance and of its inner scopes, and the dialog that sets one. */
import { useState } from 'preact/hooks';
import { path } from '../../api/client.ts';
import { formatJson, hasWithheldPart } from '../../api/json.ts';
import type { NameOf } from '../../api/models.ts';
import type { InstanceDetail, VariableScope } from '../../api/responses.ts';
import { useCan } from '../../api/session.ts';
import { asError } from '../../api/use-api.ts';
import { DialogButton } from '../../components/action.tsx';
import { Field, jsonOf, TextArea } from '../../components/fields.tsx';
import { Card, Empty } from '../../components/layout.tsx';
import { Json, Status } from '../../components/values.tsx';
import { PreviewedCommand } from './preview.tsx';
import { processIn } from './processes.ts';

interface InInstance {
  instance: InstanceDetail;
  nameOf: NameOf;
}

export function Variables(props: InInstance) {
  const { instance, nameOf } = props;
  const canEdit = useCan('instances:write') && instance.endedAt === null;
  const scopes = instance.scopes.filter(
    (scope) => Object.keys(scope.variables ?? {}).length + scope.hiddenVariables.length > 0,
  );
  return (
    <Card
      title="Variables"
      actions={
        canEdit && (
          <DialogButton label="Add" title="Add a variable" look="quiet">
            {(close) => <Editor {...props} tokenId={null} onClose={close} />}
          </DialogButton>
        )
      }
    >
      <VariableList {...props} scope={instance} tokenId={canEdit ? null : undefined} />
      {scopes.map((scope) => (
        <div key={scope.id}>
          <h3 class="scope">
            In {nameOf(scope.elementId, processIn(instance, scope.parentId))}
            {scope.index !== null && `, iteration ${scope.index + 1}`}
          </h3>
          <VariableList
            {...props}
            scope={scope}
            tokenId={canEdit ? instance.tokens.find(({ scopeId }) => scopeId === scope.id)?.id : undefined}
          />
          {scope.repeatedVariables?.map((name) => (
            <p key={name}>{name} is the same as in an earlier iteration.</p>
          ))}
        </div>
      ))}
    </Card>
  );
}

/** `tokenId` identifies the scope in requests. It is null for the process itself, and undefined if editing is impossible. */
function VariableList({
  scope,
  tokenId,
  ...props
}: InInstance & { scope: VariableScope; tokenId: number | null | undefined }) {
  if (scope.variables === null)
    return <Empty icon="key">The engine cannot read the model, so it shows no variables.</Empty>;
  const entries = Object.entries(scope.variables);
  if (entries.length + scope.hiddenVariables.length === 0) return <Empty icon="list">No variables.</Empty>;
  return (
    <ul class="items variables">
      {entries.map(([name, value]) => (
        <li key={name}>
          <strong>{name}</strong>
          <Json value={value} />
          {tokenId !== undefined && !hasWithheldPart(value) && (
            <DialogButton label="Edit" title={`Edit ${name}`} look="quiet">
              {(close) => <Editor {...props} variable={{ name, value }} tokenId={tokenId} onClose={close} />}
            </DialogButton>
          )}
        </li>
      ))}
      {scope.hiddenVariables.map((name) => (
        <li key={name}>
          <strong>{name}</strong>
          <div>
            <Status value="sensitive" />
          </div>
        </li>
      ))}
    </ul>
  );
}

interface EditorProps extends InInstance {
  variable?: { name: string; value: unknown };
  tokenId: number | null;
  onClose: () => void;
}

function Editor({ instance, nameOf, variable, tokenId: ownTokenId, onClose }: EditorProps) {
  const [name, setName] = useState(variable?.name ?? '');
  const [text, setText] = useState(variable ? formatJson(variable.value) : '');
  const failed =
    variable === undefined
      ? instance.tokens.find(({ state, scopeId }) => state === 'failed' && scopeId !== 0)
      : undefined;
  const [isForFailed, setForFailed] = useState(false);
  const tokenId = isForFailed && failed !== undefined ? failed.id : ownTokenId;
  let body: object | string = 'Enter a name and a value.';
  try {
    if (name !== '' && text !== '')
      body = {
        variables: { [name]: jsonOf('The value', text) },
        ...(tokenId === null ? {} : { tokenId }),
      };
  } catch (thrown) {
    body = asError(thrown).message;
  }
  return (
    <PreviewedCommand
      url={path`/sutra/instances/${instance.id}/variables`}
      body={body}
      submit="Save"
      nameOf={nameOf}
      onClose={onClose}
    >
      {!variable && <Field label="Name" isRequired onChange={setName} />}
      <TextArea
        label="Value"
        initial={text}
        onChange={setText}
        hint="JSON. Dates, times and durations are shown as strings, and keep their types."
      />
      {failed && (
        <label class="row">
          <input type="checkbox" checked={isForFailed} onChange={() => setForFailed(!isForFailed)} />
          Set it where the failed step sees it, such as in its called flow
        </label>
      )}
    </PreviewedCommand>
  );
}
