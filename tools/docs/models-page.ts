/** Writes `docs/reference/models.md`: every extension of the modelers that we know, and what becomes of it. */
import { getOrAdd } from '../../base/get-or-add.ts';
import { dialectRegistries } from '../../definitions/vendors/check-names.ts';
import type { DialectRegistry, ExtensionRow, ExtensionStatus } from '../../definitions/vendors/registry.ts';
import { GENERATED, line } from './markdown.ts';
import {
  percentOf,
  publicShares,
  readPublicModels,
  readRefusals,
  REFUSAL_CLASSES,
  REFUSALS_FILE,
  type Share,
} from './public-models.ts';

const STATUS_WORDS = {
  mapped: 'executed',
  data: 'kept',
  accepted: 'accepted',
  code: 'code',
  listener: 'listener',
  refused: 'refused',
} as const satisfies Record<ExtensionStatus, string>;

export function modelsPage(): string {
  return (
    [
      '# Models of other engines',
      GENERATED,
      BEHAVIOUR,
      publicModelsSection(),
      `## Extensions\n\n${STATUSES}`,
      ...dialectRegistries.map(registrySection),
    ].join('\n\n') + '\n'
  );
}

const BEHAVIOUR = `Sutra reads files from the modelers of Camunda 7, its forks, Camunda 8 (Zeebe) and jBPM. A file with [code](#code) needs options and a worker.
Anything that cannot be translated is refused
with its line and a remedy, and a known difference gets a warning. [Coming from Camunda](../camunda.md) is the guide.

A file counts as Camunda 7's if it declares a namespace of that engine or a fork. Without a Zeebe namespace, it also counts by its
\`modeler:executionPlatform\`, by a target namespace of one of those projects, or by conditions in \`\${…}\`. It never counts if
its platform is \`Camunda Cloud\`, or if it names no platform and has Zeebe jobs but no such conditions.

A file that also declares \`urn:sutra:q:1.0\` must state whose rules it runs by: \`sutra\`, \`camunda7\` (also for its forks), \`camunda8\` or \`jbpm\`.
Write \`q:dialect="camunda7"\` on its \`definitions\`, or \`dialect: camunda7\` in \`package.yaml\` for all such files. An upload takes the dialect of its API,
and a file from \`sutra convert\` has Sutra's.
One \`zeebe:\` element gives any file Camunda 8's rules. Lint says so, and names each setting that is ignored where ours and a vendor's meet.

## Work

A topic or job type becomes a [pull channel](external-tasks.md) of that name, which is added if \`channels.yaml\` does not declare it.
One that is an expression is evaluated after the input mappings. Its tasks take their policy from the channel \`*\`, and the list of topics
does not count them. A job's \`retries\` come from \`task: retries\` of its channel, else from the model, else from the operator's default.
More than \`sutra.external-task.max-retries\` is an error.

## Code

The engine runs no Java and evaluates no script as code. A model with code that has no translation is refused, because its task would wait
for ever without a worker. These options change that. An upload gets those of the operator's settings that it needs.

| in \`package.yaml\` | \`sutra.compat.…\` | effect |
| --- | --- | --- |
| \`unbound-tasks: external-task\` | \`code-as-tasks\` | Code, and a task without an implementation, becomes a worker's task. Its channel is named after the class or bean, else \`<process id>.<element id>\`. |
| \`code-channel: NAME\` | \`code-topic\` | All those tasks are on this one channel. |
| \`scripts: translate\` | \`translate-scripts\` | The engine evaluates [simple scripts](#scripts) of tasks and listeners. This is the default without \`unbound-tasks\`; with it, the default is \`worker\`. |
| \`connectors: translate\` | \`translate-connectors\` | The same for [HTTP connectors](#connectors). |
| \`listeners: ignore-unsupported\` | \`ignore-listeners\` | [Listeners](#listeners) that cannot run are left out, each with a warning. |
| \`listeners: ignore\` | | Listeners that need a worker are left out too. |

### What a worker is told

The header \`sutra-work\` of a task for Camunda 7 code is a JSON object. A Camunda 7 client finds it in \`extensionProperties\`.

| property | value |
| --- | --- |
| \`kind\` | \`class\`, \`bean\` (a delegate expression), \`expression\`, \`script\`, \`connector\` or \`other\` |
| \`class\`, \`bean\`, \`method\`, \`arguments\` | What to call: a delegate, an expression that is one call of a bean, or a script that only makes an object and calls it once |
| \`fields\` | The injected fields, by name. One with a plain value of one line is a header too |
| \`expression\`; \`language\` with \`script\` or \`resource\` | The code as it was written |
| \`connector\`, \`inputs\`, \`outputs\` | The connector's id and input parameters, and the texts of the output parameters, which the worker sets |
| \`resultVariable\` | The variable for the result |
| \`event\`, \`element\` | A listener's event and element |
| \`listener\`, \`task\` | Of a task listener: its id, and the user task's \`id\`, \`assignee\`, candidates, dates and \`priority\` |

An argument, field or input has its \`text\`, its \`value\`, and \`variable\` if it is only a variable. It has \`error\` in place of \`value\` if the
engine cannot evaluate it, as for \`execution\` or a bean, or if the task's values would exceed 32,000 characters.

The variables that the worker returns are set, and the result is the one that \`resultVariable\` names. Outside the Camunda 7 API, an answer
that has no such property is the result as a whole.

With \`unbound-tasks\`, code may also stand in a flow's condition, a parameter, \`camunda:in\`, \`calledElement\`, a loop's collection or cardinality,
or a timer. A task \`<element>.before.value.1\` then computes it into a variable; for an output, or a condition after an activity, the
task follows the element. Unlike in Camunda, all such conditions of a gateway are computed. For an input of an activity with a loop, the task runs
for each item, in a sub-process \`<element>.scope\` that takes the loop. A user task's settings need a \`code-channel\` for this.
The code is refused where no task can stand, as before a join, at a start event, or in \`camunda:out\`.

### Scripts

Simple Groovy and JavaScript is translated into FEEL, with that language's rules for truth, comparison, operators and methods.
JavaScript calculates in binary. Groovy calculates in exact decimals, even with a variable that was a \`Double\` in Camunda.

- Values: literals, lists, maps, variables, properties, indexes, and Groovy's \`"\${order.id}"\`.
- Operators: arithmetic, comparisons, \`&&\`, \`||\`, \`!\`, \`? :\`, \`?:\` and \`?.\`.
- Statements: local variables, \`if\`, \`return\`, and \`execution.setVariable\`.
- Calls: \`getVariable\` and \`hasVariable\` of \`execution\` or \`connector\`, [JUEL's methods](camunda7.md#expressions) and Spin's \`S\`, \`JSON.parse\` and \`JSON.stringify\`.

Conditions and parameters are always translated. So are a script that only sets variables to literals, a JUEL expression or script task,
and \`\${execution.setVariable('name', value)}\` or \`setProcessBusinessKey\`. A script task without \`scriptFormat\` is JUEL, unless it begins with \`=\`.

### Connectors

\`http-connector\` and \`soap-http-connector\` become an [outbound HTTP channel](http-channel.md#calling-a-rest-api) named
\`<process id>.<element id>\`. The inputs are \`url\`, \`method\`, \`payload\`, \`contentType\` and a map of \`headers\`. The outputs see \`statusCode\`, \`response\`
and \`headers\`, whose names are in lower case. Any status is an answer unless it leaves the request [in doubt](http-channel.md#doubt), a redirect is not followed, and a failed connection is retried. A payload
of a JSON type must be valid JSON. A host that is computed must be listed in \`sutra.outbound.allow\`. A connector with other inputs, a
computed content type or a parameter without a translation is code for a worker.

### Listeners

An execution listener runs as a task beside its element, with the id \`<element>.before.1\`, \`<element>.after.1\` or \`<flow>.take.1\`. The
variables that it sets are not local. An activity with mappings or a loop runs with its listeners in a sub-process \`<element>.scope\`.
In Camunda 7, end listeners also run [when their element is interrupted](rules.md), and at the end of a process or event sub-process.
A listener cannot run where no task can stand ([camunda8.md](camunda8.md#differences-in-models) lists the cases).
In Camunda 7, those of a join or an exclusive gateway run on its flows.

A task listener of Camunda 7 is always a worker's task, and \`timeout\` is refused. It runs [like one of Camunda 8](camunda8.md#task-listeners), so its user task takes no
request meanwhile. It may set variables, except on \`delete\`. To change the user task, return the JSON variable \`@result\`, such as
\`{"corrections": {"assignee": "ada"}}\`. A denied completion keeps its variables.

\`ignore-unsupported\` without a \`code-channel\` leaves out these task listeners, and Camunda 7's listeners in a \`.scope\` or on a gateway's flows.

## Messages

A message without \`q:source\` or \`q:send\` uses the channel of its name, with \`-\` for each space. If \`channels.yaml\` lacks it, it is added:

| the package's models      | the channel                                                                  |
| ------------------------- | ---------------------------------------------------------------------------- |
| only wait for the message | http, \`POST /channels/<tenant>/<module>/<name>\`, answered when it is stored |
| only send it              | pull: a worker takes it to its receiver                                      |
| do both                   | local, from process to process of the module                                 |

The properties of the payload become variables. A message finds its instance by the \`correlationKey\` of a Zeebe subscription, or else by the
variable \`businessKey\`. It carries the value in the header \`correlation-key\` or \`business-key\`, or in the property of that name.
A name may be an expression, except where a message is sent or starts a process. A Camunda 7 receive task without a message is completed like a user task.

## Events and gateways

- In Camunda 7, an \`errorRef\` that matches no \`bpmn:error\` is the error code itself. Of two handlers for the same error, the first in the file
  takes it. An event sub-process may have boundary events, which wait while it runs. An activity with a loop marker runs once.
  So does a timer whose duration is written as a cycle. A compensation boundary event without a handler is left out.
- The code of a thrown error or escalation in Camunda 8, and the name of a signal that starts no process, may be an expression.
- The condition of a default flow is ignored, with a warning. So is one after a parallel or event-based gateway in a Camunda file.
- In Camunda 7, a flow without a condition is always taken out of an inclusive gateway. Out of an exclusive one without a default flow, it is taken in the order of the file.
- In a Camunda file, a condition that gives null is an incident.

## Expressions

JUEL (\`\${…}\`, \`#{…}\`) is translated into FEEL, with [its conversions and methods](camunda7.md#expressions). A name always means the variable,
even if FEEL has a function of that name. A variable that does not exist is an incident, but only makes the condition of a conditional event false.
\`execution.getVariable(name)\` gives null instead, and its name may be computed. \`loopCounter\` counts from 0. As in Camunda 7,
\`language="http://www.w3.org/1999/XPath"\` is ignored. An expression of a Camunda file may have [200,000 characters](feel.md), and one \`\${…}\` 1,000 words and signs.

## Data

Input mappings create local variables of the activity. Output mappings write to the scope around it. In Camunda 7 every variable of the result
leaves the activity as well, except a worker's \`localVariables\`. Of several \`camunda:in\` or \`camunda:out\` that set one variable, the last counts. A loop's
cardinality beside a collection counts the instances. In jBPM, an input without a source is the text that is written, with \`#{…}\` as JUEL.

A file that uses Zeebe's extensions follows [Camunda 8's rules](rules.md), and these:

- With output mappings, only the mapped values leave a task. If a mapping of an event fails, the payload waits for the retry in a
  variable named \`payload of <element> <token>\`.
- A mapping without a source gives null.
- If a loop's \`outputElement\` is a variable or a property of one, that variable is local to each instance.`;

const STATUSES = `An extension is *executed* as in its own engine, *kept* for people and tools, *accepted* without an effect, [*code*](#code), a [*listener*](#listeners), or
*refused* unless its value is blank or switches it off. Any other name in a vendor's namespace gets a warning, and other namespaces are ignored.`;

function publicModelsSection(): string {
  const { alone, allowed, withDecisions, runElsewhere } = publicShares();
  const refusals = readRefusals();
  const share = (what: string, one: Share): string =>
    line(what, `${one.deployed} of ${one.of}`, `${percentOf(one)} %`);
  const classes = Object.entries(REFUSAL_CLASSES).flatMap(([name, meaning]) => {
    const count = refusals.filter(({ refusalClass }) => refusalClass === name).length;
    return count === 0 ? [] : [line(name, `${count}`, meaning)];
  });
  return [
    '## How many public models run',
    `The tests deploy ${readPublicModels().length} files published by engines, modelers, linters and the BPMN Model Interchange Working
Group ([sources](../../contributing/corpus.md)). ${withDecisions.of} of them are marked as executable. Most test an engine, and are not applications. This many of those deploy:`,
    [
      line('', 'models', 'share'),
      line('---', '---', '---'),
      share('with the default package settings', alone),
      share('with `unbound-tasks: external-task` and `listeners: ignore`', allowed),
      share(
        'the same, not counting negative tests and drawings, which their own engine does not run',
        runElsewhere,
      ),
    ].join('\n'),
    `The others are refused for these reasons. In the repository, \`${REFUSALS_FILE}\` has the model-labelled
reason for each file.`,
    [line('class', 'models', 'what it means'), line('---', '---', '---'), ...classes].join('\n'),
  ].join('\n\n');
}

function registrySection(registry: DialectRegistry): string {
  const namespaces = registry.namespaces.map((namespace) => `\`${namespace}\``).join(', ');
  return [
    `### ${registry.name}`,
    `Namespaces: ${namespaces}.`,
    [
      line('extension', 'on or in', 'what we do', 'notes'),
      line('---', '---', '---', '---'),
      ...extensionLines(registry),
    ].join('\n'),
  ].join('\n\n');
}

/** Names that have the same status and note share a line. */
function extensionLines({ prefix, rows }: DialectRegistry): readonly string[] {
  const groups = new Map<string, ExtensionRow[]>();
  for (const row of rows.toSorted((one, other) => one.name.localeCompare(other.name)))
    getOrAdd(groups, `${row.status} ${row.note}`, () => []).push(row);
  return [...groups.values()].flatMap((group) => {
    const names = group.map(({ kind, name }) =>
      kind === 'element' ? `\`<${prefix}:${name}>\`` : `\`${prefix}:${name}\``,
    );
    const owners = ownersInWords(group.map(({ on }) => on));
    return group
      .slice(0, 1)
      .map(({ status, note }) => line([...new Set(names)].join(', '), owners, STATUS_WORDS[status], note));
  });
}

function ownersInWords(lists: readonly (readonly string[] | null)[]): string {
  const owners = [...new Set(lists.flatMap((on) => on ?? []))];
  if (lists.includes(null)) return 'any';
  return owners.length > 12 ? 'flow nodes' : owners.map((owner) => `\`${owner}\``).join(', ');
}
