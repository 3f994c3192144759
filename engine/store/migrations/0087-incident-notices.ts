/**
 * The notices of incidents, for packages with `on-incident` (`../notices.ts`). Only a package of format 8 has rows here.
 *
 * Shape: the statement that raises an incident also queues its notice. A loop writes the outbox row, because SQL can neither
 * encrypt a body nor evaluate a connector.
 *
 * Rejected: a flag in `incident`, whose row may be deleted with its instance before the notice has been sent.
 *
 * Locks: `deployment`, for a change of the catalogue only.
 */
export const version = 87;
export const name = '0087-incident-notices';

export const sql = `
ALTER TABLE deployment ADD COLUMN sends_notices boolean NOT NULL DEFAULT false;

CREATE TABLE notice_sender (
  tenant          text NOT NULL,
  module          text NOT NULL,
  -- Of the module's deployments that have the key, the one that was activated last.
  deployment_id   text NOT NULL,
  -- False once a deployment without the key has been activated. The notices that wait are still sent.
  is_on           boolean NOT NULL,
  -- So many notices were sent in the minute that ends at this time.
  sent_count      integer NOT NULL DEFAULT 0,
  minute_ends_at  timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (tenant, module)
);

CREATE TABLE incident_notice (
  tenant     text NOT NULL,
  module     text NOT NULL,
  id         uuid NOT NULL,
  -- The ids, the kind and the code that the log has too.
  incident   jsonb NOT NULL,
  raised_at  timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (tenant, module, id)
);
`;
