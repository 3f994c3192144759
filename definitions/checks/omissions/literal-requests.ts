/** Reports a query parameter or header of an HTTP channel that names an input of its calls, but lacks its `=`. */
import { quoteText } from '../../../base/quote-text.ts';
import { asAdvice } from '../../advice.ts';
import type { Connector } from '../../model/connector.ts';
import type { PackageModel } from '../../model/package-model.ts';
import { expressionsIn } from '../../model/variables/reads-and-writes.ts';
import type { LintCheck } from '../lint/lint-check.ts';

/** Matches a name or a path, also in braces as the request's `path` has it. */
const REFERENCE = /^\{{0,2}((\w+)(?:\.\w+)*)\}{0,2}$/;

export const checkLiteralRequests: LintCheck = (model) =>
  [...model.channels.values()].flatMap(({ name, connector, place }) =>
    connector === undefined
      ? []
      : problemsOf(connector, inputsOf(name, model)).map((message) =>
          asAdvice({ code: 'SUTRA.FLOWS.KEY_MISLEADING', severity: 'warning', message, place }),
        ),
  );

function problemsOf(
  { path, url, query, headers, body }: Connector,
  inputs: readonly string[],
): readonly string[] {
  const read = expressionsIn([path, url, query, headers, body]).flatMap(({ names }) => names);
  return [...query, ...headers].flatMap(([key, value]) => {
    if (typeof value !== 'string') return [];
    const [, reference = '', input = ''] = REFERENCE.exec(value) ?? [];
    // In `{ sort: name, name: =name }`, the first word is meant as it is.
    if (!inputs.includes(input) || (value === input && read.includes(input))) return [];
    return `${quoteText(key)} of the request is sent as the plain text ${quoteText(value)}; to send the call's input, write =${reference}, and to keep the text, =${quoteText(value)}.`;
  });
}

function inputsOf(channel: string, { processes }: PackageModel): readonly string[] {
  return [...processes.values()]
    .flatMap(({ nodes }) => [...nodes.values()])
    .filter((node) => 'implementation' in node)
    .filter(({ implementation }) => implementation.kind === 'channel' && implementation.channel === channel)
    .flatMap(({ params }) => params.map(({ name }) => name));
}
