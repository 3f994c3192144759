/** The public API for programs that embed the engine. */
export { EngineError, type Finding, type Place } from '../base/engine-error.ts';
export { ConfigError, loadSettings, type LoadedSettings, type LoadOptions } from '../config/load.ts';
export type { Settings } from '../config/settings.ts';
export type { DatabasePassword } from '../engine/store/driver/login/pg-login.ts';
export type { RequestHandler } from './api/http/mount.ts';
export { startEngine, type EngineOptions, type RunningEngine } from './engine.ts';
export type { RegisteredFunction, RegisteredTask } from './registered-function.ts';
export { BpmnError } from './thrown-bpmn-error.ts';
