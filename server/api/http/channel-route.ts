/** The one route behind all paths that HTTP channels are bound to. A channel checks its own credentials and body size. */
import { z } from 'zod';
import type { HttpIntake, HttpIntakeAnswer } from '../../../channels/http/intake.ts';
import { makeProblem } from '../errors/problem.ts';
import { bytesAnswer, jsonAnswer, type Answer } from './answer.ts';
import { nativeProtocol } from './protocol.ts';
import type { Route } from './route.ts';

export function channelRoute(channels: HttpIntake): Route<{ path: string }> {
  return {
    method: 'POST',
    // Not the real path: authors choose that, and a metric's labels must stay few.
    path: 'http-channel',
    grant: 'messages:send',
    protocol: nativeProtocol,
    params: z.object({ path: z.string() }),
    query: null,
    body: null,
    handle: async (call) => {
      const match = channels.match(call.params.path);
      if (match === null) throw nativeProtocol.noRoute('POST', call.params.path, []);
      return answerOf(await channels.handle(match, call));
    },
  };
}

function answerOf(answer: HttpIntakeAnswer): Answer {
  switch (answer.kind) {
    case 'json':
      return jsonAnswer(answer.status, answer.value, answer.headers);
    case 'reply':
      return bytesAnswer(answer.status, answer.contentType, answer.body, answer.headers);
    case 'problem': {
      const { problem, headers } = makeProblem(answer.status, answer.code, answer.detail, answer.attributes);
      return { headers, ...nativeProtocol.refuse(problem, '') };
    }
  }
}
