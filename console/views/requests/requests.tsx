/** These pages let a person make a request, and follow their own. */
import { editableFieldsOf, type FormField } from '../../../base/operate/form-fields.ts';
import { path, withQuery } from '../../api/client.ts';
import type { OwnRequest, OwnRequestDetail, RequestFormList } from '../../api/responses.ts';
import { useName } from '../../api/session.ts';
import { useApi } from '../../api/use-api.ts';
import { Card, Empty, Facts, Notice, Page } from '../../components/layout.tsx';
import { Loaded } from '../../components/loaded.tsx';
import { PagedTable, type Column } from '../../components/table.tsx';
import { ownerOf, Status, Time, TwoLines } from '../../components/values.tsx';
import { navigate, query } from '../../shell/location.ts';
import { NAME } from '../tasks/assignment.tsx';
import { CaseFacts, factLine, factText, labelOf } from '../tasks/case-facts.tsx';
import { keyOf, RequestCard, titleOf } from './request-card.tsx';

const PARENT = ['My requests', '/console/requests'] as const;
const NONE = 'You have no requests. Those that have ended are kept only for a time.';

const COLUMNS: readonly Column<OwnRequest>[] = [
  [
    'Request',
    ({ id, name, summary }) => (
      <TwoLines below={factLine(summary, ': ')}>
        <a class="strong" href={path`/console/requests/${id}`}>
          {name}
        </a>
      </TwoLines>
    ),
  ],
  ['Sent', ({ createdAt }) => <Time at={createdAt} />],
  [
    'Status',
    (request) => (
      <TwoLines below={inWords(request.steps)}>
        <Standing request={request} />
      </TwoLines>
    ),
  ],
];

/** While authentication is off, the person is whoever last gave their name in this browser. */
function useRequester(): string | null {
  return useName() ?? localStorage.getItem(NAME);
}

/** Turns names such as `paid` and `ACCOUNT_CLOSED` into "Paid · Account closed". */
function inWords(names: readonly string[]): string {
  return names.map((name) => labelOf(/^[A-Z_]+$/.test(name) ? name.toLowerCase() : name)).join(' · ');
}

/** An end gets no colour, because the engine does not know which ends are good news. */
function Standing({ request: { status, ends, endedAt } }: { request: OwnRequest }) {
  if (status === 'failed') return <Status value="Held up" tone="warn" />;
  if (endedAt === null) return <Status value="In progress" tone="info" />;
  const words = status === 'completed' ? inWords(ends) || 'Ended' : inWords(['Stopped', ...ends]);
  return <Status value={words} tone="neutral" />;
}

export function Requests() {
  const user = useRequester();
  return (
    <Page title="My requests">
      <Card title="New request">
        <Loaded of={useApi<RequestFormList>('/sutra/request-forms', 'never')}>
          {(list) => <Choices {...list} />}
        </Loaded>
      </Card>
      <Card title="Sent requests">
        {user === null ? (
          <Empty icon="inbox">{NONE}</Empty>
        ) : (
          <PagedTable
            url="/sutra/requests"
            field="requests"
            filter={{ user }}
            columns={COLUMNS}
            empty={NONE}
          />
        )}
      </Card>
    </Page>
  );
}

function Choices({ requestForms }: RequestFormList) {
  if (requestForms.length === 0) return <Empty icon="start">No form is open to you or your groups.</Empty>;
  const hasTwins = new Set(requestForms.map(titleOf)).size < requestForms.length;
  return (
    <div class="boxed row">
      {requestForms.map((start) => (
        <a class="button" href={withQuery('/console/requests/new', { form: keyOf(start) })}>
          {titleOf(start)}
          {hasTwins && ` (${ownerOf(start)})`}
        </a>
      ))}
    </div>
  );
}

export function RequestPage({ id }: { id: string }) {
  return id === 'new' ? <NewRequest /> : <SentRequest id={id} />;
}

function NewRequest() {
  const show = (id: string): void => navigate(path`/console/requests/${id}`, true);
  return (
    <Page title="New request" parent={PARENT}>
      <Loaded of={useApi<RequestFormList>('/sutra/request-forms', 'never')}>
        {({ requestForms }) => {
          const start = requestForms.find((each) => keyOf(each) === query()['form']);
          if (start === undefined) return <Notice tone="warn">This form is not open to you.</Notice>;
          return <RequestCard key={keyOf(start)} start={start} onStarted={show} />;
        }}
      </Loaded>
    </Page>
  );
}

function Entered({ request: { form, entered } }: { request: OwnRequestDetail }) {
  const fields = editableFieldsOf(form?.schema ?? {});
  const labels = Object.fromEntries(fields.map((field) => [field.path, field.label]));
  return <CaseFacts variables={withOptionLabels(entered, fields, []) as object} labels={labels} />;
}

/** The person has chosen an option by its label, and has never seen its value. */
function withOptionLabels(value: unknown, fields: readonly FormField[], names: readonly string[]): unknown {
  if (Array.isArray(value)) return value.map((item: unknown) => withOptionLabels(item, fields, names));
  const field = fields.find((each) => each.path === names.join('.'));
  if (field !== undefined) return field.options.find((option) => option?.value === value)?.label ?? value;
  if (factText(value) !== null) return value;
  return Object.fromEntries(
    Object.entries(value as object).map(([name, part]) => [
      name,
      withOptionLabels(part, fields, [...names, name]),
    ]),
  );
}

function SentRequest({ id }: { id: string }) {
  const url = withQuery(path`/sutra/requests/${id}`, { user: useRequester() ?? undefined });
  return (
    <Loaded of={useApi<OwnRequestDetail>(url)}>
      {(request) => (
        <Page title={request.name} parent={PARENT} badge={<Standing request={request} />}>
          {request.status === 'failed' && (
            <Notice tone="warn">
              A step has failed, and waits for an operator. Do not send the request again.
            </Notice>
          )}
          <Card title="Progress">
            <Facts
              facts={{
                'Now at': inWords(request.steps) || null,
                Sent: <Time at={request.createdAt} />,
                Ended: request.endedAt && <Time at={request.endedAt} />,
              }}
            />
          </Card>
          <Card title="What you entered">
            <div class="boxed">
              <Entered request={request} />
            </div>
          </Card>
        </Page>
      )}
    </Loaded>
  );
}
