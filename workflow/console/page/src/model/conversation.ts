import type { Bar, Conversation } from '../api/types';
import { count } from './text';

/** The name of the side effect that calls a model. */
const MODEL = 'model';

/** Whether a timeline contains model calls. */
export function hasModelCalls(bars: Bar[]): boolean {
  return bars.some(bar => bar.kind === 'effect' && bar.name === MODEL);
}

/** Formats token usage, such as "1,204 tokens in (900 from the cache), 18 out". */
export function tokensInWords({ input, output, cacheRead }: Conversation['tokens']): string {
  return count(input) + ' input tokens' + (cacheRead > 0 ? ' (' + count(cacheRead) + ' cached)' : '') + ', ' + count(output) + ' output';
}

/** Formats a cost by significant digits, because one call may cost a thousandth of a cent. */
export function money({ amount, currency }: NonNullable<Conversation['cost']>): string {
  const digits = amount >= 1 ? { maximumFractionDigits: 2 } : { maximumSignificantDigits: 2 };
  try {
    return new Intl.NumberFormat('en', { style: 'currency', currency, ...digits, minimumFractionDigits: amount >= 1 ? 2 : 0 }).format(amount);
  } catch {
    // The configured currency may not be an ISO code.
    return new Intl.NumberFormat('en', digits).format(amount) + ' ' + currency;
  }
}
