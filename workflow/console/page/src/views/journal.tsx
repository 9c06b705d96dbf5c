import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get } from '../api/client';
import { useLoad } from '../api/load';
import type { JournalEntry, JournalPage, RunDetail, ValueText } from '../api/types';
import { runQuery } from '../model/runs';
import { count } from '../model/text';
import { useMayAct } from '../session';
import { Download } from '../ui/download';
import { Empty, Loading, ProblemNotice } from '../ui/notice';
import { Text } from '../ui/text';
import { Time } from '../ui/time';
import { ShortValue, Value } from '../ui/value';

const PAGE = 100;
const VALUE_CHARS = 2_000;

/** Shows a run's journal entries in pages. */
export function Journal({
  run,
  version,
  onRestart,
}: {
  run: RunDetail;
  version: number;
  onRestart: (position: number) => void;
}): JSX.Element {
  /** Tokens of the pages up to this one; the first page needs none. */
  const [pages, setPages] = useState(['']);
  const token = pages.at(-1)!;
  const loaded = useLoad(
    run.run + ' ' + token,
    signal =>
      get<JournalPage>(
        ['runs', run.workflow, 'journal'],
        { ...runQuery(run), limit: PAGE, pageToken: token, values: 'text', valueChars: VALUE_CHARS },
        signal,
      ),
    version,
  );
  const [open, setOpen] = useState<string | null>(null);
  if (loaded.data === null) {
    return loaded.problem === null ? <Loading lines={8} /> : <ProblemNotice problem={loaded.problem} onRetry={loaded.reload} />;
  }
  const { entries, nextPageToken } = loaded.data;
  return (
    <div class="journal">
      <div class="tools">
        <button type="button" disabled={pages.length === 1} onClick={() => setPages(pages.slice(0, -1))}>
          Earlier
        </button>
        <button type="button" disabled={nextPageToken === null} onClick={() => setPages([...pages, nextPageToken!])}>
          Later
        </button>
        <span class="muted">
          Page {pages.length}, {count(run.checkpoints)} positions in total
        </span>
        <span class="space" />
        <Download path={['runs', run.workflow, 'journal']} query={runQuery(run)} file={run.workflow + '.ndjson'} />
      </div>
      {entries.length === 0 ? (
        <Empty>The journal is empty.</Empty>
      ) : (
        <div class="scroll" tabIndex={0} role="region" aria-label="Journal">
          <table class="list">
            <thead>
              <tr>
                <th scope="col" class="right">
                  Position
                </th>
                <th scope="col">Time</th>
                <th scope="col">Operation</th>
                <th scope="col" class="wide">
                  Value
                </th>
                <th scope="col" class="right">
                  Term
                </th>
              </tr>
            </thead>
            <tbody>
              {entries.map(entry => {
                const key = entry.branch + entry.position;
                return (
                  <EntryRow
                    key={key}
                    entry={entry}
                    run={run}
                    open={open === key}
                    onToggle={() => setOpen(open === key ? null : key)}
                    onRestart={onRestart}
                  />
                );
              })}
            </tbody>
          </table>
        </div>
      )}
    </div>
  );
}

interface RowProps {
  entry: JournalEntry;
  run: RunDetail;
  open: boolean;
  onToggle: () => void;
  onRestart: (position: number) => void;
}

function EntryRow({ entry, run, open, onToggle, onRestart }: RowProps): JSX.Element {
  const mayAct = useMayAct() && run.exported !== true;
  // The API cannot return a single entry, so page through the journal without truncation.
  const whole = async (): Promise<ValueText> => {
    let token: string | null = '';
    while (token !== null) {
      const page: JournalPage = await get<JournalPage>(['runs', run.workflow, 'journal'], {
        ...runQuery(run),
        limit: 100,
        pageToken: token,
        values: 'text',
      });
      const found = page.entries.find(one => one.branch === entry.branch && one.position === entry.position);
      if (found !== undefined) {
        return found.value;
      }
      token = page.nextPageToken;
    }
    return entry.value;
  };
  return (
    <>
      <tr class={open ? 'chosen' : ''}>
        <td class="right number">
          {entry.branch !== '' && <span class="muted">{entry.branch}</span>}
          {entry.position}
        </td>
        <td>
          <Time at={entry.time} />
        </td>
        <td>
          <button type="button" class="link" aria-expanded={open} onClick={onToggle}>
            {entry.kind} <Text value={entry.name} max={80} />
          </button>
          {entry.worker !== undefined && <span class="muted"> on {entry.worker}</span>}
        </td>
        <td class="wide">
          <ShortValue value={entry.value} />
        </td>
        <td class="right">{count(entry.term)}</td>
      </tr>
      {open && (
        <tr class="inside">
          <td colSpan={5}>
            {entry.input !== undefined && (
              <>
                <h3>Input</h3>
                <Value value={entry.input} />
                <h3>Outcome</h3>
              </>
            )}
            <Value value={entry.value} whole={whole} />
            {mayAct && entry.branch === '' && (
              <button type="button" class="small" onClick={() => onRestart(entry.position)}>
                Restart after position {entry.position}…
              </button>
            )}
          </td>
        </tr>
      )}
    </>
  );
}
