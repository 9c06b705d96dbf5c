import type { JSX } from 'preact';
import { get } from '../api/client';
import { useLoad } from '../api/load';
import type { Run, RunDetail } from '../api/types';
import { address, go } from '../router';
import { StatusBadge } from '../ui/status';
import { ActionLine } from './notes';

const MOST = 3;

/** Shows who acted on a run before the user did, and its current status. */
export function ConflictNotice({ run, onClose }: { run: Run; onClose: () => void }): JSX.Element | null {
  const { data } = useLoad('meanwhile ' + run.workflow, signal => get<RunDetail>(['runs', run.workflow], { values: 'text', valueChars: 0 }, signal));
  return data === null ? null : (
    <section class="notice" aria-label="Concurrent change">
      <ul class="plain">
        {(data.actions ?? []).slice(-MOST).map((action, i) => (
          <li key={i}>
            <ActionLine action={action} />
          </li>
        ))}
      </ul>
      <p class="tools">
        Current status: <StatusBadge status={data.status} />
        <button
          type="button"
          class="small"
          onClick={() => {
            go(address(['run', run.workflow]));
            onClose();
          }}
        >
          Show current state
        </button>
      </p>
    </section>
  );
}
