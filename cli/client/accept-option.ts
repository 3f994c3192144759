import { InvalidArgumentError, Option } from 'commander';

/** @param codes the findings that refuse the command unless it accepts them */
export function acceptOption(codes: readonly string[]): Option {
  return new Option(
    '--accept <code>',
    'go on despite the findings with this code; may be repeated',
  ).argParser((code: string, earlier: readonly string[] | undefined) => {
    if (codes.includes(code)) return [...(earlier ?? []), code];
    throw new InvalidArgumentError(`It must be one of ${codes.join(', ')}.`);
  });
}
