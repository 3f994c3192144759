/** Admitting a release and registering a worker, in the Weave worker protocol. */
import { sha256 } from '../../../base/sha256.ts';
import { callerOf } from '../caller-tasks.ts';
import { jsonAnswer } from '../http/answer.ts';
import { canonicalJson } from './canonical-json.ts';
import { weaveRoute } from './protocol.ts';
import { channelOf, releaseRequest, workerRequest } from './requests.ts';

export const admitRoute = weaveRoute({
  path: 'worker-releases',
  grant: 'deploy',
  body: releaseRequest,
  handle: async ({ params: { tenant, module }, body, scope }, { workers }) => {
    const { credential_capabilities: withCredentials = [], connector_bindings: bindings = [] } = body;
    const capabilities = body.capabilities.map((declared) => ({
      channel: channelOf(declared),
      effect: declared.sideEffect === 'non_idempotent' ? ('once' as const) : ('idempotent' as const),
      credentials: withCredentials.includes(channelOf(declared)),
      timeoutMs: declared.timeoutSeconds * 1_000,
    }));
    // The channel's schemas are the ones enforced. The request's are only hashed, to compare them with a repeated request.
    const metadata = { weaveRequest: sha256(canonicalJson([body.capabilities, bindings])).toString('hex') };
    const request = { digest: body.image_digest, tenant, module, capabilities, metadata };
    const { release } = await workers.admit(request, scope);
    return jsonAnswer(201, { id: release.id, ...body });
  },
});

export const registerRoute = weaveRoute({
  path: 'workers',
  grant: 'tasks:work',
  body: workerRequest,
  handle: async (call, { workers }) => {
    const { tenant, module } = call.params;
    const { release_id: release, task_types: channels, capacity } = call.body;
    const worker = await workers.register(
      { release, channels, capacity, tenant, module, name: null },
      callerOf(call),
    );
    return jsonAnswer(201, {
      id: worker.id,
      principal_id: worker.principalId,
      release_id: worker.releaseId,
      task_types: worker.channels,
      capacity,
      revoked: false,
    });
  },
});
