/** These pages manage principals, with their roles and keys. */
import { useState } from 'preact/hooks';
import { path, post, request } from '../api/client.ts';
import type { Principal, Key } from '../api/responses.ts';
import type { RoleGrant } from '../api/session.ts';
import { useApi } from '../api/use-api.ts';
import { Action } from '../components/action.tsx';
import { Field, Select, type FormValues } from '../components/fields.tsx';
import { shortId } from '../components/format.ts';
import { Card, Facts, Notice, Page } from '../components/layout.tsx';
import { Loaded } from '../components/loaded.tsx';
import { PagedTable, Table } from '../components/table.tsx';
import { Status, Time } from '../components/values.tsx';
import { navigate } from '../shell/location.ts';

const ROLES = ['viewer', 'operator', 'user', 'producer', 'worker', 'deployer', 'revealer', 'admin'];

function listOf(text: string | undefined): string[] {
  return (text ?? '')
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean);
}

function grantOf({ role, tenant, module, channels }: FormValues): object {
  return {
    role,
    tenant: tenant || undefined,
    module: module || undefined,
    channels: channels ? listOf(channels) : undefined,
  };
}

function placeOf({ tenant, module, channels }: RoleGrant): string {
  return [tenant, module, channels?.join(', ')].filter(Boolean).join(' / ') || 'everywhere';
}

function GrantFields() {
  return (
    <div class="columns">
      <Select label="Role" name="role" options={ROLES.map((role) => [role, role])} />
      <Field label="Tenant" name="tenant" hint="Empty: every tenant." />
      <Field label="Module" name="module" hint="Empty: every module." />
      <Field label="Channels" name="channels" hint="For workers and producers, with commas." />
    </div>
  );
}

function IdentityFields({ principal }: { principal?: Principal }) {
  return (
    <>
      <Field label="Name" name="name" isRequired initial={principal?.name} />
      <div class="columns">
        <Field
          label="Groups"
          name="groups"
          initial={principal?.groups.join(', ')}
          hint="For user tasks, with commas."
        />
        <Field
          label="Subject"
          name="subject"
          initial={principal?.subject ?? ''}
          hint="The sub claim, for single sign-on."
        />
      </div>
      <label class="row">
        <input type="checkbox" name="actsForUsers" defaultChecked={principal?.actsForUsers === true} />
        Acts for users: it completes tasks for other people, as a portal does
      </label>
    </>
  );
}

function identityOf({ name, groups, subject, actsForUsers }: FormValues): object {
  return { name, groups: listOf(groups), subject: subject || null, actsForUsers: actsForUsers !== undefined };
}

export function Principals() {
  const create = async (values: FormValues): Promise<string> => {
    const { id } = await post<Principal>('/admin/principals', {
      ...identityOf(values),
      grants: [grantOf(values)],
    });
    navigate(path`/console/principals/${id}`);
    return 'Created. It has no key yet.';
  };
  return (
    <Page
      title="Principals"
      summary="The people and programs that may call the engine when authentication is required."
      actions={
        <Action label="New principal" title="Create a principal" submit="Create" look="primary" run={create}>
          <IdentityFields />
          <GrantFields />
        </Action>
      }
    >
      <Card>
        <PagedTable<Principal>
          url="/admin/principals"
          field="principals"
          empty="No principals yet."
          columns={[
            [
              'Name',
              ({ id, name }) => (
                <a class="strong" href={path`/console/principals/${id}`}>
                  {name}
                </a>
              ),
            ],
            [
              'Roles',
              ({ grants }) =>
                grants.map((grant) => (
                  <div>
                    {grant.role} <span class="muted">{placeOf(grant)}</span>
                  </div>
                )),
            ],
            ['Groups', ({ groups }) => groups.join(', ') || '–'],
            ['State', ({ isDisabled }) => <Status value={isDisabled ? 'disabled' : 'active'} />],
            ['Created', ({ createdAt }) => <Time at={createdAt} />],
          ]}
        />
      </Card>
    </Page>
  );
}

export function PrincipalPage({ id }: { id: string }) {
  const url = path`/admin/principals/${id}`;
  const change = (body: object) => request('PATCH', url, { body }).then(() => 'Saved.');
  const remove = async (): Promise<string> => {
    await request('DELETE', url);
    navigate('/console/principals');
    return 'Deleted.';
  };
  return (
    <Loaded of={useApi<Principal>(url)}>
      {(principal) => {
        const { name, isDisabled, groups, subject, createdAt } = principal;
        const toggle = isDisabled ? 'Enable' : 'Disable';
        return (
          <Page
            title={name}
            parent={['Principals', '/console/principals']}
            badge={<Status value={isDisabled ? 'disabled' : 'active'} />}
            actions={
              <>
                <Action label="Delete" title={`Delete ${name}`} isDanger run={remove}>
                  <p>Its keys stop working. Its entries in the audit log stay.</p>
                </Action>
                <Action
                  label={toggle}
                  title={`${toggle} ${name}`}
                  run={() => change({ isDisabled: !isDisabled })}
                >
                  <p>The engine refuses the keys and tokens of a disabled principal.</p>
                </Action>
                <Action
                  label="Edit"
                  title={`Edit ${name}`}
                  submit="Save"
                  run={(values) => change(identityOf(values))}
                >
                  <IdentityFields principal={principal} />
                </Action>
              </>
            }
          >
            <Card>
              <Facts
                facts={{
                  Id: <code>{id}</code>,
                  Created: <Time at={createdAt} />,
                  Groups: groups.join(', ') || null,
                  Subject: subject,
                  'Acts for': principal.actsForUsers === true && 'the users that it names',
                }}
              />
            </Card>
            <Roles grants={principal.grants} save={(grants) => change({ grants })} />
            <Keys url={`${url}/keys`} />
          </Page>
        );
      }}
    </Loaded>
  );
}

function Roles({
  grants,
  save,
}: {
  grants: readonly RoleGrant[];
  save: (grants: readonly object[]) => Promise<string>;
}) {
  return (
    <Card
      title="Roles"
      actions={
        <Action
          label="Add a role"
          title="Add a role"
          submit="Add"
          look="quiet"
          run={(values) => save([...grants, grantOf(values)])}
        >
          <GrantFields />
        </Action>
      }
    >
      <Table
        rows={grants}
        keyOf={(grant) => JSON.stringify(grant)}
        empty="It has no role, so it may do nothing."
        columns={[
          ['Role', ({ role }) => role],
          ['Where', placeOf],
          [
            'Actions',
            (grant) => (
              <Action
                label="Remove"
                title={`Remove the role ${grant.role}`}
                look="quiet"
                isDanger
                run={() => save(grants.filter((each) => each !== grant))}
              />
            ),
            'actions',
          ],
        ]}
      />
    </Card>
  );
}

function Keys({ url }: { url: string }) {
  const [secret, setSecret] = useState<string>();
  const create = async ({ expiresAt }: FormValues): Promise<string> => {
    setSecret((await post<{ key: string }>(url, expiresAt ? { expiresAt: new Date(expiresAt) } : {})).key);
    return 'The key was created.';
  };
  const revoke = (id: string) => request('DELETE', url + path`/${id}`).then(() => 'Revoked.');
  return (
    <Card
      title="Keys"
      actions={
        <Action label="New key" title="Create a key" submit="Create" look="quiet" run={create}>
          <Field label="Expires" name="expiresAt" type="datetime-local" hint="Empty: never." />
        </Action>
      }
    >
      {secret !== undefined && (
        <Notice tone="good">
          <strong>Copy this key now. It is never shown again.</strong>
          <pre>{secret}</pre>
        </Notice>
      )}
      <Loaded of={useApi<{ keys: readonly Key[] }>(url)}>
        {({ keys }) => (
          <Table
            rows={keys}
            empty="No keys."
            columns={[
              ['Key', ({ id }) => <code>{id}</code>],
              ['Created', ({ createdAt }) => <Time at={createdAt} />],
              ['Expires', ({ expiresAt }) => (expiresAt === null ? 'never' : <Time at={expiresAt} />)],
              [
                'Actions',
                ({ id }) => (
                  <Action
                    label="Revoke"
                    title={`Revoke the key ${shortId(id)}`}
                    look="quiet"
                    isDanger
                    run={() => revoke(id)}
                  >
                    <p>Every replica refuses it within 2 seconds.</p>
                  </Action>
                ),
                'actions',
              ],
            ]}
          />
        )}
      </Loaded>
    </Card>
  );
}
