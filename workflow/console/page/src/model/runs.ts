import type { Run, RunDetail, RunPage, ValueText } from '../api/types';
import { parseExactly } from './json';

/** The number by which to request a finished run: its ID may refer to a later run, or to none if that was deleted. */
export function earlierRun(run: RunDetail): string | undefined {
  return run.endedAt === null ? undefined : String(run.run);
}

/** The parameters by which to request more of a run's data. */
export function runQuery(run: RunDetail): { run: string | undefined; includeExport: boolean | undefined } {
  return { run: earlierRun(run), includeExport: run.exported };
}

/** Whether no later run of the ID is known. */
export function isLatest(run: RunDetail): boolean {
  return (run.successor === null || run.successor === undefined) && run.status !== 'CONTINUED_AS_NEW';
}

/** Parses a value; undefined if it was truncated. */
function whole(value: ValueText | undefined): unknown {
  return value === undefined || value.text.length < value.length ? undefined : parseExactly(value.text);
}

/** Returns a run's searchable values. Each is looked up in its variables, then its headers, then its input. */
export function searchableOf(run: RunDetail, names: string[]): [name: string, value: unknown][] {
  const input = whole(run.input);
  const fields = typeof input === 'object' && input !== null && !Array.isArray(input) ? input : {};
  const own = (all: object, name: string): unknown => (Object.hasOwn(all, name) ? (all as Record<string, unknown>)[name] : undefined);
  return names
    .map((name): [string, unknown] => [
      name,
      whole(run.variables.find(one => one.name === name)?.value) ?? own(run.headers ?? {}, name) ?? own(fields, name),
    ])
    .filter(([, value]) => value !== undefined && value !== null);
}

/**
 * Returns the one run whose ID matches. The search may also have matched the values of other runs.
 */
export function uniqueIdMatch(found: RunPage, part: string): Run | undefined {
  const named = found.runs.filter(run => run.workflow.toLowerCase().includes(part.toLowerCase()));
  const all = named.length > 0 ? named : found.runs;
  return found.nextPageToken === null && all.length === 1 ? all[0] : undefined;
}
