const NUMBER = String.raw`(\d+(?:[.,]\d+)?)`;
const part = (letter: string): string => `(?:${NUMBER}${letter})?`;
const DURATION = new RegExp(
  `^P${['Y', 'M', 'W', 'D'].map(part).join('')}(?:T(?=.)${['H', 'M', 'S'].map(part).join('')})?$`,
);
const UNITS = ['year', 'month', 'week', 'day', 'hour', 'minute', 'second'];

/** Spells out an ISO 8601 duration or cycle, so that `P5M` is not taken for five minutes. Other text gives an empty string. */
export function durationInWords(text: string): string {
  const [, repeats, duration = text.trim()] = /^R(\d*)\/(.*)$/.exec(text.trim()) ?? [];
  const amounts = DURATION.exec(duration)?.slice(1) ?? [];
  const words = UNITS.flatMap((unit, index) => {
    const amount = amounts[index];
    return amount === undefined ? [] : `${amount} ${unit}${amount === '1' ? '' : 's'}`;
  }).join(' ');
  if (repeats === undefined || words === '') return words;
  return repeats === '' ? `every ${words}` : `every ${words}, ${repeats}×`;
}
