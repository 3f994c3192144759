/** Says how many instances would refuse an operation, and why. */
import type { OperationDryRun } from '../api/responses.ts';
import { formatCount, plural } from '../components/format.ts';
import { Notice } from '../components/layout.tsx';
import { InstanceLink } from '../components/values.tsx';
import { MigrationNote } from './instance/migration-note.tsx';

type Check = NonNullable<OperationDryRun['check']>;

/** Returns null unless every matching instance was checked. */
export function fittingCount({ check, matched, isCut }: OperationDryRun): number | null {
  return check?.checked === matched && !isCut ? matched - check.refused : null;
}

export function OperationCheck({ dryRun }: { dryRun: OperationDryRun }) {
  if (dryRun.check === undefined || dryRun.matched === 0) return null;
  const { checked, refused, reasons, warnings, notes } = dryRun.check;
  return (
    <>
      <Notice tone={refused > 0 ? 'warn' : 'info'}>
        <strong>
          {formatCount(refused > 0 ? refused : checked)} of {plural(checked, 'instance')} would{' '}
          {refused > 0 ? 'not fit, and stay unchanged.' : 'fit.'}
        </strong>
        {fittingCount(dryRun) === null && <p>The other instances were not checked.</p>}
        <Reasons reasons={reasons} />
      </Notice>
      {dryRun.check.effects?.[0] && (
        <Notice>
          <strong>The copies may have these effects:</strong>
          <Reasons reasons={dryRun.check.effects} />
        </Notice>
      )}
      {warnings.length > 0 && (
        <Notice tone="warn">
          <strong>
            {dryRun.action === 'rerun'
              ? 'Check these first.'
              : 'Some that fit would need a repair afterwards.'}
          </strong>
          <Reasons reasons={warnings} />
        </Notice>
      )}
      {notes?.map((note) => (
        <Notice key={note.message} tone="info">
          <strong>
            {plural(note.count, 'instance')}, such as <InstanceLink id={note.instanceId} label={null} />
          </strong>
          <MigrationNote {...note} />
        </Notice>
      ))}
    </>
  );
}

function Reasons({ reasons }: { reasons: Check['reasons'] }) {
  return (
    <>
      {reasons.map(({ count, instanceId, message }) => (
        <p>
          {plural(count, 'instance')}, such as <InstanceLink id={instanceId} label={null} />: {message}
        </p>
      ))}
    </>
  );
}
