import type { Queue } from '../api/types';
import { count } from './text';
import { duration } from './time';

type Limits = Queue['limits'];

/** Summarizes a queue's limits, such as "at most 50 concurrent, 200 per second". */
export function limitsInWords({ running, runningPerKey, rate, periodMs }: Limits): string {
  const parts = [
    (running ?? 0) > 0 ? count(running!) + ' concurrent' : '',
    (runningPerKey ?? 0) > 0 ? count(runningPerKey!) + ' per key' : '',
    (rate ?? 0) > 0 ? count(rate!) + ' ' + (PERIODS[periodMs ?? SECOND_MS] ?? 'per ' + duration(periodMs!)) : '',
  ].filter(part => part !== '');
  return parts.length === 0 ? 'unlimited' : 'at most ' + parts.join(', ');
}

const SECOND_MS = 1_000;

export const PERIODS: Record<number, string> = { [SECOND_MS]: 'per second', 60_000: 'per minute', 3_600_000: 'per hour' };

/** A queue's metrics at one point in time. */
export type Sample = Pick<Queue, 'waiting' | 'running' | 'begunPerSecond'>;

const MAX_SAMPLES = 180;

/** Appends a sample to the history that is kept while a queue is displayed. */
export function withSample(samples: Sample[], { waiting, running, begunPerSecond }: Queue): Sample[] {
  return [...samples.slice(1 - MAX_SAMPLES), { waiting, running, begunPerSecond }];
}
