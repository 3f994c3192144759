/** This page shows each ceiling, the values that workers request and use, and the callers that were refused. */
import { withQuery } from '../api/client.ts';
import type { Ceiling, Reload } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { Card, Notice, Page, Tabs } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { Table } from '../components/table.tsx';
import { Count, Time, TwoLines } from '../components/values.tsx';
import { query } from '../shell/location.ts';

/** The title of each measured ceiling, and what its two rows count. */
const WORDS: Readonly<Record<string, readonly [title: string, asked: string, used: string]>> = {
  'max-lock-duration': [
    'Locks',
    'in fetches and extensions',
    'from the fetch to the outcome, extensions included',
  ],
  'max-async-response-timeout': ['Waits for tasks', 'in fetches', 'until the fetch was answered'],
  'max-retry-timeout': [
    'Delays before a retry',
    'in failures',
    "the delay that applied, also a channel's own",
  ],
};

export function Ceilings() {
  const url = withQuery('/sutra/ceilings', { hours: query()['hours'] });
  return (
    <Page
      title="Ceilings"
      summary="To change one, edit the configuration file and send each replica SIGHUP."
      actions={
        <Tabs
          name="hours"
          label="Period"
          tabs={[
            ['1', 'Hour'],
            ['', 'Day'],
            ['168', 'Week'],
          ]}
        />
      }
    >
      <Loaded of={useApi<{ ceilings: readonly Ceiling[]; lastReload: Reload | null }>(url)}>
        {({ ceilings, lastReload }) => (
          <>
            {lastReload && <LastReload {...lastReload} />}
            <Excesses ceilings={ceilings} />
            {ceilings.map((ceiling) => ceiling.asked && <Measured {...ceiling} ceiling={ceiling.key} />)}
            <Refusals ceilings={ceilings} />
            <Card title="Other ceilings">
              <Table
                rows={ceilings.filter(({ asked }) => asked === null)}
                empty={null}
                columns={[
                  ['Key', ({ key }) => <code>{key}</code>],
                  ['Value', ({ value }) => <code>{value}</code>, 'number'],
                  ['Refused', ({ refusedCount }) => <Count value={refusedCount} isBad />, 'number'],
                ]}
              />
            </Card>
          </>
        )}
      </Loaded>
    </Page>
  );
}

function LastReload({ at, errors, changed, needRestart }: Reload) {
  const changes =
    changed.map(({ key, value }) => `${key} is now ${value}.`).join(' ') || 'No ceiling changed.';
  return (
    <Notice tone={errors.length > 0 ? 'bad' : needRestart.length > 0 ? 'warn' : 'good'}>
      <div>
        <p>
          This replica read its file <Time at={at} />.{' '}
          {errors.length > 0 ? 'The file is invalid, so nothing changed:' : changes}
          {needRestart.length > 0 && ` Only a restart applies ${needRestart.join(', ')}.`}
        </p>
        {errors.map((error) => (
          <p>{error}</p>
        ))}
      </div>
    </Notice>
  );
}

/** Preact reserves the property `key`, so the setting's key is passed as `ceiling`. */
function Measured({ ceiling, value, asked, used, refusedCount }: Omit<Ceiling, 'key'> & { ceiling: string }) {
  const [title = ceiling, ...meanings] = WORDS[ceiling.split('.').at(-1) ?? ''] ?? [];
  const rows = [asked, used].map((spread, index) => ({
    id: index === 0 ? 'Asked for' : 'Used',
    meaning: meanings[index],
    ...spread,
  }));
  const amount = (text: string | null | undefined) =>
    text ? <code>{text}</code> : <span class="muted">–</span>;
  return (
    <Card
      title={`${title}: at most ${value}`}
      actions={
        <>
          {refusedCount > 0 && (
            <span>
              <Count value={refusedCount} isBad /> refused
            </span>
          )}
          <code>{ceiling}</code>
        </>
      }
    >
      <Table
        rows={rows}
        empty={null}
        columns={[
          ['Duration', ({ id, meaning }) => <TwoLines below={meaning}>{id}</TwoLines>],
          ['Calls', ({ count = 0 }) => <Count value={count} />, 'number'],
          ['Median', ({ p50 }) => amount(p50), 'number'],
          ['95th percentile', ({ p95 }) => amount(p95), 'number'],
          ['Longest', ({ max }) => amount(max), 'number'],
        ]}
      />
    </Card>
  );
}

function Excesses({ ceilings }: { ceilings: readonly Ceiling[] }) {
  const rows = ceilings.flatMap(({ key, value, exceeded }) =>
    exceeded.map((each) => ({ key, value, ...each })),
  );
  if (rows.length === 0) return null;
  return (
    <Card title="Stored work that gets the ceiling instead">
      <Table
        rows={rows}
        empty={null}
        columns={[
          [
            'Asked by',
            ({ source, tenant, module }) => (
              <TwoLines below={[tenant, module].filter(Boolean).join('/')}>{source}</TwoLines>
            ),
          ],
          ['Ceiling', ceilingCell],
          ['Most asked for', ({ mostAsked }) => <code>{mostAsked}</code>, 'number'],
          ['Times', ({ count }) => count !== null && <Count value={count} />, 'number'],
          ['Last', ({ lastAt }) => (lastAt === null ? 'deployed' : <Time at={lastAt} />)],
        ]}
      />
    </Card>
  );
}

function ceilingCell({ key, value }: Pick<Ceiling, 'key' | 'value'>) {
  return (
    <TwoLines below={`now ${value}`}>
      <code>{key}</code>
    </TwoLines>
  );
}

function Refusals({ ceilings }: { ceilings: readonly Ceiling[] }) {
  return (
    <Card title="Who was refused">
      <Table
        rows={ceilings.flatMap(({ key, value, refused }) =>
          refused.map((caller) => ({ key, value, ...caller })),
        )}
        empty="No request was refused in this period."
        columns={[
          [
            'Caller',
            ({ workerId, principal, principalId, tenant }) => (
              <TwoLines below={[principal ?? principalId, tenant].filter(Boolean).join(', ')}>
                {workerId === null ? <span class="muted">no worker named</span> : <strong>{workerId}</strong>}
              </TwoLines>
            ),
          ],
          ['Ceiling', ceilingCell],
          ['Most asked for', ({ mostAsked }) => mostAsked && <code>{mostAsked}</code>, 'number'],
          ['Times', ({ count }) => <Count value={count} />, 'number'],
          ['Last', ({ lastAt }) => <Time at={lastAt} />],
        ]}
      />
    </Card>
  );
}
