import type { JSX } from 'preact';
import type { RunDetail } from '../api/types';
import { labelOf, type Row } from '../model/rows';
import { earlierRun } from '../model/runs';
import { duration, exact } from '../model/time';
import { address } from '../router';
import { useMayAct } from '../session';
import { Copy } from '../ui/copy';
import { Text } from '../ui/text';
import { Time } from '../ui/time';

interface Props {
  row: Row;
  run: RunDetail;
  onRestart: (position: number) => void;
  onClose: () => void;
}

/** Returns the restart position that repeats this step with all its attempts. A child's start is kept. */
function before(row: Row): number {
  const positions = [row, ...row.attempts].map(one => one.bar.position ?? Infinity);
  const first = Math.min(...positions);
  // A timer has two journal positions: one when it is set, and one when it fires.
  return Math.max(0, first - (row.bar.kind === 'timer' ? 2 : 1));
}

/** Shows a step's details and actions. */
export function BarDetail({ row, run, onRestart, onClose }: Props): JSX.Element {
  const mayAct = useMayAct() && run.exported !== true;
  const { bar } = row;
  const position = bar.position ?? null;
  const child = bar.child ?? null;
  const restartable = mayAct && bar.branch === '' && position !== null;
  return (
    <section class="bar-detail" aria-label="Selected step">
      <header>
        <h2>
          <span class={'dot ' + bar.kind + ' ' + bar.state} aria-hidden="true" /> <Text value={labelOf(row)} />
        </h2>
        <span class={bar.state === 'failed' ? 'bad-text' : 'muted'}>{bar.state === 'open' ? 'in progress' : bar.state}</span>
        <span class="space" />
        {restartable && (
          <>
            <button type="button" class="small" onClick={() => onRestart(before(row))}>
              {bar.kind === 'child' ? 'Restart and await this child again…' : 'Restart from this step…'}
            </button>
            <button type="button" class="small" onClick={() => onRestart(position)}>
              Restart after this step…
            </button>
          </>
        )}
        <button type="button" class="quiet" aria-label="Close" onClick={onClose}>
          ✕
        </button>
      </header>
      <dl>
        <dt>Time</dt>
        <dd>
          <Time at={row.from} /> – {bar.to === null ? 'now' : <Time at={row.to} />}, {duration(row.to - row.from)}
          <span class="muted exact">{exact(row.from)}</span>
        </dd>
        {position !== null && (
          <>
            <dt>Position</dt>
            <dd>
              <a href={address(['run', run.workflow], { tab: 'journal', run: earlierRun(run) })}>
                {bar.branch}
                {position}
              </a>
            </dd>
          </>
        )}
        {bar.input !== null && bar.input !== undefined && (
          <>
            <dt>Input</dt>
            <dd class="detail">
              <Text value={bar.input} max={2_000} /> <Copy text={bar.input} label="Copy input" />
            </dd>
          </>
        )}
        {bar.key !== null && bar.key !== undefined && (
          <>
            <dt>Operation key</dt>
            <dd class="detail">
              <Text value={bar.key} max={600} /> <Copy text={bar.key} label="Copy key" />
            </dd>
          </>
        )}
        {child !== null && (
          <>
            <dt>Child workflow</dt>
            <dd>
              <a href={address(['run', child])}>
                <Text value={child} />
              </a>
            </dd>
          </>
        )}
        {row.attempts.map((attempt, i) => (
          <Attempt key={attempt.key} attempt={attempt} number={attempt.bar.attempt ?? i + 1} />
        ))}
        {bar.detail !== null && bar.detail !== undefined && bar.detail !== '' && (row.attempts.length === 0 || bar.supplied === true) && (
          <>
            <dt>{bar.supplied === true ? 'Supplied by an operator' : 'Outcome'}</dt>
            <dd class="detail">
              <Text value={bar.detail} max={2_000} />
            </dd>
          </>
        )}
      </dl>
    </section>
  );
}

function Attempt({ attempt, number }: { attempt: Row; number: number }): JSX.Element {
  return (
    <>
      <dt>Attempt {number}</dt>
      <dd class="detail">
        <span class={attempt.bar.state === 'failed' ? 'bad-text' : ''}>{attempt.bar.state === 'open' ? 'in progress' : attempt.bar.state}</span>
        , {duration(attempt.to - attempt.from)} <Text value={attempt.bar.detail ?? ''} max={2_000} />
      </dd>
    </>
  );
}
