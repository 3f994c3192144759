/** Counts the characters of JSON that this process parses and serialises while `work` runs. */
export async function jsonLengthOf(work) {
  const { parse, stringify } = JSON;
  let length = 0;
  const counted = (text) => ((length += text?.length ?? 0), text);
  JSON.parse = (text, ...rest) => parse(counted(text), ...rest);
  JSON.stringify = (...given) => counted(stringify(...given));
  try {
    await work();
  } finally {
    Object.assign(JSON, { parse, stringify });
  }
  return length;
}
