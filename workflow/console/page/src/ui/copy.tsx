import type { JSX } from 'preact';
import { useState } from 'preact/hooks';

/** A button that copies a string to the clipboard. */
export function Copy({ text, label = 'Copy' }: { text: string | (() => Promise<string>); label?: string }): JSX.Element {
  const [said, say] = useState('');
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(typeof text === 'string' ? text : await text());
      say('Copied');
    } catch {
      say('Clipboard unavailable: select the text');
    }
    setTimeout(() => say(''), 1_500);
  };
  return (
    <button type="button" class="small" onClick={() => void copy()}>
      <span aria-live="polite">{said === '' ? label : said}</span>
    </button>
  );
}

/** Equivalent CLI command, to be run or kept in a runbook. */
export function Command({ text, label = 'Equivalent CLI command' }: { text: string | undefined; label?: string }): JSX.Element | null {
  if (text === undefined || text === '') {
    return null;
  }
  return (
    <div class="command">
      <span class="muted">{label}</span>
      <code tabIndex={0}>{text}</code>
      <Copy text={text} />
    </div>
  );
}
