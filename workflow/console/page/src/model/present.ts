import type { Bar, Doing } from '../api/types';

/** The activities that get their own bars. */
const KINDS: Record<string, Bar['kind']> = { effect: 'effect', signal: 'signal', condition: 'signal', compute: 'other' };

function opened(doing: Doing, kind: Bar['kind']): Bar {
  return {
    kind,
    name: doing.kind === 'condition' ? 'condition' : doing.name,
    branch: doing.branch,
    position: null,
    from: doing.since!,
    to: null,
    state: 'open',
    attempt: doing.attempt ?? null,
    detail: doing.lastError ?? null,
  };
}

/**
 * Adds the run's current activities. The journal has no entry for a running side effect, and only
 * the timer of an awaited signal.
 */
export function withCurrentActivities(bars: Bar[], doing: Doing[]): Bar[] {
  let all = bars;
  for (const one of doing) {
    const kind = KINDS[one.kind];
    if (kind === undefined || one.since === null || one.since === undefined) {
      continue;
    }
    all = all.filter(bar => !(bar.branch === one.branch && bar.kind === 'timer' && bar.state === 'open'));
    const failed =
      kind === 'effect' ? all.findLast(bar => bar.branch === one.branch && bar.name === one.name && bar.kind === 'effect') : undefined;
    if (failed?.state === 'failed' && (one.attempt ?? 1) > 1) {
      const before = all.some(
        bar => bar.kind === 'attempt' && bar.name === one.name && bar.branch === one.branch && bar.from >= failed.from,
      );
      const first: Bar[] = before ? [] : [{ ...failed, kind: 'attempt', attempt: 1 }];
      all = [...all.map(bar => (bar === failed ? { ...failed, state: 'open' as const, to: null } : bar)), ...first, opened(one, 'attempt')];
    } else {
      all = [...all, opened(one, kind)];
    }
  }
  return all;
}
