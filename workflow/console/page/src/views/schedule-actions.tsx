import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { jsonObject, send } from '../api/client';
import type { Backfilled, Done, Overlap, Schedule, ValueText } from '../api/types';
import type { Schema } from '../model/schema';
import { count } from '../model/text';
import { address, go } from '../router';
import { useExpectedRevision, useTypes } from '../session';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { announce } from '../ui/announce';
import { Text } from '../ui/text';
import { Time } from '../ui/time';
import { type Edited, initialEdit, ValueEditor } from '../ui/value-editor';
import { TimeInput } from './filter-bar';

export type Change = 'pause' | 'resume' | 'trigger' | 'backfill' | 'delete';

/** The labels of the overlap policies. */
export const OVERLAPS: Record<Overlap, string> = {
  WAIT: 'The run starts later. Missed times share one run, unless the workflow reads its due time.',
  SKIP: 'The new run is skipped.',
  ALLOW: 'The new run starts concurrently.',
  BUFFER_ONE: 'At most one run is buffered, and starts when the previous run finishes.',
  BUFFER_ALL: 'All due runs are buffered, and start one after another.',
  CANCEL_OTHER: 'The previous run is cancelled, and the new run starts when it has finished.',
  TERMINATE_OTHER: 'The previous run is terminated, and the new run starts immediately.',
};

const CHANGES: Record<Change, { title: string; explained: string; confirm: string; done?: string }> = {
  pause: {
    title: 'Pause',
    explained: 'The schedule starts no runs until it is resumed. Open runs continue.',
    confirm: 'Pause',
    done: 'The schedule is paused',
  },
  resume: { title: 'Resume', explained: 'Runs that were due during the pause are skipped.', confirm: 'Resume', done: 'The schedule was resumed' },
  trigger: {
    title: 'Trigger',
    explained: 'Starts one run in addition to the scheduled runs. It waits for an open run of the schedule, unless overlap is allowed.',
    confirm: 'Start a run',
  },
  backfill: {
    title: 'Backfill',
    explained: 'Starts a run for each scheduled time in the range that has no run yet.',
    confirm: 'Start the runs',
  },
  delete: { title: 'Delete', explained: 'Open runs of this schedule continue.', confirm: 'Delete the schedule', done: 'The schedule is deleted' },
};

/** Confirms an action on a schedule. It is rejected if the schedule has changed since it was displayed. */
export function ChangeDialog({ change, schedule, onClose }: { change: Change; schedule: Schedule; onClose: () => void }): JSX.Element {
  const id = schedule.schedule;
  const revision = useExpectedRevision()(schedule);
  const known = CHANGES[change];
  const [from, setFrom] = useState('');
  const [before, setBefore] = useState(() => new Date().toISOString());
  const [times, setTimes] = useState<string[]>([]);
  /** The warning of the last dry run, and the range that the user has confirmed despite it. */
  const [checked, setChecked] = useState<{ body: string | null; warning: string }>({ body: null, warning: '' });
  const [confirmed, setConfirmed] = useState<string | null>(null);
  const backfill = change === 'backfill';
  const range = { from: JSON.stringify(from), before: JSON.stringify(before) };
  const body = backfill ? jsonObject(range) : null;
  const request = backfill && confirmed === body ? jsonObject({ ...range, confirm: 'true' }) : body;
  return (
    <ActionDialog<Done | Backfilled>
      title={
        <>
          {known.title} <Text value={id} max={60} />
        </>
      }
      confirm={known.confirm + (backfill && times.length > 0 ? ' for ' + count(times.length) + ' times' : '')}
      danger={change === 'delete'}
      form={body ?? change}
      missing={backfill && (from === '' || before === '') ? 'Choose a range' : ''}
      send={({ dryRun, key }: Try) =>
        change === 'delete'
          ? send('DELETE', ['schedules', id], null, { query: { dryRun, revision } })
          : send('POST', ['schedules', id, change], request, { query: { dryRun, revision }, key })
      }
      undecided={checked.body !== body || (checked.warning !== '' && confirmed !== body)}
      onPlan={plan => {
        setTimes('times' in plan ? plan.times : []);
        setChecked({ body, warning: ('times' in plan && plan.warning) || '' });
      }}
      onDone={answer => {
        // The dry run's warning has been confirmed. Anything more means that runs were skipped.
        const warning = (answer.warning ?? '') === checked.warning ? '' : '. Warning: ' + answer.warning;
        announce((known.done ?? answer.starts?.summary ?? 'The request was accepted') + warning);
        onClose();
        if (change === 'delete') {
          go(address(['schedules']));
        }
      }}
      onClose={onClose}
    >
      <p>{known.explained}</p>
      {backfill && (
        <>
          <label class="field">
            From <TimeInput label="From" at={from} onChange={setFrom} />
          </label>
          <label class="field">
            To <TimeInput label="To" at={before} onChange={setBefore} />
          </label>
          {times.length > 0 && (
            <p class="muted">
              From <Time at={times[0]} timeZone={schedule.zone} /> to <Time at={times.at(-1)} timeZone={schedule.zone} />
            </p>
          )}
          {checked.warning !== '' && (
            <>
              <p class="notice bad" role="alert">
                The <Text value={checked.warning} max={600} />.
              </p>
              <label class="check">
                <input type="checkbox" checked={confirmed === body} onChange={event => setConfirmed(event.currentTarget.checked ? body : null)} />{' '}
                Start them, even if they have run before
              </label>
            </>
          )}
        </>
      )}
    </ActionDialog>
  );
}

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

function DueTimes({ times, zone }: { times: string[]; zone: string | undefined }): JSX.Element {
  return (
    <section aria-label="Next due times">
      <p class="muted">{times.length === 0 ? 'This schedule has no future due times.' : 'Next due times:'}</p>
      <ol class="plain times">
        {times.map(at => (
          <li key={at}>
            <Time at={at} timeZone={zone} withDistance />
          </li>
        ))}
      </ol>
    </section>
  );
}

/**
 * Creates or edits a schedule.
 *
 * @param schedule the schedule to edit, including its input
 */
export function ScheduleDialog({ schedule, onClose }: { schedule?: Schedule & { input?: ValueText }; onClose: () => void }): JSX.Element {
  const types = useTypes();
  const seen = useExpectedRevision();
  const schemaOf = (name: string): Schema | null => (types.find(one => one.type === name)?.input as Schema | null | undefined) ?? null;
  const [id, setId] = useState(schedule?.schedule ?? '');
  const [type, setType] = useState(schedule?.type ?? types[0]?.type ?? '');
  const [byCron, setByCron] = useState(schedule?.everyMs === undefined);
  const [cron, setCron] = useState(schedule?.cron ?? '0 6 * * *');
  const [zone, setZone] = useState(schedule?.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone);
  const [minutes, setMinutes] = useState(String((schedule?.everyMs ?? HOUR_MS) / MINUTE_MS));
  const [startAt, setStartAt] = useState(schedule?.startAt ?? '');
  const [endAt, setEndAt] = useState(schedule?.endAt ?? '');
  const [planned, setPlanned] = useState<{ body: string; upcoming: string[] } | null>(null);
  const [overlap, setOverlap] = useState<Overlap>(schedule?.overlap ?? 'WAIT');
  /** Keep the schedule's input unless the workflow type changes. */
  const given = (name: string): string | undefined => (schedule?.type === name ? schedule.input?.text : undefined);
  const begin = (name: string): Edited => {
    const json = given(name);
    return json === undefined ? initialEdit(schemaOf(name)) : { json, problem: '' };
  };
  const [input, setInput] = useState(begin(type));
  const everyMs = Math.round(Number(minutes) * MINUTE_MS);
  const body = jsonObject({
    type: JSON.stringify(type),
    input: input.json ?? undefined,
    overlap: JSON.stringify(overlap),
    startAt: startAt === '' ? undefined : JSON.stringify(startAt),
    endAt: endAt === '' ? undefined : JSON.stringify(endAt),
    // Preserve the options that the form does not show.
    catchUpMs: schedule === undefined ? undefined : String(schedule.catchUpMs),
    runTimeoutMs: schedule?.runTimeoutMs?.toString(),
    headers: schedule?.headers === undefined ? undefined : JSON.stringify(schedule.headers),
    queue: schedule?.queue === undefined ? undefined : JSON.stringify(schedule.queue),
    ...(byCron ? { cron: JSON.stringify(cron), zone: JSON.stringify(zone) } : { everyMs: String(everyMs) }),
  });
  const missing =
    id === '' ? 'Enter an ID' : type === '' ? 'Choose a type' : !byCron && !(everyMs >= 1_000) ? 'Enter an interval' : input.problem;
  return (
    <ActionDialog<Done>
      title={
        schedule === undefined ? (
          'Create a schedule'
        ) : (
          <>
            Edit <Text value={id} max={60} />
          </>
        )
      }
      confirm={schedule === undefined ? 'Create' : 'Save'}
      form={id + body}
      missing={missing}
      send={({ dryRun, key }: Try) => 
        send('PUT', ['schedules', id], body, {
          query: { dryRun, ...(schedule !== undefined && { replace: true, revision: seen(schedule) }) },
          key,
        })
      }
      onPlan={plan => setPlanned({ body, upcoming: plan.upcoming ?? [] })}
      onDone={() => {
        announce(schedule === undefined ? 'The schedule was created' : 'The schedule was updated');
        onClose();
        go(address(['schedule', id]));
      }}
      onClose={onClose}
    >
      {schedule === undefined && (
        <label class="field">
          ID
          <input type="text" value={id} maxLength={200} onInput={event => setId(event.currentTarget.value)} />
        </label>
      )}
      <label class="field">
        Type
        <select
          value={type}
          onChange={event => {
            const chosen = event.currentTarget.value;
            setType(chosen);
            setInput(begin(chosen));
          }}
        >
          {types.map(one => (
            <option key={one.type} value={one.type}>
              {one.type}
            </option>
          ))}
        </select>
      </label>
      <fieldset class="nested">
        <legend>Timing</legend>
        <div class="parts">
          <label class="check">
            <input type="radio" name="timing" checked={byCron} onChange={() => setByCron(true)} /> By cron expression
          </label>
          <label class="check">
            <input type="radio" name="timing" checked={!byCron} onChange={() => setByCron(false)} /> At intervals
          </label>
          {byCron ? (
            <>
              <label class="field">
                Cron expression (minute, hour, day of month, month, day of week; six fields begin with the second)
                <input type="text" value={cron} spellcheck={false} onInput={event => setCron(event.currentTarget.value)} />
              </label>
              <label class="field">
                Time zone
                <input type="text" value={zone} spellcheck={false} onInput={event => setZone(event.currentTarget.value)} />
              </label>
            </>
          ) : (
            <label class="field">
              Interval in minutes
              <input type="text" inputMode="decimal" value={minutes} onInput={event => setMinutes(event.currentTarget.value)} />
            </label>
          )}
          <label class="field">
            Start (optional{!byCron && '; the interval counts from it'}) <TimeInput label="Start" at={startAt} onChange={setStartAt} />
          </label>
          <label class="field">
            End (optional) <TimeInput label="End" at={endAt} onChange={setEndAt} />
          </label>
          {planned?.body === body && <DueTimes times={planned.upcoming} zone={byCron ? zone : undefined} />}
        </div>
      </fieldset>
      <label class="field">
        Overlap policy (if the previous run is still open)
        <select value={overlap} onChange={event => setOverlap(event.currentTarget.value as Overlap)}>
          {Object.entries(OVERLAPS).map(([name, text]) => (
            <option key={name} value={name}>
              {text}
            </option>
          ))}
        </select>
      </label>
      <ValueEditor key={type} schema={schemaOf(type)} value={input} begin={given(type)} onChange={setInput} />
    </ActionDialog>
  );
}
