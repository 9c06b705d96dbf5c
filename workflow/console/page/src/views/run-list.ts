import { useState } from 'preact/hooks';
import { get, type Problem, problemOf } from '../api/client';
import { useFound } from '../api/found';
import { useTopic } from '../api/live';
import { useLoad } from '../api/load';
import type { Run, RunPage } from '../api/types';
import { type Filter, subjectOf, toParameters } from '../model/filter';
import { useTypes } from '../session';

const PAGE = 100;
/** How often the list follows the cluster at most. */
const FOLLOW_MS = 2_000;

export interface RunList {
  /** Null until something is known. */
  runs: Run[] | null;
  hasMore: boolean;
  /** How many match, if it is known. */
  total: number | null;
  command: string | undefined;
  /** How many of those that match ended with each error. */
  failures: { failure: string; runs: number }[];
  /** The same by what was asked for. */
  groups: NonNullable<RunPage['groups']>;
  /** Whether the counts by error or by group omit matching runs. */
  truncated: boolean;
  /** How many runs the list knows so far, as long as it does not know all. */
  indexed: number | null;
  /** Runs that the search index leaves out, all of which started before `since`. */
  omitted: { runs: number; since: string | null } | null;
  problem: Problem | null;
  busy: boolean;
  more: () => void;
  reload: () => void;
}

/** The runs that match a filter: in pages that follow the cluster, or as they are found if each has to be looked at. */
export function useRuns(key: string, filter: Filter): RunList {
  const types = useTypes();
  const searchable = new Set(types.flatMap(type => type.searchable ?? []));
  const search = filter.unchanged !== '' || filter.where.some(condition => !searchable.has(subjectOf(condition)));
  const found = useFound(search ? key : null, () => toParameters(filter, Date.now()), PAGE);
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
 * The first page is as it is in the cluster; pages that were added below it stay as they were read.
 *
 * @param off asks for nothing
 */
function usePages(key: string, filter: Filter, off: boolean): RunList {
  const statistics = useTopic('statistics');
  const load = (signal?: AbortSignal, pageToken?: string): Promise<RunPage> =>
    get<RunPage>(['runs'], { ...toParameters(filter, Date.now()), limit: PAGE, pageToken }, signal);
  const first = useLoad<RunPage | null>(
    off ? 'off' : key,
    signal => (off ? Promise.resolve(null) : load(signal)),
    off || statistics === null ? 0 : JSON.stringify([statistics.counts, statistics.index.ready]),
    FOLLOW_MS,
  );
  const [below, setBelow] = useState<{ key: string; pages: RunPage[] }>({ key, pages: [] });
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState<Problem | null>(null);
  const pages = below.key === key ? below.pages : [];
  const last = pages.at(-1) ?? first.data;
  const more = async (): Promise<void> => {
    setBusy(true);
    setProblem(null);
    try {
      const page = await load(undefined, last?.nextPageToken ?? undefined);
      setBelow({ key, pages: [...pages, page] });
    } catch (thrown) {
      setProblem(problemOf(thrown));
    }
    setBusy(false);
  };
  const runs = new Map<number, Run>();
  for (const page of [first.data, ...pages]) {
    page?.runs.filter(run => !runs.has(run.run)).forEach(run => runs.set(run.run, run));
  }
  return {
    runs: first.data === null ? null : [...runs.values()],
    hasMore: (last?.nextPageToken ?? null) !== null,
    total: first.data?.total ?? null,
    command: first.data?.command,
    failures: first.data?.failures ?? [],
    groups: first.data?.groups ?? [],
    truncated: first.data?.groupsTruncated === true || first.data?.failuresTruncated === true,
    indexed: first.data?.index?.ready === false ? first.data.index.indexed : null,
    omitted: first.data?.index?.omitted ? { runs: first.data.index.omitted, since: first.data.index.completeSince ?? null } : null,
    problem: problem ?? first.problem,
    busy,
    more: () => void more(),
    reload: first.reload,
  };
}
