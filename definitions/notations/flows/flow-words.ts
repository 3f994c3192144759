/**
 * Rewords findings about a flow in the keys of flows.
 *
 * A flow is checked as the BPMN model that it becomes, and those checks name BPMN elements and `q:` attributes that
 * are nowhere in the author's file. Wording each message twice would put flows into every check, so the words are
 * replaced here. Quoted text is the author's own and stays as it is.
 */
import type { Finding } from '../../../base/engine-error.ts';

/** The replacements of BPMN terms by flow terms. They apply in order: whole phrases first, then single names. */
const WORDS: readonly (readonly [RegExp, string])[] = [
  [
    /add a compensation throw event where a failure is handled/,
    'add the step compensate: all to an on-error handler',
  ],
  [
    /^q:audit has no meaning on \w+Gateway;.*/,
    'audit has no meaning on a step that only branches; put it on the steps inside',
  ],
  [/write cancelActivity="false", and end its path after the reminder/, 'add continue: true'],
  [/should undo, in the same scope/, 'should undo, in the same block'],
  [/attach it to another activity or remove it/, 'move it to another try or remove it'],
  [/as another boundary event of/, 'as another handler of'],
  [/as another event sub-process of/, 'as another handler of'],
  [/an event that does not interrupt/, 'a handler with continue: true'],
  [/a boundary event catches/, 'an on-error handler catches'],
  [/send the request by a send task/, 'send the request with a send step'],
  [/register it at the start event/, 'give the start an alias of that name'],
  [/there is no q:source for the answer/, 'the call has no response'],
  [/take the element out/, 'remove the step'],
  [/^The model /, 'The flow '],
  [/\b(?:error|escalation)Ref leads to/, 'the code is'],
  [/\bsignalRef leads to/, 'the signal is'],
  [/an XML name of at most/, 'an id has letters, digits, -, _ and ., and at most'],
  [/correct calledElement/, 'correct the id'],
  [/\bcalledElement\b/g, 'flow'],
  [/\b(?:errorCode|escalationCode)\b/g, 'code'],
  [/\bq:header\b/g, 'header'],
  [/\bq:param\b/g, 'input'],
  [/\bq:source\b/g, 'response'],
  [/\bq:throw\b/g, 'throws'],
  [/\ba (`?)q:(?=[aeiou])/g, 'an $1'],
  [/\bq:/g, ''],
  [/\b(\w+)="(true|false)"/g, '$1: $2'],
  [/\btimeDuration\b/g, 'after'],
  [/\btimeDate\b/g, 'at'],
  [/\btimeCycle\b/g, 'every'],
  [/\bboundaryEvent\b/g, 'handler'],
  [/\bstartEvent\b/g, 'start'],
  [/\b(?:\w+Task|\w+Gateway|intermediate\w+Event|endEvent|subProcess|callActivity)\b/g, 'step'],
];

/** Matches the camel-case attributes whose keys in a flow are the same words with hyphens. */
const CAMEL_KEYS =
  /\b(?:maxAttempts|initialDelay|backoffCoefficient|maxDelay|nonRetryableCodes|dedupKey|onConflict|contentType|candidateUsers|candidateGroups|followUp|formKey|perRun)\b/g;

/** An author's text in quotes, as `quoteText` writes it; not the value of an XML attribute that a message proposes. */
const QUOTED = /(?<!\w=)"(?:[^"\\]|\\.)*"|(\w="(?:true|false)")/g;

/** This finds terms of BPMN that remain in a message after it has been reworded. */
const BPMN_WORDS =
  /\bq:\w|\b(?:sequence flow|gateway|boundary event|end event|start event|throw event|attributes?|elements?|activity|association|BPMN file|XML)\b|\b[a-z]+(?:Ref|Event|Task|Gateway|Definition|Element|Process)\b/;

/** Whether the finding is one that a check of models has made about a flow. */
export function isAboutFlowModel({ code, place }: Pick<Finding, 'code' | 'place'>): boolean {
  return (
    /^SUTRA\.(?:BPMN|Q|LINT|PACKAGE)\./.test(code) &&
    /(?<!(?:^|\/)(?:package|channels))\.ya?ml$/i.test(place.file ?? '')
  );
}

/** Rewords a finding about a flow, and returns any other unchanged. */
export function inFlowWords(finding: Finding): Finding {
  return isAboutFlowModel(finding) ? { ...finding, message: reworded(finding.message) } : finding;
}

/** Rewords an error code's remedy for a flow. Returns null if the remedy applies only to BPMN files. */
export function flowRemedy(remedy: string): string | null {
  const text = reworded(remedy);
  return BPMN_WORDS.test(text) ? null : text;
}

function reworded(text: string): string {
  const quoted: string[] = [];
  const masked = text.replace(QUOTED, (found, proposed: string | undefined) =>
    proposed === undefined ? `"${quoted.push(found) - 1}"` : found,
  );
  return WORDS.reduce((each, [from, to]) => each.replace(from, to), masked)
    .replace(CAMEL_KEYS, (key) => key.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`))
    .replace(/"(\d+)"/g, (found, index: string) => quoted[Number(index)] ?? found);
}
