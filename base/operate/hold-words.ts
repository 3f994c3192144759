/** Says what a held token waits for, in the command and in the console. */
export function holdWords(callNumbers: unknown, before: unknown): string {
  const numbers = Array.isArray(callNumbers) ? callNumbers : [];
  if (before === 'block-end') return 'the handlers of its block to finish, before that ends';
  const calls = `${numbers.length === 1 ? 'call' : 'calls'} ${numbers.join(', ')}`.trim();
  return `the interrupted ${calls} to be settled, before ${before === 'end' ? 'its flow ends' : 'its step sends'}`;
}
