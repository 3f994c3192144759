/** The console's views, in the order of the menu. A view's address is `/console/<segment>/<id>/<part>`. */
import type { ComponentType } from 'preact';
import { hasEditor } from '../api/editor.ts';
import type { Permission } from '../api/session.ts';
import type { IconName } from '../components/icon.tsx';
import { Audit } from '../views/audit.tsx';
import { Ceilings } from '../views/ceilings.tsx';
import { DeadLetterPage, DeadLetters } from '../views/dead-letters.tsx';
import { DeploymentPage, Deployments } from '../views/deployments.tsx';
import { EditorPage, Models } from '../views/editor.tsx';
import { Incidents } from '../views/incidents.tsx';
import { InstancePage } from '../views/instance/instance.tsx';
import { Instances } from '../views/instances.tsx';
import { OperationPage, Operations } from '../views/operations.tsx';
import { Overview } from '../views/overview.tsx';
import { PrincipalPage, Principals } from '../views/principals.tsx';
import { ProcessPage } from '../views/process/process.tsx';
import { Processes } from '../views/processes.tsx';
import { QueuePage, Queues } from '../views/queues.tsx';
import { RequestPage, Requests } from '../views/requests/requests.tsx';
import { RunPage, Runs } from '../views/runs.tsx';
import { Schedules } from '../views/schedules.tsx';
import { Services } from '../views/services.tsx';
import { Settings } from '../views/settings.tsx';
import { Start } from '../views/start.tsx';
import { Inbox } from '../views/tasks/inbox.tsx';
import { Team } from '../views/team/team.tsx';
import { Workers } from '../views/workers.tsx';

export interface View {
  readonly group: 'Monitor' | 'Work' | 'Manage';
  readonly segment: string;
  readonly label: string;
  readonly icon: IconName;
  readonly needs: readonly Permission[];
  /** A view whose `List` is also its `Detail` shows the list beside the item. */
  readonly List: ComponentType<{ id?: string }>;
  readonly Detail?: ComponentType<{ id: string; part: string }>;
}

// prettier-ignore
const all: readonly View[] = [
  { group: 'Monitor', segment: '', label: 'Overview', icon: 'overview', needs: ['read'], List: Overview },
  { group: 'Monitor', segment: 'processes', label: 'Processes', icon: 'process', needs: ['read'], List: Processes, Detail: ProcessPage },
  { group: 'Monitor', segment: 'instances', label: 'Instances', icon: 'list', needs: ['read'], List: Instances, Detail: InstancePage },
  { group: 'Monitor', segment: 'runs', label: 'Jobs', icon: 'run', needs: ['read'], List: Runs, Detail: RunPage },
  { group: 'Monitor', segment: 'schedules', label: 'Schedules', icon: 'calendar', needs: ['read'], List: Schedules },
  { group: 'Monitor', segment: 'incidents', label: 'Incidents', icon: 'alert', needs: ['read'], List: Incidents },
  { group: 'Monitor', segment: 'operations', label: 'Operations', icon: 'repeat', needs: ['read'], List: Operations, Detail: OperationPage },
  { group: 'Monitor', segment: 'dead-letters', label: 'Dead letters', icon: 'letter', needs: ['operate'], List: DeadLetters, Detail: DeadLetterPage },
  { group: 'Monitor', segment: 'queues', label: 'Queues', icon: 'queue', needs: ['read'], List: Queues, Detail: QueuePage },
  { group: 'Monitor', segment: 'services', label: 'Services', icon: 'service', needs: ['read'], List: Services },
  { group: 'Monitor', segment: 'workers', label: 'Workers', icon: 'worker', needs: ['read'], List: Workers },
  { group: 'Work', segment: 'editor', label: 'Editor', icon: 'edit', needs: ['deploy'], List: Models, Detail: EditorPage },
  { group: 'Work', segment: 'tasks', label: 'My tasks', icon: 'inbox', needs: ['user-tasks:read'], List: Inbox, Detail: Inbox },
  { group: 'Work', segment: 'requests', label: 'My requests', icon: 'letter', needs: ['user-tasks:work'], List: Requests, Detail: RequestPage },
  { group: 'Work', segment: 'start', label: 'Start', icon: 'start', needs: ['read', 'messages:send'], List: Start },
  { group: 'Work', segment: 'team', label: 'Team', icon: 'team', needs: ['read'], List: Team },
  { group: 'Manage', segment: 'deployments', label: 'Deployments', icon: 'package', needs: ['deployments:read'], List: Deployments, Detail: DeploymentPage },
  { group: 'Manage', segment: 'principals', label: 'Principals', icon: 'key', needs: ['admin'], List: Principals, Detail: PrincipalPage },
  { group: 'Manage', segment: 'audit', label: 'Audit log', icon: 'audit', needs: ['admin'], List: Audit },
  { group: 'Manage', segment: 'ceilings', label: 'Ceilings', icon: 'ceiling', needs: ['read'], List: Ceilings },
  { group: 'Manage', segment: 'settings', label: 'Settings', icon: 'settings', needs: ['admin', 'metrics:read'], List: Settings },
];

export const views = all.filter(({ segment }) => segment !== 'editor' || hasEditor);
