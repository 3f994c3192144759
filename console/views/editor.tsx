/** Lists the models that `sutra dev` watches. The editor and its styles load only when one is opened. */
import type { EditedPackage } from '../../base/operate/editor.ts';
import { BASE } from '../api/base.ts';
import { path } from '../api/client.ts';
import { editorStyle, listPackages } from '../api/editor.ts';
import { useLoad } from '../api/use-api.ts';
import { Action } from '../components/action.tsx';
import { Field, type FormValues } from '../components/fields.tsx';
import { Card, Notice, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { navigate } from '../shell/location.ts';

export function Models() {
  return (
    <Page title="Editor" summary="Draw, check and try the processes in your folder.">
      <Loaded of={useLoad('packages', listPackages)}>
        {(packages) => packages.map((each) => <PackageCard key={each.name} {...each} />)}
      </Loaded>
    </Page>
  );
}

function PackageCard({ name, models, problem, outcome }: EditedPackage) {
  const create = ({ id = '' }: FormValues): Promise<string> => {
    if (!/^[a-z][\w-]{0,99}$/i.test(id))
      throw new Error('Begin the id with a letter, and use at most 100 letters, digits, - and _.');
    if (models.some((model) => model.toLowerCase().includes(`/${id.toLowerCase()}.`)))
      throw new Error(`The package has a file for ${id} already.`);
    navigate(path`/console/editor/${name}/${`bpmn/${id}.bpmn`}`);
    return Promise.resolve('The first save creates the file.');
  };
  const refusal = problem ?? outcome?.errors[0];
  return (
    <Card
      title={name}
      actions={
        <Action
          label="New process"
          title={`Draw a new process in ${name}`}
          look="primary"
          submit="Draw"
          run={create}
        >
          <Field label="Id" name="id" hint="Such as ship-order. It also names the file." isRequired />
        </Action>
      }
    >
      {refusal !== undefined && <Notice tone="warn">Not deployed: {refusal}</Notice>}
      <ul class="items">
        {models.map((model) => (
          <li key={model}>
            <a href={path`/console/editor/${name}/${model}`}>{model}</a>
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function EditorPage({ id, part }: { id: string; part: string }) {
  const load = () => Promise.all([import('../editor/model-page.tsx'), loadStyle()]);
  return (
    <Loaded of={useLoad('editor', load, 'never')}>
      {([{ ModelPage }]) => <ModelPage package={id} path={part} />}
    </Loaded>
  );
}

let style: Promise<unknown> | undefined;

function loadStyle(): Promise<unknown> {
  style ??= new Promise((resolve, reject) => {
    const link = document.createElement('link');
    link.rel = 'stylesheet';
    link.href = `${BASE}/console/assets/${editorStyle ?? ''}`;
    link.addEventListener('load', resolve);
    link.addEventListener('error', () =>
      reject(new Error('The editor could not be loaded. Reload the page.')),
    );
    document.head.append(link);
  });
  return style;
}
