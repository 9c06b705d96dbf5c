import type { Replica, RunDetail } from '../api/types';

/** Why a run, or some of its replicas, cannot continue. */
export interface Blockage {
  /** True if the run makes no progress; false if only shadows are blocked. */
  stopsRun: boolean;
  /** The blocked nodes, the owner first. */
  nodes: string[];
  /** The error of the first blocked node. */
  message: string;
  /** Null until the replicas have responded. */
  kind: NonNullable<Replica['problem']>['kind'] | null;
}

type Described = Pick<RunDetail, 'endedAt' | 'owner' | 'problem' | 'doing'>;

/** Merges the API's reports of one error: the run's problem, its activity and the problem of each replica. Null if nothing is blocked. */
export function blockageOf(run: Described, replicas: Replica[]): Blockage | null {
  if (run.endedAt !== null) {
    return null;
  }
  const blocked = replicas.filter(one => one.state === 'BLOCKED').sort((a, b) => Number(b.node === run.owner) - Number(a.node === run.owner));
  const activity = run.doing.find(one => one.kind === 'blocked');
  const message = blocked[0]?.problem?.message || run.problem || activity?.lastError || '';
  if (blocked.length === 0 && activity === undefined && message === '') {
    return null;
  }
  const reporter = activity?.node ?? null;
  const nodes = blocked.length > 0 ? blocked.map(one => one.node) : reporter === null ? [] : [reporter];
  const owner = run.owner ?? null;
  const stopsRun = owner !== null && nodes.length > 0 ? nodes.includes(owner) : !replicas.some(one => one.state === 'ACTIVE');
  return { stopsRun, nodes, message, kind: blocked[0]?.problem?.kind ?? null };
}
