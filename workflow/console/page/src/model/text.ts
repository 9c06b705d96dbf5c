/**
 * Invisible and bidirectional control characters, with which one ID could impersonate another.
 * Joiners are excluded, because emoji and some scripts need them.
 */
const HIDDEN = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]/;

/** A text fragment: visible text, or the code point of an invisible character. */
export interface Piece {
  text: string;
  hidden: boolean;
}

/** Splits text so that hidden characters can be shown by name. */
export function pieces(text: string): Piece[] {
  if (!HIDDEN.test(text)) {
    return [{ text, hidden: false }];
  }
  const found: Piece[] = [];
  let plain = '';
  for (const character of text) {
    if (HIDDEN.test(character)) {
      if (plain !== '') {
        found.push({ text: plain, hidden: false });
        plain = '';
      }
      found.push({ text: 'U+' + character.codePointAt(0)!.toString(16).toUpperCase().padStart(4, '0'), hidden: true });
    } else {
      plain += character;
    }
  }
  if (plain !== '') {
    found.push({ text: plain, hidden: false });
  }
  return found;
}

/** Truncates a string without splitting a surrogate pair. */
export function cut(text: string, characters: number): string {
  if (text.length <= characters) {
    return text;
  }
  const last = text.charCodeAt(characters - 1);
  return text.slice(0, last >= 0xd800 && last < 0xdc00 ? characters - 1 : characters);
}

const COUNT = new Intl.NumberFormat('en');

/** Formats an integer with thousands separators: 12,345. */
export function count(number: number): string {
  return COUNT.format(number);
}

/** Formats a count with its noun: "1 run", "2 runs". */
export function counted(number: number, one: string, many = one + 's'): string {
  return count(number) + ' ' + (number === 1 ? one : many);
}

/** Formats a rate per second. */
export function rate(number: number): string {
  if (number === 0) {
    return '0';
  }
  return number < 10 ? number.toFixed(number < 1 ? 2 : 1) : count(Math.round(number));
}

const UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

/** Formats a size, such as 1.5 MiB. */
export function bytes(size: number): string {
  let unit = 0;
  let amount = size;
  while (amount >= 1024 && unit < UNITS.length - 1) {
    amount /= 1024;
    unit++;
  }
  return (unit === 0 || amount >= 100 ? Math.round(amount) : amount.toFixed(1)) + ' ' + UNITS[unit];
}

/**
 * Shortens an error by removing its class's package and the wrapper of a side effect's failure. Only the start is removed, so that a
 * search for the shown text finds the error.
 */
export function briefError(error: string): string {
  return error.replace(/^(?:[a-z_][\w$]*\.)*(?:[A-Z]\w*\$)*(?=[A-Z]\w*(?::|$))/, '').replace(/^SideEffectFailedException: effect (?=.+ failed: )/, '');
}

/** Returns a class's simple name. */
export function simpleName(className: string): string {
  return className.slice(Math.max(className.lastIndexOf('.'), className.lastIndexOf('$')) + 1);
}
