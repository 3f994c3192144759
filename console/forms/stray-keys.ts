/**
 * Keeps keys that were meant for something else from changing a form.
 *
 * K1 Text that is typed at a choice or a button is stray. From then on that control takes no key, not even Enter.
 * K2 Y, N and the space bar may begin such a text, so their answer is taken back if text follows at once.
 * K3 Text that goes on from before the form opened is stray in every field, until the person pauses.
 * K4 The up and down arrows also scroll. They change only a field that the person has reached by Tab or has typed in.
 *    So does the space bar at a radio button, whose answer could not be taken back.
 *
 * A click, Tab or Escape shows that the person has seen the warning, and ends K1 and K3.
 */

/** Keys with a shorter gap belong to one text. This is a guess at a slow typist. */
const PAUSE_MS = 1_000;
const CHOICES = '[type=radio], [type=checkbox], button, .fjs-select-hidden-input';
const LISTS = '.fjs-form-field-select, .fjs-taglist';
const WARNING = 'What you typed was not entered. Click a field or press Tab, and check your answer.';

const isCommand = ({ ctrlKey, metaKey, altKey }: KeyboardEvent): boolean => ctrlKey || metaKey || altKey;
const isText = (event: KeyboardEvent): boolean =>
  /^(?:.|Dead|Process)$/u.test(event.key) && !isCommand(event);

/** A text outlasts a form, so the page follows it. Enter in a text field may have been meant as a line break. */
const typing = { beganAt: -Infinity, lastAt: -Infinity };
const endTyping = (): void => void (typing.lastAt = -Infinity);

function followTyping(event: KeyboardEvent): void {
  const { key, target, timeStamp } = event;
  const isBreak = key === 'Enter' && !isCommand(event) && (target as Element).matches('[type=text]');
  if (key === 'Tab' || key === 'Escape' || (key === 'Enter' && isCommand(event))) endTyping();
  if (!isText(event) && !isBreak) return;
  if (timeStamp - typing.lastAt > PAUSE_MS) typing.beganAt = timeStamp;
  typing.lastAt = timeStamp;
}

addEventListener('keydown', followTyping, true);
addEventListener('pointerdown', endTyping, true);

export class KeyGuard {
  readonly #container: HTMLElement;
  readonly #warning = Object.assign(document.createElement('p'), {
    className: 'notice warn',
    role: 'alert',
    textContent: WARNING,
  });
  readonly #listening = new AbortController();
  readonly #openedAt = performance.now();
  #isAimed = false;
  #shortcut: { at: number; undo: () => void } | null = null;

  constructor(container: HTMLElement) {
    this.#container = container;
    const options = { capture: true, signal: this.#listening.signal };
    addEventListener('keydown', (event) => this.#onKey(event), options);
    // The warning stays until the click is over, because its removal moves the button below it.
    addEventListener('click', ({ detail }) => detail > 0 && this.#reset(false), options);
    container.addEventListener('beforeinput', () => this.#reset(true), options);
  }

  stop(): void {
    this.#listening.abort();
    this.#warning.remove();
  }

  #reset(isAimed: boolean): void {
    this.#warning.remove();
    this.#shortcut = null;
    this.#isAimed = isAimed;
  }

  #onKey(event: KeyboardEvent): void {
    const { key, target } = event;
    if (key === 'Tab' || key === 'Escape') return this.#reset(true);
    if (!(target instanceof HTMLElement) || !this.#container.contains(target)) return;
    if (isText(event) && typing.beganAt < this.#openedAt) return this.#refuse(event);
    if (this.#warning.isConnected && key === 'Enter') return this.#refuse(event);
    if (this.#warning.isConnected && target.matches(CHOICES) && (isText(event) || key.startsWith('Arrow')))
      return this.#refuse(event);
    if (isText(event) && target.matches(CHOICES)) return this.#onTextAtChoice(event, target);
    const isScroll = /^Arrow(?:Up|Down)$/.test(key) && !this.#isAimed;
    if (isScroll && target.matches('[type=radio], .fjs-form-field-number *')) swallow(event);
    if (target.closest(LISTS) === null) return;
    // A list of tags would go on from the search text to the chosen tags.
    if (key === 'Backspace' && event.repeat) event.stopPropagation();
    // An open list would take Ctrl+Enter for the choice of its first option.
    if (key === 'Enter' && isCommand(event)) {
      swallow(event);
      this.#container.dispatchEvent(new KeyboardEvent('keydown', event));
    }
  }

  #onTextAtChoice(event: KeyboardEvent, target: HTMLElement): void {
    const { key, repeat, timeStamp: at } = event;
    if (repeat) return swallow(event);
    const group = target.closest('[role=radiogroup]');
    const option = group?.querySelector<HTMLInputElement>(
      `[aria-keyshortcuts="${CSS.escape(key.toLowerCase())}"]`,
    );
    if (key === ' ') {
      if (!this.#isAimed && target.matches('[type=radio]:not(:checked)')) return this.#refuse(event);
      if (!target.matches('[type=checkbox]')) return;
      // The browser would tick the box when the key is released, which may be after the next letter.
      swallow(event);
      target.click();
      this.#shortcut = { at, undo: () => target.click() };
    } else if (option && group?.querySelector(':checked') === null) {
      option.focus();
      option.click();
      this.#shortcut = { at, undo: () => group.dispatchEvent(new Event('reset')) };
    } else if (option?.checked === true) option.click();
    else return this.#refuse(event);
    endTyping();
  }

  #refuse(event: KeyboardEvent): void {
    swallow(event);
    if (this.#shortcut !== null && event.timeStamp - this.#shortcut.at < PAUSE_MS) this.#shortcut.undo();
    this.#shortcut = null;
    if (!this.#warning.isConnected) this.#container.append(this.#warning);
    this.#warning.scrollIntoView({ block: 'nearest' });
  }
}

function swallow(event: Event): void {
  event.preventDefault();
  event.stopPropagation();
}
