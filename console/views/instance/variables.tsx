/** The variables of an instance and of its inner scopes, and the dialog that sets one. */
import { useState } from 'preact/hooks';
import {
  canDeclarationShow,
  hiddenVariablesOf,
  hidesAnything,
  HOW_TO_DECLARE,
  ownUnlistedWords,
  type HidingScope,
} from '../../../base/operate/hidden-words.ts';
import { path } from '../../api/client.ts';
import { formatJson } from '../../api/json.ts';
import type { NameOf } from '../../api/models.ts';
import type { InstanceDetail } from '../../api/responses.ts';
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
    (scope) =>
      Object.keys(scope.variables ?? {}).length + hiddenVariablesOf(scope).length > 0 ||
      ownUnlistedWords(scope, instance) !== null,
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
      <WaysOut scopes={[instance, ...scopes]} />
    </Card>
  );
}

/** `tokenId` identifies the scope in requests. It is null for the process itself, and undefined if editing is impossible. */
function VariableList({
  scope,
  tokenId,
  ...props
}: InInstance & { scope: HidingScope; tokenId: number | null | undefined }) {
  const entries = Object.entries(scope.variables ?? {});
  const hidden = hiddenVariablesOf(scope);
  const unlisted = ownUnlistedWords(scope, props.instance);
  if (entries.length + hidden.length === 0)
    return <Empty icon={unlisted === null ? 'list' : 'key'}>{unlisted ?? 'No variables.'}</Empty>;
  const reasons = new Map(hidden.map(({ name, reason }) => [name, reason]));
  return (
    <>
      <ul class="items variables">
        {entries.map(([name, value]) => (
          <li key={name}>
            <strong>{name}</strong>
            <div>
              <Json value={value} />
              {reasons.has(name) && (
                <small class="muted">A part is hidden, because {reasons.get(name)}.</small>
              )}
            </div>
            {/* Saving a value with a placeholder would overwrite its hidden part. */}
            {tokenId !== undefined && !reasons.has(name) && (
              <DialogButton label="Edit" title={`Edit ${name}`} look="quiet">
                {(close) => (
                  <Editor {...props} variable={{ name, value }} tokenId={tokenId} onClose={close} />
                )}
              </DialogButton>
            )}
          </li>
        ))}
        {hidden
          .filter(({ isPartial }) => !isPartial)
          .map(({ name, reason }) => (
            <li key={name}>
              <strong>{name}</strong>
              <div>
                <Status value="sensitive" /> <small class="muted">Hidden, because {reason}.</small>
              </div>
            </li>
          ))}
      </ul>
      {unlisted !== null && <p class="muted">{unlisted}</p>}
    </>
  );
}

function WaysOut({ scopes }: { scopes: readonly HidingScope[] }) {
  if (!scopes.some(hidesAnything)) return null;
  const pieces = scopes.some(canDeclarationShow) ? HOW_TO_DECLARE.split('`') : [];
  return (
    <p class="muted">
      A person with the role <code>revealer</code> can reveal what is hidden.{' '}
      {pieces.map((piece, index) => (index % 2 === 0 ? piece : <code key={piece}>{piece}</code>))}
    </p>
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
