/** Writes `docs/reference/errors.md`, which groups the error codes by the activity in which a user meets them. */
import { readCodeTables } from './code-tables.ts';
import { GENERATED, prose } from './markdown.ts';
import { entriesBySection, linksTo, type Sections } from './sections.ts';

const SECTIONS: Sections = {
  'Starting or upgrading the engine': [
    'CONFIG',
    'STORE',
    'ENCRYPTION',
    'HTTP.LISTEN_FAILED',
    'HTTP.TLS_INVALID',
    'HTTP.BODY_CONSUMED',
    'DEPLOYMENT.DIR_UNREADABLE',
    'DEPLOYMENT.UNREADABLE',
    'DEPLOYMENT.INSTANCE_MISFIT',
    'DEPLOYMENT.REPAIR_REFUSED',
    'CODEC.FORMAT_UNKNOWN',
  ],
  'Running a command': ['CLI'],
  'Splitting an installation': ['SPLIT'],
  Exporting: ['EXPORT'],
  'Writing a flow': ['FLOWS'],
  'Writing an expression': ['FEEL'],
  'Drawing a BPMN model': ['BPMN', 'Q', 'XML'],
  'Writing a decision': ['DMN'],
  'Declaring channels': ['CHANNELS'],
  'Putting a package together': [
    'PACKAGE',
    'TEMPLATE',
    'RESOLVE',
    'CONFIG.SCHEMA',
    'VALIDATE.REDACTOR_NOT_FOUND',
  ],
  'Linting and testing': ['LINT', 'CHANGE', 'SCENARIO', 'EDITOR'],
  Deploying: ['DEPLOYMENT', 'STORE.DEPLOYMENT', 'SERVICE.POLICY_KEPT', 'CONTRACT'],
  'Making any request': [
    'HTTP',
    'INTAKE',
    'TENANT',
    'PERSISTENCE',
    'HEALTH',
    'SHUTTING_DOWN',
    'INTERNAL',
    'STORE.VALUE_REFUSED',
    'STORE.TRANSACTION_ABORTED',
  ],
  'Signing in and managing access': ['AUTH', 'ADMIN', 'PRINCIPAL'],
  'Sending a message or starting work': [
    'INBOUND',
    'HTTP_CHANNEL',
    'CODEC',
    'PARSE',
    'RUNTIME',
    'VALIDATE',
    'BUFFER',
    'DISPATCH',
    'PROCESS',
    'TIMER_START',
    'DECISION',
    'CORE.SIGNAL_UNHEARD',
  ],
  'Enqueuing and scheduling jobs': ['RUN', 'SCHEDULE'],
  'Running a worker': ['EXTERNAL_TASK', 'STREAM', 'QUERY', 'WORKER', 'RELEASE', 'CREDENTIAL'],
  'Doing a user task': ['USER_TASK'],
  'Investigating an incident': [
    'CORE',
    'CALL',
    'REPEAT',
    'BPMN_ERROR',
    'OUTBOX',
    'REGISTERED',
    'EXTERNAL_TASK.TERMINAL',
    'EXTERNAL_TASK.OUTCOME_UNKNOWN',
    'FEEL.EVALUATION_FAILED',
    'USER_TASK.SETTING_INVALID',
  ],
  'Changing an instance': [
    'INSTANCE',
    'EVENTS',
    'OPERATION',
    'RERUN',
    'CORE.MOVE',
    'CORE.MIGRATION',
    'CORE.POSITION_INVALID',
    'CORE.NOT_FAILED',
    'CORE.INSTANCE_ENDED',
    'CORE.WAIT_GONE',
    'CORE.CALL_NOT_RESOLVABLE',
    'CORE.CALL_UNSETTLED',
    'CORE.ACTIVITY_NOT_LAUNCHABLE',
    'CORE.AD_HOC_BUSY',
    'DEPLOYMENT.TARGET_INVALID',
  ],
  'Retrying, pausing or erasing other work': [
    'OPERATE',
    'REPLAY',
    'DELIVERY',
    'DEAD_LETTER',
    'SERVICE',
    'RECORD',
    'ERASURE',
    'BUFFER.NOT_FOUND',
    'EXTERNAL_TASK.NOT_TERMINAL',
    'EXTERNAL_TASK.REPLAY_FORBIDDEN',
  ],
  'Using the models and clients of Camunda': ['DIALECT', 'COMPAT'],
};

const INTRODUCTION = `Error responses, lint findings and incidents each have one of these codes. Codes are stable, so match on them and never on the message.
Sutra's own API sends an error as \`application/problem+json\`. Search this page for your code, or choose what you were doing:`;

const LEGEND = `The last line of an entry applies when a request fails with that code. It has the HTTP status, and says whether to repeat the request.
A warning refuses nothing. The [glossary](glossary.md) explains the terms.`;

const RETRY_WORDS = {
  safe: 'You can try again.',
  never: 'Trying again does not help.',
  'after-change': 'Try again after that change.',
} as const;

export async function errorsPage(): Promise<string> {
  const entries = (await readCodeTables())
    .flatMap((found) => found.rows)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([code, { httpStatus, retry, meaning, remedy }]) => ({
      name: code,
      text: `${prose(meaning)}\n\n**What to do:** ${prose(remedy)}\n\n_Status ${httpStatus}. ${RETRY_WORDS[retry]}_`,
    }));
  const sections = entriesBySection(SECTIONS, entries);
  return `${['# Error codes', GENERATED, INTRODUCTION, linksTo(SECTIONS), LEGEND, ...sections].join('\n\n')}\n`;
}
