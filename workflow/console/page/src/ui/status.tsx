import type { JSX } from 'preact';
import type { Doing, Status } from '../api/types';

export const STATUSES: Status[] = ['RUNNING', 'COMPLETED', 'FAILED', 'TIMED_OUT', 'CANCELLED', 'TERMINATED', 'CONTINUED_AS_NEW'];

const NAMES: Record<Status, string> = {
  RUNNING: 'Running',
  COMPLETED: 'Completed',
  FAILED: 'Failed',
  TIMED_OUT: 'Timed out',
  CANCELLED: 'Cancelled',
  TERMINATED: 'Terminated',
  CONTINUED_AS_NEW: 'Continued',
};

/** Each status has its own icon, so that it does not depend on colour alone. */
const SHAPES: Record<Status, string> = {
  RUNNING: 'M4 3l5 3-5 3z',
  COMPLETED: 'M3 6.2l2 2 4-4.2',
  FAILED: 'M3.5 3.5l5 5m0-5l-5 5',
  TIMED_OUT: 'M6 3v3.2l2 1.3',
  CANCELLED: 'M3.5 6h5',
  TERMINATED: 'M4 4h4v4H4z',
  CONTINUED_AS_NEW: 'M3 6h5.5m-2-2l2 2-2 2',
};

export function statusName(status: Status): string {
  return NAMES[status] ?? status;
}

export function StatusBadge({ status }: { status: Status }): JSX.Element {
  return (
    <span class={'status ' + status.toLowerCase()}>
      <svg viewBox="0 0 12 12" width="14" height="14" aria-hidden="true">
        <circle cx="6" cy="6" r="6" />
        <path d={SHAPES[status] ?? ''} />
      </svg>
      {statusName(status)}
    </span>
  );
}

/** The status of a run in a list. It names a blocked node, because that may be a shadow whose owner still makes progress. */
export function ListedStatus({ run }: { run: { status: Status; activity?: Doing | null | undefined } }): JSX.Element {
  if (run.activity?.kind === 'blocked') {
    return <BlockedBadge node={run.activity.node ?? ''} />;
  }
  return isQueued(run.activity) ? <QueuedBadge /> : <StatusBadge status={run.status} />;
}

/** Returns whether this activity is the main branch waiting for a queue's permit. */
export function isQueued(doing: Doing | null | undefined): boolean {
  return doing?.kind === 'queue' && doing.branch === '';
}

/** Replaces "Running" for a run that waits in a queue. The API still reports the status RUNNING. */
export function QueuedBadge(): JSX.Element {
  return (
    <span class="status queued">
      <svg viewBox="0 0 12 12" width="14" height="14" aria-hidden="true">
        <circle cx="6" cy="6" r="6" />
        <path d="M3.5 4.5h5m-5 3h5" />
      </svg>
      Queued
    </span>
  );
}

/** Replaces "Running" for a run that cannot continue. The API still reports the status RUNNING. */
export function BlockedBadge({ node = '' }: { node?: string }): JSX.Element {
  return (
    <span class="status failed">
      <svg viewBox="0 0 12 12" width="14" height="14" aria-hidden="true">
        <circle cx="6" cy="6" r="6" />
        <path d="M4.5 3.5v5m3-5v5" />
      </svg>
      {node === '' ? 'Blocked' : 'Blocked on ' + node}
    </span>
  );
}
