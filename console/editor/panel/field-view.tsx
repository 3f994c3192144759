/** Shows one field with its label, its hint and its findings. */
import { useId } from 'preact/hooks';
import type { ModelCheck } from '../../../base/operate/editor.ts';
import { capitalized } from '../../../base/quote-text.ts';
import type { Options } from '../../components/fields.tsx';
import type { Field } from '../fields/section.ts';
import { DecisionLinks } from './decision-links.tsx';
import type { PanelHost, PanelProps } from './panel-host.ts';
import { ChannelSchema, FormButtons } from './schema-buttons.tsx';
import { TextInput } from './text-input.tsx';

export function FieldView({ field, host, findings }: PanelProps & { field: Field }) {
  const id = `panel-${useId()}`;
  const { label, hint, kind, value, offers, set } = field;
  const own = findings.filter(({ fieldId }) => fieldId === field.id);
  const options = field.options ?? offered(field, host.check);
  const addChannel = (): void =>
    host.askForChannel({
      kinds: offers === 'incoming' ? ['http-in'] : ['pull', 'http-out'],
      onAdded: (name) => set(offers === 'called' ? `channel:${name}` : name),
    });
  if (kind === 'switch')
    return (
      <div data-field={field.id}>
        <label class="row">
          <input
            type="checkbox"
            checked={value !== ''}
            onChange={({ currentTarget }) => set(currentTarget.checked ? 'true' : '')}
          />
          {label}
        </label>
        <Messages findings={own} />
      </div>
    );
  return (
    <div class="field" data-field={field.id}>
      <label for={id}>{label}</label>
      <div class="panel-control">
        {options === null ? (
          <TextInput id={id} field={field} check={host.check} />
        ) : (
          <Choice id={id} field={field} options={options} host={host} />
        )}
        {(offers === 'incoming' || offers === 'outgoing' || offers === 'called') && (
          <button type="button" onClick={addChannel}>
            New channel
          </button>
        )}
        {offers === 'forms' && <FormButtons field={field} host={host} />}
      </div>
      {(offers === 'incoming' || offers === 'called') && <ChannelSchema field={field} host={host} />}
      <Messages findings={own} />
      {hint !== undefined && <small class="muted">{hint}</small>}
      {offers === 'decisions' && <DecisionLinks field={field} host={host} />}
    </div>
  );
}

/** The list also has the current value, even if the package no longer does. */
function Choice({
  id,
  field,
  options,
  host,
}: {
  id: string;
  field: Field;
  options: Options;
  host: PanelHost;
}) {
  const { value, set, afterChoice } = field;
  const choose = (chosen: string): void => {
    set(chosen);
    if (afterChoice) void host.checkNow().then((check) => check && afterChoice(check));
  };
  const labels = new Map(options);
  return (
    <select id={id} value={value} onChange={({ currentTarget }) => choose(currentTarget.value)}>
      {[...new Set(['', ...labels.keys(), value])].map((each) => (
        <option key={each} value={each}>
          {labels.get(each) ?? each}
        </option>
      ))}
    </select>
  );
}

/** Returns null for a field that takes any text. A process is such a field, because it may be computed or in another package. */
function offered({ offers }: Field, check: ModelCheck | null): Options | null {
  const { channels = [], decisions = [], forms = [] } = check ?? {};
  if (offers === undefined || offers === 'processes') return null;
  if (offers === 'forms') return forms.map((id) => [id, id]);
  if (offers === 'decisions') return decisions.map(({ id }) => [`decision:${id}`, id]);
  return channels
    .filter(({ direction }) => direction !== (offers === 'incoming' ? 'outbound' : 'inbound'))
    .map(({ name, transport }) => [offers === 'called' ? `channel:${name}` : name, `${name} (${transport})`]);
}

export function Messages({ findings }: Pick<PanelProps, 'findings'>) {
  return (
    <>
      {findings.map(({ severity, message }) => (
        <small class={`panel-message ${severity === 'error' ? 'bad' : 'warn'}`}>{capitalized(message)}</small>
      ))}
    </>
  );
}
