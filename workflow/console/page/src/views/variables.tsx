import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get } from '../api/client';
import { useLoad } from '../api/load';
import type { RunDetail, ValueText, Variable } from '../api/types';
import { runQuery } from '../model/runs';
import { Empty, Loading, ProblemNotice } from '../ui/notice';
import { Text } from '../ui/text';
import { Time } from '../ui/time';
import { ShortValue, Value } from '../ui/value';

/** Lists the replicated variables, each of which expands to its history. */
export function Variables({ run, whole }: { run: RunDetail; whole: (name: string) => () => Promise<ValueText> }): JSX.Element {
  const [open, setOpen] = useState<string | null>(null);
  if (run.variables.length === 0) {
    return <Empty>This run has no replicated variables.</Empty>;
  }
  return (
    <ul class="plain variables">
      {run.variables.map(({ name, value }) => (
        <li key={name}>
          <button type="button" class="row-button" aria-expanded={open === name} onClick={() => setOpen(open === name ? null : name)}>
            <strong>
              <Text value={name} max={100} />
            </strong>
            <ShortValue value={value} max={300} />
          </button>
          {open === name && (
            <div class="inside">
              <Value value={value} whole={whole(name)} version={run.checkpoints} />
              <History run={run} name={name} />
            </div>
          )}
        </li>
      ))}
    </ul>
  );
}

function History({ run, name }: { run: RunDetail; name: string }): JSX.Element {
  const loaded = useLoad(
    run.run + name,
    signal => get<Variable>(['runs', run.workflow, 'variables', name], { ...runQuery(run), values: 'text', valueChars: 2_000 }, signal),
    run.checkpoints,
  );
  if (loaded.data === null) {
    return loaded.problem === null ? <Loading /> : <ProblemNotice problem={loaded.problem} onRetry={loaded.reload} />;
  }
  return (
    <table class="history">
      <caption>Previous values, newest first</caption>
      <tbody>
        {loaded.data.changes.map(change => (
          <tr key={change.branch + change.position}>
            <td class="number">
              {change.branch}
              {change.position}
            </td>
            <td>
              <Time at={change.time} />
            </td>
            <td>
              {change.kind !== undefined && change.kind !== 'assign' && <span class="muted">{change.kind} </span>}
              <ShortValue value={change.value} max={500} />
            </td>
          </tr>
        ))}
      </tbody>
      {loaded.data.more && (
        <tfoot>
          <tr>
            <td colSpan={3} class="muted">
              Older changes are in the journal.
            </td>
          </tr>
        </tfoot>
      )}
    </table>
  );
}
