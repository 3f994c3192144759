/**
 * The values that every installation should have, where they differ from the defaults.
 * `npm run docs` writes this table into a new project's template, the hosting files and the guide.
 */
import { isLoopback } from '../base/http/loopback.ts';
import type { LoadedSettings, SettingEntry } from './load.ts';
import { parseValue } from './parse-value.ts';
import { settingRows, type SettingKey } from './schema.ts';

interface Recommendation {
  readonly key: SettingKey;
  /** A longer duration is as good. */
  readonly value: string;
  /** The file has this sentence above the setting. */
  readonly purpose: string;
  /** This sentence says what can happen without the value. */
  readonly risk: string;
  /** An engine for development can do without the setting. */
  readonly isOnlyForProduction?: true;
}

export const recommendations: readonly Recommendation[] = [
  {
    key: 'sutra.external-task.outage-grace',
    value: 'PT30S',
    purpose: 'Workers keep their tasks through a failover of the database.',
    risk: 'Locks can expire in a failover of the database, so finished work is done again.',
  },
  {
    key: 'sutra.auth.oidc.outage-tolerance',
    value: 'PT1H',
    purpose: 'With single sign-on, valid tokens still work while the provider is down.',
    risk: 'With single sign-on, a short outage of the provider locks out people and workers.',
  },
  {
    key: 'sutra.auth.mode',
    value: 'required',
    purpose: 'Every request needs a key or a token.',
    risk: 'Anybody who reaches the port can start processes, and read and complete tasks.',
    isOnlyForProduction: true,
  },
];

export interface SettingDifference extends SettingEntry {
  readonly recommended: string;
  readonly risk: string;
  /** This is false for a setting that only production needs, if the engine has the embedded database and listens on loopback. */
  readonly isNeeded: boolean;
}

export function differencesFromRecommended({ entries, settings }: LoadedSettings): SettingDifference[] {
  const isForDevelopment = settings.datasource.url === null && isLoopback(settings.http.host);
  return recommendations.flatMap((recommendation) => {
    const entry = entries.find(({ key }) => key === recommendation.key);
    if (entry === undefined || isFollowed(recommendation, entry.value)) return [];
    const { value: recommended, risk, isOnlyForProduction = false } = recommendation;
    return [{ ...entry, recommended, risk, isNeeded: !(isOnlyForProduction && isForDevelopment) }];
  });
}

function isFollowed({ key, value }: Recommendation, given: string | null): boolean {
  const row = settingRows[key];
  if (given === null || row.kind !== 'duration') return given === value;
  const [actual, least] = [parseValue(row, given), parseValue(row, value)];
  return actual.ok && least.ok && Number(actual.value) >= Number(least.value);
}
