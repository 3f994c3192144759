/** Tells which message types a `q:source` takes, and whether two compete for one. */
import type { SourceDefinition } from './model.ts';

type MessageType = SourceDefinition['messageType'];

/**
 * Tells whether some message type would reach both sources. Routing tries exact types first, then patterns, then the catch-alls,
 * so only sources of the same kind compete.
 */
export function messageTypesOverlap(one: MessageType, other: MessageType): boolean {
  if (one.kind === 'exact') return other.kind === 'exact' && one.value === other.value;
  if (one.kind === 'pattern' && other.kind === 'pattern') {
    // Two regular expressions are known to overlap only if they are equal. Otherwise the first takes the message.
    const hasWildcards = one.hasWildcards !== false && other.hasWildcards !== false;
    return hasWildcards ? patternsOverlap(one.pattern, other.pattern) : one.pattern === other.pattern;
  }
  if (one.kind === 'pattern') return false;
  return other.kind === 'any';
}

/**
 * Tells whether some string matches both patterns, in which `*` stands for any characters. `reachable[j]` says whether the rests
 * of the patterns, from `i` and `j`, can match one string. It is computed backwards from their ends.
 */
function patternsOverlap(one: string, other: string): boolean {
  let reachable: boolean[] = [];
  for (let i = one.length; i >= 0; i -= 1) {
    const next = reachable;
    reachable = Array.from({ length: other.length + 1 }, () => false);
    for (let j = other.length; j >= 0; j -= 1) {
      const isOneAtEnd = i === one.length;
      const isOtherAtEnd = j === other.length;
      if (isOneAtEnd && isOtherAtEnd) reachable[j] = true;
      // A star takes nothing (step over it), or whatever the other pattern spells next (stay on it).
      else if (!isOneAtEnd && one[i] === '*') {
        reachable[j] = next[j] === true || (!isOtherAtEnd && reachable[j + 1] === true);
      } else if (!isOtherAtEnd && other[j] === '*') {
        reachable[j] = reachable[j + 1] === true || (!isOneAtEnd && next[j] === true);
      } else {
        reachable[j] = !isOneAtEnd && !isOtherAtEnd && one[i] === other[j] && next[j + 1] === true;
      }
    }
  }
  return reachable[0] === true;
}

/** Whether the source accepts a message of this type. The type is null for a message that names none. */
export function takesMessageType(source: SourceDefinition, messageType: string | null): boolean {
  const wanted = source.messageType;
  switch (wanted.kind) {
    case 'any':
      return true;
    case 'exact':
      return messageType === wanted.value;
    case 'pattern':
      if (messageType === null) return false;
      if (wanted.matches?.(messageType) === true) return true;
      return wanted.hasWildcards !== false && matchesPattern(wanted.pattern, messageType);
  }
}

/** Matches a pattern in which `*` stands for zero or more characters. It does not backtrack, so no pattern can make it hang. */
export function matchesPattern(pattern: string, text: string): boolean {
  const parts = pattern.split('*');
  const [head = '', ...rest] = parts;
  const tail = rest.pop();
  if (tail === undefined) return text === pattern;
  if (!text.startsWith(head) || text.length < head.length + tail.length || !text.endsWith(tail)) return false;
  const end = text.length - tail.length;
  let at = head.length;
  for (const part of rest) {
    const found = text.indexOf(part, at);
    if (found < 0 || found + part.length > end) return false;
    at = found + part.length;
  }
  return true;
}
