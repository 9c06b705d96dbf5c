import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';

const SHOWN_MS = 5_000;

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
      timer = setTimeout(() => set(''), SHOWN_MS);
    };
    return () => clearTimeout(timer);
  }, []);
  return (
    <div class={'announcement' + (text === '' ? '' : ' shown')} role="status">
      {text}
    </div>
  );
}
