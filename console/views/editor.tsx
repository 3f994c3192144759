/** Lists the files that `sutra dev` watches. The editor and its styles load only when one is opened. */
import type { ComponentType } from 'preact';
import type { EditedPackage, FileKind } from '../../base/operate/editor.ts';
import { BASE } from '../api/base.ts';
import { path } from '../api/client.ts';
import { callEditor, editorStyle, listPackages } from '../api/editor.ts';
import { useLoad } from '../api/use-api.ts';
import { Action } from '../components/action.tsx';
import { Field, type FormValues } from '../components/fields.tsx';
import { Card, Notice, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { checkNewId, CREATED_LATER, fileIdOf, withFileId } from '../editor/file-ids.ts';
import type { FileAddress } from '../editor/file-session.ts';
import { navigate } from '../shell/location.ts';

interface FileGroup {
  readonly title: string;
  readonly noun: string;
  readonly kinds: readonly FileKind[];
  readonly exampleId: string;
  readonly pathOf: (id: string) => string;
}

const GROUPS: readonly FileGroup[] = [
  {
    title: 'Processes',
    noun: 'process',
    kinds: ['process', 'flow'],
    exampleId: 'ship-order',
    pathOf: (id) => `bpmn/${id}.bpmn`,
  },
  {
    title: 'Decision tables',
    noun: 'table',
    kinds: ['table'],
    exampleId: 'discount',
    pathOf: (id) => `rules/${id}.dmn`,
  },
  {
    title: 'Forms',
    noun: 'form',
    kinds: ['form'],
    exampleId: 'approval',
    pathOf: (id) => `forms/${id}.json`,
  },
  {
    title: 'Messages',
    noun: 'message',
    kinds: ['message'],
    exampleId: 'order',
    pathOf: (id) => `schemas/${id}/default.json`,
  },
];

export function Models() {
  return (
    <Page
      title="Editor"
      summary="Draw, check and try the processes in your folder, with their tables, forms and messages."
    >
      <Loaded of={useLoad('packages', listPackages)}>
        {(packages) => packages.map((each) => <PackageCard key={each.name} {...each} />)}
      </Loaded>
    </Page>
  );
}

function PackageCard({ name, files, problem, outcome }: EditedPackage) {
  const refusal = problem ?? outcome?.errors[0];
  return (
    <Card title={name}>
      {refusal !== undefined && <Notice tone="warn">Not deployed: {refusal}</Notice>}
      <div class="file-groups">
        {GROUPS.map((group) => (
          <Files key={group.noun} name={name} files={files} group={group} />
        ))}
      </div>
    </Card>
  );
}

function Files({ name, files, group }: Pick<EditedPackage, 'name' | 'files'> & { group: FileGroup }) {
  const { title, noun, kinds, exampleId, pathOf } = group;
  const paths = files.filter(({ kind }) => kinds.includes(kind)).map((file) => file.path);
  const create = ({ id = '' }: FormValues): Promise<string> => {
    checkNewId(id, paths.map(fileIdOf));
    navigate(path`/console/editor/${name}/${pathOf(id)}`);
    return Promise.resolve(CREATED_LATER);
  };
  return (
    <section>
      <h3>{title}</h3>
      {paths.map((each) => (
        <div key={each} class="file">
          <a href={path`/console/editor/${name}/${each}`}>{each}</a>
          {!/^flows\//i.test(each) && <FileActions package={name} path={each} taken={paths.map(fileIdOf)} />}
        </div>
      ))}
      <Action
        label={`New ${noun}`}
        title={`A new ${noun} in ${name}`}
        submit={noun === 'process' ? 'Draw' : 'Create'}
        run={create}
      >
        <Field label="Id" name="id" hint={`Such as ${exampleId}. It also names the file.`} isRequired />
      </Action>
    </section>
  );
}

function FileActions({ taken, ...file }: FileAddress & { taken: readonly string[] }) {
  const move = async (to: string | null, { force }: FormValues): Promise<string> =>
    (await callEditor<{ path: string }>('move', { ...file, to, force: force !== undefined })).path;
  const rename = async ({ id = '', ...values }: FormValues): Promise<string> => {
    checkNewId(id, taken);
    return `Renamed to ${await move(withFileId(file.path, id), values)}.`;
  };
  const remove = async (values: FormValues): Promise<string> =>
    `Deleted. A copy is in ${await move(null, values)}.`;
  const force = (
    <label class="row">
      <input type="checkbox" name="force" /> Go on even if other files use it
    </label>
  );
  return (
    <div class="row">
      <Action label="Rename" title={`Rename ${file.path}`} look="quiet" run={rename}>
        <Field
          label="New name"
          name="id"
          initial={fileIdOf(file.path)}
          hint="A process or a decision inside the file keeps its id."
          isRequired
        />
        {force}
      </Action>
      <Action label="Delete" title={`Delete ${file.path}`} look="quiet" isDanger run={remove}>
        {force}
      </Action>
    </div>
  );
}

export function EditorPage({ id, part }: { id: string; part: string }) {
  const load = () => Promise.all([loadPage(part), loadStyle()]);
  return (
    <Loaded of={useLoad(`editor of ${part}`, load, 'never')}>
      {([FilePage]) => <FilePage package={id} path={part} />}
    </Loaded>
  );
}

async function loadPage(file: string): Promise<ComponentType<FileAddress>> {
  if (/^rules\//i.test(file)) return (await import('../editor/table/table-page.tsx')).TablePage;
  if (/^(?:forms|schemas)\//i.test(file))
    return (await import('../editor/schema/schema-page.tsx')).SchemaPage;
  return (await import('../editor/model-page.tsx')).ModelPage;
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
