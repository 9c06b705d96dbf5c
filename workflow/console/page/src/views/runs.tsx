import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { useTopic } from '../api/live';
import type { Run } from '../api/types';
import { conditionOf, type Filter, filterOf, narrows, queryOf, toParameters } from '../model/filter';
import { briefError, count, counted } from '../model/text';
import { address, go, present, type Route } from '../router';
import { AfterTypes, useMayAct, useMayStart } from '../session';
import { Command } from '../ui/copy';
import { Download } from '../ui/download';
import { Empty, Loading, ProblemNotice } from '../ui/notice';
import { ListedStatus } from '../ui/status';
import { Text } from '../ui/text';
import { Time, Took } from '../ui/time';
import { type Chosen, BatchBar } from './batch-start';
import { DoingBrief } from './doing';
import { FailingInstead } from './failing';
import { FilterBar } from './filter-bar';
import { type Opened, RowActions, RunDialog } from './run-dialog';
import { type RunList, useRuns } from './run-list';
import { StartDialog } from './start';
import { Groups } from './groups';
import { Views } from './saved-views';

export function Runs({ route }: { route: Route }): JSX.Element {
  const cluster = useTopic('cluster');
  const asked = filterOf(route.query);
  // Older releases cannot filter for the latest run of each workflow.
  const older = cluster !== null && cluster.nodes.every(node => (node.format ?? null) === null);
  const filter = older ? { ...asked, earlier: 'true' } : asked;
  const key = JSON.stringify(filter);
  const list = useRuns(key, filter);
  const [chosen, setChosen] = useState<Chosen>(new Map());
  const [starting, setStarting] = useState(false);
  const [opened, setOpened] = useState<Opened | null>(null);
  const mayStart = useMayStart();
  useEffect(() => setChosen(new Map()), [key]);
  // Read the filter from the current URL, so that two quick changes do not overwrite each other.
  const change = (changed: Partial<Filter>): void => go(address(['runs'], queryOf({ ...filterOf(present().query), ...changed })), true);
  return (
    <main class="runs">
      <div class="title">
        <h1>Runs</h1>
        <span class="muted" role="status">
          {list.total !== null && counted(list.total, 'run') + (narrows(filter) ? ' match' : '')}
        </span>
        {narrows(filter) && <a href="#/runs">Show all</a>}
        <Views filter={asked} />
        <span class="space" />
        <a href="#/batches">Batches</a>
        {list.runs !== null && list.runs.length > 0 && (
          <Download path={['runs']} query={toParameters(filter, Date.now())} file="runs.csv" accept="text/csv" label="Export CSV" />
        )}
        {mayStart && (
          <button type="button" onClick={() => setStarting(true)}>
            Start a run…
          </button>
        )}
      </div>
      <FilterBar filter={filter} onChange={change} />
      <ProblemNotice problem={list.problem} onRetry={list.reload} />
      {list.indexed !== null && (
        <p class="notice">The list is incomplete while the search index is being built: {count(list.indexed)} runs so far.</p>
      )}
      {list.omitted !== null && (
        <p class="notice">
          The search index is full. It omits {count(list.omitted.runs)} runs that started before <Time at={list.omitted.since} />. Open such a run by
          its ID, or raise the node's <code>maxIndexBytes</code>.
        </p>
      )}
      <Groups groups={list.groups} runs={list.runs ?? []} filter={filter} onChange={change} />
      {list.truncated && (filter.groupBy !== '' || list.failures.length > 0) && <p class="muted">The counts omit some matching runs. Narrow the search to count them all.</p>}
      <Errors failures={list.failures} filter={filter} onChoose={failure => change({ failure })} />
      <BatchBar chosen={chosen} filter={filter} total={list.total} onClear={() => setChosen(new Map())} />
      {list.runs === null ? (
        list.problem === null && <Loading lines={8} />
      ) : list.runs.length === 0 && !list.hasMore ? (
        <Empty>
          {narrows(filter) ? 'No run matches.' : 'No runs yet.'}{' '}
          {filter.text !== '' && <a href={address(['run', filter.text])}>Look up this ID in the export</a>}
        </Empty>
      ) : (
        <RunTable
          runs={list.runs}
          warnings={list.warnings}
          filter={filter}
          chosen={chosen}
          onChoose={setChosen}
          onSort={sort => change({ sort })}
          onValue={condition => change({ where: [...new Set([...filter.where, condition])] })}
          total={list.total}
          onOpen={setOpened}
        />
      )}
      {filter.failure !== '' && list.runs?.length === 0 && <FailingInstead type={filter.type} />}
      {list.runs !== null && list.hasMore && (
        <p class="more">
          <button type="button" disabled={list.busy} onClick={list.more}>
            {list.busy ? 'Searching…' : 'Show more'}
          </button>
          <span class="muted">{count(list.runs.length)} shown</span>
        </p>
      )}
      <Command text={list.command} />
      {starting && (
        <AfterTypes>
          <StartDialog onClose={() => setStarting(false)} />
        </AfterTypes>
      )}
      {opened !== null && (
        <RunDialog
          open={opened}
          onClose={() => {
            setOpened(null);
            list.reload();
          }}
        />
      )}
    </main>
  );
}

const SHOWN_ERRORS = 5;

/** Lists errors by frequency, with links to the affected runs. */
function Errors({ failures, filter, onChoose }: { failures: RunList['failures']; filter: Filter; onChoose: (failure: string) => void }): JSX.Element | null {
  const [all, setAll] = useState(false);
  if (failures.length === 0 || (failures.length === 1 && filter.failure !== '')) {
    return null;
  }
  return (
    <section class="errors" aria-label="Errors">
      {failures.slice(0, all ? undefined : SHOWN_ERRORS).map(({ failure, runs }) => (
        <button type="button" key={failure} onClick={() => onChoose(failure)} title="Show only these runs">
          <strong>{count(runs)}</strong> <Text value={briefError(failure)} max={200} />
        </button>
      ))}
      {failures.length > SHOWN_ERRORS && !all && (
        <button type="button" class="quiet" onClick={() => setAll(true)}>
          {counted(failures.length - SHOWN_ERRORS, 'other error')}
        </button>
      )}
    </section>
  );
}

interface TableProps {
  runs: Run[];
  warnings: RunList['warnings'];
  filter: Filter;
  chosen: Chosen;
  total: number | null;
  onChoose: (chosen: Chosen) => void;
  onSort: (sort: string) => void;
  /** Adds a condition to the filter. */
  onValue: (condition: string) => void;
  onOpen: (open: Opened) => void;
}

/** The maximum number of columns for searchable values. */
const MAX_VALUE_COLUMNS = 5;

function RunTable({ runs, warnings, filter, chosen, total, onChoose, onSort, onValue, onOpen }: TableProps): JSX.Element {
  const names = [...new Set(runs.flatMap(run => Object.keys(run.values ?? {})))].slice(0, MAX_VALUE_COLUMNS);
  const all = chosen === 'matching';
  const mayAct = useMayAct();
  const held = useFrozenOrder(runs, JSON.stringify(filter));
  // A frozen list hides new matches, and still shows runs that no longer match. Selecting all includes neither.
  const shown = new Set(held.runs);
  const newest = new Map(runs.filter(run => isNewest(run) && shown.has(run)).map(run => [run.workflow, run.run]));
  const whole = all || (newest.size > 0 && [...newest.keys()].every(id => chosen.has(id)));
  const toggle = (run: Run): void => {
    const changed = new Map(all ? newest : chosen);
    if (!changed.delete(run.workflow)) {
      changed.set(run.workflow, run.run);
    }
    onChoose(changed);
  };
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label="Runs" onPointerEnter={held.hold} onPointerLeave={held.release}>
      {held.waiting > 0 && (
        <button type="button" class="pill" onClick={held.show}>
          {counted(held.waiting, 'change')} in the list: show
        </button>
      )}
      {whole && !all && total !== null && total > newest.size && (
        <p class="notice">
          All {count(newest.size)} on this page are selected.{' '}
          <button type="button" class="small" onClick={() => onChoose('matching')}>
            Select all {count(total)} matching runs
          </button>
        </p>
      )}
      <table class="list">
        <thead>
          <tr>
            {mayAct && (
              <th scope="col" class="pick">
                <input
                  type="checkbox"
                  aria-label="Select all on this page"
                  checked={whole}
                  onChange={event => onChoose(event.currentTarget.checked ? newest : new Map())}
                />
              </th>
            )}
            <th scope="col">Status</th>
            <Sorted name="id" label="ID" sort={filter.sort} onSort={onSort} />
            <Sorted name="type" label="Type" sort={filter.sort} onSort={onSort} />
            <Sorted name="started" label="Started" sort={filter.sort} onSort={onSort} />
            <Sorted name="ended" label="Duration" sort={filter.sort} onSort={onSort} title="by end time" />
            {names.map(name => (
              <th scope="col" class="found" key={name}>
                <Text value={name} max={30} />
              </th>
            ))}
            <th scope="col" class="wide">
              Activity or error
            </th>
          </tr>
        </thead>
        <tbody>
          {held.runs.map(run => (
            <RunRow
              key={run.run}
              run={run}
              warnings={(warnings[run.run] ?? []).map(one => one.message)}
              names={names}
              chosen={isNewest(run) && (all || chosen.has(run.workflow))}
              onToggle={() => toggle(run)}
              onValue={onValue}
              onOpen={onOpen}
            />
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface RowProps extends Pick<TableProps, 'onValue' | 'onOpen'> {
  run: Run;
  warnings: string[];
  /** The searchable values that have columns. */
  names: string[];
  chosen: boolean;
  onToggle: () => void;
}

function RunRow({ run, warnings, names, chosen, onToggle, onValue, onOpen }: RowProps): JSX.Element {
  // Rendered lazily, because there are many rows and most are never used.
  const [reached, setReached] = useState(false);
  const reach = (): void => setReached(true);
  return (
    <tr class={chosen ? 'chosen' : ''} onPointerEnter={reach} onFocusIn={reach}>
      {useMayAct() && (
        <td class="pick">
          <input type="checkbox" aria-label={'Select ' + run.workflow} disabled={!isNewest(run)} checked={chosen} onChange={onToggle} />
        </td>
      )}
      <td>
        <ListedStatus run={run} />
      </td>
      <td class="id">
        <a href={address(['run', run.workflow], isNewest(run) ? {} : { run: String(run.run) })}>
          <Text value={run.workflow} max={120} />
        </a>
      </td>
      <td>
        <Text value={run.type} max={60} /> <span class="muted">v{run.version}</span>
      </td>
      <td>
        <Time at={run.startedAt} />
      </td>
      <td>
        <Took from={run.startedAt} to={run.endedAt} />
      </td>
      {names.map(name => (
        <ValueCell key={name} name={name} value={run.values?.[name]} onValue={onValue} />
      ))}
      <td class="now wide">
        {run.activity !== null && run.activity !== undefined && <DoingBrief doing={run.activity} />}
        {run.error !== null && run.error !== undefined && <Text value={briefError(run.error)} max={200} />}
        {warnings.map(message => (
          <div key={message} class="warning warn-text">
            <Text value={message} max={400} />
          </div>
        ))}
        {reached && isNewest(run) && <RowActions run={run} onOpen={onOpen} />}
      </td>
    </tr>
  );
}

/** A searchable value. Clicking it filters by that value. */
function ValueCell({ name, value, onValue }: { name: string; value: unknown; onValue: (condition: string) => void }): JSX.Element {
  if (value === undefined) {
    return <td class="found none" />;
  }
  return (
    <td class={'found' + (typeof value !== 'string' ? ' right' : '')} data-name={name}>
      <button type="button" class="link" title={'Show only runs with this ' + name} onClick={() => onValue(conditionOf(name, value))}>
        <Text value={typeof value === 'string' ? value : JSON.stringify(value)} max={60} />
      </button>
    </td>
  );
}

/** Actions apply only to a workflow's latest run. */
function isNewest(run: Run): boolean {
  return run.successor === null || run.successor === undefined;
}

function Sorted(props: { name: string; label: string; title?: string; sort: string; onSort: (sort: string) => void }): JSX.Element {
  const sort = props.sort === '' ? '-started' : props.sort;
  const order = sort === props.name ? 'ascending' : sort === '-' + props.name ? 'descending' : 'none';
  // Times sort descending by default, and names ascending.
  const first = props.name === 'started' || props.name === 'ended' ? '-' + props.name : props.name;
  const other = first === props.name ? '-' + props.name : props.name;
  return (
    <th scope="col" aria-sort={order} class={props.name}>
      <button
        type="button"
        class="sort"
        title={'Sort ' + (props.title ?? 'by ' + props.label.toLowerCase())}
        onClick={() => props.onSort(sort === first ? other : first)}
      >
        {props.label}
        <span aria-hidden="true">{order === 'ascending' ? ' ↑' : order === 'descending' ? ' ↓' : ''}</span>
      </button>
    </th>
  );
}

/**
 * Freezes the row order while the pointer is over the list, to prevent misclicks. The rows'
 * contents still update.
 */
function useFrozenOrder(runs: Run[], key: string): { runs: Run[]; waiting: number; hold: () => void; release: () => void; show: () => void } {
  const [held, setHeld] = useState<{ key: string; order: number[] } | null>(null);
  const order = held?.key === key ? held.order : null;
  const newest = useRef(runs);
  newest.current = runs;
  const byNumber = new Map(runs.map(run => [run.run, run]));
  const last = useRef(new Map<number, Run>());
  runs.forEach(run => last.current.set(run.run, run));
  const hold = (): void => setHeld({ key, order: newest.current.map(run => run.run) });
  if (order === null) {
    last.current = byNumber;
    return { runs, waiting: 0, hold, release: () => undefined, show: () => undefined };
  }
  const known = new Set(order);
  // Rows of further pages can be appended without moving the others.
  const added = runs.slice(runs.findLastIndex(run => known.has(run.run)) + 1);
  const shown = [...order.map(number => last.current.get(number)).filter(run => run !== undefined), ...added];
  const waiting = runs.filter(run => !known.has(run.run)).length - added.length + order.filter(number => !byNumber.has(number)).length;
  return { runs: shown, waiting, hold, release: () => setHeld(null), show: hold };
}
