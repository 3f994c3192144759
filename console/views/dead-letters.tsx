/** These pages show the inputs that the engine refused permanently. An operator can correct, retry or discard them. */
import * as lists from '../../base/operate/list-filters.ts';
import { path, post, request } from '../api/client.ts';
import { formatJson, hasWithheldPart } from '../api/json.ts';
import type { DeadLetter, Payload, RetriedLetter } from '../api/responses.ts';
import { useApi } from '../api/use-api.ts';
import { Action } from '../components/action.tsx';
import { jsonOf, TextArea, type FormValues } from '../components/fields.tsx';
import { Card, Facts, Notice, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { FilteredTable } from '../components/table.tsx';
import { Body, ownerOf, Time, TwoLines } from '../components/values.tsx';
import { navigate } from '../shell/location.ts';

function titleOf({ kind, channel, signalName, processId }: DeadLetter): string {
  if (kind === 'job') return `Job for ${channel ?? ''}`;
  return kind === 'message'
    ? `Message on ${channel ?? ''}`
    : kind === 'signal'
      ? `Signal ${signalName ?? ''}`
      : `Timer of ${processId ?? ''}`;
}

export function DeadLetters() {
  return (
    <Page
      title="Dead letters"
      summary="Messages, jobs, signals and timers that the engine refused, kept so that you can retry them."
    >
      <Card>
        <FilteredTable<DeadLetter>
          url="/admin/dead-letters"
          list={lists.deadLetters}
          field="deadLetters"
          empty="No dead letters."
          columns={[
            [
              'Input',
              (row) => (
                <TwoLines below={ownerOf(row)}>
                  <a class="strong" href={path`/console/dead-letters/${row.id}`}>
                    {titleOf(row)}
                  </a>
                </TwoLines>
              ),
            ],
            [
              'Refusal',
              ({ code, message }) => (
                <TwoLines below={message}>
                  <code>{code}</code>
                </TwoLines>
              ),
            ],
            ['Received', ({ createdAt }) => <Time at={createdAt} />],
            ['Attempts', ({ attempts }) => attempts, 'number'],
          ]}
        />
      </Card>
    </Page>
  );
}

export function DeadLetterPage({ id }: { id: string }) {
  return (
    <Loaded of={useApi<DeadLetter & Payload>(path`/admin/dead-letters/${id}`, 'never')}>
      {(letter) => (
        <Page
          title={titleOf(letter)}
          parent={['Dead letters', '/console/dead-letters']}
          actions={<Actions letter={letter} />}
        >
          <Notice tone="bad">
            <p>{letter.message}</p>
            <code>{letter.code}</code>
          </Notice>
          <Card>
            <Facts
              facts={{
                Module: ownerOf(letter),
                Received: <Time at={letter.createdAt} />,
                Attempts: letter.attempts,
                'Content type': letter.contentType,
              }}
            />
          </Card>
          <Card>
            <Body of={letter} />
          </Card>
        </Page>
      )}
    </Loaded>
  );
}

function Actions({ letter }: { letter: DeadLetter & Payload }) {
  const url = path`/admin/dead-letters/${letter.id}`;
  const original =
    letter.channel !== null && typeof letter.body === 'object' && !hasWithheldPart(letter.body)
      ? formatJson(letter.body)
      : undefined;
  const replay = async ({ body }: FormValues): Promise<string> => {
    const correction = body === original ? {} : { body: jsonOf('The body', body) };
    const { instanceId, duplicate } = await post<RetriedLetter>(`${url}/replay`, correction);
    navigate(path`/console/${letter.kind === 'job' ? 'runs' : 'instances'}/${instanceId}`);
    return duplicate ? `This ${letter.kind} had already been accepted.` : 'Retried.';
  };
  const discard = async (): Promise<string> => {
    await request('DELETE', url);
    navigate('/console/dead-letters');
    return 'Discarded.';
  };
  return (
    <>
      <Action label="Discard" title="Discard this dead letter" isDanger run={discard}>
        <p>It is deleted permanently.</p>
      </Action>
      <Action label="Retry" title="Retry this dead letter" look="primary" run={replay}>
        <p>The engine treats it as if it had just arrived.</p>
        {original !== undefined && (
          <TextArea label="Body" name="body" initial={original} hint="You can correct it first." />
        )}
      </Action>
    </>
  );
}
