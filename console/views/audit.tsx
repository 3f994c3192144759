/** The page of the audit log, which shows each request with its actor and its outcome. */
import * as lists from '../../base/operate/list-filters.ts';
import type { AuditEntry } from '../api/responses.ts';
import { Field, Filters } from '../components/fields.tsx';
import { formatInstant } from '../components/format.ts';
import { Card, Page } from '../components/layout.tsx';
import { filterInAddress, MoreFilters } from '../components/list-filters.tsx';
import { PagedTable } from '../components/table.tsx';
import { Status, TwoLines } from '../components/values.tsx';
import { query } from '../shell/location.ts';

function Outcome({ status, code }: AuditEntry) {
  if (status === null) return <Status value="unknown" tone="warn" />;
  return (
    <TwoLines below={code}>
      <Status value={status < 400 ? 'done' : 'refused'} tone={status < 400 ? 'good' : 'bad'} />
    </TwoLines>
  );
}

export function Audit() {
  const { actor, target } = query();
  return (
    <Page title="Audit log">
      <Card>
        <Filters>
          <Field key={`actor ${actor ?? ''}`} label="Actor" name="actor" initial={actor} />
          <Field key={`target ${target ?? ''}`} label="Target contains" name="target" initial={target} />
          <MoreFilters list={lists.auditEntries} except={['actor', 'target']} />
        </Filters>
        <PagedTable<AuditEntry>
          url="/admin/audit"
          field="entries"
          filter={filterInAddress(lists.auditEntries)}
          empty="No entry matches."
          columns={[
            [
              'Request',
              (row) => (
                <TwoLines below={Object.keys(row.detail).length > 0 && JSON.stringify(row.detail)}>
                  <code>
                    {row.action.split(' ')[0]} {row.target}
                  </code>
                </TwoLines>
              ),
            ],
            ['Actor', (row) => row.actor?.name ?? <span class="muted">anonymous</span>],
            ['Outcome', (row) => <Outcome {...row} />],
            ['Time', ({ at }) => <time dateTime={at}>{formatInstant(at)}</time>],
          ]}
        />
      </Card>
    </Page>
  );
}
