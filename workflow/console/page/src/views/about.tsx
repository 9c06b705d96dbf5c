import type { JSX } from 'preact';
import type { RunDetail } from '../api/types';
import { conditionOf } from '../model/filter';
import { searchableOf } from '../model/runs';
import { address } from '../router';
import { useTypes } from '../session';
import { Text } from '../ui/text';
import { ShortValue } from '../ui/value';

/**
 * Shows a run's outcome and its searchable values, which link to other runs with the same value.
 */
export function About({ run }: { run: RunDetail }): JSX.Element | null {
  const names = useTypes().find(type => type.type === run.type)?.searchable ?? [];
  const values = searchableOf(run, names);
  const result = run.result === undefined || run.result.text === 'null' ? null : run.result;
  if (values.length === 0 && result === null) {
    return null;
  }
  return (
    <p class="facts about">
      {values.map(([name, value]) => (
        <span key={name}>
          <span class="muted">
            <Text value={name} max={30} />
          </span>{' '}
          <a href={address(['runs'], { type: run.type, where: conditionOf(name, value) })} title={'Show runs with this ' + name}>
            <Text value={typeof value === 'string' ? value : JSON.stringify(value)} max={80} />
          </a>
        </span>
      ))}
      {result !== null && (
        <span>
          <span class="muted">result</span> <ShortValue value={result} max={160} />
        </span>
      )}
    </p>
  );
}
