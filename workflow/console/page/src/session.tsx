import { createContext, type JSX, type ComponentChildren } from 'preact';
import { useContext, useEffect } from 'preact/hooks';
import { get } from './api/client';
import { useTopic } from './api/live';
import { type Loaded, useLoad } from './api/load';
import type { Cluster, Run, Schedule, Session, TypeList, WorkflowType } from './api/types';

const Known = createContext<Session | null>(null);
const Types = createContext<Loaded<TypeList>>({ data: null, problem: null, reload: () => undefined });

/** Provides the user's session and the workflow types to all views. */
export function SessionProvider({ session, children }: { session: Session; children: ComponentChildren }): JSX.Element {
  const types = useLoad('types', signal => get<TypeList>(['types'], {}, signal));
  return (
    <Known.Provider value={session}>
      <Types.Provider value={types}>{children}</Types.Provider>
    </Known.Provider>
  );
}

/** Whether the user may change anything. */
export function useMayAct(): boolean {
  return useContext(Known)?.role === 'operator';
}

/** Whether the user may start, signal and update runs. */
export function useMayStart(): boolean {
  const session = useContext(Known);
  return session?.role === 'operator' || session?.roles?.includes('starter') === true;
}

/** The node that serves this page; undefined if the console is standalone. */
export function useOwnNode(): string | undefined {
  return useContext(Known)?.node ?? undefined;
}

/** Returns the peer list for CLI commands, if the console provides one. */
export function usePeers(): string | undefined {
  return useContext(Known)?.peers;
}

/** The first format in which a request can specify a run number or revision. */
const FIRST_CONDITIONAL_FORMAT = 3;

/** Provides a schedule's expected revision, so that a change cannot overwrite a concurrent one. */
export function useExpectedRevision(): (schedule: Schedule) => string | undefined {
  const named = useSupportsConditions();
  return schedule => (named ? schedule.revision : undefined);
}

/**
 * Provides the run number for an action, so that it cannot affect a later run with the same ID.
 */
export function useExpectedRun(): (run: Run) => number | undefined {
  const named = useSupportsConditions();
  return run => (named ? run.run : undefined);
}

/** Whether actions may specify a run number or revision, which older members reject. */
function useSupportsConditions(): boolean {
  const followed = useTopic('cluster');
  // The shared status may predate the format upgrade, which would leave concurrent actions
  // unguarded.
  const asked = useLoad('format', signal => get<Cluster>(['cluster'], {}, signal)).data;
  return asked === null || [asked, followed].some(cluster => cluster?.nodes.some(node => (node.format ?? 0) >= FIRST_CONDITIONAL_FORMAT));
}

export function useTypes(): WorkflowType[] {
  return useContext(Types).data?.types ?? [];
}

/** Delays a form until the workflow types, which supply its initial values, have loaded. */
export function AfterTypes({ children }: { children: JSX.Element }): JSX.Element | null {
  const { data, problem } = useContext(Types);
  return data === null && problem === null ? null : children;
}

const TYPES_REFRESH_MS = 5_000;

/**
 * Reloads the types while an awaited handler is missing, because some handlers are registered only
 * at run time.
 */
export function useTypeRefresh(lacks: boolean): void {
  const { reload } = useContext(Types);
  useEffect(() => {
    if (!lacks) {
      return undefined;
    }
    reload();
    const timer = setInterval(reload, TYPES_REFRESH_MS);
    return () => clearInterval(timer);
  }, [lacks]);
}
