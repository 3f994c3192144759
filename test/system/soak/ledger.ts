/**
 * What the world outside the engine has seen. Workers append their effects to a file, which survives their kills and puts
 * all lines in one order.
 *
 * A line is `kind channel order attempt mark key`. `effect`: a handler has acted. `accepted`: the engine has acknowledged the
 * result. `void`: an operator has told the target to refuse this attempt and earlier ones from now on.
 */
import { appendFileSync, closeSync, openSync, readFileSync } from 'node:fs';

export interface Step {
  readonly effects: { readonly mark: string; readonly key: string }[];
  readonly accepted: string[];
  voidUpTo: number;
}

export interface Confirmation {
  readonly n: number;
  readonly price: number;
  readonly reservation: string;
  readonly payment: string;
}

export class Ledger {
  readonly file: string;
  /** By order: the distinct messages, each as its id, a space and its body. A repeated delivery adds none. */
  readonly confirmations = new Map<number, string[]>();
  readonly #steps = new Map<string, Step>();
  readonly #descriptor: number;
  #unfinishedLine = '';

  constructor(file: string) {
    this.file = file;
    appendFileSync(file, '');
    this.#descriptor = openSync(file, 'r');
  }

  step(channel: string, n: number | string): Step {
    const key = `${channel} ${n}`;
    if (!this.#steps.has(key)) this.#steps.set(key, { effects: [], accepted: [], voidUpTo: 0 });
    return this.#steps.get(key);
  }

  confirm(id: string, body: string): void {
    const { n }: Confirmation = JSON.parse(body);
    this.confirmations.set(n, [...new Set(this.confirmations.get(n)).add(`${id} ${body}`)]);
  }

  /** Returns the mark of the effect, if there was one. A worker that has lost its lock cannot add one afterwards. */
  settle(channel: string, n: number, attempts: number): string | undefined {
    appendFileSync(this.file, `void ${channel} ${n} ${attempts}\n`);
    this.read();
    return this.step(channel, n).effects[0]?.mark;
  }

  /** Takes in the lines that were appended since the last call. */
  read(): void {
    const lines = (this.#unfinishedLine + readFileSync(this.#descriptor, 'latin1')).split('\n');
    this.#unfinishedLine = lines.pop();
    for (const line of lines) {
      const [kind, channel, n, attempts, mark, key] = line.split(' ');
      const step = this.step(channel, n);
      if (kind === 'void') step.voidUpTo = Number(attempts);
      else if (kind === 'accepted') step.accepted.push(mark);
      else if (Number(attempts) > step.voidUpTo) step.effects.push({ mark, key });
    }
  }

  close(): void {
    closeSync(this.#descriptor);
  }
}
