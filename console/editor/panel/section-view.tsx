/** Shows a section: its usual fields, its rows, and a fold with the rest. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { hasValues, type Field, type Section } from '../fields/section.ts';
import { FieldView, Messages } from './field-view.tsx';
import type { PanelProps } from './panel-host.ts';

export function SectionView({ section, ...panel }: PanelProps & { section: Section }) {
  const { id, label, hint, fields = [], sections = [], actions = [], remove } = section;
  const rareFields = fields.filter(({ isRare }) => isRare);
  const rareSections = sections.filter(({ isRare }) => isRare);
  const showField = (field: Field) => <FieldView key={field.id} field={field} {...panel} />;
  const showSection = (inner: Section) => <SectionView key={inner.id} section={inner} {...panel} />;
  const folds = rareSections.map((inner) => (
    <Fold key={inner.id} label={inner.label} isFilled={hasValues(inner)}>
      {showSection(inner)}
    </Fold>
  ));
  return (
    <div
      class={remove ? 'panel-section is-row' : 'panel-section'}
      role="group"
      aria-label={label}
      data-field={id}
    >
      {fields.filter(({ isRare }) => !isRare).map(showField)}
      {sections.filter(({ isRare }) => !isRare).map(showSection)}
      {hint !== undefined && <small class="muted">{hint}</small>}
      <Messages findings={panel.findings.filter(({ fieldId }) => fieldId === id)} />
      {rareFields.length === 0 ? (
        folds
      ) : (
        <Fold label="More" isFilled={hasValues({ id, label, fields: rareFields, sections: rareSections })}>
          <div class="panel-section">
            {rareFields.map(showField)}
            {folds}
          </div>
        </Fold>
      )}
      {actions.length > 0 && (
        <div class="row">
          {actions.map(([text, run]) => (
            <button type="button" onClick={run}>
              {text}
            </button>
          ))}
        </div>
      )}
      {remove && (
        <button
          type="button"
          class="quiet panel-remove"
          aria-label={`Remove ${label}`}
          title="Remove"
          onClick={remove}
        >
          ×
        </button>
      )}
    </div>
  );
}

function Fold({
  label,
  isFilled,
  children,
}: {
  label: string;
  isFilled: boolean;
  children: ComponentChildren;
}) {
  // A fold must not close under the hands of an author who empties its last field.
  const [startsOpen] = useState(isFilled);
  return (
    <details open={startsOpen}>
      <summary class={isFilled ? 'strong' : undefined}>{label}</summary>
      {children}
    </details>
  );
}
