/**
 * Orders versions numerically, so `1.2.0` comes before `1.10.0`. Unlike in semver, `2.0.0-rc1` comes after `2.0.0`. It also
 * orders whole folder names (`tenant--module--version`).
 */
const collator = new Intl.Collator('en', { numeric: true, sensitivity: 'variant' });

export function compareVersions(left: string, right: string): number {
  return collator.compare(left, right);
}
