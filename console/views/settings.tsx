/** This read-only page shows the settings of the replica that answers. */
import type { Setting } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { Card, Page, Tabs } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Table } from '../components/table.tsx';
import { Status } from '../components/values.tsx';
import { query } from '../shell/location.ts';

export function Settings() {
  const isAll = query()['show'] !== 'changed';
  return (
    <Page
      title="Settings"
      summary="These are the settings of the replica that answered. To change one, edit its source and restart. For a ceiling, SIGHUP is enough."
      actions={
        <Tabs
          name="show"
          label="Settings"
          tabs={[
            ['', 'All'],
            ['changed', 'Changed'],
          ]}
        />
      }
    >
      <Card>
        <Loaded of={useApi<{ settings: readonly Setting[] | null }>('/admin/settings', 'never')}>
          {({ settings }) => (
            <Table
              rows={(settings ?? []).filter(({ source }) => isAll || source !== 'default')}
              empty={
                settings === null
                  ? 'The program that embeds this engine built its settings itself.'
                  : 'Every setting has its default.'
              }
              columns={[
                ['Key', ({ key }) => <code>{key}</code>],
                [
                  'Value',
                  ({ value }) => (value === null ? <span class="muted">not set</span> : <code>{value}</code>),
                ],
                [
                  'Source',
                  ({ source }) => <Status value={source} tone={source === 'default' ? 'neutral' : 'info'} />,
                ],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </Page>
  );
}
