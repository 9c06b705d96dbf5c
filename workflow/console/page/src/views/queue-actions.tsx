import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { jsonObject, send } from '../api/client';
import type { Done, Queue } from '../api/types';
import { PERIODS } from '../model/queue';
import { counted } from '../model/text';
import { address, go } from '../router';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { announce } from '../ui/announce';
import { Text } from '../ui/text';

export type QueueChange = 'pause' | 'resume' | 'drain' | 'purge' | 'delete';

const CHANGES: Record<QueueChange, { title: string; explained: string; done: string }> = {
  pause: { title: 'Pause', explained: 'Stops dispatching until the queue is resumed. Running entries continue, and new entries are still accepted.', done: 'The queue is paused' },
  resume: { title: 'Resume', explained: 'Dispatches waiting entries and accepts new ones.', done: 'The queue was resumed' },
  drain: { title: 'Drain', explained: 'Rejects new entries. Waiting entries are dispatched until the queue is empty.', done: 'The queue is draining' },
  purge: { title: 'Purge', explained: 'Terminates the counted runs that are still waiting. Runs that arrive later are kept, and side effects keep waiting. This cannot be undone.', done: 'The queue was purged' },
  delete: { title: 'Delete', explained: 'Running entries continue. Later requests for this queue are rejected.', done: 'The queue is deleted' },
};

/** Confirms an action on a queue. It is rejected if the queue has changed since it was displayed. */
export function QueueDialog({ queue, change, onClose }: { queue: Queue; change: QueueChange; onClose: () => void }): JSX.Element {
  const { title, explained, done } = CHANGES[change];
  const [plan, setPlan] = useState<Done | null>(null);
  const purge = change === 'purge';
  const hard = purge || change === 'delete';
  return (
    <ActionDialog<Done>
      title={
        <>
          {title} <Text value={queue.queue} max={60} />
        </>
      }
      confirm={plan?.total === undefined ? title : 'Purge ' + counted(plan.total, 'entry', 'entries')}
      danger={hard}
      form={change}
      undecided={purge && plan?.preview === undefined}
      onPlan={setPlan}
      send={({ dryRun, key }: Try) =>
        send(change === 'delete' ? 'DELETE' : 'POST', change === 'delete' ? ['queues', queue.queue] : ['queues', queue.queue, change], null, {
          query: purge ? { dryRun, preview: plan?.preview } : { dryRun, revision: queue.revision },
          key,
        })
      }
      onDone={() => {
        announce(done);
        onClose();
        if (change === 'delete') {
          go(address(['queues']));
        }
      }}
      onClose={onClose}
    >
      <p>{explained}</p>
    </ActionDialog>
  );
}

const NUMBER = /^\d{0,9}$/;

const ZERO = 'The minimum is 1. To stop, use Pause';

/** The expected revision when a queue is created. */
const NO_QUEUE = 'none';

/** Creates a queue, or edits its limits. */
export function LimitsDialog({ queue, onClose }: { queue: Queue | null; onClose: () => void }): JSX.Element {
  const limits: Partial<Queue['limits']> = queue?.limits ?? {};
  const shown = (limit: number | undefined): string => (limit === undefined || limit === 0 ? '' : String(limit));
  const [name, setName] = useState(queue?.queue ?? '');
  const [fields, setFields] = useState({
    running: shown(limits.running),
    runningPerKey: shown(limits.runningPerKey),
    rate: shown(limits.rate),
    waiting: shown(limits.waiting),
  });
  const [periodMs, setPeriodMs] = useState(limits.periodMs ?? 1_000);
  const field = (label: string, part: keyof typeof fields, none = 'unlimited'): JSX.Element => (
    <label class="field">
      {label}
      <input
        type="text"
        inputMode="numeric"
        placeholder={none}
        value={fields[part]}
        onInput={event => setFields({ ...fields, [part]: event.currentTarget.value.trim() })}
      />
    </label>
  );
  const given = (text: string): string | undefined => (text === '' ? undefined : String(Number(text)));
  const sameRate = fields.rate === shown(limits.rate) && periodMs === (limits.periodMs ?? 1_000);
  // Preserve the limits that the form does not show.
  const { burst, ...others } = limits;
  const body = jsonObject({
    ...Object.fromEntries(Object.entries(others).map(([part, limit]) => [part, JSON.stringify(limit)])),
    running: given(fields.running),
    runningPerKey: given(fields.runningPerKey),
    rate: given(fields.rate),
    periodMs: String(periodMs),
    // Keep the burst while the rate is unchanged. Otherwise the server derives it from the new rate.
    burst: sameRate && burst !== undefined && fields.rate !== '' ? String(burst) : undefined,
    waiting: given(fields.waiting),
  });
  const wrong = Object.values(fields).find(text => !NUMBER.test(text));
  const zero = Object.values(fields).some(text => /^0+$/.test(text));
  return (
    <ActionDialog<Done>
      title={
        queue === null ? (
          'Create a queue'
        ) : (
          <>
            Limits of <Text value={queue.queue} max={60} />
          </>
        )
      }
      confirm={queue === null ? 'Create' : 'Save'}
      form={name + body}
      missing={name.trim() === '' ? 'Enter a name' : wrong !== undefined ? '"' + wrong + '" is not a whole number' : zero ? ZERO : ''}
      send={({ dryRun, key }: Try) => send('PUT', ['queues', name.trim()], body, { query: { dryRun, revision: queue?.revision ?? NO_QUEUE }, key })}
      onDone={() => {
        announce(queue === null ? 'The queue was created' : 'The limits were updated');
        onClose();
        go(address(['queue', name.trim()]));
      }}
      onClose={onClose}
    >
      {queue === null && (
        <label class="field">
          Name
          <input type="text" value={name} onInput={event => setName(event.currentTarget.value)} />
        </label>
      )}
      {field('Concurrency limit, cluster-wide', 'running')}
      {field('Concurrency limit per key', 'runningPerKey')}
      <div class="beside">
        {field('Rate limit', 'rate')}
        <label class="field">
          Period
          <select value={String(periodMs)} onChange={event => setPeriodMs(Number(event.currentTarget.value))}>
            {Object.entries({ ...(PERIODS[periodMs] === undefined && { [periodMs]: periodMs + ' ms' }), ...PERIODS }).map(([ms, text]) => (
              <option key={ms} value={ms}>
                {text}
              </option>
            ))}
          </select>
        </label>
      </div>
      {field('Maximum waiting entries', 'waiting', '1000000')}
      {queue !== null && <p class="muted">New limits apply immediately. Running entries continue, even if they exceed a lowered limit.</p>}
    </ActionDialog>
  );
}
