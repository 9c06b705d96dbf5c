import { createContext, type JSX, type ComponentChildren } from 'preact';
import { useContext, useEffect } from 'preact/hooks';
import { get } from './api/client';
import { useTopic } from './api/live';
import { type Loaded, useLoad } from './api/load';
import type { Cluster, Run, Schedule, Session, TypeList, WorkflowType } from './api/types';

const Known = createContext<Session | null>(null);
const Types = createContext<Loaded<TypeList>>({ data: null, problem: null, reload: () => undefined });

/** Who the reader is, and what can be sent to whom: known to the whole page. */
export function SessionProvider({ session, children }: { session: Session; children: ComponentChildren }): JSX.Element {
  const types = useLoad('types', signal => get<TypeList>(['types'], {}, signal));
  return (
    <Known.Provider value={session}>
      <Types.Provider value={types}>{children}</Types.Provider>
    </Known.Provider>
  );
}

/** Whether the reader may change anything. */
export function useMayAct(): boolean {
  return useContext(Known)?.role === 'operator';
}

/** The node that serves this page; undefined if the console stands by itself. */
export function useOwnNode(): string | undefined {
  return useContext(Known)?.node ?? undefined;
}

/** What tells the commands which cluster to ask; undefined if the console does not say. */
export function usePeers(): string | undefined {
  return useContext(Known)?.peers;
}

/** The first format in which a request can name what it is meant for. */
const NAMES_WHAT_IS_MEANT = 3;

/** The revision of a schedule that a change of it has to name, so that it undoes nobody else's. */
export function useSeen(): (schedule: Schedule) => string | undefined {
  const named = useNamed();
  return schedule => (named ? schedule.revision : undefined);
}

/** Gives the number that an action on a run has to name, so that it does nothing to one that has taken its place meanwhile. */
export function useMeant(): (run: Run) => number | undefined {
  const named = useNamed();
  return run => (named ? run.run : undefined);
}

/** Whether actions may name what they are meant for: members of older releases would refuse them. */
function useNamed(): boolean {
  const followed = useTopic('cluster');
  // What pages share may be from before the cluster knew that format, and two people would act on one run.
  const asked = useLoad('format', signal => get<Cluster>(['cluster'], {}, signal)).data;
  return asked === null || [asked, followed].some(cluster => cluster?.nodes.some(node => (node.format ?? 0) >= NAMES_WHAT_IS_MEANT));
}

export function useTypes(): WorkflowType[] {
  return useContext(Types).data?.types ?? [];
}

/** Holds back a form whose fields begin with what the types say, until the console has answered for them. */
export function AfterTypes({ children }: { children: JSX.Element }): JSX.Element | null {
  const { data, problem } = useContext(Types);
  return data === null && problem === null ? null : children;
}

const TYPES_AGAIN_MS = 5_000;

/** Asks for the types again as long as one lacks something that a run waits for: some name it only while they run. */
export function useMoreOfTypes(lacks: boolean): void {
  const { reload } = useContext(Types);
  useEffect(() => {
    if (!lacks) {
      return undefined;
    }
    reload();
    const timer = setInterval(reload, TYPES_AGAIN_MS);
    return () => clearInterval(timer);
  }, [lacks]);
}
