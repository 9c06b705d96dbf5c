import type { Queue } from '../api/types';
import { count } from './text';
import { duration } from './time';

type Limits = Queue['limits'];

/** "at most 50 at a time, 200 a second": what a queue allows. */
export function limitsInWords({ running, runningPerKey, rate, periodMs }: Limits): string {
  const parts = [
    (running ?? 0) > 0 ? count(running!) + ' at a time' : '',
    (runningPerKey ?? 0) > 0 ? count(runningPerKey!) + ' for each key' : '',
    (rate ?? 0) > 0 ? count(rate!) + ' ' + (PERIODS[periodMs ?? SECOND_MS] ?? 'in ' + duration(periodMs!)) : '',
  ].filter(part => part !== '');
  return parts.length === 0 ? 'any number' : 'at most ' + parts.join(', ');
}

const SECOND_MS = 1_000;

export const PERIODS: Record<number, string> = { [SECOND_MS]: 'a second', 60_000: 'a minute', 3_600_000: 'an hour' };

/** What a queue was like at a moment. */
export type Sample = Pick<Queue, 'waiting' | 'running' | 'begunPerSecond'>;

const MOST_SAMPLES = 180;

/** What is remembered of a queue while somebody looks at it. */
export function remembered(samples: Sample[], { waiting, running, begunPerSecond }: Queue): Sample[] {
  return [...samples.slice(1 - MOST_SAMPLES), { waiting, running, begunPerSecond }];
}
