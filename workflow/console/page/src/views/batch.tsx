import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get, type Problem, problemOf, send } from '../api/client';
import { useEvent } from '../api/live';
import { useLoad } from '../api/load';
import type { Batch, Outcome, OutcomePage } from '../api/types';
import { count, counted } from '../model/text';
import { duration } from '../model/time';
import { address, type Route } from '../router';
import { useMayAct } from '../session';
import { Command } from '../ui/copy';
import { Download } from '../ui/download';
import { Empty, Loading, ProblemNotice } from '../ui/notice';
import { Text } from '../ui/text';
import { Time, Took } from '../ui/time';
import { usePolling } from './queues';

const ACTIONS: Record<Batch['action'], string> = {
  CANCEL: 'Cancel',
  TERMINATE: 'Terminate',
  RESTART: 'Restart',
  SIGNAL: 'Signal',
  RETRY: 'Retry replicas of',
  RETRY_STEP: 'Retry the step of',
  FAIL_STEP: 'Fail the step of',
};

const STATES: Record<Batch['state'], string> = { PLANNED: 'Planned', RUNNING: 'Running', FINISHED: 'Finished', STOPPED: 'Stopped' };

const OUTCOMES: { outcome: Outcome['outcome']; label: string }[] = [
  { outcome: 'REFUSED', label: 'Rejected' },
  { outcome: 'UNKNOWN', label: 'Outcome unknown' },
  { outcome: 'DONE', label: 'Done' },
  { outcome: 'SKIPPED', label: 'No longer waiting' },
  { outcome: 'WAITING', label: 'Pending' },
];

/** The number of runs that have an outcome. */
export function handled(batch: Batch): number {
  return batch.done + batch.refused + batch.unknown + (batch.skipped ?? 0);
}

export function batchTitle(batch: Batch): string {
  return ACTIONS[batch.action] + ' ' + count(batch.total) + (batch.total === 1 ? ' run' : ' runs');
}

/** Lists this console's recent batches. */
export function Batches(): JSX.Element {
  const [changes, setChanges] = useState(0);
  useEvent('batch', () => setChanges(before => before + 1));
  const list = useLoad('batches', signal => get<{ batches: Batch[] }>(['batches'], {}, signal), changes);
  return (
    <main>
      <h1>Batches</h1>
      <ProblemNotice problem={list.problem} onRetry={list.reload} />
      {list.data === null ? (
        list.problem === null && <Loading />
      ) : list.data.batches.length === 0 ? (
        <Empty>No batches. To apply an action to many runs, select them in the run list.</Empty>
      ) : (
        <div class="scroll" tabIndex={0} role="region" aria-label="Batches">
          <table class="list">
            <tbody>
              {list.data.batches.map(batch => (
                <tr key={batch.batch}>
                  <td class="wide">
                    <a href={address(['batch', batch.batch ?? ''])}>{batchTitle(batch)}</a>
                  </td>
                  <td>
                    {STATES[batch.state]}
                    {batch.state !== 'RUNNING' && batch.left > 0 && <span class="warn-text">, {count(batch.left)} remaining</span>}
                  </td>
                  <td>
                    <Time at={batch.startedAt} />
                  </td>
                  <td>
                    <Text value={batch.by} max={60} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </main>
  );
}

/** Shows a batch's progress and the outcome for each run. */
export function BatchView({ route }: { route: Route }): JSX.Element {
  const id = route.path[1] ?? '';
  const [news, setNews] = useState<Batch | null>(null);
  useEvent('batch', batch => batch.batch === id && setNews(batch));
  const loaded = useLoad(id, signal => get<Batch>(['batches', id], {}, signal));
  const [problem, setProblem] = useState<Problem | null>(null);
  const mayAct = useMayAct();
  const batch = news ?? loaded.data;
  if (batch === null) {
    return <main>{loaded.problem === null ? <Loading /> : <ProblemNotice problem={loaded.problem} onRetry={loaded.reload} />}</main>;
  }
  const over = handled(batch);
  const retries = batch.action === 'RETRY_STEP';
  const ask = async (method: 'DELETE' | 'POST', what: string[]): Promise<void> => {
    setProblem(null);
    try {
      setNews(await send<Batch>(method, ['batches', id, ...what], null));
    } catch (thrown) {
      setProblem(problemOf(thrown));
    }
  };
  return (
    <main class="batch">
      <div class="title">
        <h1>{batchTitle(batch)}</h1>
        <span class="space" />
        {batch.state === 'RUNNING' && mayAct && (
          <button type="button" class="danger" onClick={() => void ask('DELETE', [])}>
            Stop
          </button>
        )}
        {batch.state !== 'RUNNING' && batch.left > 0 && mayAct && (
          <button type="button" class="primary" onClick={() => void ask('POST', ['continue'])}>
            Resume {counted(batch.left, 'run')}
          </button>
        )}
      </div>
      <p class="muted">
        by <Text value={batch.by} />, <Time at={batch.startedAt} />
        {batch.startedAt !== null && batch.startedAt !== undefined && (
          <>
            {', took '}
            <Took from={batch.startedAt} to={batch.endedAt ?? null} />
          </>
        )}
      </p>
      <ProblemNotice problem={problem} />
      <progress value={over} max={Math.max(1, batch.total)} aria-label="Progress" />
      <p role="status">
        <strong>{STATES[batch.state]}</strong>: {count(over)} of {count(batch.total)}; {count(batch.done)} {retries ? 'retried' : 'done'},{' '}
        {count(batch.refused)} rejected, {count(batch.unknown)} with unknown outcome
        {(batch.skipped ?? 0) > 0 && ', ' + count(batch.skipped!) + ' no longer waiting'}
        {batch.state === 'RUNNING' &&
          batch.ratePerSecond !== undefined &&
          '; about ' + duration((batch.left / batch.ratePerSecond) * 1000) + ' left at ' + batch.ratePerSecond + ' per second'}
      </p>
      {retries && batch.done > 0 && <Recovery id={id} />}
      {(batch.leftOut ?? 0) > 0 && (
        <p>
          Excluded: {counted(batch.leftOut!, 'workflow')} for which only an earlier run matches, or which stopped matching after the
          count. Start another batch to include their latest runs.
        </p>
      )}
      {batch.state === 'STOPPED' && (
        <p class="muted">The batch or its console was stopped. Resuming does not repeat completed actions.</p>
      )}
      <Command text={batch.command} />
      <Outcomes batch={batch} />
    </main>
  );
}

const RECOVERY_REFRESH_MS = 3_000;

/** Shows whether the retries have helped. A batch only starts the attempts. */
function Recovery({ id }: { id: string }): JSX.Element | null {
  const { data } = usePolling('recovery ' + id, signal => get<Batch>(['batches', id], { stillFailing: true }, signal), RECOVERY_REFRESH_MS);
  const failing = data?.stillFailing;
  return failing === undefined ? null : (
    <p class={failing > 0 ? 'notice bad' : 'notice'}>
      Still failing: {count(failing)} of {counted(data!.done, 'retried run')}.{' '}
      {failing > 0 && <a href="#/">See the causes</a>}
    </p>
  );
}

function Outcomes({ batch }: { batch: Batch }): JSX.Element {
  const id = batch.batch ?? '';
  const trouble = batch.refused > 0 ? 'REFUSED' : batch.unknown > 0 ? 'UNKNOWN' : 'DONE';
  const [chosen, setChosen] = useState<Outcome['outcome'] | null>(null);
  const outcome = chosen ?? trouble;
  const list = useLoad(
    id + outcome,
    signal => get<OutcomePage>(['batches', id, 'outcomes'], { outcome, limit: 200 }, signal),
    handled(batch),
  );
  const counts: Record<Outcome['outcome'], number> = {
    DONE: batch.done,
    REFUSED: batch.refused,
    UNKNOWN: batch.unknown,
    SKIPPED: batch.skipped ?? 0,
    WAITING: batch.total - handled(batch),
  };
  return (
    <section aria-label="Outcome per run">
      <div class="chips" role="group" aria-label="Show">
        {OUTCOMES.filter(one => one.outcome !== 'SKIPPED' || counts.SKIPPED > 0).map(one => (
          <button
            type="button"
            key={one.outcome}
            class="chip"
            aria-pressed={outcome === one.outcome}
            onClick={() => setChosen(one.outcome)}
          >
            {one.outcome === 'DONE' && batch.action === 'RETRY_STEP' ? 'Retried' : one.label} {count(counts[one.outcome])}
          </button>
        ))}
        <Download path={['batches', id, 'outcomes']} file={'outcomes-' + id + '.ndjson'} />
      </div>
      <ProblemNotice problem={list.problem} />
      {list.data?.outcomes.length === 0 && <Empty>None</Empty>}
      {list.data !== null && list.data.outcomes.length > 0 && (
        <div class="scroll" tabIndex={0} role="region" aria-label="Runs">
          <table class="list">
            <tbody>
              {list.data.outcomes.map(one => (
                <tr key={one.workflow}>
                  <td class="id">
                    <a href={address(['run', one.workflow])}>
                      <Text value={one.workflow} max={120} />
                    </a>
                  </td>
                  <td class="wide">{one.detail !== null && one.detail !== undefined && <Text value={one.detail} max={500} />}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {list.data?.nextPageToken !== null && list.data !== null && (
        <p class="muted">Showing the first {count(list.data.outcomes.length)}. Download the list to see all.</p>
      )}
    </section>
  );
}
