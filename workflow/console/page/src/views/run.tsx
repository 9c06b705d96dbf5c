import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { get, getRun } from '../api/client';
import { useEvent } from '../api/live';
import { useLoad } from '../api/load';
import type { FailingGroup, ReplicaList, Run, RunChange, RunDetail, RunPage, Timeline, ValueText } from '../api/types';
import { blockageOf } from '../model/blocked';
import { hasModelCalls } from '../model/conversation';
import { isLatest, runQuery } from '../model/runs';
import { count, counted } from '../model/text';
import { address, type Route } from '../router';
import { useMayAct, useMayStart } from '../session';
import { Copy } from '../ui/copy';
import { Loading, ProblemNotice } from '../ui/notice';
import { BlockedBadge, isQueued, QueuedBadge, StatusBadge } from '../ui/status';
import { Text } from '../ui/text';
import { Time, Took } from '../ui/time';
import { Value } from '../ui/value';
import { About } from './about';
import { Answer } from './answer';
import { BlockedNotice } from './blocked';
import { ConversationView } from './conversation';
import { DoingList } from './doing';
import { FailureView } from './failure';
import { Journal } from './journal';
import { HeaderList, RunNotes } from './notes';
import { ReplicasView, ReplicaStrip, RetryBlocked } from './replicas';
import { type Open, type Opened, RunDialog } from './run-dialog';
import { isBug, LetThrough, mayRetryStep, waitingSteps } from './step';
import { Subject } from './subject';
import { TimelineView } from './timeline';
import { Variables } from './variables';

/** Values are truncated to this length until the user expands them. */
const VALUE_CHARS = 20_000;

const TABS = ['timeline', 'conversation', 'variables', 'values', 'replicas', 'journal', 'related'] as const;
type Tab = (typeof TABS)[number];

/** The types whose runs call models. */
const AGENT_TYPES = new Set<string>();

export function RunView({ route }: { route: Route }): JSX.Element {
  const id = route.path[1] ?? '';
  const number = route.query.get('run') ?? '';
  const asked = route.query.get('tab') as Tab | null;
  const key = id + '\n' + number;
  const version = useVersion(id);
  const run = useLoad(
    key,
    signal => getRun(id, { run: number, values: 'text', valueChars: VALUE_CHARS }, signal),
    version,
  );
  // Only a workflow's latest run has replicas.
  const replicas = useLoad('replicas ' + id, signal => get<ReplicaList>(['runs', id, 'replicas'], {}, signal), version);
  const isFailing =
    run.data?.doing.some(one => (one.failingSince ?? null) !== null || one.kind === 'blocked') === true ||
    replicas.data?.replicas.some(one => one.state === 'BLOCKED') === true;
  const failing = useLoad(
    'failing ' + isFailing + id,
    async signal => (isFailing ? (await get<{ groups: FailingGroup[] }>(['failing-steps'], { workflow: id }, signal)).groups : []),
    version,
  );
  const bug = failing.data?.find(one => isBug(one.step));
  const [opened, setOpened] = useState<Opened | null>(null);
  // Once one run has called a model, assume that all runs of its type do.
  const [, setIsAgent] = useState(false);
  const close = (): void => {
    setOpened(null);
    run.reload();
  };
  if (run.data === null) {
    return (
      <main class="run">
        {run.problem === null ? (
          <Loading lines={6} />
        ) : run.problem.status === 404 ? (
          <RunNotFound id={id} number={number} />
        ) : (
          <ProblemNotice problem={run.problem} onRetry={run.reload} />
        )}
      </main>
    );
  }
  const detail = run.data;
  const available = TABS.filter(one => detail.exported !== true || (one !== 'replicas' && one !== 'related'));
  const tab = asked !== null && available.includes(asked) ? asked : 'timeline';
  const newest = isLatest(detail) && detail.exported !== true;
  const blockage = blockageOf(detail, replicas.data?.replicas ?? []);
  const open = (wanted: Open): void => setOpened({ ...wanted, run: detail });
  const whole =
    (name: string): (() => Promise<ValueText>) =>
    async () => {
      const all = await get<RunDetail>(['runs', id], { ...runQuery(detail), values: 'text' });
      return name === 'input' ? all.input : name === 'result' ? all.result! : all.variables.find(one => one.name === name.slice(1))!.value;
    };
  const to = (other: Tab): string => address(['run', id], { run: number, tab: other === 'timeline' ? '' : other });
  const tabs: Record<Tab, ComponentChildren> = {
    timeline: 'Timeline',
    conversation: 'Conversation',
    variables: <>Variables {detail.variables.length > 0 && <Count of={detail.variables.length} />}</>,
    values: 'Input and result',
    replicas: 'Replicas',
    journal: (
      <>
        Journal <Count of={detail.checkpoints} />
      </>
    ),
    related: 'Related runs',
  };
  return (
    <main class="run">
      <Head run={detail} newest={newest} blocked={blockage?.stopsRun === true} onOpen={open} />
      <ProblemNotice problem={run.problem} />
      {detail.exported === true && <p class="notice">This run is no longer in the cluster. It was read from the export, and is read-only.</p>}
      {!isLatest(detail) && (
        <p class="notice">
          This is an earlier run. <a href={address(['run', id])}>Show the latest run</a>
        </p>
      )}
      {newest && replicas.data !== null && replicas.data.replicas.some(one => one.state !== 'ENDED') && (
        <div class="replica-line">
          <ReplicaStrip run={detail} replicas={replicas.data.replicas} to={to('replicas')} />
        </div>
      )}
      {detail.failure !== null && detail.failure !== undefined && <FailureView failure={detail.failure} />}
      {blockage !== null && (
        <BlockedNotice blockage={blockage} onBug={bug !== undefined}>
          {tab !== 'replicas' && (
            <RetryBlocked
              run={detail}
              node={blockage.nodes[0]}
              onDone={() => {
                replicas.reload();
                run.reload();
              }}
            />
          )}{' '}
          {bug !== undefined && <LetThrough run={detail} step={bug.step} onDone={run.reload} />}
        </BlockedNotice>
      )}
      {detail.endedAt === null && (
        <DoingList doing={detail.doing.filter(one => one.kind !== 'blocked')} failing={failing.data ?? []}>
          {detail.doing.some(one => one.kind === 'signal' || one.kind === 'condition') && <Subject run={detail} />}
          <Answer run={detail} onOther={() => open({ kind: 'signal' })} onDone={run.reload} />
        </DoingList>
      )}
      <RunNotes run={detail} blockage={blockage} />
      <nav class="tabs" aria-label="Run details">
        {available.filter(one => one !== 'conversation' || one === tab || AGENT_TYPES.has(detail.type)).map(one => (
          <a key={one} href={to(one)} aria-current={one === tab ? 'page' : undefined}>
            {tabs[one]}
          </a>
        ))}
      </nav>
      {tab === 'timeline' && (
        <TimelineTab
          run={detail}
          version={version}
          onRestart={position => open({ kind: 'restart', position })}
          onModelCall={() => {
            AGENT_TYPES.add(detail.type);
            setIsAgent(true);
          }}
        />
      )}
      {tab === 'conversation' && <ConversationView run={detail} version={version} />}
      {tab === 'variables' && <Variables run={detail} whole={name => whole('=' + name)} />}
      {tab === 'values' && (
        <div class="halves">
          <section>
            <h2>Input</h2>
            <Value value={detail.input} whole={whole('input')} />
          </section>
          <section>
            <h2>Result</h2>
            {detail.result === undefined ? (
              <p class="muted">{detail.endedAt === null ? 'The run has not finished.' : 'The run finished without a result.'}</p>
            ) : (
              <Value value={detail.result} whole={whole('result')} />
            )}
          </section>
          <HeaderList run={detail} />
        </div>
      )}
      {tab === 'replicas' && <ReplicasView run={detail} loaded={replicas} shownError={blockage?.message} />}
      {tab === 'journal' && <Journal run={detail} version={version} onRestart={position => open({ kind: 'restart', position })} />}
      {tab === 'related' && <Related run={detail} />}
      {opened !== null && <RunDialog open={opened} onClose={close} />}
    </main>
  );
}

/** The page for a run that was deleted or never existed. */
function RunNotFound({ id, number }: { id: string; number: string }): JSX.Element {
  const alike = useLoad('like ' + id, signal => get<RunPage>(['runs'], { text: id, newest: true, limit: 5 }, signal));
  const runs = alike.data?.runs ?? [];
  return (
    <>
      <h1>
        <Text value={id} max={300} />
      </h1>
      <p class="notice">
        {number === '' ? 'No run has this ID' : 'Run ' + number + ' of this ID was not found'}: it was never started, was deleted, or its
        retention period has passed.
      </p>
      <ul class="plain leads">
        {number !== '' && (
          <li>
            <a href={address(['run', id])}>Latest run of this ID</a>
          </li>
        )}
        {runs.map(one => (
          <li key={one.run}>
            <StatusBadge status={one.status} />{' '}
            <a href={address(['run', one.workflow])}>
              <Text value={one.workflow} max={120} />
            </a>
          </li>
        ))}
        <li>
          <a href={address(['runs'], { text: id })}>Find runs with “{id.slice(0, 60)}” in their ID or values</a>
        </li>
      </ul>
    </>
  );
}

/** Returns a counter that changes with the run. The stream's initial event counts, because it can be newer than the first load. */
function useVersion(id: string): number {
  const [version, setVersion] = useState(0);
  const last = useRef('');
  useEvent(
    'run',
    (change: RunChange) => {
      const { run, doing } = change;
      const state = JSON.stringify([run.run, run.status, run.checkpoints, doing]);
      if (last.current !== state) {
        setVersion(before => before + 1);
      }
      last.current = state;
    },
    id,
  );
  return version;
}

function Count({ of }: { of: number }): JSX.Element {
  return <span class="number">{count(of)}</span>;
}

function Head(props: { run: RunDetail; newest: boolean; blocked: boolean; onOpen: (open: Open) => void }): JSX.Element {
  const { run, newest, blocked, onOpen } = props;
  const open = run.endedAt === null;
  const mayAct = useMayAct() && run.exported !== true;
  const mayStart = useMayStart();
  const deleteButton = !open && mayAct && (
    <button type="button" class="danger-text" onClick={() => onOpen({ kind: 'delete' })}>
      Delete…
    </button>
  );
  return (
    <header class="head">
      <div class="title">
        <h1>
          <Text value={run.workflow} max={300} />
        </h1>
        <Copy text={run.workflow} label="Copy ID" />
        {newest && (
          <div class="actions" role="group" aria-label="Actions">
            {mayAct && mayRetryStep(run) && (
              <button type="button" class="primary" onClick={() => onOpen({ kind: 'retry-step' })}>
                Retry step…
              </button>
            )}
            {mayAct && waitingSteps(run).length > 0 && (
              <>
                <button type="button" onClick={() => onOpen({ kind: 'complete-step' })}>
                  Complete step…
                </button>
                <button type="button" onClick={() => onOpen({ kind: 'fail-step' })}>
                  Fail step…
                </button>
              </>
            )}
            {open && mayStart && (
              <>
                <button type="button" onClick={() => onOpen({ kind: 'signal' })}>
                  Signal…
                </button>
                <button type="button" onClick={() => onOpen({ kind: 'update' })}>
                  Update…
                </button>
              </>
            )}
            <button type="button" onClick={() => onOpen({ kind: 'query' })}>
              Query…
            </button>
            {mayAct && (
              <button type="button" onClick={() => onOpen({ kind: 'restart', position: null })}>
                Restart…
              </button>
            )}
            {open && mayAct && (
              <>
                <button type="button" onClick={() => onOpen({ kind: 'cancel' })}>
                  Cancel…
                </button>
                <button type="button" class="danger-text" onClick={() => onOpen({ kind: 'terminate' })}>
                  Terminate…
                </button>
              </>
            )}
            {deleteButton}
          </div>
        )}
        {!newest && deleteButton && <div class="actions">{deleteButton}</div>}
      </div>
      <p class="facts">
        {blocked ? <BlockedBadge /> : run.doing.some(isQueued) ? <QueuedBadge /> : <StatusBadge status={run.status} />}
        <span>
          <a href={address(['runs'], { type: run.type })}>
            <Text value={run.type} max={80} />
          </a>{' '}
          <span class="muted">v{run.version}</span>
        </span>
        <span>
          started <Time at={run.startedAt} withDistance />
        </span>
        {run.endedAt !== null && (
          <span>
            finished <Time at={run.endedAt} />, took <Took from={run.startedAt} to={run.endedAt} />
          </span>
        )}
        <span>{counted(run.checkpoints, 'checkpoint')}</span>
        {run.owner !== null && run.owner !== undefined && (
          <span>
            Owner: <Text value={run.owner} max={40} />
          </span>
        )}
        {run.parent !== null && run.parent !== undefined && (
          <span>
            child of{' '}
            <a href={address(['run', run.parent])}>
              <Text value={run.parent} max={80} />
            </a>
          </span>
        )}
      </p>
      <About run={run} />
    </header>
  );
}

function TimelineTab({
  run,
  version,
  onRestart,
  onModelCall,
}: {
  run: RunDetail;
  version: number;
  onRestart: (position: number) => void;
  /** Called when the run is found to call models. */
  onModelCall: () => void;
}): JSX.Element {
  const timeline = useLoad(
    'timeline ' + run.run,
    signal => get<Timeline>(['runs', run.workflow, 'timeline'], runQuery(run), signal),
    version,
  );
  const talking = timeline.data !== null && hasModelCalls(timeline.data.bars);
  useEffect(() => {
    if (talking) {
      onModelCall();
    }
  }, [talking]);
  if (timeline.data === null) {
    return timeline.problem === null ? <Loading lines={6} /> : <ProblemNotice problem={timeline.problem} onRetry={timeline.reload} />;
  }
  return <TimelineView run={run} timeline={timeline.data} onRestart={onRestart} />;
}

/** Lists the runs with the same workflow ID, and the child workflows. */
function Related({ run }: { run: RunDetail }): JSX.Element {
  const earlier = useLoad('earlier ' + run.workflow, signal => get<RunPage>(['runs', run.workflow, 'earlier'], {}, signal));
  const children = useLoad('children ' + run.workflow, signal =>
    get<RunPage>(['runs'], { parent: run.workflow, limit: 50, sort: '-started' }, signal),
  );
  return (
    <div class="halves">
      <section>
        <h2>Runs with this ID</h2>
        <ProblemNotice problem={earlier.problem} />
        {earlier.data === null ? <Loading /> : <RunLinks runs={earlier.data.runs} present={run.run} byNumber />}
      </section>
      <section>
        <h2>Child workflows</h2>
        <ProblemNotice problem={children.problem} />
        {children.data === null ? (
          <Loading />
        ) : children.data.runs.length === 0 ? (
          <p class="muted">No child workflows.</p>
        ) : (
          <RunLinks runs={children.data.runs} present={0} />
        )}
        {(children.data?.nextPageToken ?? null) !== null && <a href={address(['runs'], { parent: run.workflow })}>All child workflows</a>}
      </section>
    </div>
  );
}

function RunLinks({ runs, present, byNumber = false }: { runs: Run[]; present: number; byNumber?: boolean }): JSX.Element {
  return (
    <table class="list">
      <tbody>
        {runs.map((one, i) => (
          <tr key={one.run} class={one.run === present ? 'chosen' : ''}>
            <td>
              <StatusBadge status={one.status} />
            </td>
            <td class="id">
              <a href={address(['run', one.workflow], byNumber && i > 0 ? { run: String(one.run) } : {})}>
                {byNumber ? 'run ' + one.run : <Text value={one.workflow} max={100} />}
              </a>
            </td>
            <td>
              <Time at={one.startedAt} />
            </td>
            <td class="right">
              <Took from={one.startedAt} to={one.endedAt} />
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
