import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { get } from '../api/client';
import { useConnection } from '../api/live';
import { type Loaded, useLoad } from '../api/load';
import type { Queue, QueueList } from '../api/types';
import { limitsInWords, withSample, type Sample } from '../model/queue';
import { count, counted, rate } from '../model/text';
import { address, type Route } from '../router';
import { useMayAct } from '../session';
import { Empty, Loading, ProblemNotice } from '../ui/notice';
import { Spark } from '../ui/spark';
import { Text } from '../ui/text';
import { Time, Took, useNow } from '../ui/time';
import { type QueueChange, QueueDialog, LimitsDialog } from './queue-actions';

const REFRESH_MS = 2_000;

/** Polls data that changes constantly, while it is displayed. */
export function usePolling<T>(key: string, load: (signal: AbortSignal) => Promise<T>, intervalMs = REFRESH_MS): Loaded<T> {
  const now = useNow(useConnection() !== 'live');
  return useLoad(key, load, now, intervalMs);
}

/** Collects samples of a queue while it is displayed. */
function useSamples(queue: Queue | null): Sample[] {
  const seen = useRef<{ last: Queue | null; samples: Sample[] }>({ last: null, samples: [] });
  const { last, samples } = seen.current;
  if (queue !== null && queue !== last) {
    seen.current = { last: queue, samples: withSample(queue.queue === last?.queue ? samples : [], queue) };
  }
  return seen.current.samples;
}

export function Queues(): JSX.Element {
  const list = usePolling('queues', signal => get<QueueList>(['queues'], {}, signal));
  const mayAct = useMayAct();
  const [creating, setCreating] = useState(false);
  return (
    <main>
      <div class="title">
        <h1>Queues</h1>
        <span class="space" />
        {mayAct && (
          <button type="button" onClick={() => setCreating(true)}>
            Create a queue…
          </button>
        )}
      </div>
      <ProblemNotice problem={list.problem} onRetry={list.reload} />
      {list.data === null ? (
        list.problem === null && <Loading />
      ) : list.data.queues.length === 0 ? (
        <Empty>No queues. A queue limits the concurrency and rate of workflows and side effects.</Empty>
      ) : (
        <div class="scroll" tabIndex={0} role="region" aria-label="Queues">
          <table class="list">
            <thead>
              <tr>
                <th scope="col" class="id">
                  Queue
                </th>
                <th scope="col" class="right">
                  Waiting
                </th>
                <th scope="col">Oldest</th>
                <th scope="col">Permits in use</th>
                <th scope="col" class="right">
                  Dispatched per second
                </th>
                <th scope="col" class="wide">
                  Limits
                </th>
              </tr>
            </thead>
            <tbody>
              {list.data.queues.map(queue => (
                <tr key={queue.queue}>
                  <td class="id">
                    <a href={address(['queue', queue.queue])}>
                      <Text value={queue.queue} max={100} />
                    </a>{' '}
                    <State queue={queue} />
                  </td>
                  <td class="right">{queue.waiting === 0 ? <span class="none">–</span> : count(queue.waiting)}</td>
                  <td>{queue.oldestAt === null ? <span class="none">–</span> : <Took from={queue.oldestAt} to={null} />}</td>
                  <td>
                    <Permits queue={queue} />
                  </td>
                  <td class="right">{rate(queue.begunPerSecond)}</td>
                  <td class="wide muted">{limitsInWords(queue.limits)}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {creating && <LimitsDialog queue={null} onClose={() => setCreating(false)} />}
    </main>
  );
}

/** Shows whether a queue is paused or draining. */
function State({ queue }: { queue: Queue }): JSX.Element | null {
  return !queue.paused && !queue.draining ? null : (
    <span class="warn-text">{[queue.paused && 'paused', queue.draining && 'draining'].filter(Boolean).join(', ')}</span>
  );
}

/** Shows the permits in use, and the limit. */
function Permits({ queue }: { queue: Queue }): JSX.Element {
  const most = queue.limits.running ?? 0;
  return (
    <span class="places-taken">
      {count(queue.running)}
      {most > 0 && (
        <>
          {' of ' + count(most)}
          <progress aria-label="Permits in use" value={Math.min(queue.running, most)} max={most} />
        </>
      )}
    </span>
  );
}

type List = 'places' | 'waits';

/** The number of entries of each list in a response. */
const PAGE = 100;

/** Loads a queue with the wanted number of permit holders and waiting entries. */
async function loadQueue(name: string, wanted: Record<List, number>, signal: AbortSignal): Promise<Queue> {
  const queue = await get<Queue>(['queues', name], {}, signal);
  for (const list of ['places', 'waits'] as const) {
    const entries: Entry[] = queue[list] ?? [];
    for (let page = entries; page.length === PAGE && entries.length < wanted[list] && page[0]!.cursor !== ''; entries.push(...page)) {
      page = (await get<Queue>(['queues', name], { after: page.at(-1)!.cursor }, signal))[list] ?? [];
    }
  }
  return queue;
}

export function QueueView({ route }: { route: Route }): JSX.Element {
  const name = route.path[1] ?? '';
  const [wanted, setWanted] = useState({ places: PAGE, waits: PAGE });
  const loaded = usePolling('queue ' + name, signal => loadQueue(name, wanted, signal));
  useEffect(() => loaded.reload(), [wanted]);
  const more = (list: List): void => setWanted({ ...wanted, [list]: (loaded.data?.[list]?.length ?? 0) + PAGE });
  const mayAct = useMayAct();
  const [open, setOpen] = useState<{ change: QueueChange | 'limits'; queue: Queue } | null>(null);
  const [at, setAt] = useState<number | null>(null);
  const queue = loaded.data;
  const samples = useSamples(queue);
  if (queue === null) {
    return <main>{loaded.problem === null ? <Loading /> : <ProblemNotice problem={loaded.problem} onRetry={loaded.reload} />}</main>;
  }
  const button = (label: string, change: QueueChange | 'limits', danger = false): JSX.Element => (
    <button type="button" class={danger ? 'danger-text' : ''} onClick={() => setOpen({ change, queue })}>
      {label}…
    </button>
  );
  const close = (): void => {
    setOpen(null);
    loaded.reload();
  };
  const chart = (label: string, tone: string, unit: string, points: number[]): JSX.Element => (
    <Spark label={label} tone={tone} unit={unit} points={points} stepSeconds={REFRESH_MS / 1_000} at={at} onPoint={setAt} />
  );
  return (
    <main class="queue">
      <div class="title">
        <h1>
          <Text value={queue.queue} />
        </h1>
        <State queue={queue} />
        {mayAct && (
          <div class="actions" role="group" aria-label="Actions">
            {queue.paused || queue.draining ? button('Resume', 'resume') : button('Pause', 'pause')}
            {!queue.draining && button('Drain', 'drain')}
            {button('Edit limits', 'limits')}
            {queue.waiting > 0 ? button('Purge', 'purge', true) : button('Delete', 'delete', true)}
          </div>
        )}
      </div>
      <p class="facts">
        <span>{limitsInWords(queue.limits)}</span>
        <span>{counted(queue.begun, 'entry', 'entries')} dispatched</span>
        {queue.oldestAt !== null && (
          <span>
            oldest waiting since <Time at={queue.oldestAt} withDistance />
          </span>
        )}
      </p>
      <ProblemNotice problem={loaded.problem} />
      <section class="rates" aria-label="Since this page was opened">
        {chart('Waiting', 'started', '', samples.map(sample => sample.waiting))}
        {chart('Permits in use' + ((queue.limits.running ?? 0) > 0 ? ', of ' + count(queue.limits.running!) : ''), 'effects', '', samples.map(sample => sample.running))}
        {chart('Dispatched', 'ended', 'per second', samples.map(sample => sample.begunPerSecond))}
      </section>
      <div class="halves">
        <section>
          <h2>Permit holders</h2>
          <Entries entries={queue.places ?? []} total={queue.running} none="No permits are in use." onMore={() => more('places')} />
        </section>
        <section>
          <h2>Waiting, in order of arrival</h2>
          <Entries entries={queue.waits ?? []} total={queue.waiting} none="No entries are waiting." onMore={() => more('waits')} />
        </section>
      </div>
      {open !== null &&
        (open.change === 'limits' ? (
          <LimitsDialog queue={open.queue} onClose={close} />
        ) : (
          <QueueDialog queue={open.queue} change={open.change} onClose={close} />
        ))}
    </main>
  );
}

const DEFAULT_PRIORITY = 5;

type Entry = NonNullable<Queue['places']>[number] & { priority?: number };

/** Lists a queue's runs and side effects, with their keys and ages. */
function Entries({ entries, total, none, onMore }: { entries: Entry[]; total: number; none: string; onMore: () => void }): JSX.Element {
  if (entries.length === 0) {
    return <p class="muted">{none}</p>;
  }
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={none}>
      <table class="list">
        <tbody>
          {entries.map((entry, i) => (
            <tr key={entry.run + ' ' + entry.effect + ' ' + i}>
              <td class="id">
                <a href={address(['run', entry.workflow])}>
                  <Text value={entry.workflow} max={100} />
                </a>
              </td>
              <td>{entry.effect !== '' && <Text value={entry.effect} max={60} />}</td>
              <td class="muted">{entry.key !== '' && <Text value={entry.key} max={60} />}</td>
              {entry.priority !== undefined && <td class="muted">{entry.priority !== DEFAULT_PRIORITY && 'priority ' + entry.priority}</td>}
              <td class="right">
                <Took from={entry.since} to={null} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {total > entries.length && (
        <p class="muted more-below">
          and {count(total - entries.length)} more{' '}
          {/* A node of an older release sends no cursors. */}
          {entries.at(-1)!.cursor !== '' && (
            <button type="button" class="small" onClick={onMore}>
              Show more
            </button>
          )}
        </p>
      )}
    </div>
  );
}
