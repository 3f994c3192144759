/**
 * Builds a BPMN document from a flow, by the rules of docs/reference/flows.md, so that the BPMN checks and readers apply.
 *
 * D1 Every element and attribute has a position in the author's file: that of its source text, or else that of its step.
 * D2 The same flow gives the same document, including its ids.
 * D3 The document is complete: an open path gets an end event, and an unreachable step is reported.
 */
import type { Finding } from '../../../../base/engine-error.ts';
import type { XmlDocument, XmlElement } from '../../../data/xml/document.ts';
import { MadeDocument } from '../../../data/xml/made-document.ts';
import { Origins } from '../../../data/xml/translated-document.ts';
import { ElementMaker } from '../../bpmn/element-maker.ts';
import { FLOW_NAMESPACE_PREFIX } from '../../bpmn/namespaces.ts';
import { compensationOf } from '../compensation.ts';
import { exitSitesOf, rethrowsOf } from '../exits.ts';
import type { Flow, Start } from '../flow.ts';
import { generated, type BuildContext } from './context.ts';
import { catching } from './events.ts';
import { buildEventSubProcess } from './handlers.ts';
import { BuiltIds } from './ids.ts';
import { BuiltRoots } from './roots.ts';
import type { Path } from './scope.ts';
import { joined, nodeOf, type Outcome, type Site } from './site.ts';
import { builders, openSite, type Builders } from './steps.ts';
import { aliasesOf, auditOf, intendedOf, signatureOf, variablesOf } from './vocabulary.ts';

/** Builds the BPMN document. Errors in the sequence of steps are added to `findings`, and a document is still returned. */
export function buildDocument(flow: Flow, findings: Finding[], byVerb: Builders = builders): XmlDocument {
  const origins = new Origins();
  const make = new ElementMaker(origins);
  const ids = new BuiltIds(flow, findings);
  const context: BuildContext = {
    make,
    ids,
    roots: new BuiltRoots(make, ids),
    compensation: compensationOf(flow),
    exitSites: exitSitesOf(flow),
    rethrows: new Map(rethrowsOf(flow)),
    findings,
  };
  const process = buildProcess(openSite(context, byVerb), flow);
  const at = generated(flow.place);
  const attributes = { targetNamespace: generated(flow.place, FLOW_NAMESPACE_PREFIX + flow.id.text) };
  const root = make.bpmn('definitions', at, attributes, [...context.roots.elements, process]);
  return new MadeDocument(flow.place().file ?? '', root, origins);
}

function buildProcess(site: Site, flow: Flow): XmlElement {
  const { make } = site.context;
  const [first] = flow.starts;
  const starts = flow.starts.map((start) => buildStart(site, start));
  const begin = first === undefined ? null : joined(site, first, 'exclusiveGateway', starts);
  const { open } = begin === null ? { open: null } : site.steps(flow.steps, begin);
  if (open !== null) buildLastEnd(site, open);
  for (const handler of flow.handlers ?? []) buildEventSubProcess(site, handler);
  const inside = [
    ...signatureOf(make, flow),
    ...variablesOf(make, flow.variables),
    ...auditOf(make, flow.audit),
    ...intendedOf(make, flow.intended),
  ];
  const at = flow.variables[0]?.name ?? flow.audit ?? generated(flow.place);
  const extensions = inside.length === 0 ? [] : [make.bpmn('extensionElements', at, {}, inside)];
  const attributes = { id: flow.id, name: flow.name, isExecutable: generated(flow.place, 'true') };
  return make.bpmn('process', generated(flow.place), attributes, [...extensions, ...site.scope.elements()]);
}

function buildStart(site: Site, start: Start): Outcome {
  const { trigger, aliases, request } = start;
  const { make } = site.context;
  const extras = trigger === null ? { extensions: aliasesOf(make, aliases) } : catching(site, trigger);
  const settings = request === undefined ? [] : [make.q('request', generated(start.place), request)];
  const extensions = [...(extras.extensions ?? []), ...settings];
  return { open: site.scope.add(nodeOf(start, 'startEvent', { ...extras, extensions }), []), mayEnd: false };
}

/** Adds the final end event. If a bare `end` has taken its id, it gets another, which is safe as no token waits at an end. */
function buildLastEnd({ context, scope }: Site, open: Path): void {
  const { place } = open;
  const id = generated(place, context.ids.free('end'));
  scope.add({ kind: 'endEvent', id, name: null, place }, [open]);
}
