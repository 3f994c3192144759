/** Lists the extensions that jBPM's modelers write. */
import { type DialectRegistry, refusedUnless, rows } from '../registry.ts';
import { JBPM_NAMESPACE } from './constants.ts';

export const jbpm: DialectRegistry = {
  name: 'jBPM',
  prefix: 'drools',
  namespaces: [JBPM_NAMESPACE],
  rows: [
    ...rows(
      'attribute',
      'code',
      'task',
      'taskName',
      'names a work item handler, which is code of another engine',
    ),
    ...rows(
      'attribute',
      'code',
      'businessRuleTask',
      'ruleFlowGroup',
      'rules of Drools are code of another engine',
    ),
    ...rows(
      'attribute',
      'code',
      'serviceTask',
      'serviceimplementation serviceinterface serviceoperation',
      'a Java or web service is code of another engine',
    ),
    ...rows(
      'element',
      'listener',
      '*',
      'onEntry-script onExit-script',
      'the script would not run: make what it does a task of the process',
    ),
    ...refusedUnless(
      ['true'],
      'callActivity',
      'waitForCompletion',
      'a call always waits: start the process with a message',
    ),
    ...refusedUnless(['false'], 'process', 'adHoc', 'use an ad hoc sub-process'),
    ...rows(
      'attribute',
      'mapped',
      'sequenceFlow',
      'priority',
      'accepted where the priorities agree with the order of the flows in the file; else refused',
    ),
    ...rows('attribute', 'accepted', 'callActivity', 'independent', 'a called process ends with its caller'),
    ...rows('element', 'code', 'process', 'global import', 'used only by code of that engine'),
    ...rows('attribute', 'code', 'global import', 'identifier type name', 'used only by code of that engine'),
    ...rows('attribute', 'data', 'userTask', 'taskName scriptFormat', 'for people and tools'),
    ...rows(
      'attribute',
      'data',
      '*',
      'packageName version bgcolor bordercolor selectable boundaryca dockerinfo dg dtype esccode erefname msgref signalrefname',
      'of the modeler',
    ),
    ...rows(
      'element',
      'data',
      '*',
      'metaData ProcessAnalysisData',
      'of the modeler. `customScope` of a signal is not read: the signal reaches all instances',
    ),
  ],
};
