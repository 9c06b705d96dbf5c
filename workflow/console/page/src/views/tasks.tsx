import type { JSX } from 'preact';
import { get } from '../api/client';
import type { TaskList } from '../api/types';
import { lacksWorker } from '../model/health';
import { count } from '../model/text';
import { duration } from '../model/time';
import { address } from '../router';
import { Empty, Loading, ProblemNotice } from '../ui/notice';
import { Text } from '../ui/text';
import { usePolling } from './queues';

/** Waiting and running tasks by name, and the connected workers. */
export function Tasks(): JSX.Element {
  const list = usePolling('tasks', signal => get<TaskList>(['tasks'], {}, signal));
  return (
    <main>
      <div class="title">
        <h1>Tasks</h1>
      </div>
      <ProblemNotice problem={list.problem} onRetry={list.reload} />
      {list.data === null ? (
        list.problem === null && <Loading />
      ) : (
        <>
          {list.data.unresponsiveNodes.length > 0 && (
            <p class="notice">
              The counts omit nodes that did not respond or run an older release: <Text value={list.data.unresponsiveNodes.join(', ')} />
            </p>
          )}
          <TaskTable tasks={list.data.tasks} />
          <section>
            <h2>Connected workers</h2>
            <WorkerTable workers={list.data.workers} />
          </section>
        </>
      )}
    </main>
  );
}

function Heading({ names, numeric }: { names: string[]; numeric: string[] }): JSX.Element {
  return (
    <thead>
      <tr>
        {names.map(name => (
          <th key={name} scope="col" class={numeric.includes(name) ? 'right' : ''}>
            {name}
          </th>
        ))}
      </tr>
    </thead>
  );
}

function TaskTable({ tasks }: Pick<TaskList, 'tasks'>): JSX.Element {
  if (tasks.length === 0) {
    return <Empty>No open tasks. A task is a side effect that runs on a worker.</Empty>;
  }
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label="Tasks">
      <table class="list">
        <Heading names={['Task', 'Waiting', 'Running', 'Workers', 'Longest wait']} numeric={['Waiting', 'Running', 'Workers']} />
        <tbody>
          {tasks.map(task => (
            <tr key={task.task}>
              <td class="id">
                <Text value={task.task} max={80} />
              </td>
              <td class="right">{count(task.waiting)}</td>
              <td class="right">{count(task.running)}</td>
              <td class="right">{lacksWorker(task) ? <strong class="bad-text">No worker</strong> : count(task.workers)}</td>
              <td class="wide">
                {task.oldestWorkflow !== null && (
                  <>
                    {duration(task.oldestAgeMs) + ', in '}
                    <a href={address(['run', task.oldestWorkflow])}>
                      <Text value={task.oldestWorkflow} max={80} />
                    </a>
                  </>
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function WorkerTable({ workers }: Pick<TaskList, 'workers'>): JSX.Element {
  if (workers.length === 0) {
    return <Empty>No worker is connected.</Empty>;
  }
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label="Workers">
      <table class="list">
        <Heading names={['Worker', 'Running', 'Last seen', 'Tasks']} numeric={['Running']} />
        <tbody>
          {workers.map(worker => (
            <tr key={worker.worker}>
              <td class="id">
                <Text value={worker.worker} max={80} />
              </td>
              <td class="right">{count(worker.running)}</td>
              <td>{worker.lastSeenMs < 1_000 ? 'now' : duration(Math.round(worker.lastSeenMs / 1_000) * 1_000) + ' ago'}</td>
              <td class="wide">
                <Text value={worker.tasks.join(', ')} max={300} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
