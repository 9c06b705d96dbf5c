import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { get } from '../api/client';
import { useLoad } from '../api/load';
import type { RunDetail, Timeline } from '../api/types';
import { Axis, idleRanges, type Range } from '../model/axis';
import { labelOf, type Row, rowsOf, worstFirst } from '../model/rows';
import { withCurrentActivities } from '../model/present';
import { runQuery } from '../model/runs';
import { count, counted } from '../model/text';
import { duration } from '../model/time';
import { Empty } from '../ui/notice';
import { Text } from '../ui/text';
import { useNow } from '../ui/time';
import { BarDetail } from './bar-detail';
import { Lines } from './timeline-lines';
import { Strip } from './timeline-strip';

/** The scale factor of one zoom step. */
const ZOOM = 0.5;
const SHORTEST_MS = 2;

/**
 * A run's timeline, and a table that lists failed and slow steps first. Both share the selection
 * and the zoom range.
 */
export function TimelineView({
  run,
  timeline: loaded,
  onRestart,
}: {
  run: RunDetail;
  timeline: Timeline;
  onRestart: (position: number) => void;
}): JSX.Element {
  const [find, setFind] = useState('');
  const wanted = find.trim().toLowerCase();
  const timeline = useFoundSteps(run, loaded, wanted);
  const open = run.endedAt === null;
  const now = useNow(!open);
  const from = Date.parse(timeline.from);
  const to = open ? Math.max(now, Date.parse(timeline.to)) : Date.parse(timeline.to);
  const rows = useMemo(() => rowsOf(withCurrentActivities(timeline.bars, open ? run.doing : []), to), [timeline, run.doing, to]);
  const [zoom, setZoom] = useState<Range | null>(null);
  const [chosen, setChosen] = useState<string | null>(null);
  const gaps = useMemo(() => idleRanges(rows, from, to), [rows, from, to]);
  const [squeezed, setSqueezed] = useState(true);
  const whole = new Axis(from, to, squeezed ? gaps : []);
  const axis = zoom === null ? whole : new Axis(zoom.from, zoom.to, squeezed ? gaps : []);
  const shown = rows.filter(
    row =>
      (zoom === null || (row.to >= zoom.from && row.from <= zoom.to)) && (wanted === '' || labelOf(row).toLowerCase().includes(wanted)),
  );
  const selected = rows.find(row => row.key === chosen) ?? null;
  const ownerChanges = (timeline.ownerChanges ?? []).map(at => Date.parse(at));

  const zoomBy = (factor: number, around = 0.5): void => {
    const width = Math.min(1, (whole.x(axis.to) - whole.x(axis.from)) * factor);
    const middle = whole.x(axis.at(around));
    const left = Math.min(1 - width, Math.max(0, middle - width * around));
    const range = { from: whole.at(left), to: whole.at(left + width) };
    setZoom(width >= 0.999 ? null : range.to - range.from < SHORTEST_MS ? zoom : range);
  };
  const pan = (by: number): void => {
    if (zoom !== null) {
      const width = whole.x(zoom.to) - whole.x(zoom.from);
      const left = Math.min(1 - width, Math.max(0, whole.x(zoom.from) + by * width));
      setZoom({ from: whole.at(left), to: whole.at(left + width) });
    }
  };
  const key = (event: KeyboardEvent): void => {
    const act: Record<string, () => void> = {
      '+': () => zoomBy(ZOOM),
      '=': () => zoomBy(ZOOM),
      '-': () => zoomBy(1 / ZOOM),
      '0': () => setZoom(null),
      ArrowLeft: () => pan(-0.25),
      ArrowRight: () => pan(0.25),
    };
    const action = act[event.key];
    if (action !== undefined && !event.ctrlKey && !event.metaKey && !(event.target instanceof HTMLInputElement)) {
      event.preventDefault();
      action();
    }
  };
  if (rows.length === 0 && wanted === '') {
    return <Empty>No steps have been recorded yet.</Empty>;
  }
  return (
    <div class="timeline" onKeyDown={key}>
      <div class="tools">
        <input
          type="search"
          placeholder="Find a step…"
          aria-label="Find a step"
          value={find}
          onInput={event => setFind(event.currentTarget.value)}
        />
        <div class="group" role="group" aria-label="Zoom">
          <button type="button" aria-label="Zoom out" title="Zoom out (-)" disabled={zoom === null} onClick={() => zoomBy(1 / ZOOM)}>
            −
          </button>
          <button type="button" aria-label="Zoom in" title="Zoom in (+)" onClick={() => zoomBy(ZOOM)}>
            +
          </button>
          <button type="button" title="Reset zoom (0)" disabled={zoom === null} onClick={() => setZoom(null)}>
            All
          </button>
        </div>
        {gaps.length > 0 && (
          <label class="check">
            <input type="checkbox" checked={squeezed} onChange={event => setSqueezed(event.currentTarget.checked)} />
            Compress idle time
          </label>
        )}
        <span class="muted" role="status">
          {shown.length < rows.length ? count(shown.length) + ' of ' + counted(rows.length, 'step') : counted(rows.length, 'step')}
          {timeline.total > timeline.bars.length && ', the most important of ' + count(timeline.total)}
          {' in ' + duration(to - from)}
        </span>
        {ownerChanges.length > 0 && (
          <span class="owner-legend" title="The first checkpoint after a failover, a node restart or rebalancing">
            Resumed by a new owner at {ownerChanges.map(at => duration(at - from)).join(', ')}
          </span>
        )}
      </div>
      <Strip rows={rows} axis={whole} zoom={zoom} onZoom={setZoom} />
      <div class="panes">
        <Lines rows={shown} axis={axis} origin={from} ownerChanges={ownerChanges} chosen={chosen} onChoose={setChosen} onZoomBy={zoomBy} />
        <RankedSteps rows={shown} chosen={chosen} onChoose={setChosen} />
      </div>
      {selected !== null && <BarDetail row={selected} run={run} onRestart={onRestart} onClose={() => setChosen(null)} />}
    </div>
  );
}

/**
 * Searches steps on the server, because only the most important steps of a large run are loaded.
 */
function useFoundSteps(run: RunDetail, loaded: Timeline, wanted: string): Timeline {
  const [settled, setSettled] = useState(wanted);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(wanted), TYPING_MS);
    return () => clearTimeout(timer);
  }, [wanted]);
  const partly = loaded.total > loaded.bars.length && settled !== '';
  const found = useLoad<Timeline | null>(partly ? run.run + ' ' + settled : '', signal =>
    partly ? get<Timeline>(['runs', run.workflow, 'timeline'], { ...runQuery(run), find: settled }, signal) : Promise.resolve(null),
  );
  return partly && wanted !== '' && found.data !== null ? found.data : loaded;
}

const TYPING_MS = 200;
const FIRST = 50;

function RankedSteps({ rows, chosen, onChoose }: { rows: Row[]; chosen: string | null; onChoose: (key: string) => void }): JSX.Element {
  const [all, setAll] = useState(false);
  const sorted = useMemo(() => worstFirst(rows), [rows]);
  const shown = all ? sorted : sorted.slice(0, FIRST);
  const body = useRef<HTMLDivElement>(null);
  useEffect(() => {
    body.current?.querySelector('.chosen')?.scrollIntoView({ block: 'nearest' });
  }, [chosen]);
  return (
    <div class="worst scroll" tabIndex={0} ref={body} role="region" aria-label="Steps, failed and slow ones first">
      <table>
        <thead>
          <tr>
            <th scope="col">Failed and slow first</th>
            <th scope="col" class="right">
              Duration
            </th>
          </tr>
        </thead>
        <tbody>
          {shown.map(row => (
            <tr key={row.key} class={row.key === chosen ? 'chosen' : ''}>
              <td>
                <button type="button" class={'link ' + row.bar.state} aria-pressed={row.key === chosen} onClick={() => onChoose(row.key)}>
                  <span class={'dot ' + row.bar.kind + ' ' + row.bar.state} aria-hidden="true" />
                  <Text value={labelOf(row)} max={80} />
                </button>
                <StepStatus row={row} />
              </td>
              <td class="right">{duration(row.to - row.from)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {shown.length < sorted.length && (
        <button type="button" class="small" onClick={() => setAll(true)}>
          Show all {count(sorted.length)}
        </button>
      )}
    </div>
  );
}

function StepStatus({ row }: { row: Row }): JSX.Element | null {
  const failed = row.attempts.filter(attempt => attempt.bar.state === 'failed').length;
  if (row.bar.state === 'failed') {
    return <span class="bad-text"> failed{failed > 1 && ' ' + failed + ' times'}</span>;
  }
  if (failed > 0) {
    return <span class="warn-text"> after {counted(failed, 'failure')}</span>;
  }
  return row.bar.state === 'open' ? <span class="muted"> in progress</span> : null;
}
