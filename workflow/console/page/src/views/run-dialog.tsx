import type { JSX } from 'preact';
import type { Run } from '../api/types';
import { AfterTypes, useMayAct, useMayStart } from '../session';
import { CompleteStepDialog } from './complete-step';
import { RestartDialog } from './restart';
import { DeleteDialog, EndDialog, type Message, MessageDialog } from './run-actions';
import { mayRetryStep, StepDialog } from './step';

export type Open = { kind: Message | 'cancel' | 'terminate' | 'delete' | 'retry-step' | 'fail-step' | 'complete-step' } | { kind: 'restart'; position: number | null };

/** An open dialog, and the run as it was at that time, to which the action applies. */
export type Opened = Open & { run: Run };

export function RunDialog({ open, onClose }: { open: Opened; onClose: () => void }): JSX.Element {
  const run = open.run;
  switch (open.kind) {
    case 'restart':
      return <RestartDialog run={run} position={open.position} onClose={onClose} />;
    case 'retry-step':
    case 'fail-step':
      return <StepDialog run={run} how={open.kind} onClose={onClose} />;
    case 'complete-step':
      return <CompleteStepDialog run={run} onClose={onClose} />;
    case 'cancel':
    case 'terminate':
      return <EndDialog run={run} how={open.kind} onClose={onClose} />;
    case 'delete':
      return <DeleteDialog run={run} onClose={onClose} />;
    default:
      return (
        <AfterTypes>
          <MessageDialog run={run} message={open.kind} onClose={onClose} />
        </AfterTypes>
      );
  }
}

/** The most common actions, available directly in the list. */
export function RowActions({ run, onOpen }: { run: Run; onOpen: (open: Opened) => void }): JSX.Element | null {
  const mayAct = useMayAct();
  if (!useMayStart()) {
    return null;
  }
  const button = (label: string, open: Open, danger = false): JSX.Element => (
    <button
      type="button"
      class={'small' + (danger ? ' danger-text' : '')}
      aria-label={label + ' ' + run.workflow}
      onClick={() => onOpen({ ...open, run })}
    >
      {label}…
    </button>
  );
  return (
    <span class="row-actions">
      {mayAct && mayRetryStep(run) && button('Retry step', { kind: 'retry-step' })}
      {run.endedAt === null && button('Signal', { kind: 'signal' })}
      {mayAct && (run.endedAt === null ? button('Terminate', { kind: 'terminate' }, true) : button('Restart', { kind: 'restart', position: null }))}
    </span>
  );
}
