import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { get, jsonObject, send } from '../api/client';
import { useLoad } from '../api/load';
import type { Restarted, Run, Timeline } from '../api/types';
import { labelOf, type Row, rowsOf } from '../model/rows';
import { count, counted } from '../model/text';
import { useExpectedRun } from '../session';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { announce } from '../ui/announce';
import { Loading } from '../ui/notice';
import { Text } from '../ui/text';
import { ConflictNotice } from './conflict';

/** Returns the main branch's finished steps, which are the possible restart points. */
function stepsOf(timeline: Timeline): Row[] {
  return rowsOf(timeline.bars, 0)
    .filter(row => row.bar.branch === '' && typeof row.bar.position === 'number' && row.bar.position > 0)
    .sort((a, b) => a.bar.position! - b.bar.position!);
}

interface Shown {
  position: number;
  label: string;
  failed: boolean;
}

/** Returns the restart points to display: the steps, and the selected position if it is between steps. */
function places(steps: Row[], kept: number | null): Shown[] {
  const shown = steps.map(step => ({
    position: step.bar.position!,
    label: labelOf(step) + (step.attempts.length > 1 ? ', ' + step.attempts.length + ' attempts' : ''),
    failed: step.bar.state === 'failed',
  }));
  if (kept !== null && kept > 0 && !shown.some(one => one.position === kept)) {
    shown.push({ position: kept, label: 'up to here', failed: false });
  }
  return shown.sort((one, other) => one.position - other.position);
}

/**
 * Restarts a run. Steps above the divider are kept, and those below it are repeated.
 * @param position the initial choice of the last position to keep; null for the suggested one
 */
export function RestartDialog({ run, position, onClose }: { run: Run; position: number | null; onClose: () => void }): JSX.Element {
  const [chosen, setKept] = useState(position);
  const [plan, setPlan] = useState<Restarted['restart'] | null>(null);
  const [warning, setWarning] = useState('');
  const meant = useExpectedRun();
  const timeline = useLoad(run.workflow, signal =>
    get<Timeline>(['runs', run.workflow, 'timeline'], { run: run.run, limit: 5_000 }, signal),
  );
  const list = useRef<HTMLDivElement>(null);
  const kept = chosen ?? (warning === '' ? plan?.position : null) ?? null;
  useEffect(() => {
    list.current?.querySelector('input:checked')?.scrollIntoView({ block: 'center' });
  }, [timeline.data === null, kept === null]);

  const [replans, setReplans] = useState(0);
  const sent = useRef(false);
  const restart = async ({ dryRun, key }: Try): Promise<Restarted> => {
    if (!dryRun && chosen === null && !sent.current) {
      // The server chooses again. Sending the displayed position instead would repeat the steps that have succeeded since.
      const current = await restart({ dryRun: true });
      if (current.restart?.position !== kept || (current.warning ?? '') !== '') {
        setPlan(null);
        setReplans(replans + 1);
        timeline.reload();
        throw new Error('The run was not restarted.');
      }
    }
    sent.current ||= !dryRun;
    return send('POST', ['runs', run.workflow, 'restart'], jsonObject({ position: String(chosen) }), { query: { dryRun, run: meant(run) }, key });
  };

  return (
    <ActionDialog<Restarted>
      title={
        <>
          Restart <Text value={run.workflow} max={60} /> from a position
        </>
      }
      wide
      confirm={kept === null ? 'Restart' : kept === 0 ? 'Restart from the beginning' : 'Restart after position ' + count(kept)}
      form={chosen + ' ' + replans}
      undecided={kept === null}
      send={restart}
      onPlan={planned => {
        setPlan(planned.restart ?? null);
        setWarning(planned.warning ?? '');
      }}
      onDone={() => {
        announce('The run was restarted from position ' + (kept ?? 0));
        onClose();
      }}
      onClose={onClose}
      meanwhile={<ConflictNotice run={run} onClose={onClose} />}
    >
      <p class="muted">This creates a new run with the same ID. Kept steps are not executed again.</p>
      {replans > 0 && (
        <p class="notice" role="alert">
          The run has advanced, and the suggested position has changed. Review it, and confirm again.
        </p>
      )}
      {warning !== '' && (
        <p class="notice bad" role="alert">
          <strong>Choose the last step to keep.</strong> The <Text value={warning} max={1500} />.
        </p>
      )}
      <div class="restart">
        <div class="places" ref={list} role="radiogroup" aria-label="The last step to keep">
          {timeline.data === null && <Loading />}
          <Place position={0} label="the beginning" failed={false} kept={kept} onChoose={setKept} />
          {timeline.data !== null &&
            places(stepsOf(timeline.data), kept).map(place => <Place key={place.position} {...place} kept={kept} onChoose={setKept} />)}
        </div>
        <div class="plan" aria-live="polite">
          <label class="field">
            Last position to keep
            <input
              type="number"
              min={0}
              max={run.checkpoints}
              value={kept ?? ''}
              onInput={event => setKept(Math.max(0, Math.floor(Number(event.currentTarget.value)) || 0))}
            />
          </label>
          {plan !== null && plan !== undefined && <Plan plan={plan} chosen={kept !== null} />}
        </div>
      </div>
    </ActionDialog>
  );
}

function Place(
  props: Shown & {
    kept: number | null;
    onChoose: (position: number) => void;
  },
): JSX.Element {
  const stays = props.kept !== null && props.position <= props.kept;
  return (
    <label class={'place' + (stays ? ' stays' : ' again') + (props.position === props.kept ? ' last' : '')}>
      <input type="radio" name="place" checked={props.position === props.kept} onChange={() => props.onChoose(props.position)} />
      <span class="number">{props.position}</span>
      <span class={props.failed ? 'bad-text' : ''}>
        <Text value={props.label} max={80} />
      </span>
      <span class="muted">{props.kept === null ? '' : stays ? 'kept' : 'not kept'}</span>
    </label>
  );
}

type Preview = NonNullable<Restarted['restart']>;

/** The number of steps that the server lists on each side of the position. */
const MAX_LISTED = 100;

function Plan({ plan, chosen }: { plan: Preview; chosen: boolean }): JSX.Element {
  const steps = plan.steps ?? [];
  const later = steps.filter(step => step.position > plan.position);
  return chosen ? (
    <>
      <p>
        <strong>{counted(plan.kept, 'position')}</strong> kept.{' '}
        {plan.signals > 0 && 'Redelivered: ' + counted(plan.signals, 'signal') + '. '}
        {later.length === 0 && 'No executed side effect follows this position.'}
      </p>
      <Steps title="Kept" steps={steps.filter(step => step.position <= plan.position)} risky="UNDONE" />
      <Steps title="Runs again" steps={later.filter(step => step.state !== 'COMPENSATION')} risky="DONE" />
      <Steps title="Only if the saga fails again" steps={later.filter(step => step.state === 'COMPENSATION')} />
      {steps.length >= MAX_LISTED && <p class="muted">Only the nearest steps are listed; {count(plan.againTotal ?? 0)} follow the position.</p>}
    </>
  ) : (
    <Steps title="Executed steps" steps={steps} />
  );
}

function Steps({ title, steps, risky }: { title: string; steps: NonNullable<Preview['steps']>; risky?: string }): JSX.Element | null {
  return steps.length === 0 ? null : (
    <>
      <p>
        <strong>{title}</strong>
      </p>
      <ul class="plain" aria-label={title}>
        {steps.map((step, i) => (
          <li key={i}>
            <span class="number">{step.position}</span> {step.kind} <Text value={step.name} max={80} />{' '}
            <span class={step.state === risky ? 'bad-text' : 'muted'}>({step.state.toLowerCase()})</span>
          </li>
        ))}
      </ul>
    </>
  );
}
