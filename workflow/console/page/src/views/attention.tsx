import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get, type Problem, problemOf } from '../api/client';
import { useLoad } from '../api/load';
import type { Run, RunPage, Statistics } from '../api/types';
import { conditionOf, type Filter, filterOf } from '../model/filter';
import { briefError, count, counted } from '../model/text';
import { address } from '../router';
import { AfterTypes, useMayAct } from '../session';
import { ListedStatus } from '../ui/status';
import { Text } from '../ui/text';
import { Time } from '../ui/time';
import { BatchDialog } from './batch-start';
import { DoingBrief } from './doing';
import { type Opened, RowActions, RunDialog } from './run-dialog';

const SHOWN = 5;
const MIN_REFRESH_MS = 2_000;

/** Returns the list filter for workflows that have failed since a time, latest first. */
export function failedSince(since: string): { status: string[]; endedFrom: string; sort: string } {
  return { status: ['FAILED', 'TIMED_OUT'], endedFrom: since, sort: '-ended' };
}

/** Retries the step of every run that matches a filter. */
export function RetryAll({ label, filter, step = '', fail = false }: { label: string; filter: Partial<Filter>; step?: string; fail?: boolean }): JSX.Element | null {
  const [open, setOpen] = useState(false);
  return !useMayAct() ? null : (
    <>
      <button type="button" class="small" onClick={() => setOpen(true)}>
        {label}
      </button>
      {open && (
        <AfterTypes>
          <BatchDialog action={fail ? 'FAIL_STEP' : 'RETRY_STEP'} chosen="matching" filter={{ ...filterOf(new URLSearchParams()), ...filter }} step={step} onClose={() => setOpen(false)} />
        </AfterTypes>
      )}
    </>
  );
}

export function WaitingRuns({ attention }: { attention: Statistics['attention'] }): JSX.Element | null {
  const steps = attention?.waiting ?? [];
  const total = steps.reduce((sum, one) => sum + one.runs, 0);
  const where = ['#waiting!=""'];
  const groups = (attention?.failing ?? []).filter(group => group.waiting > 0).length;
  return total === 0 ? null : (
    <li>
      <a href={address(['runs'], { where })}>{counted(total, 'run')}</a> waiting for an operator
      {steps.slice(0, SHOWN).map(({ step, runs }) => (
        <a key={step} class="reason" href={address(['runs'], { where: conditionOf('#waiting', step) })}>
          <strong>{count(runs)}</strong> <Text value={step} max={80} />
        </a>
      ))}{' '}
      <RetryAll label="Retry all…" filter={{ where }} />
      {groups > 1 && <span class="todo">They are in {count(groups)} groups, which may need different repairs. Check each before you retry all.</span>}
    </li>
  );
}

export function UnsettledRuns({ attention }: { attention: Statistics['attention'] }): JSX.Element | null {
  return attention === undefined || attention.unsettled === 0 ? null : (
    <li>
      <a href={address(['runs'], { where: '#attention!=""', earlier: 'true' })}>{counted(attention.unsettled, 'recent run')}</a> with an unknown outcome, an
      incomplete compensation or an overdue cleanup
      {attention.latestUnsettled.map(({ workflow, run, warnings }) => (
        <span key={run} class="todo">
          <a href={address(['run', workflow], { run: String(run) })}>
            <Text value={workflow} max={80} />
          </a>{' '}
          <Text value={(warnings ?? []).map(one => one.message).join(' · ')} max={400} />
        </span>
      ))}
    </li>
  );
}

/** Lists the runs that need attention, with their actions. */
export function RunsNeedingAttention({ statistics, since }: { statistics: Statistics; since: string }): JSX.Element | null {
  const stuck = statistics.oldestStuck?.workflow;
  const failed = statistics.failedLately ?? 0;
  const loaded = useLoad(
    'needed',
    async signal => {
      const [last, one] = await Promise.all([
        failed === 0 ? null : get<RunPage>(['runs'], { ...failedSince(since), newest: true, limit: SHOWN }, signal),
        stuck === undefined ? null : get<Run>(['runs', stuck], { values: 'text', valueChars: 0 }, signal).catch(gone),
      ]);
      return [...(last?.runs ?? []), ...(one === null || one.endedAt !== null ? [] : [one])];
    },
    JSON.stringify([stuck, failed, statistics.failures]),
    MIN_REFRESH_MS,
  );
  const [opened, setOpened] = useState<Opened | null>(null);
  const runs = loaded.data ?? [];
  return runs.length === 0 && opened === null ? null : (
    <div class="scroll" tabIndex={0} role="region" aria-label="Runs that need attention">
      <table class="list needed">
        <tbody>
          {runs.map(run => (
            <tr key={run.run}>
              <td>
                <ListedStatus run={run} />
              </td>
              <td class="id">
                <a href={address(['run', run.workflow])}>
                  <Text value={run.workflow} max={80} />
                </a>
              </td>
              <td class="muted">
                <Time at={run.endedAt ?? run.startedAt} />
              </td>
              <td class="wide now">
                {run.error !== null && run.error !== undefined && <Text value={briefError(run.error)} max={200} />}
                {run.activity !== null && run.activity !== undefined && <DoingBrief doing={run.activity} />}
              </td>
              <td class="right">
                <RowActions run={run} onOpen={setOpened} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {opened !== null && (
        <RunDialog
          open={opened}
          onClose={() => {
            setOpened(null);
            loaded.reload();
          }}
        />
      )}
    </div>
  );
}

/** Ignores a run that was deleted after the statistics were computed. */
function gone(thrown: unknown): null {
  const problem: Problem = problemOf(thrown);
  if (problem.status === 404) {
    return null;
  }
  throw problem;
}
