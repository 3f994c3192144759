/** A field hands over its text when it loses the focus. This makes it do so, and lets the author type on. */
export function leaveAndReturn(): void {
  const { activeElement } = document;
  if (!(activeElement instanceof HTMLElement)) return;
  activeElement.blur();
  activeElement.focus();
}
