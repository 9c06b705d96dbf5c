/** Handles JSON as strings. Parsing workflow values into JavaScript numbers would round numbers such as 12345678901234567890. */

/** Returns whether a string is valid JSON. */
export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Returns the syntax error of a JSON string, or null if it is valid. */
export function jsonProblem(text: string): string | null {
  try {
    JSON.parse(text);
    return null;
  } catch (problem) {
    return problem instanceof Error ? problem.message : String(problem);
  }
}

const SPACE = /\s/;

/** Indents JSON without changing any literal. Invalid JSON is returned unchanged. */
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

/** Returns the end of the string literal that begins at `start`. */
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

/** The raw JSON API, which some browsers and TypeScript's type library lack. */
interface ExactJson {
  rawJSON?: (text: string) => unknown;
  parse: (text: string, reviver: (key: string, value: unknown, context?: { source?: string }) => unknown) => unknown;
}

/** Parses JSON so that `JSON.stringify` returns each number as it was written, if the browser supports that. */
export function parseVerbatim(text: string): unknown {
  const json = JSON as unknown as ExactJson;
  return json.parse(text, (_key, value, context) => (typeof value === 'number' && json.rawJSON !== undefined ? json.rawJSON(context!.source!) : value));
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
