import type { JSX } from 'preact';
import { cut, pieces } from '../model/text';

/**
 * Renders untrusted text, such as an ID: never as markup, with its direction isolated, and with
 * invisible characters named.
 */
export function Text({ value, max = 300 }: { value: string; max?: number }): JSX.Element {
  const shown = cut(value, max);
  return (
    <bdi class="text" {...(value.length > 40 && { title: cut(value, 1_000) })}>
      {pieces(shown).map(piece => (piece.hidden ? <span class="hidden-character">{piece.text}</span> : piece.text))}
      {shown.length < value.length && '…'}
    </bdi>
  );
}
