import type { Activity } from '../api/types';

const COUNTS = ['starts', 'ends', 'failures', 'effects'] as const;

/** Adds one second of activity to its bucket in the last hour. */
export function withSecond(hour: Activity, second: Activity): Activity {
  const stepMs = hour.stepSeconds * 1_000;
  const from = Date.parse(hour.from);
  const steps = hour.starts.length;
  const at = Math.floor((Date.parse(second.from) - from) / stepMs);
  if (at < 0 || steps === 0) {
    return hour;
  }
  const moved = Math.max(0, at - (steps - 1));
  const changed: Activity = { ...hour, from: new Date(from + moved * stepMs).toISOString() };
  for (const name of COUNTS) {
    const counts = [...hour[name].slice(moved), ...Array<number>(Math.min(moved, steps)).fill(0)].slice(-steps);
    counts[at - moved] = (counts[at - moved] ?? 0) + second[name].reduce((sum, value) => sum + value, 0);
    changed[name] = counts;
  }
  return changed;
}
