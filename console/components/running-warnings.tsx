import { isAboutRunningSystem } from '../../base/operate/change-report.ts';
import type { Finding } from '../api/responses.ts';
import { Notice } from './layout.tsx';

/** Shows a deployment's conflicts with running versions and its missing secrets, which are more urgent than its other findings. */
export function RunningWarnings({ findings }: { findings: readonly Finding[] }) {
  return (
    <>
      {findings.filter(isAboutRunningSystem).map(({ message }) => (
        <Notice key={message} tone="warn">
          {message}
        </Notice>
      ))}
    </>
  );
}
