import type { Cluster, Statistics, TaskList } from '../api/types';

type Task = TaskList['tasks'][number];

/** Gives an autoscaler time to start the first worker. */
const STARTUP_MS = 60_000;

export function lacksWorker(task: Task): boolean {
  return task.waiting > 0 && task.workers === 0;
}

/** The tasks that have waited for a minute and still have no worker. */
export function unservedTasks(list: TaskList | null): Task[] {
  return (list?.tasks ?? []).filter(task => lacksWorker(task) && task.oldestAgeMs >= STARTUP_MS);
}

/**
 * Returns whether the cluster needs attention. It is never reported as healthy before the
 * statistics have loaded.
 */
export function healthOf(cluster: Cluster, statistics: Statistics | null, tasks: TaskList | null = null): 'fine' | 'looking' | 'bad' {
  const nodes = cluster.nodes.some(node => !node.reachable || node.warnings.length > 0 || node.blockedRuns > 0);
  const runs = (statistics?.failedLately ?? 0) > 0 || (statistics?.oldestStuck ?? null) !== null;
  const steps = (statistics?.attention?.waiting.length ?? 0) > 0 || (statistics?.attention?.unsettled ?? 0) > 0;
  if (cluster.leader === null || nodes || runs || steps || unservedTasks(tasks).length > 0) {
    return 'bad';
  }
  return statistics?.index.ready === true ? 'fine' : 'looking';
}
