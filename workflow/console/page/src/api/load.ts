import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { type Problem, problemOf } from './client';
import { useReconnectCount } from './live';

export interface Loaded<T> {
  /** The previous data is kept during a reload. */
  data: T | null;
  problem: Problem | null;
  reload: () => void;
}

const MIN_REFRESH_MS = 500;
const RETRY_MS = 2_000;
/** The pause between loads, as a multiple of a load's duration. */
const PAUSE_FACTOR = 10;

/**
 * Loads a view's data, and reloads it when `version` changes or after a reconnect. Loads never
 * overlap, and slow ones are repeated less often to limit the load on the node.
 * @param key identifies the data; changing it clears the state
 * @param minIntervalMs the minimum interval between loads
 */
export function useLoad<T>(
  key: string,
  load: (signal: AbortSignal) => Promise<T>,
  version: unknown = 0,
  minIntervalMs = MIN_REFRESH_MS,
): Loaded<T> {
  const [state, set] = useState<{ key: string; data: T | null; problem: Problem | null }>({ key, data: null, problem: null });
  const returns = useReconnectCount();
  const newest = useRef(load);
  newest.current = load;
  const throttle = useRef<LoadThrottle | null>(null);

  useEffect(() => {
    const mine = new LoadThrottle(async signal => {
      try {
        const data = await newest.current(signal);
        if (!signal.aborted) {
          set({ key, data, problem: null });
        }
        return true;
      } catch (thrown) {
        if (!signal.aborted) {
          const problem = problemOf(thrown);
          set(before => ({ key, data: before.key === key ? before.data : null, problem }));
          return !problem.retryable;
        }
        return true;
      }
    }, minIntervalMs);
    throttle.current = mine;
    mine.ask();
    return () => mine.stop();
  }, [key]);

  const first = useRef(true);
  useEffect(() => {
    if (!first.current) {
      throttle.current?.ask();
    }
    first.current = false;
  }, [version, returns]);

  const reload = useCallback(() => throttle.current?.ask(true), []);
  // Never return the previous key's data, even for one render.
  return state.key === key ? { data: state.data, problem: state.problem, reload } : { data: null, problem: null, reload };
}

/** Serializes and throttles loads. */
class LoadThrottle {
  private readonly abort = new AbortController();
  private busy = false;
  private again = false;
  private atOnce = false;
  private notBefore = 0;
  private lastTook = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly load: (signal: AbortSignal) => Promise<boolean>,
    private readonly minIntervalMs: number,
  ) {}

  /** Requests a load. `atOnce` skips the throttle, for use after a user's action. */
  ask(atOnce = false): void {
    if (atOnce) {
      this.notBefore = 0;
    }
    if (this.busy) {
      this.again = true;
      this.atOnce ||= atOnce;
      return;
    }
    clearTimeout(this.timer);
    const wait = this.notBefore - performance.now();
    this.timer = setTimeout(() => void this.run(), Math.max(0, wait));
  }

  private async run(): Promise<void> {
    this.busy = true;
    this.again = false;
    const begun = performance.now();
    const settled = await this.load(this.abort.signal);
    const took = performance.now() - begun;
    this.busy = false;
    if (this.abort.signal.aborted) {
      return;
    }
    // One slow load, as during an election, must not leave the view stale for minutes.
    this.notBefore = performance.now() + (settled ? Math.max(this.minIntervalMs, PAUSE_FACTOR * Math.min(took, this.lastTook)) : RETRY_MS);
    this.lastTook = settled ? took : 0;
    if (this.again || !settled) {
      this.ask(this.atOnce);
    }
    this.atOnce = false;
  }

  stop(): void {
    clearTimeout(this.timer);
    this.abort.abort();
  }
}
