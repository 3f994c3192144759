/**
 * Translates the version binding of a Camunda 7 or 8 call or decision task into the attributes of `q:call`.
 *
 * Source: their manuals on call activities and business rule tasks. Without a binding both take the latest version.
 */
import { attributeOf, type XmlElement } from '../data/xml/document.ts';
import { shown } from '../data/xml/shown.ts';
import { filled, part, stringLiteral, trimmed, type Written } from '../data/xml/source-text.ts';
import { camunda7 } from './camunda7/registry.ts';
import { type DialectContext, textAt, ofSetting, refuse } from './dialect-context.ts';
import { feelOfValue } from './juel/written.ts';
import { camundaAttribute, ownAttribute, zeebeElement } from './vendor-settings.ts';

type BindingAttributes = Readonly<Record<string, Written | null>>;

/** Reads a process's version tag in the form of Camunda 7 or 8, or returns null if it has none. */
export function versionTagOf(process: XmlElement): string | null {
  const element = zeebeElement(process, 'versionTag');
  return element === null
    ? processSetting(process, 'versionTag')
    : attributeOf(element, 'value')?.trim() || null;
}

/** Reads an attribute of Camunda 7 on a process. An empty attribute gives null, as a missing one does. */
export function processSetting(
  { attributes }: XmlElement,
  name: 'versionTag' | 'historyTimeToLive',
): string | null {
  const found = attributes.find(
    ({ namespace, localName }) => localName === name && camunda7.namespaces.includes(namespace),
  );
  return found?.value.trim() || null;
}

/** Reads which version of a process or decision a task calls. The names of those attributes begin with `prefix`. */
export function camunda7Binding(
  context: DialectContext,
  task: XmlElement,
  prefix: 'calledElement' | 'decisionRef',
): BindingAttributes {
  const setting = (name: string): Written | null => filled(camundaAttribute(context, task, name));
  const binding = setting(`${prefix}Binding`);
  if (binding === null) {
    // A call in a file that was not made for Camunda 7 defaults to its own deployment.
    const isOwn =
      setting('sameDeployment')?.text === 'true' || (!context.isCamunda7 && prefix === 'calledElement');
    return isOwn ? {} : latestByDefault(context, task);
  }
  if (binding.text !== 'version' && binding.text !== 'versionTag') return plainBinding(context, binding);
  if (binding.text === 'version') {
    const message =
      'version numbers are counted by each installation, and here for a whole module; check the number, or bind by versionTag';
    context.report.warningAt('SUTRA.DIALECT.VERSION_NUMBER', binding.place(), message);
  }
  const value = setting(`${prefix}${binding.text === 'version' ? 'Version' : 'VersionTag'}`);
  // A value without a translation has been reported, so null only keeps the reader from reporting it again.
  const feel =
    value === null
      ? null
      : (feelOfValue(ofSetting(context, task), trimmed(value)) ?? { ...value, text: 'null' });
  return { binding, [binding.text]: feel };
}

/** @param called a `zeebe:calledElement` or a `zeebe:calledDecision` */
export function zeebeBinding(context: DialectContext, called: XmlElement): BindingAttributes {
  const binding = filled(ownAttribute(context, called, 'bindingType'));
  if (binding === null) return latestByDefault(context, called);
  if (binding.text !== 'versionTag') return plainBinding(context, binding);
  const written = filled(ownAttribute(context, called, 'versionTag'));
  const tag = written === null ? null : trimmed(written);
  return {
    binding,
    versionTag: tag === null ? null : tag.text.startsWith('=') ? part(tag, 1) : stringLiteral(tag),
  };
}

function latestByDefault(context: DialectContext, element: XmlElement): BindingAttributes {
  return { binding: textAt(context, element, 'latest') };
}

function plainBinding(context: DialectContext, binding: Written): BindingAttributes {
  if (binding.text === 'latest') return { binding };
  if (binding.text !== 'deployment') {
    const message = `${shown(binding.text)} is no binding here; write latest, deployment or versionTag`;
    refuse(context, 'SUTRA.DIALECT.VALUE_INVALID', binding, message);
  }
  return {};
}
