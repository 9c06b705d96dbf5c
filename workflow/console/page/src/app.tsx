import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useErrorBoundary, useRef, useState } from 'preact/hooks';
import { get, hasToken, onUnauthenticated, signIn, signOut } from './api/client';
import { type Connection, useConnection, useEvent, useOutage } from './api/live';
import { useLoad } from './api/load';
import type { Batch, Cluster, Session } from './api/types';
import { address, type Route, useRoute } from './router';
import { SessionProvider } from './session';
import { change, type Settings, useSettings } from './settings';
import { Announcements } from './ui/announce';
import { Consoles } from './ui/consoles';
import { Loading, ProblemNotice } from './ui/notice';
import { Text } from './ui/text';
import { Time, ZoneSwitch } from './ui/time';
import { Batches, batchTitle, BatchView, handled } from './views/batch';
import { FindRun } from './views/find-run';
import { Overview } from './views/overview';
import { Queues, QueueView } from './views/queues';
import { Runs } from './views/runs';
import { RunView } from './views/run';
import { ScheduleView, Schedules } from './views/schedules';
import { Tasks } from './views/tasks';

export function App(): JSX.Element {
  const session = useLoad('session', signal => get<Session>(['session'], {}, signal));
  const [refusal, setRefusal] = useState<string | null>(null);
  useEffect(() => onUnauthenticated(reason => setRefusal(first => first ?? reason)), []);
  if (refusal !== null) {
    return <TokenForm problem={refusal} />;
  }
  if (session.data === null) {
    return (
      <main class="begin">
        {session.problem === null ? <Loading /> : <ProblemNotice problem={session.problem} onRetry={session.reload} />}
      </main>
    );
  }
  return (
    <SessionProvider session={session.data}>
      <Shell session={session.data} />
    </SessionProvider>
  );
}

function TokenForm({ problem }: { problem: string }): JSX.Element {
  const [token, set] = useState('');
  return (
    <main class="begin">
      <form
        class="token"
        onSubmit={event => {
          event.preventDefault();
          signIn(token.trim());
        }}
      >
        <h1>Sign in</h1>
        <label class="field">
          Access token
          <input type="password" autocomplete="off" value={token} onInput={event => set(event.currentTarget.value)} autofocus />
        </label>
        <p class="muted">{problem}</p>
        <button type="submit" class="primary" disabled={token.trim() === ''}>
          Sign in
        </button>
      </form>
    </main>
  );
}

const VIEWS: Record<string, (props: { route: Route }) => JSX.Element> = {
  '': Overview,
  runs: Runs,
  run: RunView,
  batch: BatchView,
  batches: Batches,
  queues: Queues,
  queue: QueueView,
  tasks: Tasks,
  schedules: Schedules,
  schedule: ScheduleView,
};

const TITLES: Record<string, string> = { '': 'Overview', runs: 'Runs', queues: 'Queues', tasks: 'Tasks', schedules: 'Schedules', batch: 'Batch', batches: 'Batches' };

/** The user of a console without authentication. */
const ANONYMOUS = 'loopback';

function Shell({ session }: { session: Session }): JSX.Element {
  const route = useRoute();
  const name = route.path[0] ?? '';
  const View = VIEWS[name];
  const find = useRef<HTMLInputElement>(null);
  useShortcuts(find);
  useEffect(() => {
    document.title = (TITLES[name] ?? route.path[1] ?? name) + ' – ' + session.cluster;
  }, [name, route.path[1]]);
  const link = (to: string, names: string[], text: string): JSX.Element => (
    <a href={address(to === '' ? [] : [to])} aria-current={names.includes(name) ? 'page' : undefined}>
      {text}
    </a>
  );
  return (
    <>
      <a class="skip" href="#content" onClick={event => skip(event)}>
        Skip to content
      </a>
      <header class="bar-top">
        <a class="brand" href="#/">
          <img src="icon.svg" alt="" width="24" height="24" />
          <Text value={session.cluster} max={40} />
        </a>
        <nav aria-label="Main">
          {link('', [''], 'Overview')}
          {link('runs', ['runs', 'run', 'batch', 'batches'], 'Runs')}
          {link('queues', ['queues', 'queue'], 'Queues')}
          {link('tasks', ['tasks'], 'Tasks')}
          {link('schedules', ['schedules', 'schedule'], 'Schedules')}
        </nav>
        <FindRun input={find} />
        <RunningBatch />
        <span class="space" />
        {session.user !== ANONYMOUS && (
          <span class="user" title={'Signed in as ' + session.user + ' (' + (session.roles ?? [session.role]).join(', ') + ')'}>
            <Text value={session.user} max={40} />
          </span>
        )}
        {hasToken() && (
          <button type="button" class="quiet" onClick={signOut}>
            Sign out
          </button>
        )}
        <ZoneSwitch />
        <ThemeSwitch />
        <Liveness />
      </header>
      <DisconnectedNotice session={session} />
      <OutageNotice />
      <StreamLimitNotice />
      <div id="content" tabIndex={-1}>
        {View === undefined ? (
          <main>
            <p class="empty">
              Page not found. <a href="#/">Go to the overview</a>
            </p>
          </main>
        ) : (
          <ErrorBoundary key={name + '/' + (route.path[1] ?? '')}>
            <View route={route} />
          </ErrorBoundary>
        )}
      </div>
      <Announcements />
    </>
  );
}

/** An error boundary, so that a partly rendered view does not look complete. */
function ErrorBoundary({ children }: { children: ComponentChildren }): JSX.Element {
  const [error, retry] = useErrorBoundary(thrown => console.error(thrown));
  return error === undefined ? (
    <>{children}</>
  ) : (
    <main>
      <p class="notice bad">
        This view failed to render because of a bug in the console: <Text value={String(error)} />.{' '}
        <button type="button" class="small" onClick={retry}>
          Try again
        </button>
      </p>
    </main>
  );
}

/** Moves only the focus, because the router owns the URL fragment. */
function skip(event: Event): void {
  event.preventDefault();
  document.getElementById('content')?.focus();
}

function useShortcuts(find: { current: HTMLInputElement | null }): void {
  const { zone } = useSettings();
  useEffect(() => {
    const listener = (event: KeyboardEvent): void => {
      const typing = event.target instanceof HTMLElement && event.target.matches('input:not([type=checkbox]), textarea, select');
      if (typing || event.ctrlKey || event.metaKey || event.altKey || document.querySelector('dialog[open]') !== null) {
        return;
      }
      if (event.key === '/') {
        event.preventDefault();
        find.current?.focus();
      } else if (event.key === 'z') {
        change({ zone: zone === 'utc' ? 'local' : 'utc' });
      } else if (event.key === 'j' || event.key === 'k') {
        step(event.key === 'j' ? 1 : -1);
      } else if (event.key === 'x') {
        document.activeElement?.closest('tr')?.querySelector<HTMLInputElement>('.pick input')?.click();
      }
    };
    addEventListener('keydown', listener);
    return () => removeEventListener('keydown', listener);
  }, [zone]);
}

/** Moves the focus to the next or previous entry of a list; Enter opens it. */
function step(by: 1 | -1): void {
  const links = [...document.querySelectorAll<HTMLElement>('main td.id a')];
  const at = links.findIndex(link => link.closest('tr') === document.activeElement?.closest('tr'));
  const next = links[at < 0 ? 0 : at + by];
  next?.focus();
  next?.scrollIntoView({ block: 'nearest' });
}

/** Links to a running batch from every view. */
function RunningBatch(): JSX.Element | null {
  const [batch, setBatch] = useState<Batch | null>(null);
  useEvent('batch', setBatch);
  if (batch === null || batch.state !== 'RUNNING' || batch.batch === null) {
    return null;
  }
  const part = handled(batch) / Math.max(1, batch.total);
  return (
    <a class="running-batch" href={address(['batch', batch.batch])}>
      {batchTitle(batch)}: {Math.floor(part * 100)} %
    </a>
  );
}

const THEMES: Record<Settings['theme'], { next: Settings['theme']; label: string }> = {
  system: { next: 'light', label: 'Theme: system' },
  light: { next: 'dark', label: 'Theme: light' },
  dark: { next: 'system', label: 'Theme: dark' },
};

function ThemeSwitch(): JSX.Element {
  const { theme } = useSettings();
  return (
    <button
      type="button"
      class="quiet"
      aria-label={THEMES[theme].label}
      title={THEMES[theme].label}
      onClick={() => change({ theme: THEMES[theme].next })}
    >
      <svg viewBox="0 0 16 16" width="16" height="16" aria-hidden="true" class={'theme ' + theme}>
        <circle cx="8" cy="8" r="6.2" />
        <path
          d={
            theme === 'light' ? '' : theme === 'dark' ? 'M8 1.8a6.2 6.2 0 0 1 0 12.4a6.2 6.2 0 0 1 0-12.4z' : 'M8 1.8a6.2 6.2 0 0 1 0 12.4z'
          }
        />
      </svg>
    </button>
  );
}

const STATES: Record<Connection, string> = {
  connecting: 'Connecting',
  live: 'Live',
  lost: 'Not live',
  unavailable: 'Not live',
  full: 'Not live',
  paused: 'Paused',
};

function Liveness(): JSX.Element {
  const state = useConnection();
  return (
    <span class={'liveness ' + state} role="status" title="Status of live updates">
      {STATES[state]}
    </span>
  );
}

/** Shorter disconnections are not shown. */
const OUTAGE_NOTICE_DELAY_MS = 1_500;

/** The notice for a console that is reachable, but cannot show the cluster's current state. */
function OutageNotice(): JSX.Element | null {
  const outage = useOutage();
  return outage === null ? null : (
    <p class="notice bad lost" role="alert">
      The data shown may be stale or incomplete: <Text value={outage} max={500} />. The page recovers automatically.
    </p>
  );
}

/** The notice for a console that has no capacity for another event stream. */
function StreamLimitNotice(): JSX.Element | null {
  return useConnection() !== 'full' ? null : (
    <p class="notice lost" role="status">
      This console has reached its limit of pages with live updates. This page still works, but does not refresh itself. Close other pages,
      or reload this one.
    </p>
  );
}

/** Warns that the page is stale, and links to the other nodes' consoles. */
function DisconnectedNotice({ session }: { session: Session }): JSX.Element | null {
  const lost = useConnection() === 'lost';
  // Loaded in advance, while the console is still reachable.
  const cluster = useLoad('consoles', signal => get<Cluster>(['cluster'], {}, signal));
  const [since, setSince] = useState<number | null>(null);
  useEffect(() => {
    const begun = Date.now();
    const timer = setTimeout(() => setSince(lost ? begun : null), lost ? OUTAGE_NOTICE_DELAY_MS : 0);
    return () => clearTimeout(timer);
  }, [lost]);
  if (since === null) {
    return null;
  }
  const node = session.node ?? null;
  return (
    <p class="notice bad lost" role="alert">
      {node === null ? 'This console' : <>Node {<Text value={node} />}</>} has been unreachable since <Time at={since} />. The data
      shown may be stale. The page reconnects automatically.
      <Consoles nodes={(cluster.data?.nodes ?? []).filter(one => one.node !== node)} before=" Open this view on " />
    </p>
  );
}
