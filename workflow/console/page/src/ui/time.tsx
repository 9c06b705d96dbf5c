import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { clock, distance, duration, exact, inZone } from '../model/time';
import { change, useSettings } from '../settings';

/** All clocks on the page share one timer. */
const counting = new Set<(now: number) => void>();
let ticks: ReturnType<typeof setInterval> | undefined;

/** Returns the current time, which updates every second unless `off` is set. */
export function useNow(off = false): number {
  const [now, set] = useState(Date.now());
  useEffect(() => {
    if (off) {
      return undefined;
    }
    counting.add(set);
    ticks ??= setInterval(() => counting.forEach(count => count(Date.now())), 1_000);
    return () => {
      counting.delete(set);
      if (counting.size === 0) {
        clearInterval(ticks);
        ticks = undefined;
      }
    };
  }, [off]);
  return now;
}

interface TimeProps {
  at: string | number | null | undefined;
  withDistance?: boolean;
  /** The zone to use instead of the user's. */
  timeZone?: string | undefined;
}

/** Shows a time in the user's zone or as an exact instant, with the other form as a tooltip. */
export function Time({ at, withDistance = false, timeZone }: TimeProps): JSX.Element {
  const { zone } = useSettings();
  if (at === null || at === undefined) {
    return <span class="none">–</span>;
  }
  const ms = typeof at === 'number' ? at : Date.parse(at);
  const instant = exact(ms);
  const local = timeZone === undefined ? clock(ms, 'local') : inZone(ms, timeZone);
  return (
    <time dateTime={instant} title={zone === 'utc' ? local : instant}>
      {zone === 'utc' ? instant : local}
      {withDistance && <Distance at={ms} />}
    </time>
  );
}

function Distance({ at }: { at: number }): JSX.Element {
  return <span class="muted"> ({distance(at, useNow())})</span>;
}

/** Shows a duration, which keeps counting if `to` is null. */
export function Took({ from, to }: { from: string; to: string | null }): JSX.Element {
  return to === null ? <Since from={from} /> : <span>{duration(Math.max(0, Date.parse(to) - Date.parse(from)))}</span>;
}

function Since({ from }: { from: string }): JSX.Element {
  const took = Math.max(0, useNow() - Date.parse(from));
  return <span>{duration(took < 10_000 ? Math.floor(took / 100) * 100 : Math.floor(took / 1_000) * 1_000)}</span>;
}

/** Switches all times of the page between the user's zone and exact instants. */
export function ZoneSwitch(): JSX.Element {
  const { zone } = useSettings();
  return (
    <button
      type="button"
      class="quiet"
      title="Switch between local time and exact UTC timestamps (z)"
      aria-pressed={zone === 'utc'}
      onClick={() => change({ zone: zone === 'utc' ? 'local' : 'utc' })}
    >
      {zone === 'utc' ? 'UTC' : 'Local time'}
    </button>
  );
}
