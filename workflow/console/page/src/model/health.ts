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

/** Lists each warning and impairment once. An impairment may also be a warning of its node. */
export function nodeWarnings(cluster: Cluster): { node: string; text: string }[] {
  return cluster.nodes.flatMap(({ node, warnings }) => {
    const impairments = (cluster.impaired ?? []).filter(one => one.node === node).map(one => one.message);
    return [...new Set([...impairments, ...warnings])].map(text => ({ node, text }));
  });
}

/**
 * Returns whether the cluster needs attention. It is never reported as healthy before the
 * statistics have loaded.
 */
export function healthOf(cluster: Cluster, statistics: Statistics | null, tasks: TaskList | null = null): 'fine' | 'looking' | 'bad' {
  const nodes = nodeWarnings(cluster).length > 0 || cluster.nodes.some(node => !node.reachable || node.blockedRuns > 0);
  const runs = (statistics?.failedLately ?? 0) > 0 || (statistics?.oldestStuck ?? null) !== null;
  const steps = (statistics?.attention?.waiting.length ?? 0) > 0 || (statistics?.attention?.unsettled ?? 0) > 0;
  if (cluster.leader === null || nodes || runs || steps || unservedTasks(tasks).length > 0) {
    return 'bad';
  }
  return statistics?.index.ready === true ? 'fine' : 'looking';
}
