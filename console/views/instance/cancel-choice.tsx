/** The dialogs that cancel one instance or many ask here whether to skip the undo steps. */
interface ChoiceProps {
  abandons: boolean;
  onChange: (abandons: boolean) => void;
}

export function CancelChoice({ abandons, onChange }: ChoiceProps) {
  return (
    <label class="row">
      <input type="checkbox" checked={abandons} onChange={() => onChange(!abandons)} />
      Abandon: end at once, without undo steps and without waiting for calls
    </label>
  );
}

export function cancelFields(abandons: boolean): object {
  return abandons ? { abandon: true } : {};
}

export function cancelEffect(subject: string, abandons: boolean): string {
  const effect = abandons
    ? 'ends where it is, and its tasks, timers and deliveries are removed'
    : 'stops its work, runs its undo steps, and ends when its calls are settled';
  return `${subject} ${effect}. This cannot be undone.`;
}
