import type { ComponentChildren, JSX } from 'preact';
import type { Blockage } from '../model/blocked';
import { Text } from '../ui/text';

const NEXT_ACTIONS: Record<NonNullable<Blockage['kind']>, string> = {
  DIVERGED:
    'Deploy workflow code that matches the journal: roll back, or guard the change with changed("…"). ' +
    'To keep the new code instead, restart the run from a position before the mismatch.',
  BLOCKED_ON_VERSION: 'Deploy a build that registers this workflow type and version.',
  STUCK: 'Find the call that blocks in the stack trace under Replicas, move it into a side effect, and deploy the fix.',
  ENGINE_FAILURE: "Look for the cause in the node's log, fix it, and retry the replica.",
};

/** The error that blocks a run or its shadows, shown once, with the next action. */
export function BlockedNotice({ blockage, onBug, children }: { blockage: Blockage; onBug: boolean; children?: ComponentChildren }): JSX.Element {
  const { stopsRun, nodes, message, kind } = blockage;
  const action = onBug ? 'Deploy a fix, which resumes the run.' : ((kind === null ? undefined : NEXT_ACTIONS[kind]) ?? 'Fix the cause, then retry the replica.');
  return (
    <section class="notice bad failure" aria-label="Blocked">
      <p>
        <strong>
          {stopsRun ? 'Blocked' : 'Replica blocked'}
          {nodes.length > 0 && ' on '}
          <Text value={nodes.join(', ')} max={200} />
        </strong>
        {stopsRun ? '. The run keeps its state, and resumes when the cause is fixed.' : '. The run continues on its owner.'}
      </p>
      <p>
        <Text value={message} max={3_000} />
      </p>
      <p>
        <strong>Next action:</strong> {action} {children}
      </p>
    </section>
  );
}
