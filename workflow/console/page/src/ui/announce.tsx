import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

const SHOWN_MS = 5_000;
/** Leaves time to read a long notification. */
const MS_PER_CHAR = 80;

let show: (text: string) => void = () => undefined;

/** Shows a notification. */
export function announce(text: string): void {
  show(text);
}

/** The live region for notifications, which screen readers announce. */
export function Announcements(): JSX.Element {
  const [text, set] = useState('');
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    show = said => {
      set(said);
      clearTimeout(timer);
      timer = setTimeout(() => set(''), Math.max(SHOWN_MS, said.length * MS_PER_CHAR));
    };
    return () => clearTimeout(timer);
  }, []);
  return (
    <div class={'announcement' + (text === '' ? '' : ' shown')} role="status">
      {text}
    </div>
  );
}
