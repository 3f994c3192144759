/**
 * Reads a file of `flows/` into a flow.
 *
 * R1 Every error, including one in an expression, is reported with its line and column. One error hides another only if a value
 *    is too malformed for its parts to be read.
 * R2 The reader never throws, whatever the file contains.
 */
import type { Finding } from '../../../../base/engine-error.ts';
import { quoteText } from '../../../../base/quote-text.ts';
import type { PackageFile } from '../../../data/package-file.ts';
import { isXmlName } from '../../../data/xml/schema-values.ts';
import type { Written } from '../../../data/xml/source-text.ts';
import { readForm } from '../../yaml/forms.ts';
import { YamlFile, type YamlFormat } from '../../yaml/reader.ts';
import { YamlMapping } from '../../yaml/value.ts';
import type { Flow, Start } from '../flow.ts';
import { PendingId } from '../step-ids.ts';
import { refuseStrayExits } from './exits.ts';
import { refuseWaitsInHandlers } from './held-waits.ts';
import { assignIds } from './ids.ts';
import { hintFor, placesAround, stepsReader } from './steps.ts';
import { refuseUnknownTargets } from './undone.ts';
import { textsIn } from './values.ts';
import { flowForm } from './vocabulary.ts';

export interface FlowReading {
  /** This is null exactly when a finding is an error. */
  readonly flow: Flow | null;
  readonly findings: readonly Finding[];
}

const format: YamlFormat = {
  fileKind: 'flow',
  yamlInvalid: 'SUTRA.FLOWS.YAML_INVALID',
  keyUnknown: 'SUTRA.FLOWS.KEY_UNKNOWN',
  keyMissing: 'SUTRA.FLOWS.KEY_MISSING',
  valueInvalid: 'SUTRA.FLOWS.VALUE_INVALID',
  isGuiding: true,
  hintFor,
  placesAround,
};

/** The limit on YAML nesting, because flows are read and checked recursively. Each nested `choose` takes four levels. */
export const MAX_DEPTH = 64;

export function readFlow(file: PackageFile): FlowReading {
  const yaml = new YamlFile(file, format, { maxDepth: MAX_DEPTH });
  const root = yaml.rootNode('a flow');
  const flow = root === null ? null : readRoot(yaml, YamlMapping.of(yaml, root, 'the flow'));
  const isRefused = yaml.findings.some(({ severity }) => severity === 'error');
  return { flow: isRefused ? null : flow, findings: yaml.findings };
}

function readRoot(file: YamlFile, root: YamlMapping): Flow | null {
  const values = readForm(root, flowForm, stepsReader);
  if (values === null) return null;
  const { starts, steps } = values.steps;
  const flow: Flow = {
    id: values.id ?? idFromName(file, root),
    name: values.name,
    place: root.place,
    ...(values.audit === null ? {} : { audit: values.audit }),
    ...(values.intended && { intended: values.intended }),
    ...(values.inputs && { inputs: values.inputs }),
    ...(values.result && { result: values.result }),
    variables: values.variables ?? [],
    starts: starts.length > 0 ? starts : [startById(root)],
    steps,
    ...(values['on-message'] && { handlers: values['on-message'] }),
    texts: textsIn(file),
  };
  assignIds(flow, file);
  refuseStrayExits(flow, file);
  refuseWaitsInHandlers(flow, file);
  // A step with an error is not in the tree, so a reference to it would seem unknown.
  if (file.findings.every(({ severity }) => severity !== 'error')) refuseUnknownTargets(flow, file);
  return flow;
}

function startById({ place }: YamlMapping): Start {
  return { id: new PendingId(place), name: null, place, trigger: null, aliases: [] };
}

/** Derives the process id from the file's name, without its folder and extension. */
function idFromName(file: YamlFile, root: YamlMapping): Written {
  const text = (file.path.split('/').at(-1) ?? '').replace(/\.ya?ml$/i, '');
  if (!isXmlName(text) && !root.has('id')) {
    const message = `the file's name, ${quoteText(text)}, is no id of a process; write one with the key id`;
    root.error('SUTRA.FLOWS.ID_NEEDED', message);
  }
  return { text, place: root.place, inside: root.place };
}
