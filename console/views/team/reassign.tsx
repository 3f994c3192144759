/** This dialog moves all tasks of one person. It stays open if some have not moved, and names them. */
import { useState } from 'preact/hooks';
import { path, post } from '../../api/client.ts';
import type { Reassignment } from '../../api/responses.ts';
import { CommandForm, Dialog } from '../../components/action.tsx';
import { Select, type FormValues } from '../../components/fields.tsx';
import { plural, shortId } from '../../components/format.ts';
import { Notice } from '../../components/layout.tsx';
import { PersonField } from '../tasks/person-field.tsx';

const RECEIVERS = [
  ['person', 'Another person'],
  ['candidates', 'The candidates of each task'],
] as const;

export function Reassign({ tenant, from, onClose }: { tenant: string; from: string; onClose: () => void }) {
  const [receiver, setReceiver] = useState('person');
  const [answers, setAnswers] = useState<readonly Reassignment[]>([]);
  const run = async ({ assignee }: FormValues): Promise<string> => {
    const request = { tenant, from, to: receiver === 'person' ? assignee : null };
    const pages: Reassignment[] = [];
    setAnswers([]);
    do {
      pages.push(await post('/sutra/team/reassign', { ...request, cursor: pages.at(-1)?.nextCursor }));
      setAnswers([...pages]);
    } while (pages.at(-1)?.nextCursor !== null);
    const isComplete = pages.every(({ notMoved }) => notMoved.length === 0);
    if (isComplete) onClose();
    const result = `${movedText(pages)} to ${request.to ?? 'the candidates'}${isComplete ? '' : ', but not all'}.`;
    return [result, ...new Set(pages.flatMap(({ warnings }) => warnings))].join(' ');
  };
  const notMoved = answers.flatMap((answer) => answer.notMoved);
  return (
    <Dialog title={`Reassign the tasks of ${from}`} onClose={onClose}>
      <CommandForm submit="Reassign" run={run} onClose={onClose} staysOpen>
        <p>
          This moves all open tasks that {from} has in {tenant}. Nobody gets a task from which they are
          excluded, such as the second approval after their own.
        </p>
        <Select label="Give them to" value={receiver} options={RECEIVERS} onChange={setReceiver} />
        {receiver === 'person' && <PersonField tenant={tenant} label="New assignee" name="assignee" />}
        {answers.length > 0 && (
          <Notice tone={notMoved.length > 0 ? 'warn' : 'info'}>
            {movedText(answers)}. {notMoved.length > 0 && `${plural(notMoved.length, 'task')} did not move:`}
          </Notice>
        )}
        {notMoved.map(({ id, instanceId, name, businessKey, message }) => (
          <p key={id}>
            <a class="strong" href={path`/console/tasks/${id}`}>
              {name} {businessKey ?? shortId(instanceId)}
            </a>
            : {message}
          </p>
        ))}
      </CommandForm>
    </Dialog>
  );
}

function movedText(answers: readonly Reassignment[]): string {
  return `Moved ${plural(answers.flatMap(({ movedIds }) => movedIds).length, 'task')}`;
}
