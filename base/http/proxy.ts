/** The engine and the SDK use proxies by the same code. It stands in the SDK, which may import nothing from here. */
export { forwardOptions, tunnelAgent } from '../../worker/http/proxy-agents.ts';
export { hostOf, isInRange, proxyFor, type ReadVariable } from '../../worker/http/proxy.ts';
