import type { CodeTable } from '../../base/engine-error.ts';

export const deploymentCodes = {
  'SUTRA.DEPLOYMENT.INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The package has errors; nothing was deployed.',
    remedy:
      'Correct every finding listed in attributes.findings; `sutra lint <package>` shows the same list.',
  },
  'SUTRA.DEPLOYMENT.NOT_FOUND': {
    httpStatus: 404,
    retry: 'never',
    meaning: 'There is no deployment of that id.',
    remedy: 'List the deployments with GET /sutra/deployments.',
  },
  'SUTRA.DEPLOYMENT.UNREADABLE': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'The stored files of a deployment no longer compile. Its instances are held: nothing of them has changed, and their work waits.',
    remedy:
      'Get the files with `sutra deployment download`, correct what the incident quotes, and run `sutra deployment repair`. Then send the request again.',
  },
  'SUTRA.DEPLOYMENT.INSTANCE_MISFIT': {
    httpStatus: 503,
    retry: 'safe',
    meaning:
      'An instance needs an element that its model lacks, or has in another form. It is held: nothing of it has changed, and its work waits.',
    remedy:
      'Get the files with `sutra deployment download`, restore the element that the incident names, and run `sutra deployment repair`. Then send the request again.',
  },
  'SUTRA.DEPLOYMENT.REPAIR_REFUSED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The files of a repair have other labels, would show a sensitive variable, or make a change that only a new version can.',
    remedy: 'Nothing was changed. Undo the change that the message names.',
  },
  'SUTRA.DEPLOYMENT.TARGET_INVALID': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The instance cannot be migrated to that deployment: it does not exist, has retired, or is of another tenant or module. Nothing was changed.',
    remedy: "Name one of the instance's own module that is active or drains: GET /sutra/deployments.",
  },
  'SUTRA.DEPLOYMENT.CONTRACT_CHANGED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'A channel name@version was deployed before with other schemas or another effect.',
    remedy:
      'Nothing was deployed. Give the changed channel a new version, and run workers for the old one until the versions that use it have retired.',
  },
  'SUTRA.DEPLOYMENT.NOT_ACCEPTED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The package may harm running work or senders, or lacks a secret, and the deployment does not accept that code.',
    remedy:
      'Nothing was changed. Follow the remedy of each finding. If the change is intended, repeat the command with `--accept` and its code. For a watched folder, set `sutra.deployments.accept`.',
  },
  'SUTRA.DEPLOYMENT.RETENTION_SHORTENED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'A finding: with this package, retention would delete the stored instances of a process sooner.',
    remedy: 'Export them first and accept the finding, or give the process a longer `retention`.',
  },
  'SUTRA.DEPLOYMENT.MEANING_CHANGED': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'A finding: the upgrade rewrote the running version to keep its meaning at this place, and the new package gets today’s.',
    remedy: 'Make the edit that the finding names if you need the earlier meaning. Then accept this code.',
  },
  'SUTRA.DEPLOYMENT.SECRET_MISSING': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A finding: the replica cannot read a secret that a channel needs.',
    remedy: 'Set it on every replica. To deploy before that, accept this code.',
  },
  'SUTRA.DEPLOYMENT.BIND_CONFLICT': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Another module already listens on the same address; nothing was deployed.',
    remedy: 'Change the bind of the channel, or drain the other module first.',
  },
  'SUTRA.DEPLOYMENT.HEAP_FULL': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The package does not fit into the heap beside the live versions; nothing was deployed.',
    remedy:
      'Migrate or end the instances of old versions, so that those retire, or raise --max-old-space-size on every replica.',
  },
  'SUTRA.DEPLOYMENT.CONSOLE_URL_MISSING': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      'A warning: the package has on-incident, and the engine does not know the address of its console.',
    remedy: 'The package is deployed. Set sutra.console.url, so that the link in a notice can be opened.',
  },
  'SUTRA.DEPLOYMENT.PATH_UNREACHABLE': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      "A warning: a route of an optional API has an HTTP channel's path, or clients would rewrite that path.",
    remedy: 'The package is deployed. Give the channel another path, and deploy it again.',
  },
  'SUTRA.DEPLOYMENT.STORE_UNUSABLE': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      "A store of datastores.yaml is not in the engine's database, or its credentials, migrations or table do not work. Nothing was deployed.",
    remedy: 'Correct what the message names. The migrations of the stores before it have run.',
  },
  'SUTRA.DEPLOYMENT.SECRET_FORBIDDEN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      "The package refers to a secret that is not allowed, or is one of the engine's own. Nothing was deployed.",
    remedy: 'Give the package a secret of its own, and list its reference in sutra.secrets.allow.',
  },
  'SUTRA.DEPLOYMENT.DESTINATION_FORBIDDEN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A channel sends to a destination that is not allowed. Nothing was deployed.',
    remedy: 'Correct the bind, or list the destination in sutra.outbound.allow.',
  },
  'SUTRA.DEPLOYMENT.TRANSPORT_UNKNOWN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A channel names a transport that this server does not have; nothing was deployed.',
    remedy: 'Use one of the transports that the error lists.',
  },
  'SUTRA.DEPLOYMENT.CLIENT_MISSING': {
    httpStatus: 422,
    retry: 'after-change',
    meaning:
      'A channel uses a broker whose client library is not installed beside the engine; nothing was deployed.',
    remedy: 'Run the npm command that the error names for every replica, and restart them.',
  },
  'SUTRA.DEPLOYMENT.CHANNEL_DOWN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A warning: a Kafka channel cannot connect, or its client library is not installed.',
    remedy: 'The package is deployed, and the channel keeps trying. Remove the cause that the warning names.',
  },
  'SUTRA.DEPLOYMENT.REGISTERED_UNKNOWN': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'A service task names a registered function that the embedding program does not have.',
    remedy: 'Register the function before deploying, or correct its name.',
  },
  'SUTRA.DEPLOYMENT.START_TIMER_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The expression of a timer that starts instances gives no time; nothing was deployed.',
    remedy: 'Correct the expression. It sees no variables, because no instance is there yet.',
  },
  'SUTRA.PROCESS.NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'No active deployment has a process of that id; nothing was started.',
    remedy:
      'Compare the id with GET /sutra/deployments/{id}. A deployment that drains starts no more instances.',
  },
  'SUTRA.DECISION.NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'No active deployment has exactly one decision of that id or name.',
    remedy: 'Deploy its package, or name the decision by its id.',
  },
  'SUTRA.DECISION.AMBIGUOUS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Several modules have an active decision of that id or name.',
    remedy: 'Name one of attributes.modules with the query parameters module and tenant.',
  },
  'SUTRA.PROCESS.AMBIGUOUS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Several modules have an active process of that id; nothing was started.',
    remedy: 'Name one of attributes.modules with the query parameters module and tenant.',
  },
  'SUTRA.PROCESS.REQUEST_CONFLICT': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      "The dedup key, idempotency key or unique alias of a person's request is taken, and the request is not known to be a repeat.",
    remedy:
      'Nothing was started. Look for the earlier one in "My requests", or enter another value in the field that identifies the request.',
  },
  'SUTRA.PROCESS.NO_START': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      'The process cannot be started by its id, because it has no suitable start event; nothing was started.',
    remedy: 'Send its message or throw its signal, or give the process a start event without a trigger.',
  },
  'SUTRA.TIMER_START.NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning: 'No active deployment has this timer start; nothing was started.',
    remedy: 'Take the process and the element from `sutra timer-start list`.',
  },
  'SUTRA.TIMER_START.AMBIGUOUS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Several timer starts match the request; nothing was started.',
    remedy: 'Name the tenant, the module or the element.',
  },
  'SUTRA.TIMER_START.NOT_OVERDUE': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The timer start is not due yet, or has been fired or skipped already; nothing was changed.',
    remedy: 'Only an engine with `--hold` leaves a start overdue. If the instance has started, cancel it.',
  },
  'SUTRA.TIMER_START.STILL_RUNNING': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'The timer start has `overlap: skip`, and its last instance has not ended; nothing was started.',
    remedy: 'Wait for the instance that the error names, or repair or cancel it.',
  },
  'SUTRA.SCHEDULE.TIME_INVALID': {
    httpStatus: 422,
    retry: 'after-change',
    meaning: 'The time is not one of the schedule or timer start, or has not come yet; nothing was run.',
    remedy: 'Give one of its past times exactly, and check the offset.',
  },
  'SUTRA.SCHEDULE.TIME_IN_DOUBT': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      'The engine cannot know whether the schedule or timer start has run for this time; nothing was run.',
    remedy:
      'Check whether the work was done. If it was not, repeat the command with `--acknowledge-duplicate-risk`.',
  },
  'SUTRA.SCHEDULE.TIME_NOT_READ': {
    httpStatus: 409,
    retry: 'after-change',
    meaning:
      "The process reads the clock, so a run for a past time may do today's work again; nothing was run.",
    remedy:
      'Declare the variable scheduledAt, and read the time from it. If the clock does not choose the work, repeat the command with `--acknowledge-duplicate-risk`.',
  },
  'SUTRA.SERVICE.POLICY_KEPT': {
    httpStatus: 422,
    retry: 'never',
    meaning:
      "A warning: an operator has set a value of a service, and the package has another. The operator's value stays.",
    remedy:
      "The package's other values apply. Once `sutra service policy` or the package has made the two equal, deployments change that value again.",
  },
  'SUTRA.TENANT.NOT_FOUND': {
    httpStatus: 404,
    retry: 'after-change',
    meaning:
      'The request is for a tenant in which the caller has no grant for it, whether that tenant exists or not. For a removal, the database has no such tenant.',
    remedy: 'Nothing was changed. Name one of the tenants that GET /sutra/me or `sutra tenant list` shows.',
  },
  'SUTRA.TENANT.AMBIGUOUS': {
    httpStatus: 409,
    retry: 'after-change',
    meaning: 'Packages of several tenants are deployed, and the request does not say which one it means.',
    remedy: 'Name the tenant with the query parameter tenant.',
  },
  'SUTRA.DEPLOYMENT.DIR_UNREADABLE': {
    httpStatus: 500,
    retry: 'after-change',
    meaning: 'The watched folder of packages cannot be read. At boot the engine does not start.',
    remedy: 'Create the folder, give the process access to it, or correct sutra.deployments.dir.',
  },
} as const satisfies CodeTable;

export type DeploymentCode = keyof typeof deploymentCodes;
