/** Lets an operator accept the findings that refuse a migration. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { MIGRATION_CODES, type MigrationCode } from '../../base/operate/acceptable.ts';

const LABELS: Readonly<Record<MigrationCode, string>> = {
  'SUTRA.CHANGE.WORK_REPEATED': 'Accept that finished work may run again',
  'SUTRA.CHANGE.UNDO_LOST': 'Accept that finished work will not be undone',
  'SUTRA.CHANGE.DATA_UNFIT': 'Accept that stored data may not fit',
  'SUTRA.CHANGE.CALL_IN_DOUBT': 'Accept that a request will wait for a person',
  'SUTRA.CHANGE.KEY_CHANGED': 'Accept that a correlation key changes or is missing',
  'SUTRA.CHANGE.WAIT_CHANGED': 'Accept that an open wait changes',
};

interface Acceptance {
  /** Further fields of the request. */
  readonly fields: { readonly accept?: readonly MigrationCode[] };
  /** Shows a box for each code that is accepted, or that one of a refusal's reasons has. */
  readonly choices: (reasons: unknown) => ComponentChildren;
}

/** @param subject identifies the request. What was accepted for one request does not hold for another. */
export function useAcceptance(subject: string): Acceptance {
  const [state, setState] = useState<{ subject: string; codes: readonly MigrationCode[] }>();
  const accepted = state?.subject === subject ? state.codes : [];
  const toggle = (code: MigrationCode): void => {
    const codes = accepted.includes(code) ? accepted.filter((each) => each !== code) : [...accepted, code];
    setState({ subject, codes });
  };
  return {
    fields: accepted.length === 0 ? {} : { accept: accepted },
    choices: (reasons) => {
      const found = Array.isArray(reasons) ? reasons.map(({ code }: { code?: string }) => code) : [];
      return MIGRATION_CODES.filter((code) => accepted.includes(code) || found.includes(code)).map((code) => (
        <label key={code} class="row">
          <input type="checkbox" checked={accepted.includes(code)} onChange={() => toggle(code)} />
          {LABELS[code]}
        </label>
      ));
    },
  };
}
