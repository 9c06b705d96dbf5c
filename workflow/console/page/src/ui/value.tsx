import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { problemOf } from '../api/client';
import type { ValueText } from '../api/types';
import { pretty } from '../model/json';
import { bytes, cut, pieces } from '../model/text';
import { Copy } from './copy';

/** The number of characters shown until the value is expanded. */
const SHOWN = 4_000;

/** Formats a multi-line string as plain text, and any other value as indented JSON. */
function readable(json: string): string {
  if (json.startsWith('"') && json.includes('\\n')) {
    try {
      return String(JSON.parse(json));
    } catch {
      // The string was truncated.
    }
  }
  return pretty(json);
}

/**
 * Shows a workflow value as plain text.
 *
 * @param whole loads the full value if it was truncated
 * @param version changes whenever the truncated part may have changed
 */
export function Value({ value, whole, version = 0 }: { value: ValueText; whole?: () => Promise<ValueText>; version?: number }): JSX.Element {
  const [loaded, setLoaded] = useState<{ of: string; whole: ValueText } | null>(null);
  const [all, setAll] = useState(false);
  const [problem, setProblem] = useState('');
  const identity = [version, value.length, value.text].join(' ');
  const known = loaded?.of === identity ? loaded.whole : value;
  const text = readable(known.text);
  const shown = all ? text : cut(text, SHOWN);
  const more = shown.length < text.length || known.text.length < known.length;

  const complete = async (): Promise<ValueText> => (known.text.length < known.length && whole !== undefined ? whole() : known);
  const showAll = async (): Promise<void> => {
    try {
      setLoaded({ of: identity, whole: await complete() });
      setAll(true);
    } catch (thrown) {
      setProblem(problemOf(thrown).message);
    }
  };
  return (
    <div class="value">
      <pre tabIndex={0}>
        {all ? shown : pieces(shown).map(piece => (piece.hidden ? <span class="hidden-character">{piece.text}</span> : piece.text))}
        {more && '…'}
      </pre>
      <div class="tools">
        {more && (
          <button type="button" class="small" onClick={() => void showAll()}>
            Show all ({bytes(known.length)})
          </button>
        )}
        <Copy text={async () => (await complete()).text} />
        {problem !== '' && <span class="bad-text">{problem}</span>}
      </div>
    </div>
  );
}

/** Shows the start of a value on one line. */
export function ShortValue({ value, max = 120 }: { value: ValueText; max?: number }): JSX.Element {
  const line = cut(value.text.split('\n', 1)[0]!, max);
  return (
    <bdi class="short-value">
      {pieces(line).map(piece => (piece.hidden ? <span class="hidden-character">{piece.text}</span> : piece.text))}
      {value.length > line.length && '…'}
    </bdi>
  );
}
