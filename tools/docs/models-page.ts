/** Writes `docs/reference/models.md`: every extension of the modelers that we know, and what becomes of it. */
import { dialectRegistries } from '../../definitions/dialects/check-names.ts';
import type { DialectRegistry, ExtensionRow, ExtensionStatus } from '../../definitions/dialects/registry.ts';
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
      `You can deploy files from the modelers of Camunda 8 (Zeebe), Camunda 7, its forks and jBPM unchanged. Sutra translates their
extensions into BPMN and its own \`q:\` vocabulary; findings still point at the line that the author wrote. An extension that
cannot be translated is refused with a code ([errors.md](errors.md)), a place and a remedy. Where an element runs with a known
difference, a warning says so. A name in a vendor's namespace that is not listed here is not executed, and gets a warning because
the vendor's engine may act on it. Other namespaces are ignored. A package stored by an earlier release keeps the meaning that it
had then ([packages.md](packages.md#versions)). The tables below give each extension one of these statuses:

- **executed**: it has the same meaning as in the vendor's engine.
- **kept**: it is meant for people and tools. It stays in the file, and the engine does not read it.
- **accepted**: it has no effect, because Sutra already behaves that way or the setting does not apply.
- **code**: it names code for another engine. It is refused, or becomes an external task if the package allows that.
- **listener**: it is refused, or skipped if the package allows that.
- **refused**: the package is not deployed. A blank value, or one that switches the feature off, is accepted.

${BEHAVIOUR}`,
      publicModelsSection(),
      ...dialectRegistries.map(registrySection),
    ].join('\n\n') + '\n'
  );
}

const BEHAVIOUR = `## Work

A topic or job type becomes a pull channel of the same name, which workers use like any other
([external-tasks.md](external-tasks.md)). If \`channels.yaml\` does not declare the channel, Sutra adds it with the operator's
defaults and warns with \`SUTRA.PACKAGE.CHANNEL_ADDED\`.

A job type or topic may be an expression, which is evaluated when the task begins, after its input mappings. The package then
gets the pull channel \`*\`, and workers fetch its tasks under whatever name the expression gives. Declare \`*\` in
\`channels.yaml\` to give these tasks a policy; the list of topics does not count them. A job's \`retries\` come from \`task: retries\` of its channel, else from the
model, else from the operator's default. More than \`sutra.external-task.max-retries\` is an error.

Java classes, beans and scripts in other languages are not run. A task that needs one is refused, unless \`package.yaml\` says

\`\`\`yaml
labels: { tenant: acme, module: billing, version: '1.0.0' }
unbound-tasks: external-task
listeners: ignore
\`\`\`

Both settings default to \`refuse\`, because such a task waits for ever unless somebody has written its worker. For uploads through
a Camunda API, the operator sets \`sutra.compat.code-as-tasks\` and \`sutra.compat.ignore-listeners\` instead.

- \`unbound-tasks: external-task\` turns such tasks, and tasks without an implementation, into external tasks. The channel is
  named after the class or bean, else \`<process id>.<element id>\`. A warning names each channel. The task waits until a worker
  completes it. The fields of a class become task headers; a field that is itself code is left out, with a warning.
- \`listeners: ignore\` skips listeners, with a warning for each. Their code does not run.

An execution listener of Camunda 8 runs as a service task before or after its element, with the id \`<element>.before.1\` or
\`<element>.after.1\`. Unlike there, the variables that it returns are not local to the element, and the element's boundary
events do not interrupt it. An activity with input mappings or a loop runs with its listeners in a sub-process
\`<element>.scope\`, so they see the inputs and run for each instance. A listener is refused at the end of a process, and where no
task can stand for it ([camunda8.md](camunda8.md#differences-in-models) lists the cases).

An execution listener of Camunda 7 runs as a task in the same way, or as \`<flow>.take.1\` on a flow. The rules for tasks apply:
\`\${execution.setVariable('name', value)}\` is evaluated, and a class or bean needs \`unbound-tasks: external-task\`. It is
refused on an activity with a loop, or with mappings unless it only sets variables that they do not use. Task listeners are refused.

## Messages

A message event or task without \`q:source\` or \`q:send\` uses the channel with its message's name, with \`-\` for each space.
If \`channels.yaml\` does not declare that channel, Sutra adds one. Two names in a package that give the same channel get a warning.

| the package's models      | the channel                                                                  |
| ------------------------- | ---------------------------------------------------------------------------- |
| only wait for the message | http, \`POST /channels/<tenant>/<module>/<name>\`, answered when it is stored |
| only send it              | pull: a worker takes it to whom it is for                                    |
| do both                   | local, from process to process of the module                                 |

The properties of the message's payload become variables. A message finds its waiting instance in one of two ways:

- With a Zeebe subscription, by its \`correlationKey\`. The message carries the value in the header \`correlation-key\` or the
  payload property \`correlationKey\`.
- Otherwise, by the variable \`businessKey\`. The message carries the value in the header \`business-key\` or the payload
  property \`businessKey\`.

To start a process whose start event has no trigger, call \`POST /sutra/processes/<id>/start\` with variables and a business key.
An instance of a Camunda 7 model that starts with a \`businessKey\` variable gets an alias of that name.

A message name that is an expression is refused, unless it is a constant.

A Camunda 7 receive task without a message waits until it is triggered. Complete it like a user task.

## Errors

In a model of Camunda 7 or a fork, an \`errorRef\` that matches no \`bpmn:error\` is taken as the error code itself, both for
throwing and for catching. References to messages and signals must match an element. Camunda 7 has the same rules.

The code of a thrown error or escalation in Camunda 8, and the name of a signal in Camunda 7 and 8, may be an expression. It is
evaluated when the event is reached. The signal of a process's start event needs a fixed name.

## Gateways

- The condition of a default flow is ignored, as BPMN says, with a warning. This holds for every file.
- In a Camunda 7 file, the only flow without a condition out of an exclusive gateway that has no default flow is the default,
  with a warning. Camunda 7 announces the same, but at run time it takes that flow without evaluating the flows that follow it
  in the file. The warning says when that can matter.
- In a Camunda 7 file, a flow without a condition out of an inclusive gateway is always taken.
- In Camunda 7 and 8 files, a flow's condition or a completion condition that gives null is an incident.
- In Camunda 7 and 8 files, conditions after a parallel or event-based gateway are ignored, with a warning.

## Expressions

Zeebe's expressions are already FEEL. Camunda 7's JUEL (\`\${…}\`, \`#{…}\`) is translated into FEEL where FEEL has an equivalent:
operators, properties, indexes and some methods. An expression that calls a bean or a Java class is refused. JUEL's type
conversions apply, and \`loopCounter\` counts from 0 ([camunda7.md](camunda7.md#expressions)).
A variable that does not exist is an incident, but only makes the condition of a conditional event false.
\`execution.getVariable('name')\` gives null instead.
As in Camunda 7, \`language="http://www.w3.org/1999/XPath"\` is ignored.

A file counts as a Camunda 7 model if it declares a namespace of Camunda 7 or a fork. A file that declares no Zeebe namespace
also counts if its \`modeler:executionPlatform\` is \`Camunda Platform\`, if its target namespace is at camunda.org, activiti.org, flowable.org
or operaton.org, or if it has conditions in \`\${…}\`. A file that declares \`urn:sutra:q:1.0\`, or whose platform is
\`Camunda Cloud\`, never counts. Nor does one that names no platform, has a \`zeebe:taskDefinition\` and has no conditions in \`\${…}\`.

## Data

Input mappings create local variables of the activity. Output mappings run when its work is done and write to the scope around
it. In Camunda 7 every variable of the result leaves the activity as well, except a worker's \`localVariables\`.

A file that uses Zeebe's extensions follows Camunda 8's rules:

- With output mappings, only the mapped values leave a task or an event. The rest of a job's result, or of the payload of a
  message, signal or error, is dropped. If a mapping of an event fails, the payload waits for the retry in a variable named
  \`payload of <element> <token>\`.
- Mappings run in order, and each sees the results of those before it. A mapping without a source gives null.
- An input with the target \`address.zip\` creates a local \`address\` with only the mapped properties. An output with that
  target keeps the other properties.
- The variables of a BPMN error go to the event that catches it.
- If a loop's \`outputElement\` is a variable or a property of one, that variable is local to each instance.

In Camunda 7 a loop may have a cardinality beside a collection: the cardinality counts the instances, and each takes the item of
its number. In a file of jBPM (\`http://www.jboss.org/drools\`) an input without a source is set to the text that is written,
whatever the language of the file; \`#{…}\` in it is translated as JUEL is.`;

const APPLICATION_SAMPLE = `Those are mostly test models. Of a small sample of application files, 12 of 15 executable BPMN files compile by default, 14 with
\`unbound-tasks: external-task\`, and 5 of 5 DMN files. Two BPMN files have Java delegates, and one has conditions in the syntax of Zeebe
before 0.23. The sample is every third \`src/main/resources/order-process.bpmn\` and every second \`src/main/resources/decision.dmn\` in an index of GitHub,
and every eighth model of camunda-community-hub/camunda-8-examples, less one drawing. A language model retyped the files with their
structure, settings and expressions but without diagrams and labels, so the figures are an estimate.`;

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
Group ([sources](../../CONTRIBUTING.md#the-public-corpus)). ${withDecisions.of} of them are marked as executable. This many of those deploy:`,
    [
      line('', 'models', 'share'),
      line('---', '---', '---'),
      share('with the default package settings', alone),
      share('with `unbound-tasks: external-task` and `listeners: ignore`', allowed),
      share('the same, with stand-ins for decisions whose DMN files are missing', withDecisions),
      share(
        'the same, not counting negative tests and drawings, which their own engine does not run',
        runElsewhere,
      ),
    ].join('\n'),
    `The others are refused for these reasons. In the repository, \`${REFUSALS_FILE}\` has the model-labelled
reason for each file.`,
    [line('class', 'models', 'what it means'), line('---', '---', '---'), ...classes].join('\n'),
    APPLICATION_SAMPLE,
  ].join('\n\n');
}

function registrySection(registry: DialectRegistry): string {
  const namespaces = registry.namespaces.map((namespace) => `\`${namespace}\``).join(', ');
  return [
    `## ${registry.name}`,
    `Namespaces: ${namespaces}.`,
    [
      line('extension', 'on or in', 'what we do', 'notes'),
      line('---', '---', '---', '---'),
      ...registry.rows.toSorted(byName).map((row) => extensionLine(registry, row)),
    ].join('\n'),
  ].join('\n\n');
}

function byName(one: ExtensionRow, other: ExtensionRow): number {
  return one.name.localeCompare(other.name) || one.kind.localeCompare(other.kind);
}

function extensionLine({ prefix }: DialectRegistry, { kind, name, on, status, note }: ExtensionRow): string {
  const written = kind === 'element' ? `\`<${prefix}:${name}>\`` : `\`${prefix}:${name}\``;
  return line(written, ownersInWords(on), STATUS_WORDS[status], note);
}

function ownersInWords(on: readonly string[] | null): string {
  if (on === null) return 'any';
  return on.length > 12 ? 'flow nodes' : on.map((owner) => `\`${owner}\``).join(', ');
}
