/** Writes `docs/reference/errors.md`, which groups the error codes by the activity in which a user meets them. */
import { readCodeTables } from './code-tables.ts';
import { GENERATED, prose, table } from './markdown.ts';

/** Each section lists prefixes of its codes, without `SUTRA.`. If several prefixes match a code, the longest one decides. */
const SECTIONS: Readonly<Record<string, readonly string[]>> = {
  'Starting or upgrading the engine': [
    'CONFIG',
    'STORE',
    'ENCRYPTION',
    'HTTP.LISTEN_FAILED',
    'HTTP.TLS_INVALID',
    'HTTP.BODY_CONSUMED',
    'DEPLOYMENT.DIR_UNREADABLE',
    'DEPLOYMENT.EDITION_UNKNOWN',
    'CODEC.FORMAT_UNKNOWN',
  ],
  'Running a command': ['CLI'],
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
    'CORE.MOVE',
    'CORE.MIGRATION',
    'CORE.POSITION_INVALID',
    'CORE.NOT_FAILED',
    'CORE.INSTANCE_ENDED',
    'CORE.WAIT_GONE',
    'CORE.CALL_NOT_RESOLVABLE',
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

const LEGEND = `_Status_ is the HTTP status of a response with the code. _Try again?_ says whether repeating the request can help: yes, no, or after the
change that the last column describes. A warning refuses nothing. The [glossary](glossary.md) explains the terms.`;

const COLUMNS = ['code', 'status', 'try again?', 'what happened', 'what to do'];
const RETRY_WORDS = { safe: 'yes', never: 'no', 'after-change': 'after a change' } as const;

export async function errorsPage(): Promise<string> {
  const rows = (await readCodeTables())
    .flatMap((found) => found.rows)
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([code, { httpStatus, retry, meaning, remedy }]) => ({
      section: sectionOf(code),
      cells: [`\`${code}\``, String(httpStatus), RETRY_WORDS[retry], prose(meaning), prose(remedy)],
    }));
  const titles = Object.keys(SECTIONS);
  const contents = titles.map((title) => `- [${title}](#${title.toLowerCase().replaceAll(/\W+/g, '-')})`);
  const sections = titles.flatMap((title) => [
    `## ${title}`,
    table(
      COLUMNS,
      rows.filter(({ section }) => section === title).map(({ cells }) => cells),
    ),
  ]);
  return `${['# Error codes', GENERATED, INTRODUCTION, contents.join('\n'), LEGEND, ...sections].join('\n\n')}\n`;
}

function sectionOf(code: string): string {
  const [best] = Object.entries(SECTIONS)
    .flatMap(([title, prefixes]) => prefixes.map((prefix) => ({ title, prefix })))
    .filter(({ prefix }) => code.startsWith(`SUTRA.${prefix}`))
    .sort((one, other) => other.prefix.length - one.prefix.length);
  if (best === undefined)
    throw new Error(`${code} has no section: add its prefix in tools/docs/errors-page.ts`);
  return best.title;
}
