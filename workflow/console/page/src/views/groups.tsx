import type { JSX } from 'preact';
import type { Run, RunPage } from '../api/types';
import { conditionOf, type Filter } from '../model/filter';
import { count } from '../model/text';
import { duration } from '../model/time';
import { useTypes } from '../session';
import { Text } from '../ui/text';

interface Props {
  groups: NonNullable<RunPage['groups']>;
  runs: Run[];
  filter: Filter;
  onChange: (changed: Partial<Filter>) => void;
}

const PAUSE_FACTOR = new Intl.NumberFormat('en', { style: 'percent', maximumFractionDigits: 1 });

/** Groups the listed runs, for example by customer or version. */
export function Groups({ groups, runs, filter, onChange }: Props): JSX.Element | null {
  const by = filter.groupBy;
  if (by === '' || groups.length === 0) {
    return null;
  }
  const isOwn = useTypes().some(type => type.searchable?.includes(by));
  // Groups are named by strings, so only the runs show that a value is a number or a boolean.
  const isLiteral = runs.some(run => typeof (run.values?.[by] ?? '') !== 'string');
  const only = (value: string): Partial<Filter> =>
    by === 'release' && !isOwn ? { release: value } : { where: [...new Set([...filter.where, isLiteral ? by + '=' + value : conditionOf(by, value)])] };
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label={'Runs by ' + by}>
      <table class="groups">
        <thead>
          <tr>
            <th scope="col">
              <Text value={by === 'release' || by === 'version' ? by[0]!.toUpperCase() + by.slice(1) : by} max={40} />
            </th>
            <th scope="col" class="right">
              Runs
            </th>
            <th scope="col" class="right open">
              Open
            </th>
            <th scope="col" class="right">
              Failed
            </th>
            <th scope="col" class="right" title="Average duration of completed runs">
              Duration
            </th>
          </tr>
        </thead>
        <tbody>
          {groups.map(group => (
            <tr key={group.value}>
              <th scope="row">
                {by === 'version' || group.value === '' ? (
                  <Text value={group.value === '' ? (by === 'release' && !isOwn ? 'open, or no release' : 'none') : group.value} max={80} />
                ) : (
                  <button type="button" class="link" title="Show only these runs" onClick={() => onChange(only(group.value))}>
                    <Text value={group.value} max={80} />
                  </button>
                )}
              </th>
              <td class="right">{count(group.runs)}</td>
              <td class="right open">{count(group.open)}</td>
              <td class={'right' + (group.failed > 0 ? ' bad-text' : '')}>
                {count(group.failed)}
                {group.failed > 0 && ' (' + PAUSE_FACTOR.format(group.failed / group.runs) + ')'}
              </td>
              <td class="right">{group.tookMs === null || group.tookMs === undefined ? '–' : duration(group.tookMs)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
