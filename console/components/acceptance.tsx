/** Lets an operator accept the findings that refuse a migration, and abandon the calls that refuse a move. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { MIGRATION_CODES, type MigrationCode } from '../../base/operate/acceptable.ts';

const UNSETTLED = 'SUTRA.CORE.CALL_UNSETTLED';
const CODES = [...MIGRATION_CODES, UNSETTLED] as const;
type Code = (typeof CODES)[number];

const LABELS: Readonly<Record<Code, string>> = {
  [UNSETTLED]: 'Abandon unsettled calls: nothing awaits or undoes them',
  'SUTRA.CHANGE.WORK_REPEATED': 'Accept that finished work may run again',
  'SUTRA.CHANGE.UNDO_LOST': 'Accept that finished work will not be undone',
  'SUTRA.CHANGE.DATA_UNFIT': 'Accept that stored data may not fit',
  'SUTRA.CHANGE.KEY_CHANGED': 'Accept that a correlation key changes or is missing',
  'SUTRA.CHANGE.WAIT_CHANGED': 'Accept that an open wait changes',
};

interface Acceptance {
  /** Further fields of the request. */
  readonly fields: { readonly accept?: readonly MigrationCode[]; readonly abandon?: true };
  /** Shows a box for each code that is accepted, or that one of a refusal's reasons has. */
  readonly choices: (reasons: unknown) => ComponentChildren;
}

/** @param subject identifies the request. What was accepted for one request does not hold for another. */
export function useAcceptance(subject: string): Acceptance {
  const [state, setState] = useState<{ subject: string; codes: readonly Code[] }>();
  const accepted = state?.subject === subject ? state.codes : [];
  const toggle = (code: Code): void => {
    const codes = accepted.includes(code) ? accepted.filter((each) => each !== code) : [...accepted, code];
    setState({ subject, codes });
  };
  const accept = accepted.filter((code) => code !== UNSETTLED);
  return {
    fields: { ...(accept.length > 0 && { accept }), ...(accepted.includes(UNSETTLED) && { abandon: true }) },
    choices: (reasons) => {
      const found = Array.isArray(reasons) ? reasons.map(({ code }: { code?: string }) => code) : [];
      return CODES.filter((code) => accepted.includes(code) || found.includes(code)).map((code) => (
        <label key={code} class="row">
          <input type="checkbox" checked={accepted.includes(code)} onChange={() => toggle(code)} />
          {LABELS[code]}
        </label>
      ));
    },
  };
}
