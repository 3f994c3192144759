/** The facades that the operator has switched on, on top of what every other route is made of. */
import type { CompatPull } from './api/camunda/shared/ports.ts';
import { createCamunda7Surface } from './api/camunda/v7/index.ts';
import { createCamunda8Surface } from './api/camunda/v8/index.ts';
import type { CompatSurface } from './api/http/protocol.ts';
import type { Services } from './api/rest/services.ts';
import { compatPorts } from './compat-ports.ts';

export function compatSurfaces(deps: Services, pull: CompatPull): readonly CompatSurface[] {
  const { camunda7, camunda8 } = deps.settings.compat;
  const ports = compatPorts(deps, pull);
  return [
    ...(camunda7 ? [createCamunda7Surface(ports)] : []),
    ...(camunda8 ? [createCamunda8Surface(ports)] : []),
  ];
}
