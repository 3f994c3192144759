/** The rows of `behaviours` in `edition.ts` whose editions are released, and so never change their meaning. */
export const releasedBehaviours = {
  'vendor-settings': {
    since: 2,
    now: 'A setting of another engine that changes what a model does is executed or refused, such as `terminateAll`, the payload of a signal or `local` of a call.',
    before: 'It is left out.',
  },
  'difference-warnings': {
    since: 2,
    now: 'A place where a Camunda model runs differently than in Camunda gets a warning.',
    before: 'It gets none.',
  },
  'file-origin': {
    since: 2,
    now: 'A file that was converted to Camunda 8 is read by that engine’s rules alone, and a target namespace of camunda.org marks a file of Camunda 7.',
    before: 'Any file that declares a namespace of Camunda 7 is read by its rules too.',
  },
  'unmarked-pools': {
    since: 2,
    now: 'In a Camunda file, a pool without `isExecutable` beside an executable process is not deployed.',
    before: 'It is deployed.',
  },
  'camunda-feel': {
    since: 2,
    now: 'BPMN and DMN files that were made for Camunda get Camunda’s FEEL.',
    before: 'They get standard FEEL.',
  },
  'strict-conditions': {
    since: 2,
    now: 'In a Camunda file, a condition that gives null raises an incident, and so does an empty one in Camunda 7.',
    before: 'Null counts as false.',
  },
  'exact-juel': {
    since: 2,
    now: 'JUEL reads properties and writes text as Java does. A missing variable, or a value that cannot be converted, raises an incident.',
    before: 'FEEL’s rules apply to those, which mostly give null.',
  },
  'call-bindings': {
    since: 2,
    now: 'A call of a process or decision follows its binding, and takes the latest version without one. A Camunda 7 decision task gives the result that `mapDecisionResult` names.',
    before: 'A call takes the version in its own package, and a decision gives the standard’s result.',
  },
  'computed-messages': {
    since: 2,
    now: 'A message name may be an expression, and a Zeebe `correlationKey` without `=` names a variable.',
    before: 'Both are fixed text.',
  },
  'data-object-values': {
    since: 2,
    now: 'A data object of Activiti or Flowable begins with the value that the model gives it.',
    before: 'It begins as null.',
  },
  'user-task-settings': {
    since: 2,
    now: 'An assignee, candidate or date of a user task that cannot be evaluated raises an incident.',
    before: 'The task opens without it.',
  },
  listeners: {
    since: 2,
    now: 'Execution listeners of Camunda 7 and task listeners of Camunda 8 run as tasks.',
    before: 'They are refused or left out.',
  },
  'uploaded-forms': {
    since: 2,
    now: 'An upload to a Camunda API keeps its `.form` files.',
    before: 'They are left out, so the same models with other forms are the same deployment.',
  },
  'strict-formats': {
    since: 2,
    now: 'A body that cannot be written in the CSV, XML or form of its content type fails its element.',
    before: 'It is sent as JSON under that content type.',
  },
  'compensation-of-interrupted-blocks': {
    since: 2,
    now: 'In a flow, `compensate` also undoes the finished steps of a `try` that was interrupted.',
    before:
      'It does so only if every handler of such a `try` runs `compensate` and gives out no work. Any other flow may undo those steps by hand, and would undo them twice.',
  },
  'compensation-of-interrupted-calls': {
    since: 3.5,
    now: 'In a flow, or with `q:compensate`, compensation waits for a call that was interrupted while under way, and undoes it if it has succeeded.',
    before: 'The report of such a call is refused, and its work is never undone.',
  },
  'unknown-outcome-incidents': {
    since: 4,
    now: 'Compensation raises an incident for an interrupted call whose outcome is unknown, and waits for an operator.',
    before: 'It skips the call, and the history and the log say so.',
  },
  'late-results-undone': {
    since: 5,
    now: 'In a flow, or with `q:compensate`, a process waits at its end for the reports of interrupted calls, and undoes those that have succeeded.',
    before:
      'It ends at once. A late success that no compensation has undone raises an incident, also in a called flow that its caller has interrupted.',
  },
  'unanswered-attempts': {
    since: 5,
    now: 'An attempt that has failed by a timeout or a broken connection leaves the outcome of an interrupted call unknown.',
    before:
      'Compensation skips the call, and the history says so, unless the worker has reported the outcome `unknown`.',
  },
  'quiet-wait-for-reports': {
    since: 5,
    now: 'Compensation waits for a stopped handler that extends its lock, and raises no incident meanwhile.',
    before:
      'It waits too, but has the incident `SUTRA.CORE.REPORT_OVERDUE` from the end of the original lock until the report.',
  },
  'results-after-a-stop': {
    since: 4,
    now: 'The late result of a handler that has noticed its cancellation is undone like any other.',
    before: 'It raises an incident, because such a handler may have undone its own work.',
  },
  'camunda7-assignments': {
    since: 2,
    now: 'The engine evaluates `${execution.setVariable(…)}` and scripts that only set variables, and takes any other method call of a task for that of a bean.',
    before: 'The assignments are work for a worker, and a method of a string is evaluated.',
  },
  'camunda7-null-retries': {
    since: 2,
    now: 'In the Camunda 7 API, `retries` of a task is null until a worker reports a failure or an operator sets it.',
    before: 'It is a number from the beginning.',
  },
  'camunda7-local-variables': {
    since: 2,
    now: 'In the Camunda 7 API, `localVariables` of a completion stay in their task, and a poll with `localVariables` gets only the task’s own.',
    before: 'They become variables of the process, and such a poll gets all variables.',
  },
  'camunda7-loop-counter': {
    since: 1.5,
    now: 'Clients of the Camunda 7 API, and mappings into a called process, get `loopCounter` from 0.',
    before: 'They get it from 1.',
  },
  'camunda7-deserialised-values': {
    since: 1.5,
    now: 'In the Camunda 7 API, `deserializeValues` gives the content of an `Object` that is serialised as JSON.',
    before: 'The value is always the serialised string.',
  },
  'camunda7-version-tag': {
    since: 1.5,
    now: 'The Camunda 7 API shows the model’s own version tag, if it has one.',
    before: 'It shows the version label of the package. Filters take either.',
  },
  'camunda8-variables': {
    since: 2,
    now: 'Mappings of a Camunda 8 file follow that engine’s scopes: they run in order, targets nest, an input without a source is null, and `outputElement` leaks no variable.',
    before: 'They follow the rules of BPMN files with `q:` mappings.',
  },
  'camunda8-job-settings': {
    since: 2,
    now: 'A Camunda 8 job has the `retries` of its task, and headers keep their line breaks.',
    before: 'It has the retries of its channel, and line breaks become spaces.',
  },
  'camunda8-message-starts': {
    since: 1.5,
    now: 'A Camunda 8 message goes to waiting instances first, and starts no process while an instance runs that the same correlation key started.',
    before: 'A message start event takes every message, and the waits in its module then get none.',
  },
  'decision-values': {
    since: 2.5,
    now: 'The history keeps the inputs, matched rules and result of each decision.',
    before: 'It keeps none of them.',
  },
  'every-end-wins-a-race': {
    since: 3,
    now: 'In `parallel` with `any`, a branch that finishes at an `end` step cancels the other branches.',
    before: 'They go on, unless the `end` has `terminate: true`.',
  },
  'declared-formats': {
    since: 3,
    now: 'A channel may have `charset`, `cloudevents-mode`, `codec: form`, `csv.per-row`, and binary CloudEvents on MQTT. CSV is written in `csv.charset`, and text that the charset of a channel or file lacks fails its element. On NATS and MQTT, a CloudEvent needs no content type.',
    before: 'Those keys are refused, such text is written in UTF-8, and such an event is plain JSON.',
  },
  'broker-keys': {
    since: 3,
    now: 'A channel may have `ordered`, `singleton`, `prefetch-count`, `start-from`, and on RabbitMQ `host`, `port`, `username` and `password`. A routing key, subject or topic that begins with `=` is an expression.',
    before: 'Those keys are refused, and such a name is used as it stands.',
  },
  templates: {
    since: 3,
    now: 'A script may name a file of `scripts/`.',
    before: 'Such a script is read as FEEL.',
  },
  'codec-folders': {
    since: 3,
    now: 'A channel may name a folder of XSD files, or a nested folder of JSON Schemas.',
    before: 'Such files are not read.',
  },
  'type-expressions': {
    since: 3,
    now: 'A `messageTypePattern` with a sign that only regular expressions have, such as `|` or `\\`, also matches as one.',
    before: 'Those signs stand for themselves.',
  },
  'start-aliases': {
    since: 3,
    now: 'A wait without an alias is found by the first alias of the start event that has `onConflict="correlate"`.',
    before: 'No alias finds it.',
  },
  'declared-data-objects': {
    since: 3,
    now: 'A data object of a sub-process is the process’s variable of its name, if `q:variables` declares that and nothing else can write it.',
    before: 'They are two variables, and that of the process stays null.',
  },
  'original-messages': {
    since: 3.5,
    now: 'In the original format, a send, reply or call without a body carries `responseBody` or a variable like it, and a call’s mapping sees the answer as `payload`. `event` has `channel`, `contentType`, `dedupKey` and `idempotencyKey`. A `destination` may be a URL, a codec may be `schemas/<name>`, and `package.yaml` may have `name` and `entryProcesses`.',
    before:
      'A send or call carries all variables, a reply null, the mapping sees the first message, and `event` lacks those fields. The rest is refused.',
  },
  'long-schema-numbers': {
    since: 3.5,
    now: 'A number in a JSON Schema may have 34 digits.',
    before: 'A number that a double would round is refused.',
  },
  'exact-schema-numbers': {
    since: 4,
    now: 'A JSON Schema checks every digit of a number.',
    before: 'It also accepts a number that passes when it is rounded to a double.',
  },
  'xsd-types': {
    since: 3.5,
    now: 'A value gets the type that its XSD gives it in any way: by `xsi:type`, a substitution group, a wildcard, a list or a union. Defaults are filled in, and white space follows the type.',
    before: 'Only the declared type counts. The other values stay text, as they were sent.',
  },
  'xsd-standards': {
    since: 3.5,
    now: 'An XSD file may have an internal DOCTYPE, and the type of a message that an XSD reads may be named by its namespace.',
    before: 'Such a file is refused, and no message has such a type.',
  },
  'xsd-exact-numbers': {
    since: 4,
    now: 'A message is refused if a number of its XSD has more than 34 digits, or is `INF` or `NaN`.',
    before: 'The number stays text, with a warning in the log and `numberKeptAsText` in the history.',
  },
  'template-places': {
    since: 3.5,
    now: 'A template escapes a value for its place, such as a part of a CSV cell or a CDATA section. It knows YAML, JSON lines and vendors’ JSON types, and goes by the file’s name if it does not know the content type.',
    before: 'A value is escaped alike in every place, and not at all for those content types.',
  },
  'expect-unchanged': {
    since: 3,
    now: '`expect="unchanged"` on `q:store` writes only a record that is as the instance last read it.',
    before: 'It is an expression that names a variable.',
  },
  'declared-stores': {
    since: 3,
    now: '`datastores.yaml` keeps data stores in a table of the package.',
    before: 'The file is not read.',
  },
  'called-instances': {
    since: 3,
    now: 'In the Camunda APIs, a process that a call activity of a Camunda file runs is an instance with its own id, business key and variables.',
    before:
      'Its tasks and messages belong to the caller’s instance, and `variables="all"` copies its business key back.',
  },
  'camunda7-readings': {
    since: 3,
    now: 'In a Camunda 7 file, a script without a language is JUEL, a blank `class` or `expression` says nothing, a value without a result variable is not kept, and every input parameter is local. The mappings of a call beside `variables="all"` count in their order and set nothing in the caller. Repeated mappings and error handlers, a loop marker without a condition, a duration written as a cycle, a compensation boundary event without a handler, `decisionResult`, input parameters of events, and boundary events of event sub-processes, are accepted.',
    before:
      'Such a script is FEEL, a blank attribute counts, a context becomes variables, and an input whose name FEEL must quote is a variable of the process. The rest is refused.',
  },
  'variable-names': {
    since: 3,
    now: 'In JUEL and the maps of a Camunda 7 file, a name is always that of a variable, and it may be computed. A file of Camunda Modeler has Java’s JUEL even without a namespace of Camunda.',
    before: 'A function of FEEL, the last message or an earlier entry of a map can stand for it.',
  },
  'long-expressions': {
    since: 3,
    now: 'An expression of a Camunda file may have 200,000 characters.',
    before: 'It may have 10,000.',
  },
  'code-as-work': {
    since: 3,
    now: 'The task for code of Camunda 7 describes that code, and a variable that its worker names is the result variable. Task listeners, and execution listeners among mappings, in loops and on gateways, run. Simple scripts and HTTP connectors are translated, and `package.yaml` may have `scripts`, `connectors` and `code-channel`.',
    before: 'The whole answer is the result variable. The rest is refused.',
  },
  'kept-listeners': {
    since: 3,
    now: '`listeners: ignore` keeps the listeners that the engine evaluates itself, and `ignore-unsupported` also those that a worker can run.',
    before: 'It drops all, and the second value is refused.',
  },
  'computed-values-hidden': {
    since: 4,
    now: 'A variable that is computed from a sensitive one is hidden too, unless it is declared with `sensitive: false`.',
    before: 'Operators are shown it, and can search for it. Lint says so.',
  },
  'typed-labels': {
    since: 4,
    now: "With the types of `sutra types`, a client that does not name the package's tenant and module is a compile error.",
    before: 'The compiler does not check them.',
  },
  'camunda7-execution': {
    since: 3.5,
    now: 'A Camunda 7 process runs by that engine’s rules. A branch and its code run to the next wait before another begins. Interrupted elements run their end listeners and outputs, conditions are evaluated at each change of a variable, and an uncaught error of an end event or of code ends its path. Mappings, joins, loops and compensation follow that engine too.',
    before: 'It runs by the rules of BPMN, and its branches take turns.',
  },
  'camunda7-ignored-marks': {
    since: 3.5,
    now: 'In a Camunda 7 file, a loop marker repeats nothing, and an exclusive gateway takes a flow without a condition in the order of the file.',
    before: 'The marker repeats its activity, and such a flow is taken last.',
  },
  'exact-translation': {
    since: 3.5,
    now: 'Translated JUEL, Groovy and JavaScript have their own language’s methods, indexes, arithmetic and block scopes. The key of a map parameter may be an expression, and a data object’s name always means its variable.',
    before:
      'FEEL’s functions stand for them, and give null where the language throws. Such a key is fixed text.',
  },
  'uncaught-worker-errors': {
    since: 4,
    now: 'In a Camunda 7 process, the BPMN error of an external task ends its path if nothing catches it, as it does there.',
    before: 'It is an incident.',
  },
  'camunda7-scope-listeners': {
    since: 4,
    now: 'With `listeners: ignore` or `ignore-unsupported`, Camunda 7’s listeners at the end of a process or event sub-process, and those among the mappings of a compensated activity, are treated like any other.',
    before: 'With those settings they are left out.',
  },
  'new-findings-count': {
    since: 4,
    now: 'Findings that release 0.3.0 did not report count for the exit code of `sutra lint`, and some are errors.',
    before: 'They are warnings that lint shows and does not count.',
  },
  'failures-of-workers': {
    since: 5,
    now: 'A handler for `SUTRA.EXTERNAL_TASK.TERMINAL` gets the code and the message of the worker’s last failure in its variables.',
    before: 'It gets that code, and a fixed sentence.',
  },
  'migrations-check-variables': {
    since: 5,
    now: 'A migration to the deployment is refused if later steps read a variable that the instance cannot have.',
    before:
      'The migration is made, and `missingVariables` in its answer, the history and the log name the variable.',
  },
  'typed-forms-and-errors': {
    since: 5,
    now: 'The types of `sutra types` demand the required fields of a form, and have the error codes that a channel declares.',
    before: 'Every field is optional, and any code is allowed.',
  },
  'job-defaults': {
    since: 5,
    now: 'Only `lost-lock`, `bad-result` and `effect: once` change how a job treats an expired lock or an invalid result.',
    before:
      'With `retry`, `timeout` or any other key of a contract on its channel, a job treats both as a call does.',
  },
  'registered-task-options': {
    since: 5,
    now: 'A registered function gets all task options of the channel `registered:<name>` and of its service.',
    before: 'It gets their limits, but not their attempts, delays, timeout, lock duration or effect.',
  },
  'every-list-limited': {
    since: 5,
    now: '`sutra.feel.max-list-size` limits every list that an expression makes.',
    before:
      '`concatenate`, `union`, `distinct values`, `flatten`, paths into lists and the operators of scripts can exceed it.',
  },
  'flows-as-programs': {
    since: 5,
    now: 'In a flow, each run of a `for-each` has its own variables, a race on a variable is refused, `end` ends the flow, a `repeat` that reaches `at-most` throws an error, a step without `output` writes nothing, and undo steps see the variables of their step.',
    before:
      'Runs share their variables, `end` ends only its path, such a `repeat` goes on, the properties of a result become variables, and undo steps see the latest values. Lint says where that matters.',
  },
  'replies-to-own-path': {
    since: 5,
    now: 'A reply never goes to a request that only another branch has taken.',
    before:
      'If a branch has taken no message and its reply would reach nobody, the requests of the branches that lose to it get that reply.',
  },
  'interrupted-undo-incidents': {
    since: 5,
    now: 'In a flow, or with `q:compensate`, a call of an undo step raises an incident if it is interrupted.',
    before:
      'Only the history says that the undoing was interrupted, unless the step had an incident already.',
  },
  'deadlines-outlive-failures': {
    since: 5,
    now: 'An interrupting timer or message around a failed step still fires, and ends the step with its incident.',
    before: 'It waits for the repair, with the rest of the instance.',
  },
  'camunda8-execution': {
    since: 5,
    now: 'A Camunda 8 process runs by that engine’s rules for jobs, incidents, messages, versions, the scopes of events, compensation, loops, conditions and values.',
    before:
      'It runs by the rules of BPMN in those places, so its result can differ without an incident. A job keeps the variables with which it was created, and a `zeebe:conditionalFilter` that leaves out any change is refused.',
  },
  'current-task-variables': {
    since: 5,
    now: 'An external task of a Camunda 7 process has the variables of the moment at which it is fetched.',
    before: 'It has those of the moment at which it began, also after a correction and a retry.',
  },
  'flowable-order': {
    since: 5,
    now: 'A process of Flowable or Activiti has Camunda 7’s order of work: a branch and its code run to the next wait before another begins.',
    before:
      'The code of parallel branches and loops is handed out together, so one task can overwrite the result of another.',
  },
  'stated-dialects': {
    since: 5,
    now: 'A BPMN file with the `q:` namespace and the marks of another engine must state its dialect. An upload takes that of its API.',
    before:
      'Unless it states another, it has Sutra’s dialect, so one `q:` element turns off the other engine’s rules.',
  },
  'ignored-schema-keywords': {
    since: 5,
    now: 'In a JSON Schema of draft-06 or draft-07, keywords beside `$ref` are ignored, as those drafts say. Draft-06 also ignores `if`.',
    before: 'They apply.',
  },
  'strict-cloud-events': {
    since: 5,
    now: 'A CloudEvent that breaks its specification is refused, or fails the step that sends it. A time zone is sent as its offset, and a structured event has integer and boolean extensions as such.',
    before: 'Such an event is accepted or sent, and every attribute leaves as its text.',
  },
  'camunda8-clients': {
    since: 5,
    now: 'Every key of the Camunda 8 API fits a signed 64-bit integer, and an upload’s answer lists its forms. With `sutra.compat.edition`, that holds for earlier deployments too, and a search without `state` also finds ended user tasks.',
    before: 'Keys have up to 58 digits, which only the JavaScript client can read.',
  },
  'test-engine-aborts': {
    since: 5,
    now: 'The test engine aborts the signal of a running handler when its task is cancelled.',
    before: 'The handler runs on, and learns of it only from a call that the engine refuses.',
  },
  'newer-findings-count': {
    since: 5,
    now: 'Findings that release 0.4.0 did not report count for the exit code of `sutra lint`, and some are errors.',
    before: 'They are warnings that lint shows and does not count.',
  },
} as const;
