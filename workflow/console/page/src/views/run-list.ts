import { useEffect, useState } from 'preact/hooks';
import { get, type Problem } from '../api/client';
import { useStreamingSearch } from '../api/found';
import { useTopic } from '../api/live';
import { useLoad } from '../api/load';
import type { Run, RunPage } from '../api/types';
import { type Filter, subjectOf, toParameters } from '../model/filter';
import { useTypes } from '../session';

const PAGE = 100;
/** The most runs that one request returns. */
const MAX_PAGE = 1_000;
const BUILT_IN = ['#waiting', '#failing', '#attention'];
/** The minimum refresh interval. */
const REFRESH_MS = 2_000;

export interface RunList {
  /** Null until the first response. */
  runs: Run[] | null;
  hasMore: boolean;
  /** The number of matches; null if unknown. */
  total: number | null;
  command: string | undefined;
  /** The warnings by run number, in a list of runs that need attention. */
  warnings: NonNullable<RunPage['warnings']>;
  /** The number of matches per error. */
  failures: { failure: string; runs: number }[];
  /** The counts for the requested grouping. */
  groups: NonNullable<RunPage['groups']>;
  /** Whether the counts by error or by group omit matching runs. */
  truncated: boolean;
  /** The number of runs indexed so far, while the index is being built. */
  indexed: number | null;
  /** Runs that the search index leaves out, all of which started before `since`. */
  omitted: { runs: number; since: string | null } | null;
  problem: Problem | null;
  busy: boolean;
  more: () => void;
  reload: () => void;
}

/** Loads the matching runs as refreshing pages, or as a stream if each run must be examined. */
export function useRuns(key: string, filter: Filter): RunList {
  const types = useTypes();
  const searchable = new Set([...BUILT_IN, ...types.flatMap(type => type.searchable ?? [])]);
  const search = filter.unchanged !== '' || filter.where.some(condition => !searchable.has(subjectOf(condition)));
  const found = useStreamingSearch(search ? key : null, () => toParameters(filter, Date.now()), PAGE);
  const pages = usePages(key, filter, search);
  if (!search) {
    return pages;
  }
  return {
    ...pages,
    ...found,
    runs: found.runs.length === 0 && found.busy ? null : found.runs,
    hasMore: !found.over && found.problem === null,
    total: found.over ? found.runs.length : null,
  };
}

/**
 * Reloads all displayed runs together, so that they are current and have no gaps.
 * @param off disables loading
 */
function usePages(key: string, filter: Filter, off: boolean): RunList {
  const statistics = useTopic('statistics');
  const [asked, setAsked] = useState({ key, runs: PAGE });
  const wanted = asked.key === key ? asked.runs : PAGE;
  const first = useLoad<Pages | null>(
    off ? 'off' : key,
    signal => (off ? Promise.resolve(null) : loadPages(filter, wanted, signal)),
    off || statistics === null ? 0 : JSON.stringify([statistics.counts, statistics.index.ready, statistics.attention]),
    REFRESH_MS,
  );
  useEffect(() => {
    if (asked.runs > PAGE) {
      first.reload();
    }
  }, [asked]);
  return {
    runs: first.data?.runs ?? null,
    hasMore: (first.data?.nextPageToken ?? null) !== null,
    total: first.data?.total ?? null,
    command: first.data?.command,
    warnings: first.data?.warnings ?? {},
    failures: first.data?.failures ?? [],
    groups: first.data?.groups ?? [],
    truncated: first.data?.groupsTruncated === true || first.data?.failuresTruncated === true,
    indexed: first.data?.index?.ready === false ? first.data.index.indexed : null,
    omitted: first.data?.index?.omitted ? { runs: first.data.index.omitted, since: first.data.index.completeSince ?? null } : null,
    problem: first.problem,
    busy: first.data?.wanted !== wanted && first.problem === null,
    more: () => setAsked({ key, runs: (first.data?.wanted ?? 0) + PAGE }),
    reload: first.reload,
  };
}

/** The first page, with the runs of all pages, and the number of runs that was requested. */
type Pages = RunPage & { wanted: number };

async function loadPages(filter: Filter, wanted: number, signal: AbortSignal): Promise<Pages> {
  const query = toParameters(filter, Date.now());
  const load = (limit: number, pageToken?: string): Promise<RunPage> => get<RunPage>(['runs'], { ...query, limit: Math.min(limit, MAX_PAGE), pageToken }, signal);
  const all = await load(wanted);
  // A run that ends between two requests can be on both pages.
  const runs = new Map(all.runs.map(run => [run.run, run]));
  while (wanted > PAGE && runs.size < wanted && typeof all.nextPageToken === 'string') {
    const page = await load(wanted - runs.size, all.nextPageToken);
    page.runs.forEach(run => runs.set(run.run, run));
    all.warnings = { ...all.warnings, ...page.warnings };
    all.nextPageToken = page.nextPageToken;
  }
  return { ...all, runs: [...runs.values()], wanted };
}
