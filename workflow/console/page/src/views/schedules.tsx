import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get } from '../api/client';
import { useLoad } from '../api/load';
import type { QueueList, RunPage, Schedule, ScheduleList, ValueText } from '../api/types';
import { count } from '../model/text';
import { duration } from '../model/time';
import { address, type Route } from '../router';
import { AfterTypes, useMayAct } from '../session';
import { Empty, Loading, ProblemNotice } from '../ui/notice';
import { Text } from '../ui/text';
import { Time } from '../ui/time';
import { Value } from '../ui/value';
import { usePolling } from './queues';
import { type Change, ChangeDialog, ScheduleDialog, OVERLAPS } from './schedule-actions';

/** Describes a schedule's timing. */
export function timing(schedule: Schedule): string {
  return schedule.cron !== undefined ? schedule.cron + ' ' + (schedule.zone ?? 'UTC') : 'every ' + duration(schedule.everyMs ?? 0);
}

function hasEnded(schedule: Pick<Schedule, 'nextAt' | 'endAt'>): boolean {
  return schedule.nextAt === null && schedule.endAt !== undefined;
}

/** Shows the warnings of schedules that have missed due times or are held up. */
function Warnings({ schedules }: { schedules: Pick<Schedule, 'schedule' | 'warnings'>[] }): JSX.Element | null {
  const warnings = schedules.flatMap(one => (one.warnings ?? []).map(message => one.schedule + ' ' + message));
  return warnings.length === 0 ? null : (
    <section class="notice" aria-label="Warnings">
      <ul class="plain">
        {warnings.map(message => (
          <li key={message}>
            <strong>Warning:</strong> <Text value={message} max={1_000} />
          </li>
        ))}
      </ul>
    </section>
  );
}

export function Schedules(): JSX.Element {
  const mayAct = useMayAct();
  const list = usePolling('schedules', signal => get<ScheduleList>(['schedules'], { upcoming: 1 }, signal));
  const [creating, setCreating] = useState(false);
  return (
    <main>
      <div class="title">
        <h1>Schedules</h1>
        <span class="space" />
        {mayAct && (
          <button type="button" onClick={() => setCreating(true)}>
            Create a schedule…
          </button>
        )}
      </div>
      <ProblemNotice problem={list.problem} onRetry={list.reload} />
      <Warnings schedules={list.data?.schedules ?? []} />
      {list.data === null ? (
        list.problem === null && <Loading />
      ) : list.data.schedules.length === 0 ? (
        <Empty>No schedules. A schedule starts runs by a cron expression or at intervals.</Empty>
      ) : (
        <div class="scroll" tabIndex={0} role="region" aria-label="Schedules">
          <table class="list">
            <thead>
              <tr>
                <th scope="col" class="id">
                  Schedule
                </th>
                <th scope="col">Next</th>
                <th scope="col">Timing</th>
                <th scope="col">Workflow type</th>
                <th scope="col">Last</th>
                <th scope="col" class="right">
                  Started
                </th>
                <th scope="col" class="right">
                  Skipped
                </th>
              </tr>
            </thead>
            <tbody>
              {list.data.schedules.map(schedule => (
                <tr key={schedule.schedule}>
                  <td class="id">
                    <a href={address(['schedule', schedule.schedule])}>
                      <Text value={schedule.schedule} max={100} />
                    </a>
                  </td>
                  <td>{schedule.paused ? <span class="warn-text">paused</span> : hasEnded(schedule) ? 'ended' : <Time at={schedule.nextAt} timeZone={schedule.zone} withDistance />}</td>
                  <td>
                    <Text value={timing(schedule)} max={80} />
                  </td>
                  <td>
                    <Text value={schedule.type} max={60} />
                  </td>
                  <td>
                    <Time at={schedule.lastAt} timeZone={schedule.zone} />
                  </td>
                  <td class="right">{count(schedule.started)}</td>
                  <td class="right">{count(schedule.skipped)}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      <NextHour schedules={list.data?.schedules ?? []} />
      {creating && (
        <AfterTypes>
          <ScheduleDialog
            onClose={() => {
              setCreating(false);
              list.reload();
            }}
          />
        </AfterTypes>
      )}
    </main>
  );
}

const HOUR_MS = 3_600_000;
const DUE_REFRESH_MS = 10_000;

/** Lists the schedules and timers that are due within an hour. */
function NextHour({ schedules }: { schedules: ScheduleList['schedules'] }): JSX.Element | null {
  const runs = usePolling(
    'due',
    signal => get<RunPage>(['runs'], { dueBefore: new Date(Date.now() + HOUR_MS).toISOString(), limit: 50 }, signal),
    DUE_REFRESH_MS,
  );
  const end = Date.now() + HOUR_MS;
  const next = [
    ...schedules
      .filter(one => !one.paused && one.nextAt !== null && Date.parse(one.nextAt) < end)
      .map(one => ({ at: one.nextAt!, zone: one.zone, path: ['schedule', one.schedule], what: 'starts a run of ' + one.type })),
    ...(runs.data?.runs ?? []).map(one => ({
      at: one.activity?.until ?? one.activity?.nextAttemptAt ?? null,
      zone: undefined,
      path: ['run', one.workflow],
      what: HAPPENS[one.activity?.kind ?? ''] ?? 'times out waiting for ' + (one.activity?.name || one.activity?.kind),
    })),
  ].sort((a, b) => Date.parse(a.at ?? '') - Date.parse(b.at ?? ''));
  return (
    <section aria-label="In the next hour">
      <h2>In the next hour</h2>
      <ProblemNotice problem={runs.problem} />
      {next.length === 0 ? (
        runs.data !== null && <p class="muted">Nothing is due.</p>
      ) : (
        <ul class="plain times">
          {next.map(({ at, zone, path, what }) => (
            <li key={path.join('/')}>
              <Time at={at} timeZone={zone} withDistance />{' '}
              <a href={address(path)}>
                <Text value={path[1]!} max={100} />
              </a>{' '}
              <Text value={what} max={120} />
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

const HAPPENS: Record<string, string> = { timer: 'resumes after its timer', retry: 'retries its side effect' };

type ScheduleDetail = Omit<Schedule, 'input'> & { input?: ValueText };

/** The queue of a schedule's runs. It is looked up again whenever a run is skipped. */
function ScheduleQueue({ name, skipped }: { name: string; skipped: number }): JSX.Element {
  const queues = useLoad('queues', signal => get<QueueList>(['queues'], {}, signal), skipped).data?.queues;
  return queues === undefined || queues.some(queue => queue.queue === name) ? (
    <span>
      in queue{' '}
      <a href={address(['queue', name])}>
        <Text value={name} max={100} />
      </a>
    </span>
  ) : (
    <span class="bad-text">
      queue <Text value={name} max={100} /> does not exist: every run is skipped
    </span>
  );
}

export function ScheduleView({ route }: { route: Route }): JSX.Element {
  const id = route.path[1] ?? '';
  const mayAct = useMayAct();
  const loaded = usePolling(id, signal => get<ScheduleDetail>(['schedules', id], { upcoming: 10, values: 'text' }, signal));
  const [open, setOpen] = useState<{ change: Change; schedule: Schedule } | null>(null);
  const [changed, setChanged] = useState<ScheduleDetail | null>(null);
  const schedule = loaded.data;
  if (schedule === null) {
    return <main>{loaded.problem === null ? <Loading /> : <ProblemNotice problem={loaded.problem} onRetry={loaded.reload} />}</main>;
  }
  // The action applies to the revision that the user has seen.
  const act = (change: Change): void => setOpen({ change, schedule: schedule as Schedule });
  return (
    <main class="schedule">
      <div class="title">
        <h1>
          <Text value={schedule.schedule} />
        </h1>
        {schedule.paused && <span class="warn-text">paused</span>}
        {mayAct && (
          <div class="actions" role="group" aria-label="Actions">
            <button type="button" onClick={() => act('trigger')}>
              Start a run now…
            </button>
            <button type="button" onClick={() => act(schedule.paused ? 'resume' : 'pause')}>
              {schedule.paused ? 'Resume…' : 'Pause…'}
            </button>
            <button type="button" onClick={() => setChanged(schedule)}>
              Edit…
            </button>
            <button type="button" onClick={() => act('backfill')}>
              Backfill…
            </button>
            <button type="button" class="danger-text" onClick={() => act('delete')}>
              Delete…
            </button>
          </div>
        )}
      </div>
      <p class="facts">
        <span>
          starts{' '}
          <a href={address(['runs'], { type: schedule.type, idPrefix: schedule.schedule + '@' })}>
            <Text value={schedule.type} />
          </a>
        </span>
        <span>{timing(schedule)}</span>
        {schedule.startAt !== undefined && (
          <span>
            from <Time at={schedule.startAt} />
          </span>
        )}
        {schedule.endAt !== undefined && (
          <span>
            until <Time at={schedule.endAt} />
          </span>
        )}
        {schedule.runTimeoutMs !== undefined && <span>run timeout {duration(schedule.runTimeoutMs)}</span>}
        {schedule.queue !== undefined && <ScheduleQueue name={schedule.queue.name} skipped={schedule.skipped} />}
        <span>
          {count(schedule.started)} started, {count(schedule.skipped)} skipped
          {schedule.waiting > 0 && ', ' + count(schedule.waiting) + ' waiting'}
        </span>
      </p>
      <ProblemNotice problem={loaded.problem} />
      <Warnings schedules={[schedule]} />
      <div class="halves">
        <section>
          <h2>Upcoming runs</h2>
          {schedule.upcoming.length === 0 ? (
            <p class="muted">{schedule.paused ? 'None while the schedule is paused.' : hasEnded(schedule) ? 'The schedule has ended.' : 'No upcoming runs.'}</p>
          ) : (
            <ol class="plain times">
              {schedule.upcoming.map(at => (
                <li key={at}>
                  <Time at={at} timeZone={schedule.zone} withDistance />
                </li>
              ))}
            </ol>
          )}
        </section>
        <section>
          <h2>Last run</h2>
          <p>
            {schedule.lastWorkflow !== null && schedule.lastWorkflow !== '' ? (
              <>
                <a href={address(['run', schedule.lastWorkflow])}>
                  <Text value={schedule.lastWorkflow} />
                </a>
                , due <Time at={schedule.lastAt} timeZone={schedule.zone} />
              </>
            ) : (
              <span class="muted">No runs yet.</span>
            )}
          </p>
          <h2>Overlap policy</h2>
          <p>{OVERLAPS[schedule.overlap]}</p>
          {schedule.input !== undefined && (
            <>
              <h2>Input of each run</h2>
              <Value value={schedule.input} />
            </>
          )}
        </section>
      </div>
      {changed !== null && (
        <AfterTypes>
          <ScheduleDialog
            schedule={changed as Schedule & { input?: ValueText }}
            onClose={() => {
              setChanged(null);
              loaded.reload();
            }}
          />
        </AfterTypes>
      )}
      {open !== null && (
        <ChangeDialog
          {...open}
          onClose={() => {
            setOpen(null);
            loaded.reload();
          }}
        />
      )}
    </main>
  );
}
