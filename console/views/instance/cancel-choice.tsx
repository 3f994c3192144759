/** The dialogs that cancel one instance or many ask here whether the undo steps run first. */
interface ChoiceProps {
  compensates: boolean;
  onChange: (compensates: boolean) => void;
}

export function CancelChoice({ compensates, onChange }: ChoiceProps) {
  return (
    <label class="row">
      <input type="checkbox" checked={compensates} onChange={() => onChange(!compensates)} />
      Compensate first: run the undo steps of finished work
    </label>
  );
}

export function cancelFields(compensates: boolean): object {
  return compensates ? { compensate: true } : {};
}

export function cancelEffect(subject: string, compensates: boolean): string {
  const effect = compensates
    ? 'stops its work, runs its undo steps, and then ends'
    : 'ends where it is, and its tasks, timers and deliveries are removed';
  return `${subject} ${effect}. This cannot be undone.`;
}
