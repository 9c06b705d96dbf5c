import type { Query } from '../api/client';
import type { BatchStart, Status } from '../api/types';

/**
 * The filter of the run list, which is stored in the URL. All names except `since` match the API's.
 */
export interface Filter {
  type: string;
  status: Status[];
  idPrefix: string;
  text: string;
  failure: string;
  /** A period that ends at the time of the request, such as "1h". */
  since: string;
  startedFrom: string;
  startedBefore: string;
  endedFrom: string;
  endedBefore: string;
  parent: string;
  stuckSeconds: string;
  /** "true" or empty. */
  diverged: string;
  /** "true" to include superseded runs; empty for the latest run of each workflow. */
  earlier: string;
  where: string[];
  /**
   * Change IDs from `changed("…")`, which select the open runs on the new or the old code path.
   */
  changed: string;
  unchanged: string;
  /** The application release that ended the run. */
  release: string;
  /** The grouping: "release", "version", or the name of a searchable value. */
  groupBy: string;
  sort: string;
}

/** A run counts as stuck after this many seconds without progress, as in the cluster's statistics. */
export const STUCK_SECONDS = '60';

const TEXTS = [
  'type',
  'idPrefix',
  'text',
  'failure',
  'since',
  'startedFrom',
  'startedBefore',
  'endedFrom',
  'endedBefore',
  'parent',
  'stuckSeconds',
  'diverged',
  'earlier',
  'changed',
  'unchanged',
  'release',
  'groupBy',
  'sort',
] as const;

export function filterOf(query: URLSearchParams): Filter {
  const filter = { status: query.getAll('status') as Status[], where: query.getAll('where') } as Filter;
  for (const name of TEXTS) {
    filter[name] = query.get(name) ?? '';
  }
  return filter;
}

export function queryOf(filter: Filter): Record<string, string | string[]> {
  return { ...filter };
}

const UNITS: Record<string, number> = { m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Converts a period such as "15m", "1h" or "7d" to milliseconds; null if it is invalid. */
export function sinceMs(since: string): number | null {
  const parts = /^(\d{1,6})([mhd])$/.exec(since);
  return parts === null ? null : Number(parts[1]) * UNITS[parts[2]!]!;
}

function startedFrom(filter: Filter, now: number): string {
  const ms = sinceMs(filter.since);
  return ms === null ? filter.startedFrom : new Date(now - ms).toISOString();
}

/** Converts a filter to API query parameters. */
export function toParameters(filter: Filter, now: number): Query {
  const { since: _, earlier, ...rest } = filter;
  return { ...rest, newest: earlier === '' ? 'true' : '', startedFrom: startedFrom(filter, now) };
}

/** Converts a filter for a batch, omitting empty fields. A batch affects only the latest runs. */
export function toBatchFilter(filter: Filter, now: number): NonNullable<BatchStart['filter']> {
  const given: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(toParameters(filter, now))) {
    if (name !== 'sort' && name !== 'groupBy' && name !== 'newest' && value !== '' && !(Array.isArray(value) && value.length === 0)) {
      given[name] = name === 'stuckSeconds' ? Number(value) : name === 'diverged' ? true : value;
    }
  }
  return given;
}

/**
 * Formats a condition on a searchable value or variable. Strings are quoted only if they are
 * ambiguous.
 */
export function conditionOf(name: string, value: unknown): string {
  if (typeof value !== 'string') {
    return name + '=' + JSON.stringify(value);
  }
  try {
    JSON.parse(value);
  } catch {
    return value === value.trim() ? name + '=' + value : name + '=' + JSON.stringify(value);
  }
  return name + '=' + JSON.stringify(value);
}

/** Returns the name that a condition tests. */
export function subjectOf(condition: string): string {
  return (/^[^=!<>]+/.exec(condition)?.[0] ?? '').trim();
}

/** Whether the filter has any condition. */
export function narrows(filter: Filter): boolean {
  return Object.keys(toBatchFilter(filter, 0)).length > 0;
}
