import type { JSX } from 'preact';
import { get } from '../api/client';
import { useLoad } from '../api/load';
import type { Run, RunDetail } from '../api/types';
import { ProblemNotice } from '../ui/notice';
import { Text } from '../ui/text';
import { ShortValue, Value } from '../ui/value';

const MAX_VARIABLES = 8;
const VALUE_CHARS = 20_000;

/** Shows a run's input and variables, so that an approver sees what a signal or update decides. */
export function Subject({ run }: { run: RunDetail }): JSX.Element {
  return (
    <div class="subject" role="group" aria-label="Run data">
      {run.input.text !== 'null' && (
        <>
          <span class="muted">Run input</span>
          <Value value={run.input} whole={async () => (await get<RunDetail>(['runs', run.workflow], { run: run.run, values: 'text' })).input} />
        </>
      )}
      <p class="facts">
        {run.variables.slice(0, MAX_VARIABLES).map(one => (
          <span key={one.name}>
            <span class="muted">
              <Text value={one.name} max={30} />
            </span>{' '}
            <ShortValue value={one.value} />
          </span>
        ))}
        {run.variables.length > MAX_VARIABLES && <span class="muted">and {run.variables.length - MAX_VARIABLES} more</span>}
      </p>
    </div>
  );
}

/** Like {@link Subject}, for a run from a list, which lacks its values. */
export function ListedSubject({ run }: { run: Run }): JSX.Element {
  const { data, problem } = useLoad('subject ' + run.run, signal =>
    get<RunDetail>(['runs', run.workflow], { run: run.run, values: 'text', valueChars: VALUE_CHARS }, signal),
  );
  return data === null ? <ProblemNotice problem={problem} /> : <Subject run={data} />;
}
