/** Writes `docs/reference/lint.md`: how to lint, and twenty typical mistakes with what the linter itself says of them. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Finding } from '../../base/engine-error.ts';
import { loadSettings } from '../../config/load.ts';
import { findingCodes } from '../../definitions/package/report/finding-codes.ts';
import { formatFindings } from '../../definitions/package/report/format.ts';
import { lintPackage } from '../../definitions/package/report/lint.ts';
import { ROOT_DIR } from './code-tables.ts';
import { mistakes, type Mistake, type MistakeEdit } from './lint-mistakes.ts';
import { GENERATED } from './markdown.ts';

const MARK = '▮';
/** `FROM` and `TO` enclose the text that an edit has put into a file. */
const FROM = '\u0001';
const TO = '\u0002';
const PACKAGE_DIR = join(ROOT_DIR, 'test/fixtures/lint/orders');

/** The text of each file of a package, by its path. */
export type PackageTexts = ReadonlyMap<string, string>;

/** The package that has no mistake. */
export function soundPackage(): PackageTexts {
  const paths = readdirSync(PACKAGE_DIR, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(PACKAGE_DIR.length + 1));
  return new Map(paths.sort().map((path) => [path, readFileSync(join(PACKAGE_DIR, path), 'utf8')]));
}

/** Returns the package with the mistake in it, and the places of the expected findings as `file:line:column`. */
export function withMistake(
  sound: PackageTexts,
  mistake: Mistake,
): { readonly files: PackageTexts; readonly marked: readonly string[] } {
  const edited = applyEdits(sound, mistake.edits, ({ wrong }) => wrong);
  const marked: string[] = [];
  const files = new Map<string, string>();
  for (const [path, text] of edited) {
    const withMarks = withoutBorders(text);
    for (let at = withMarks.indexOf(MARK); at >= 0; at = withMarks.indexOf(MARK, at + 1)) {
      const before = withMarks.slice(0, at).replaceAll(MARK, '').split('\n');
      marked.push(`${path}:${before.length}:${(before.at(-1) ?? '').length + 1}`);
    }
    files.set(path, withMarks.replaceAll(MARK, ''));
  }
  return { files, marked };
}

/** Replaces each edit's correct text with the result of `choose`, enclosed in `FROM` and `TO`. */
function applyEdits(
  sound: PackageTexts,
  edits: readonly MistakeEdit[],
  choose: (edit: MistakeEdit) => string,
): PackageTexts {
  const files = new Map(sound);
  for (const edit of edits) {
    const parts = files.get(edit.file)?.split(edit.right) ?? [];
    if (parts.length !== 2) throw new Error(`${JSON.stringify(edit.right)} must be once in ${edit.file}`);
    files.set(edit.file, parts.join(`${FROM}${choose(edit)}${TO}`));
  }
  return files;
}

/** Lints the package under the default ceilings. */
export async function lintTexts(files: PackageTexts): Promise<readonly Finding[]> {
  const dir = mkdtempSync(join(tmpdir(), 'sutra-lint-page-'));
  try {
    for (const [path, text] of files) {
      mkdirSync(dirname(join(dir, path)), { recursive: true });
      writeFileSync(join(dir, path), text);
    }
    const { settings } = loadSettings({ env: {}, cwd: dir });
    return await lintPackage(dir, { operator: { ...settings.externalTask, ...settings.codec } });
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

export async function lintPage(): Promise<string> {
  const sound = soundPackage();
  const sections: string[] = [];
  for (const [index, mistake] of mistakes.entries()) {
    const findings = await lintTexts(withMistake(sound, mistake).files);
    sections.push(mistakeSection(`${index + 1}. ${mistake.title}`, mistake, sound, findings));
  }
  return [INTRODUCTION, ...sections].join('\n\n') + '\n';
}

function mistakeSection(
  title: string,
  { text, edits, remedy }: Mistake,
  sound: PackageTexts,
  findings: readonly Finding[],
): string {
  const changes = edits.filter(({ right, wrong }) => wrong.replaceAll(MARK, '') !== right);
  return [
    `### ${title}`,
    text,
    ...fragments(applyEdits(sound, edits, ({ wrong }) => wrong.replaceAll(MARK, ''))),
    ['```', formatFindings(findings, { codes: findingCodes }), '```'].join('\n'),
    remedy,
    ...fragments(applyEdits(sound, changes, ({ right }) => right)),
  ].join('\n\n');
}

/** Returns the edited lines of each file as Markdown. */
function fragments(edited: PackageTexts): readonly string[] {
  return [...edited].flatMap(([path, text]) => {
    const shown = touchedLines(text);
    const language = path.endsWith('.bpmn') ? 'xml' : 'yaml';
    return shown.length === 0 ? [] : [['```' + language, ...withoutIndentation(shown), '```'].join('\n')];
  });
}

/** Returns the edited lines, with `…` for gaps. An edit that is empty or ends in a line break adds no line at its end. */
function touchedLines(text: string): readonly string[] {
  const shown: string[] = [];
  let isInside = false;
  let last = -1;
  for (const [index, line] of text.split('\n').entries()) {
    const isTouched = isInside ? !line.startsWith(TO) : line.includes(FROM) && !line.includes(FROM + TO);
    isInside = line.lastIndexOf(FROM) > line.lastIndexOf(TO) || (isInside && !line.includes(TO));
    if (!isTouched) continue;
    if (shown.length > 0 && index > last + 1) shown.push('…');
    shown.push(withoutBorders(line));
    last = index;
  }
  return shown;
}

function withoutBorders(text: string): string {
  return text.replaceAll(FROM, '').replaceAll(TO, '');
}

function withoutIndentation(lines: readonly string[]): readonly string[] {
  const indents = lines.filter((line) => line !== '…').map((line) => line.search(/\S|$/));
  const width = Math.min(...indents);
  return lines.map((line) => (line === '…' ? line : line.slice(width)));
}

const INTRODUCTION = `# Lint

${GENERATED}

\`sutra lint <path…>\` reports everything that a deployment would refuse. It also reports likely mistakes, such as dead ends
and waits that nothing can answer. Each finding has a place, a code ([errors.md](errors.md)), a message and a remedy.

## What to check

- **A folder** is checked as a package: all its files, including scenarios, and the references between them.
- **A file** is checked alone: a \`.bpmn\` or \`.dmn\` file, a flow, \`channels.yaml\` or \`package.yaml\`. Lint then skips the checks
  that need other files: references to channels, schemas, decisions, imported decision models and called processes, and the
  package's labels in a bind. Of the findings on [paths](#paths), it gives only \`PATHS_NOT_JOINED\` and \`ALL_FLOWS_TAKEN\`, and it finds no
  value that a choice leaves out. It assumes the defaults of \`unbound-tasks\` and \`listeners\`.
- **Several paths** are checked in order, and their findings are listed together.

With \`--config <file>\`, lint also checks packages against the ceilings in that engine configuration. It cannot know which
functions an engine has registered; only a deployment checks those.

With \`--against <folder>\`, lint also reports one package's [conflicts](packages.md#conflicts-with-running-versions) with its earlier version, and they count for the exit code.
It assumes that every process has instances, and that a pull channel which no process uses has jobs. It sees no callers in other packages.
A channel that is kept from the earlier version is not reported as unused.

## Proven mistakes

These findings prove a wrong result, a loss or a leak, so they are errors. Lint fails, and a new package is refused wherever it is deployed.

| finding | example |
| --- | --- |
| \`BRANCHES_NOT_JOINED\`, \`PATHS_NOT_JOINED\` | Parallel branches meet without a join, so a claim is paid twice. |
| \`ALL_FLOWS_TAKEN\` | The arrows "Yes" and "No" leave a user task without conditions. |
| \`JOIN_NEVER_FIRES\` | A parallel gateway waits for two alternatives. |
| \`CASE_NEVER_TAKEN\`, \`RULE_NEVER_MATCHES\` | \`> 1000\` comes after \`> 100\`, in a choice or under the hit policy FIRST. |
| \`TEST_ALWAYS_PASSES\` | A condition is \`kind != "a" or kind != "b"\`. |
| \`TEXT_READ_AS_NUMBER\`, \`NUMBER_MISREAD\` | \`=4100-20\` gives 4080, and the cell \`> 1,000\` means "over 1, or 0". |
| \`ZONE_ABBREVIATED\` | \`17:00:00@BST\` is the time of Bangladesh. |
| \`DEDUP_KEY_CONSTANT\`, \`ALIAS_CONSTANT\` | The key is \`="order.id"\`, which is the same for all orders. |
| \`WAIT_HIDDEN_BY_START\` | Each message for a wait starts another instance. |
| \`TRANSIENT_LOST\`, \`QUERY_NOT_LISTED\` | A step reads a value that is always null there. |
| \`TIMER_IGNORES_CHANGE\` | A handler extends \`grace\` while a timer with \`after: =grace\` waits. |
| \`UNDO_LEFT_BEHIND\` | \`compensate: all\` does not reach the refund in a called flow that has no \`inputs\`. |
| \`ESCAPING_UNKNOWN\` | A template writes a value into a script, or into SQL, where it can alter the text around it. |
| \`MESSAGE_ADDED_AGAIN\` | After a timeout, a loop adds the last payment to its total again. |
| \`KEY_MISLEADING\` | A call with \`input: {}\` sends every variable, or \`excluded-users: reviewer\` lacks its \`=\`. |

If you mean it, mark the step or element. The error shows the line to write:

\`\`\`yaml
- call: log-visit
  input: { account: =4100-20 }
  intended: TEXT_READ_AS_NUMBER
\`\`\`

\`\`\`xml
<bpmn:serviceTask id="log" implementation="channel:log">
  <bpmn:extensionElements><q:intended finding="PATHS_NOT_JOINED" /></bpmn:extensionElements>
</bpmn:serviceTask>
\`\`\`

- A mark removes only the finding that it names. \`intended\` also takes a list, and \`q:intended\` can be repeated.
- On a block, a sub-process or the process, it covers everything inside. The mark for a condition stands on its \`choose\` or gateway.
- Decision tables, templates and \`channels.yaml\` have no marks. Rewrite the entry, or remove the rule that never decides. Write \`{{{value}}}\` for a value that needs no escaping.
- Where lint only guesses, as that \`1.500\` means 1500, the same code is advice.
- The files of other engines and of the original format get only warnings.
- A package that is already stored still runs, and its unchanged files still deploy. A repair is refused only for a mistake that it adds.

## Entries that were left out

A model runs without these entries, but hardly ever as its author meant. Lint reports each, in flows and in BPMN.

| what is missing | what happens | if you meant it |
| --- | --- | --- |
| an input of a decision | The step raises an incident. | Give the input as \`null\`, or declare the variable that comes from outside. |
| one side of a [correlation key](packages.md#correlation-keys) | No message finds the wait by that key. | |
| the \`=\` in a setting such as \`excluded-users: reviewer\`, or in a request's query or headers | The variable's name is taken as text. | Write \`="reviewer"\`. |
| a user task's assignee or candidates | Only operators can complete the task. | Write \`=null\` as the assignee. |
| the kind of a BPMN task | The instance passes it at once. | Make it a manual task. |
| the code of a named error or escalation | Its handler catches every code. | Remove the name. |
| a deadline's time zone | The time is read in UTC. A timer's computed date fails the instance. | End a time with \`Z\`, and a cron expression with \`UTC\`. |

Where a caller or a merged result may bring variables of any name, lint reports a decision's input only if the task gives other inputs, or if the process has a field of that name.
Of these entries, a model that was made for another engine is checked only for decision inputs, codes and time zones.

## Paths

Lint follows tokens and values along the paths of a process. It reports these in flows and in BPMN, as advice unless they are [proven](#proven-mistakes):

| finding | example | not reported |
| --- | --- | --- |
| \`PATHS_NOT_JOINED\` | Parallel branches meet at a task, or a reminder leads back to the main path, so a claim is paid twice. | a race that terminates or throws before it waits again, or that meets at a gateway and pays nothing |
| \`ALL_FLOWS_TAKEN\` | The arrows "Yes" and "No" leave a user task without conditions. | branches that are joined later |
| \`REMINDER_INTERRUPTS\` | A timeout that is named \`remind\` lacks \`continue: true\`, so it removes the approval. | a path that leads back, or waits again |
| \`RESULT_OVERWRITTEN\` | A second form writes \`approved\` before the first was tested, or two calls have the same \`output\`. | a result that some path reads, unless it is a decision |
| \`DECISION_IGNORED\` | Nothing reads \`approved\` at all, or before a step that is named as a payment; the path of the No has lost its end; or a Yes leads to \`end: rejected\`. | a decision that no call or send follows |
| \`LOOP_CONDITION_FIXED\` | A loop runs until \`job.isDone\`, or breaks then, and no step in it writes \`job\`. | a constant condition, and a declared variable that comes from outside |
| \`ITEM_UNUSED\` | A loop over \`order.lines\` never reads \`line\`. | an item whose name begins with \`_\` |
| \`WRITE_SKIPPED\` | \`payment.id\` is read after a handler, a choice or a \`parallel\` with \`any\` that skips the payment. | a read under a further condition, and declared variables |
| \`MESSAGE_ADDED_AGAIN\` | A loop adds each payment to a total, and a timeout begins the next round with the old payment. | a value that is only read, compared or sent again |
| \`CASES_SWAPPED\` | The case \`method = "card"\` calls \`charge-invoice\`, and the case \`"invoice"\` calls \`charge-card\`. | steps that are not named after the values, or that convert, switch or notify |
| \`LIST_GROWS\` | Each message is appended to a list, in a loop without a bound of 1,000 or less. | a list of ids |

A form's _decision_ is a boolean or a choice with a word such as \`approved\`, \`rejected\` or \`verdict\` in its name or options, in English or German. A question of yes or no is one too, if the form demands nothing else but remarks.
If a process, a choice or a table is too large to search, lint says with \`TYPES_NOT_FOLLOWED\` what it may miss.
Models that were made for another engine are not checked for items and skipped writes.

## Output

\`--format text\` is the default. Each finding is a line, \`file:line:column severity code [element] message\`, followed by the
code's remedy if that adds something. The last line counts errors and warnings. Lines and columns start at 1, and columns count
characters. Output is coloured only in a terminal, and not if \`NO_COLOR\` is set.

A message names an element by its label, as in \`exclusiveGateway "Approved?"\`, and a step by its \`name\`, its \`id\` or its first words, as in \`step "call: charge"\`.
An element without a label is named by a neighbour. \`[element]\` is always the id.
If a finding shows an element only by an id that a modelling tool made, a further line says which element that is.

\`--format json\`:

| key | value |
| --- | --- |
| \`errorCount\`, \`warningCount\` | numbers |
| \`findings\` | in the order of the paths, files, lines and columns; each has the keys below |
| \`code\` | text, stable |
| \`severity\` | \`error\`: a deployment refuses the package; \`warning\`: it does not |
| \`message\` | text |
| \`remedy\` | text, or null when there is nothing more to say |
| \`place\` | \`file\` from the working directory, \`line\`, \`column\`, \`elementId\`, where they apply |
| \`names\` | those further lines: the kind and label for each such id |

\`--format sarif\`: SARIF 2.1.0, for code scanners and editors. Each code is a rule.

The **exit code** is 1 if there is an error, or more warnings than \`--max-warnings\` (default 0). Some warnings are _advice_, which the JSON marks with \`isAdvice\`, and which only \`--strict\` counts.
The exit code is 2 if the configuration is invalid, and otherwise 0.

\`\`\`
sutra lint packages/orders packages/billing --format sarif > lint.sarif
sutra lint bpmn/orders.bpmn --max-warnings 5
\`\`\`

## Tables, choices and constants

Lint reads a \`choose\`, or an exclusive gateway, as a table with the hit policy FIRST. It takes enumerations and bounds from the schema, form or decision that a value comes from.

| finding | example | if you meant it |
| --- | --- | --- |
| \`VALUE_NOT_COVERED\` in a table | No rule has one value of an \`enum\`, or the amounts above \`(1000..10000]\`. | Give the output a default, or the schema a \`maximum\`. |
| \`VALUE_NOT_COVERED\` in a choice | The cases take most values of an \`enum\` and there is no \`else\`, or \`< 100\` and \`> 100\` leave out 100. | Add \`else: []\`. In BPMN, name the default flow. |
| \`CASE_NEVER_TAKEN\` | \`amount > 1000\` comes after \`amount > 100\`. | |
| \`END_MISSING\` | A gateway has only its default flow, a handler undoes the work and goes on to \`end: shipped\`, or a daily alert lacks \`continue: true\`. | Remove the gateway, or give that path its own end. |
| \`TEST_ALWAYS_PASSES\` | A cell is \`>= 100, < 500\`, or a condition is \`kind != "a" or kind != "b"\`. | Write \`-\` or \`else\`. |
| \`TEXT_READ_AS_NUMBER\` | \`account: =4100-20\` gives 4080. A string is \`="4100-20"\`. | Write \`=4100 - 20\`. |
| \`MONTHS_FOR_MINUTES\` | A timer, a deadline or a string has \`P5M\` or another multiple of five months, or a call may take any number of months. \`P1M\` counts on a wait in a loop that only polls, or inside a shorter timeout. | Write \`P0Y5M\`. |

Lint does not ask for a value that an earlier condition tests, for numbers below a first range that begins at 1 or less, or for those above a scale from 0 to 1 or 100.

## Names without a schema

A schema lets lint be sure of a wrong field. Without one, lint gives advice from the rest of the package:

| advice | example |
| --- | --- |
| \`NAME_MISSPELT\` | \`order.amuont\`, where another step or a scenario's message has \`amount\`; likewise a key, variable, alias, group, code or word |
| \`NAME_UNKNOWN\` | \`payment.id\`, where the call has lost its \`output: payment\` |
| \`FIELD_NOT_SENT\` | an input is missing that a scenario expects under \`sent\`, or that three or more other steps all give to the channel |

A scenario may leave fields out. If two names such as \`county\` and \`country\` are both right, put both into a schema or a scenario.

\`VALUE_MAY_BE_NULL\` names an optional field in a place that needs a value: a required input, an alias, a dedup key, a timer, a loop's list,
a task's title or excluded users, or a test such as \`if amount > 10000\`. That includes a decision table's column with such tests, unless one of its cells names \`null\`.

## How much lint finds

Lint finds 1,173 of 1,295 generated slips (91%), and an incident names 14 more. In a clone, \`npm run slips -- --seed 2\` repeats the measurement and lists the rest by kind.

The command makes one slip at a time in the flows and BPMN files of all examples and templates, and in each flow converted to BPMN. It changes one letter of each name, code
and word, drops each \`=\`, input and output, and reads an optional field in place of each one that a JSON Schema requires. It leaves labels, ids and keywords alone.
A slip counts if the package is refused, or if a scenario's path, requests, reply, user tasks or outcome change. It is found if a new finding stands at its step,
or quotes the name at another step. Lint sees each example's own scenarios, but not those that were added to judge the slips.

The rules were developed on the same models with other misspellings, so expect less in a package that has neither schemas nor scenarios. Most of the rest leave no trace in the package:

- An input is dropped, or a word is misspelt, and only the worker knows the right one. Give the channel a schema with \`task: input\`.
- A group or an error code stands only once. List a worker's codes under \`task: errors\`.
- An optional field is compared with \`=\`, which is also the right way to test one.

Lint also misses a variable that only some branches set, and a sum in a loop that has no initial value. The generated slips leave decision tables, forms and channels alone.

\`npm run slips -- --structure\` changes the structure of the same models. Such a slip counts if the package is refused, or if a scenario does other work or reaches a wrong end.
Of the 22 that count, 20 get a finding (91%). The sample is small, and several rules were written for slips in it, so expect less in other models.
The two others reuse an output whose values are each read before they are overwritten. Swapped conditions are found only if the steps are named after the values.

## Twenty typical mistakes

Each example makes one mistake in the same package. Its process takes an order, scores it and reserves the goods in parallel,
rates it, waits for the payment and confirms it. An example shows the mistake, the output of \`sutra lint .\`, and the correction.`;
