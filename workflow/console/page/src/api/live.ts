import { useEffect, useRef, useState } from 'preact/hooks';
import { headers, type Problem, problemOf, refused, urlOf } from './client';
import { EventParser } from './events';
import type { Activity, Batch, Cluster, ProblemBody, RunChange, Statistics } from './types';

/**
 * The live event topics. All views share one connection, because a browser allows only six per host
 * across its tabs. Hidden tabs disconnect.
 */

interface Topics {
  cluster: Cluster;
  statistics: Statistics;
  activity: Activity;
  batch: Batch;
  run: RunChange;
}

/** `full` means that the console has reached its limit of event streams, and `unavailable` that it cannot read the cluster's state. */
export type Connection = 'connecting' | 'live' | 'lost' | 'unavailable' | 'full' | 'paused';

/** How long a hidden tab stays connected, so that a brief tab switch needs no reconnect. */
const HIDDEN_MS = 15_000;
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 5_000;
/** The connection counts as lost after this long without an event or keep-alive. */
const SILENCE_MS = 15_000;

type Listener = (data: never) => void;

/** Listeners by event name and, for run events, by workflow ID. */
const listeners = new Map<string, Set<Listener>>();
const connectionListeners = new Set<() => void>();
const latest = new Map<string, unknown>();
let connection: Connection = 'connecting';
/** Why the state is `unavailable`. */
let outage = '';
let returns = 0;
let current: AbortController | null = null;
let present = '';
let pauseMs = FIRST_PAUSE_MS;
let timer: ReturnType<typeof setTimeout> | undefined;

function wanted(): URL | null {
  const topics: string[] = [];
  const runs: string[] = [];
  for (const key of [...listeners.keys()].sort()) {
    if (key.startsWith('run:')) {
      runs.push(key.slice('run:'.length));
    } else {
      topics.push(key === 'batch' ? 'batches' : key);
    }
  }
  return topics.length + runs.length === 0 ? null : urlOf(['events'], { topic: topics, run: runs });
}

function show(state: Connection, reason = ''): void {
  if (connection !== state || outage !== reason) {
    returns += state === 'live' && connection !== 'connecting' ? 1 : 0;
    connection = state;
    outage = reason;
    connectionListeners.forEach(listener => listener());
  }
}

/**
 * Reconnects if the subscriptions have changed. Debounced, because views mount and unmount
 * together.
 */
function refresh(delayMs = 20): void {
  clearTimeout(timer);
  timer = setTimeout(() => {
    const url = wanted();
    if (url === null || url.href !== present || current === null) {
      void connect(url);
    }
  }, delayMs);
}

async function connect(url: URL | null): Promise<void> {
  current?.abort();
  current = null;
  present = url?.href ?? '';
  if (url === null) {
    return;
  }
  const mine = new AbortController();
  current = mine;
  let problem: Problem | null = null;
  try {
    await listen(url, mine);
  } catch (thrown) {
    // No recovery is needed, because a new connection starts with the current state.
    problem = problemOf(thrown);
  }
  if (current !== mine) {
    return;
  }
  current = null;
  show(problem?.status === 429 ? 'full' : problem?.status === 403 ? 'unavailable' : 'lost', problem?.message);
  refresh(pauseMs);
  pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS);
}

async function listen(url: URL, mine: AbortController): Promise<void> {
  let silence = setTimeout(() => mine.abort(), SILENCE_MS);
  try {
    const response = await fetch(url, {
      headers: headers({ accept: 'text/event-stream' }),
      cache: 'no-store',
      credentials: 'same-origin',
      signal: mine.signal,
    });
    if (!response.ok || response.body === null) {
      await refused(response);
      return;
    }
    let problem: string | null = null;
    const parser = new EventParser((name, text) => {
      if (name === 'unavailable' || name === 'available') {
        problem = name === 'available' ? null : (JSON.parse(text) as ProblemBody).detail;
      } else {
        dispatch(name, text);
      }
    });
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (;;) {
      const { done, value } = await reader.read();
      if (done) {
        return;
      }
      clearTimeout(silence);
      silence = setTimeout(() => mine.abort(), SILENCE_MS);
      pauseMs = FIRST_PAUSE_MS;
      parser.feed(value);
      show(problem === null ? 'live' : 'unavailable', problem ?? '');
    }
  } finally {
    clearTimeout(silence);
  }
}

function dispatch(name: string, text: string): void {
  const data = JSON.parse(text) as unknown;
  const key = name === 'run' ? 'run:' + (data as RunChange).run.workflow : name;
  latest.set(key, data);
  listeners.get(key)?.forEach(listener => (listener as (data: unknown) => void)(data));
}

document.addEventListener('visibilitychange', () => {
  clearTimeout(timer);
  if (!document.hidden) {
    refresh(0);
  } else {
    timer = setTimeout(() => {
      current?.abort();
      current = null;
      show('paused');
    }, HIDDEN_MS);
  }
});

function subscribe(key: string, listener: Listener): () => void {
  const present = listeners.get(key) ?? new Set();
  listeners.set(key, present.add(listener));
  refresh();
  return () => {
    present.delete(listener);
    if (present.size === 0) {
      listeners.delete(key);
      latest.delete(key);
      refresh();
    }
  };
}

/** Calls the newest `listener` for each event. */
export function useEvent<Name extends keyof Topics>(name: Name, listener: (data: Topics[Name]) => void, run?: string): void {
  const newest = useRef(listener);
  newest.current = listener;
  const key = run === undefined ? name : 'run:' + run;
  useEffect(() => subscribe(key, ((data: Topics[Name]) => newest.current(data)) as Listener), [key]);
}

/** The newest state of a topic, null until it is known. */
export function useTopic<Name extends 'cluster' | 'statistics'>(name: Name): Topics[Name] | null {
  const [data, set] = useState((latest.get(name) as Topics[Name] | undefined) ?? null);
  useEvent(name, set);
  return data;
}

/** Returns the state of the event connection. */
export function useConnection(): Connection {
  return useShown(() => connection);
}

/** Returns why a reachable console has no current data; null if it has. */
export function useOutage(): string | null {
  return useShown(() => (connection === 'unavailable' ? outage : null));
}

/** Returns a counter that changes after each reconnect, when all data must be reloaded. */
export function useReconnectCount(): number {
  return useShown(() => returns);
}

function useShown<T>(read: () => T): T {
  const [state, set] = useState(read);
  useEffect(() => {
    const listener = (): void => set(read);
    connectionListeners.add(listener);
    listener();
    return () => {
      connectionListeners.delete(listener);
    };
  }, []);
  return state;
}
