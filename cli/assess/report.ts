/** Formats an assessment as text or as a web page. Both show the same outline, and treat a model's strings as plain text. */
import type { AssessedModel, Assessment, Handler, Note, Use } from './assessment.ts';

interface Item {
  readonly text: string;
  readonly details?: readonly string[];
}

interface Section {
  readonly title: string;
  readonly items: readonly Item[];
}

function outline({
  summary,
  settings,
  models,
  handlers,
  topics,
  hosts,
  missing,
  general,
}: Assessment): readonly Section[] {
  const plain = (texts: readonly string[]): readonly Item[] => texts.map((text) => ({ text }));
  const files = (status: AssessedModel['status']): readonly Item[] =>
    plain(models.flatMap((model) => (model.status === status ? model.file : [])));
  const notes = (kind: 'errors' | 'dropped' | 'differences'): readonly Item[] =>
    models.flatMap((model) =>
      model[kind].length === 0 ? [] : { text: model.file, details: model[kind].flatMap(noteLines) },
    );
  const keys = (text: string, values: object): readonly Item[] => {
    const details = Object.entries(values).map(([key, value]) => `${key}: ${String(value)}`);
    return details.length === 0 ? [] : [{ text, details }];
  };
  const counts = [
    `Files: ${models.length}`,
    `Run as they are: ${summary.runs}`,
    `Run with the settings and handlers below: ${summary['needs-settings']}`,
    `Refused: ${summary.refused}`,
    `Handlers to write: ${handlers.length}${summary.refused > 0 ? ', not counting those of refused files' : ''}`,
  ];
  const sections = [
    { title: 'Summary', items: plain(counts) },
    {
      title: 'Settings to use',
      items: [
        ...keys('Of the engine, for uploads through the Camunda API', settings.engine),
        ...keys('Or in package.yaml', settings.package),
      ],
    },
    { title: 'Refused', items: notes('errors') },
    { title: 'Listeners that the settings leave out', items: notes('dropped') },
    {
      title: 'Handlers to write',
      items: handlers.map(({ key, uses }: Handler) => ({ text: key, details: uses.flatMap(useLines) })),
    },
    { title: 'Topics whose workers can stay', items: plain(topics) },
    {
      title: 'Hosts to list in sutra.outbound.allow',
      items: plain(hosts.map((host) => (host === '*' ? 'the hosts of URLs that are computed' : host))),
    },
    { title: 'Called, but not in this folder', items: plain(missing) },
    { title: 'Differences to check', items: notes('differences') },
    { title: 'In every process', items: plain(general) },
    { title: 'Run as they are', items: files('runs') },
    { title: 'Run with the settings', items: files('needs-settings') },
    { title: 'Not executable', items: files('not-executable') },
  ];
  return sections.filter(({ items }) => items.length > 0);
}

function noteLines({ code, message, remedy, line }: Note): readonly string[] {
  return [
    `${line === null ? '' : `line ${line}: `}${message} [${code}]`,
    ...(remedy === null ? [] : [`  ${remedy}`]),
  ];
}

/** Returns lines that say where a handler is used, and what it must do there. */
export function useLines({ file, line, element, name, work, operands }: Use): readonly string[] {
  const code =
    work.script ??
    work.expression ??
    work.class ??
    work.resource ??
    work.connector ??
    'the model does not say what it does';
  const facts = [
    ...code.split(/\r\n?|\n/),
    ...operands.flatMap((each) =>
      each.group === 'arguments'
        ? []
        : `${each.group === 'fields' ? 'field' : 'input'} ${each.name} = ${each.text}`,
    ),
    ...Object.entries(work.outputs ?? {}).map(([variable, text]) => `sets ${variable} = ${text}`),
    ...(work.resultVariable === undefined ? [] : [`sets ${work.resultVariable} to the result`]),
  ];
  const what = work.event === undefined ? (work.language ?? work.kind) : `${work.event} listener`;
  return [
    `${file}:${line ?? 1} ${element}${name === null ? '' : ` "${name}"`} (${what})`,
    ...facts.map((fact) => `  ${fact}`),
  ];
}

/** Replaces the characters with which a model could control a terminal, end a line or change the direction of the text. */
export function oneLine(text: string): string {
  return text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, ' ');
}

export function reportText(assessment: Assessment): string {
  const lines = ({ text, details = [] }: Item): readonly string[] => [
    `  ${text}`,
    ...details.map((detail) => `    ${detail}`),
  ];
  return outline(assessment)
    .map(({ title, items }) => `${[title, ...items.flatMap(lines)].map(oneLine).join('\n')}\n`)
    .join('\n');
}

const STYLE = `:root{color-scheme:light dark}body{font:16px/1.5 system-ui,sans-serif;max-width:70rem;margin:2rem auto;padding:0 1rem}
nav a{margin-right:1rem;white-space:nowrap}li{overflow-wrap:anywhere}pre{white-space:pre-wrap;background:#8881;padding:.6rem;margin:.3rem 0 .8rem;font-size:.85rem}`;

export function reportPage(assessment: Assessment, folder: string): string {
  const html = (text: string): string =>
    oneLine(text).replaceAll(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
  const item = ({ text, details }: Item): string =>
    `<li>${html(text)}${details === undefined ? '' : `<pre>${details.map(html).join('\n')}</pre>`}</li>`;
  const sections = outline(assessment);
  return [
    '<!doctype html>\n<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">',
    `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`,
    `<title>Assessment of ${html(folder)}</title><style>${STYLE}</style></head><body><h1>Assessment of ${html(folder)}</h1>`,
    `<nav>${sections.map(({ title }, index) => `<a href="#s${index}">${title}</a>`).join(' ')}</nav>`,
    ...sections.map(
      ({ title, items }, index) => `<h2 id="s${index}">${title}</h2>\n<ul>${items.map(item).join('\n')}</ul>`,
    ),
    '</body></html>\n',
  ].join('\n');
}
