import type { ComponentChildren, JSX } from 'preact';
import type { Doing, FailingGroup } from '../api/types';
import { briefError } from '../model/text';
import { address } from '../router';
import { Text } from '../ui/text';
import { Time } from '../ui/time';

/** The labels of the activity kinds. */
const WORDS: Record<string, string> = {
  effect: 'executing side effect',
  retry: 'retrying',
  timer: 'sleeping',
  memory: 'waiting for memory',
  held: 'held after a restore',
  signal: 'waiting for signal',
  condition: 'waiting for a condition',
  child: 'waiting for child workflow',
  branches: 'waiting for branches',
  queue: 'waiting in queue',
  paused: 'paused before step',
  worker: 'waiting for a worker for task',
  throttled: 'waiting for other calls of step',
  unrecorded: 'may have begun side effect',
  cancelling: 'the cancellation waits for step',
  compute: 'computing',
  code: 'executing workflow code',
  wait: 'waiting',
  blocked: 'blocked',
};

const MOST = 20;

/** Describes an activity, as the default reason for ending a run. It omits the error, because reasons are stored unencrypted. */
export function inWords(doing: Doing): string {
  return 'while ' + (WORDS[doing.kind] ?? doing.kind) + (doing.name === '' ? '' : ' ' + doing.name);
}

/** Shows a branch's current activity on one line. */
export function DoingText({ doing, limit = 0 }: { doing: Doing; limit?: number }): JSX.Element {
  const attempt = doing.attempt ?? 1;
  return (
    <span class={doing.kind === 'blocked' ? 'bad-text' : attempt > 1 ? 'warn-text' : ''}>
      {doing.kind === 'retry' && (doing.nextAttemptAt ?? doing.until ?? null) === null ? 'waiting for an operator to retry' : (WORDS[doing.kind] ?? doing.kind)}
      {doing.name !== '' && ' '}
      <strong>
        <Text value={doing.name} max={80} />
      </strong>
      {attempt > 1 && ', attempt ' + attempt + (attempt <= limit ? ' of ' + limit : '')}
    </span>
  );
}

/** The short form for lists, with the wake-up time and the reason for a retry. */
export function DoingBrief({ doing }: { doing: Doing }): JSX.Element {
  const error = doing.lastError ?? '';
  const until = doing.until ?? null;
  return (
    <>
      <DoingText doing={doing} />
      {error !== '' && (
        <>
          {': '}
          <Text value={briefError(error)} max={200} />
        </>
      )}
      {until !== null && doing.kind !== 'effect' && (
        <>
          {' until '}
          <Time at={until} />
        </>
      )}
    </>
  );
}

/** Lists the current activity of each branch of an open run. */
export function DoingList({ doing, failing, children }: { doing: Doing[]; failing: FailingGroup[]; children?: ComponentChildren }): JSX.Element | null {
  if (doing.length === 0) {
    return null;
  }
  return (
    <section class="doing" aria-label="Current activity">
      <ul class="plain">
        {doing.slice(0, MOST).map(one => (
          <Item key={one.branch + one.kind + one.name} doing={one} limit={failing.find(group => group.step === one.name)?.maxAttempts ?? 0} />
        ))}
      </ul>
      {doing.length > MOST && <p class="muted">and {doing.length - MOST} more branches</p>}
      {children}
    </section>
  );
}

function subjectOf({ kind, branch }: Doing): string {
  return kind === 'unrecorded' ? 'An earlier owner' : branch === '' ? 'Currently' : 'Branch ' + branch.replace(/\.$/, '');
}

function Item({ doing, limit }: { doing: Doing; limit: number }): JSX.Element {
  const until = doing.nextAttemptAt ?? doing.until ?? null;
  const links: Record<string, string[]> = { child: ['run', doing.name], queue: ['queue', doing.name], worker: ['tasks'] };
  const link = links[doing.kind];
  const error = doing.lastError ?? '';
  return (
    <li>
      <span class="muted">{subjectOf(doing)} </span>
      {link !== undefined ? (
        <a href={address(link)}>
          <DoingText doing={doing} limit={limit} />
        </a>
      ) : (
        <DoingText doing={doing} limit={limit} />
      )}
      {until !== null && (
        <>
          {doing.kind === 'retry' ? ' at ' : ' until '}
          <Time at={until} withDistance />
        </>
      )}
      {doing.since !== null && doing.since !== undefined && (
        <span class="muted">
          {' since '}
          <Time at={doing.since} withDistance />
        </span>
      )}
      {error !== '' && (
        <p class="bad-text">
          <Text value={error} max={500} />
        </p>
      )}
    </li>
  );
}
