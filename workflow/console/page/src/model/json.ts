/**
 * JSON as text. Values of workflows are never parsed into JavaScript's numbers to be shown or sent back: 12345678901234567890
 * would come back as something else.
 */

/** Whether a text is JSON. */
export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Why a text is not JSON, in words; null if it is. */
export function jsonProblem(text: string): string | null {
  try {
    JSON.parse(text);
    return null;
  } catch (problem) {
    return problem instanceof Error ? problem.message : String(problem);
  }
}

const SPACE = /\s/;

/** JSON with line breaks and indentation; every literal keeps its characters. Text that is not JSON comes back as it is. */
export function pretty(json: string): string {
  if (!isJson(json)) {
    return json;
  }
  const out: string[] = [];
  let depth = 0;
  const line = (): void => {
    out.push('\n' + '  '.repeat(depth));
  };
  for (let i = 0; i < json.length; i++) {
    const c = json[i]!;
    if (c === '"') {
      const end = endOfString(json, i);
      out.push(json.slice(i, end));
      i = end - 1;
    } else if (c === '{' || c === '[') {
      const next = afterSpace(json, i + 1);
      const close = json[next]!;
      if (close === '}' || close === ']') {
        out.push(c + close);
        i = next;
      } else {
        out.push(c);
        depth++;
        line();
      }
    } else if (c === '}' || c === ']') {
      depth--;
      line();
      out.push(c);
    } else if (c === ',') {
      out.push(c);
      line();
    } else if (c === ':') {
      out.push(': ');
    } else if (!SPACE.test(c)) {
      out.push(c);
    }
  }
  return out.join('');
}

/** Where the string that begins at {@code start} ends. */
function endOfString(json: string, start: number): number {
  let i = start + 1;
  while (json[i] !== '"') {
    i += json[i] === '\\' ? 2 : 1;
  }
  return i + 1;
}

function afterSpace(json: string, start: number): number {
  let i = start;
  while (SPACE.test(json[i] ?? '')) {
    i++;
  }
  return i;
}

/** Not in all browsers yet, nor in TypeScript's library. */
interface ExactJson {
  rawJSON?: (text: string) => unknown;
  parse: (text: string, reviver: (key: string, value: unknown, context?: { source?: string }) => unknown) => unknown;
}

/** Returns a number's significant digits. */
function digits(number: string): string {
  return number.replace(/e.*$/i, '').replace(/[-.]/g, '').replace(/^0+|0+$/g, '');
}

/**
 * Parses JSON without losing numeric precision, if the browser supports that. Numbers that
 * JavaScript cannot represent become raw JSON objects.
 */
export function parseExactly(text: string): unknown {
  const json = JSON as unknown as ExactJson;
  return json.parse(text, (_key, value, context) => {
    const source = context?.source;
    const changed = typeof value === 'number' && source !== undefined && digits(value.toExponential()) !== digits(source);
    return changed && json.rawJSON !== undefined ? json.rawJSON(source) : value;
  });
}
