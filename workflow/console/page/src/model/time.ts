/** Formats times and durations. Instants are epoch milliseconds. */

export type Zone = 'local' | 'utc';

interface Formats {
  time: Intl.DateTimeFormat;
  day: Intl.DateTimeFormat;
  key: Intl.DateTimeFormat;
}

function formats(timeZone: string | undefined): Formats {
  const zone = timeZone === undefined ? {} : { timeZone };
  return {
    time: new Intl.DateTimeFormat('en-GB', { ...zone, hour: '2-digit', minute: '2-digit', second: '2-digit' }),
    day: new Intl.DateTimeFormat('en-GB', { ...zone, day: 'numeric', month: 'short', year: 'numeric' }),
    key: new Intl.DateTimeFormat('en-CA', { ...zone, year: 'numeric', month: '2-digit', day: '2-digit' }),
  };
}

const FORMATS: Record<Zone, Formats> = { local: formats(undefined), utc: formats('UTC') };

/** The time of day, with the date unless it is today. */
export function clock(at: number, zone: Zone, now = Date.now()): string {
  if (!isInstant(at)) {
    return exact(at);
  }
  const format = FORMATS[zone];
  const time = format.time.format(at);
  return format.key.format(at) === format.key.format(now) ? time : format.day.format(at) + ', ' + time;
}

/** Formats a time in a schedule's zone, with the zone's name. A zone that the browser does not know gives UTC. */
export function inZone(at: number, timeZone: string): string {
  try {
    // Java writes an offset with a prefix, which browsers reject.
    const format = formats(timeZone.replace(/^(UTC?|GMT)(?=[+-])/, ''));
    return format.day.format(at) + ', ' + format.time.format(at) + ' ' + timeZone;
  } catch {
    return exact(at);
  }
}

/** Formats an instant in UTC with full precision. */
export function exact(at: number): string {
  return isInstant(at) ? new Date(at).toISOString() : String(at);
}

function isInstant(at: number): boolean {
  return Number.isFinite(at) && Math.abs(at) < 8.64e15;
}

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** Formats a duration with at most two units: 340 ms, 12.3 s, 4 min 20 s, 3 d 4 h. */
export function duration(ms: number): string {
  if (ms < 0) {
    return '-' + duration(-ms);
  }
  if (ms < SECOND) {
    return Math.round(ms) + ' ms';
  }
  if (ms < MINUTE) {
    const seconds = ms / SECOND;
    return (seconds < 10 ? trimmed(seconds, 2) : trimmed(seconds, 1)) + ' s';
  }
  if (ms < HOUR) {
    return two(ms, MINUTE, 'min', SECOND, 's');
  }
  if (ms < DAY) {
    return two(ms, HOUR, 'h', MINUTE, 'min');
  }
  return two(ms, DAY, 'd', HOUR, 'h');
}

function trimmed(number: number, digits: number): string {
  return String(Number(number.toFixed(digits)));
}

function two(ms: number, large: number, largeName: string, small: number, smallName: string): string {
  const whole = Math.floor(ms / large);
  const rest = Math.floor((ms - whole * large) / small);
  return whole + ' ' + largeName + (rest === 0 ? '' : ' ' + rest + ' ' + smallName);
}

/** Formats a time relative to now: "3 min ago", "in 2 h". */
export function distance(at: number, now = Date.now()): string {
  const ms = at - now;
  if (Math.abs(ms) < SECOND) {
    return 'now';
  }
  const whole = duration(Math.round(Math.abs(ms) / SECOND) * SECOND).replace(/ min \d+ s$/, ' min');
  return ms < 0 ? whole + ' ago' : 'in ' + whole;
}
