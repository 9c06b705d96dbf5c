import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { problemOf, send } from '../api/client';
import type { Doing, Done, Run, RunDetail } from '../api/types';
import { useExpectedRun, useMayAct } from '../session';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { announce } from '../ui/announce';
import { Text } from '../ui/text';
import { ConflictNotice } from './conflict';
import { usePauses } from './pauses';

export const RETRY_EXPLAINED =
  'The step runs again with the same operation key, so a service that deduplicates by that key applies it once. Some services forget keys after 24 hours.';
export const FAIL_EXPLAINED = "The workflow receives the step's last failure, and a saga compensates. A failed compensation is skipped.";

/** Whether a failing step stands for an exception of the workflow's own code, which blocks its run. */
export function isBug(step: string): boolean {
  return /^#(code$|compensation$|signal )/.test(step);
}

/** The name of the action that fails a bug's step. */
export function letThroughLabel(step: string): string {
  return step.startsWith('#signal ') ? 'Drop the signal' : 'Let the exception through';
}

export function letThroughExplained(step: string): string {
  return step.startsWith('#signal ')
    ? 'The handler ends with its exception, and keeps the changes that it has made. The run continues with the next message.'
    : step === '#compensation'
      ? 'The compensation is skipped, and the remaining ones run. Undo its work by hand.'
      : 'Sagas compensate, and the run fails unless its code catches the exception.';
}

/** The button that lets a blocked run's exception through. */
export function LetThrough({ run, step, onDone }: { run: Run; step: string; onDone: () => void }): JSX.Element | null {
  const [open, setOpen] = useState(false);
  const meant = useExpectedRun();
  return !useMayAct() ? null : (
    <>
      <button type="button" class="small" onClick={() => setOpen(true)}>
        {letThroughLabel(step)}…
      </button>
      {open && (
        <ActionDialog<Done>
          title={
            <>
              {letThroughLabel(step)} in <Text value={run.workflow} max={60} />
            </>
          }
          confirm={letThroughLabel(step)}
          danger
          form={step}
          send={({ dryRun, key }: Try) => send('POST', ['runs', run.workflow, 'fail-step'], JSON.stringify({ step }), { query: { dryRun, run: meant(run) }, key })}
          onDone={() => {
            announce('The run continues with the exception');
            setOpen(false);
            onDone();
          }}
          onClose={() => setOpen(false)}
        >
          <p>{letThroughExplained(step)} A deployment that fixes the bug resumes the run without this.</p>
        </ActionDialog>
      )}
    </>
  );
}

/** Returns the names of the steps with these kinds of activity. */
function stepsIn(run: Run, kinds: string[]): string[] {
  const doing: (Doing | null | undefined)[] = 'doing' in run ? (run as RunDetail).doing : [run.activity];
  return run.endedAt === null ? [...new Set(doing.flatMap(one => (one && kinds.includes(one.kind) ? [one.name] : [])))] : [];
}

/** Returns the steps that an operator can complete or fail: they are in a backoff, wait for an operator, or are held by a pause. */
export function waitingSteps(run: Run): string[] {
  return stepsIn(run, ['retry', 'paused']);
}

/** Whether the run may have a step to retry. For a finished run, only the server knows. */
export function mayRetryStep(run: Run): boolean {
  const incomplete = (run as Partial<RunDetail>).warnings?.some(one => one.kind === 'compensation-incomplete') === true;
  return run.status === 'FAILED' || run.status === 'TIMED_OUT' || (run.status === 'CANCELLED' && incomplete) || stepsIn(run, ['retry']).length > 0;
}

export function StepDialog({ run, how, onClose }: { run: Run; how: 'retry-step' | 'fail-step'; onClose: () => void }): JSX.Element {
  const retry = how === 'retry-step';
  const steps = retry ? stepsIn(run, ['retry']) : waitingSteps(run);
  const [step, setStep] = useState(steps[0] ?? '');
  const [keyWarning, setKeyWarning] = useState('');
  /** Only the retry itself shows that a key has expired. */
  const [needsConfirmation, setNeedsConfirmation] = useState(false);
  const [confirmed, setConfirmed] = useState(false);
  const meant = useExpectedRun();
  const held = usePauses().types.some(one => one.type === run.type && !one.resuming);
  return (
    <ActionDialog<Done>
      title={
        <>
          {retry ? 'Retry' : 'Fail'} <Text value={step === '' ? 'the failed step' : step} max={60} /> of <Text value={run.workflow} max={60} />
        </>
      }
      confirm={retry ? 'Retry the step' : 'Fail the step'}
      danger={!retry || keyWarning !== '' || confirmed}
      form={step + (confirmed ? ' confirmed' : '')}
      send={({ dryRun, key }: Try) =>
        send<Done>('POST', ['runs', run.workflow, how], JSON.stringify({ step, confirm: keyWarning !== '' || confirmed ? true : undefined }), {
          query: { dryRun, run: meant(run) },
          key,
        }).catch((thrown: unknown) => {
          setNeedsConfirmation(needed => needed || problemOf(thrown).message.includes('--confirm'));
          throw thrown;
        })
      }
      onPlan={planned => setKeyWarning(planned.keyWarning ?? '')}
      onDone={() => {
        announce(!retry ? 'The step has failed' : held ? 'The retry is held until the workflow type is resumed' : 'The step is being retried');
        onClose();
      }}
      onClose={onClose}
      meanwhile={<ConflictNotice run={run} onClose={onClose} />}
    >
      {keyWarning !== '' && (
        <p class="notice bad" role="alert">
          <strong>The step may take effect twice.</strong> The <Text value={keyWarning} max={1000} />.
        </p>
      )}
      <p>{retry ? RETRY_EXPLAINED : FAIL_EXPLAINED}</p>
      {run.endedAt !== null && <p class="muted">This creates a new run with the same ID. Earlier steps are not executed again.</p>}
      <StepField steps={steps} step={step} onChange={setStep} />
      {needsConfirmation && (
        <label class="check">
          <input type="checkbox" checked={confirmed} onChange={event => setConfirmed(event.currentTarget.checked)} /> I have checked with the
          service, and the step has not taken effect
        </label>
      )}
    </ActionDialog>
  );
}

export function StepField({ steps, step, onChange }: { steps: string[]; step: string; onChange: (step: string) => void }): JSX.Element | null {
  return steps.length < 2 ? null : (
    <label class="field">
      Step
      <select value={step} onChange={event => onChange(event.currentTarget.value)}>
        {steps.map(name => (
          <option key={name} value={name}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
}
