/** Waits for work, but not for longer than a limit. */

/** The result of `work`, or `late` when that takes longer than `limitMs`. The work itself goes on. */
export function within<Result, Late>(
  limitMs: number,
  work: Promise<Result>,
  late: Late,
): Promise<Result | Late> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, limitMs, late);
    void work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}
