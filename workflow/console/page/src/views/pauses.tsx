import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get, send } from '../api/client';
import type { Done, PausedType, PausedTypeList } from '../api/types';
import { PERIODS } from '../model/queue';
import { count, counted } from '../model/text';
import { duration } from '../model/time';
import { address } from '../router';
import { useMayAct } from '../session';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { announce } from '../ui/announce';
import { Text } from '../ui/text';
import { Time } from '../ui/time';
import { usePolling } from './queues';

export interface Pauses {
  types: PausedType[];
  reload: () => void;
}

const REFRESH_MS = 3_000;

export function usePauses(): Pauses {
  const { data, reload } = usePolling('paused types', signal => get<PausedTypeList>(['paused-types'], {}, signal), REFRESH_MS);
  return { types: data?.pausedTypes ?? [], reload };
}

function release(steps: number, rate: number, periodMs: number): string {
  const pace =
    rate === 0 ? 'at once' : `at ${count(rate)} ${PERIODS[periodMs] ?? 'per ' + duration(periodMs)}, in about ${duration((steps * periodMs) / rate)}`;
  return `${counted(steps, 'held step')} will start ${pace}`;
}

/** Lists the types that are paused or resuming, so that no pause is forgotten. */
export function PausedTypes({ pauses }: { pauses: Pauses }): JSX.Element | null {
  return pauses.types.length === 0 ? null : (
    <ul class="plain" aria-label="Paused workflow types">
      {pauses.types.map(paused => (
        <li key={paused.type}>
          Workflow type{' '}
          <a href={address(['runs'], { type: paused.type, status: 'RUNNING' })}>
            <Text value={paused.type} max={80} />
          </a>{' '}
          {paused.resuming ? (
            'is resuming: ' + release(paused.heldSteps, paused.rate, paused.periodMs)
          ) : (
            <>
              has been <strong>paused</strong> since <Time at={paused.since} withDistance />, with {counted(paused.heldSteps, 'held step')}
            </>
          )}{' '}
          <PauseButton type={paused.type} paused={paused} reload={pauses.reload} />
        </li>
      ))}
    </ul>
  );
}

interface Props {
  type: string;
  /** The pause to end; undefined to begin one. */
  paused: PausedType | undefined;
  reload: () => void;
}

export function PauseButton({ type, paused, reload }: Props): JSX.Element | null {
  // The dialog keeps its purpose if a colleague pauses or resumes the type meanwhile.
  const [opened, setOpened] = useState<Pick<Props, 'paused'> | null>(null);
  const label = paused === undefined ? 'Pause' : paused.resuming ? 'Change rate' : 'Resume';
  return !useMayAct() ? null : (
    <>
      <button type="button" class="small" onClick={() => setOpened({ paused })}>
        {label}…
      </button>
      {opened !== null && <PauseDialog type={type} paused={opened.paused} reload={reload} onClose={() => setOpened(null)} />}
    </>
  );
}

function PauseDialog({ type, paused, reload, onClose }: Props & { onClose: () => void }): JSX.Element {
  const [rate, setRate] = useState(paused?.resuming && paused.rate > 0 ? String(paused.rate) : '');
  const [periodMs, setPeriodMs] = useState(paused !== undefined && paused.periodMs in PERIODS ? paused.periodMs : 1_000);
  const title = paused === undefined ? 'Pause' : 'Resume';
  const valid = /^([1-9]\d{0,5})?$/.test(rate);
  const body = paused === undefined ? null : JSON.stringify({ rate: rate === '' ? undefined : Number(rate), periodMs });
  return (
    <ActionDialog<Done>
      title={
        <>
          {title} <Text value={type} max={60} />
        </>
      }
      confirm={title}
      form={title + body}
      missing={valid ? '' : 'Enter a positive whole number, or nothing'}
      send={({ dryRun, key }: Try) => send('POST', ['types', type, title.toLowerCase()], body, { query: { dryRun }, key })}
      onDone={() => {
        announce(paused === undefined ? 'The workflow type is paused' : 'The workflow type was resumed');
        onClose();
        reload();
      }}
      onClose={onClose}
    >
      {paused === undefined ? (
        <p>
          None of its side effects, tasks or compensations starts until it is resumed. Attempts in flight finish, and starts and messages are
          still accepted. <strong>Timers and run timeouts continue.</strong>
        </p>
      ) : (
        <>
          <div class="beside">
            <label class="field">
              Rate
              <input type="text" inputMode="numeric" placeholder="unlimited" value={rate} onInput={event => setRate(event.currentTarget.value.trim())} />
            </label>
            <label class="field">
              Period
              <select value={String(periodMs)} onChange={event => setPeriodMs(Number(event.currentTarget.value))}>
                {Object.entries(PERIODS).map(([ms, text]) => (
                  <option key={ms} value={ms}>
                    {text}
                  </option>
                ))}
              </select>
            </label>
          </div>
          <p>{valid && release(paused.heldSteps, Number(rate), periodMs) + '. '}Steps that become due later are not limited.</p>
        </>
      )}
    </ActionDialog>
  );
}
