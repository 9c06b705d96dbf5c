import type { CSSProperties, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Axis } from '../model/axis';
import { labelOf, type Row } from '../model/rows';
import { counted } from '../model/text';
import { duration } from '../model/time';
import { Text } from '../ui/text';

/** The row height in pixels, at the default font size. */
const ROW = 28;
/** The number of extra rows rendered on each side of the viewport. */
const SPARE = 8;
const TICK_PX = 90;
/** A tick beyond this fraction of the width has no space for its label. */
const LAST_TICK = 0.94;

interface Props {
  rows: Row[];
  axis: Axis;
  /** The run's start time, which is zero on the axis. */
  origin: number;
  /** When new owners resumed the run. */
  ownerChanges: number[];
  chosen: string | null;
  onChoose: (key: string) => void;
  onZoomBy: (factor: number, around?: number) => void;
}

/** The timeline's Gantt chart. It renders only the visible rows. */
export function Lines({ rows, axis, origin, ownerChanges, chosen, onChoose, onZoomBy }: Props): JSX.Element {
  const scroller = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ top: 0, height: 600, width: 600 });
  const row = ROW * rem();
  useEffect(() => {
    const element = scroller.current!;
    const measure = (): void => setView({ top: element.scrollTop, height: element.clientHeight, width: element.clientWidth });
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    element.addEventListener('scroll', measure, { passive: true });
    return () => {
      observer.disconnect();
      element.removeEventListener('scroll', measure);
    };
  }, []);
  const first = Math.max(0, Math.floor(view.top / row) - SPARE);
  const last = Math.min(rows.length, Math.ceil((view.top + view.height) / row) + SPARE);
  const at = rows.findIndex(one => one.key === chosen);

  useEffect(() => {
    const element = scroller.current!;
    if (at >= 0 && (at * row < element.scrollTop || (at + 2) * row > element.scrollTop + element.clientHeight)) {
      element.scrollTop = at * row - element.clientHeight / 3;
    }
  }, [chosen]);

  const key = (event: KeyboardEvent): void => {
    const to: Record<string, number> = {
      ArrowDown: at + 1,
      ArrowUp: at - 1,
      PageDown: at + 10,
      PageUp: at - 10,
      Home: 0,
      End: rows.length - 1,
    };
    const next = to[event.key];
    if (next !== undefined) {
      event.preventDefault();
      onChoose(rows[Math.min(rows.length - 1, Math.max(0, next))]!.key);
    }
  };
  const wheel = (event: WheelEvent): void => {
    // The wheel scrolls. Ctrl+wheel or a pinch zooms around the pointer.
    if (event.ctrlKey || event.metaKey) {
      event.preventDefault();
      const track = scroller.current!.parentElement!.querySelector('.ticks')!.getBoundingClientRect();
      onZoomBy(event.deltaY > 0 ? 1.3 : 1 / 1.3, Math.min(1, Math.max(0, (event.clientX - track.left) / track.width)));
    }
  };
  return (
    <div class="lines">
      <Ticks axis={axis} origin={origin} most={Math.max(2, Math.floor((view.width * 0.7) / TICK_PX))} />
      <div
        class="rows"
        ref={scroller}
        role="listbox"
        tabIndex={0}
        aria-label="Timeline; up and down select a step, + and - zoom, left and right pan"
        aria-activedescendant={at >= 0 ? 'step-' + chosen : undefined}
        onKeyDown={key}
        onWheel={wheel}
      >
        <div class="all" style={{ height: rows.length * row + 'px' }}>
          {axis.gaps.map(gap => (
            <span key={gap.from} class="gap" style={placed(axis, gap.from, gap.to)} />
          ))}
          {rows.slice(first, last).map((one, i) => (
            <Line
              key={one.key}
              row={one}
              top={(first + i) * row}
              axis={axis}
              chosen={one.key === chosen}
              size={rows.length}
              index={first + i}
              onChoose={onChoose}
            />
          ))}
          {ownerChanges
            .filter(time => time >= axis.from && time <= axis.to)
            .map(time => (
              <span key={time} class="owner-change" style={placed(axis, time, time)} />
            ))}
        </div>
      </div>
    </div>
  );
}

/** Rows scale with the user's font size. */
function rem(): number {
  return parseFloat(getComputedStyle(document.documentElement).fontSize) / 16;
}

/** Positions a bar within the track, to the right of the names. */
function placed(axis: Axis, from: number, to: number): CSSProperties {
  const left = axis.x(from);
  return {
    left: `calc(var(--names) + (100% - var(--names)) * ${left.toFixed(5)})`,
    width: `calc((100% - var(--names)) * ${(axis.x(to) - left).toFixed(5)})`,
  };
}

function Ticks({ axis, origin, most }: { axis: Axis; origin: number; most: number }): JSX.Element {
  return (
    <div class="axis" aria-hidden="true">
      <span class="ticks">
        {axis
          .ticks(origin, most)
          .filter(at => axis.x(at) < LAST_TICK)
          .map(at => (
            <span key={at} style={{ left: (axis.x(at) * 100).toFixed(3) + '%' }}>
              {at === origin ? '0' : duration(at - origin)}
            </span>
          ))}
        {axis.gaps.map(gap => (
          <span
            key={'gap' + gap.from}
            class="gap-label"
            style={{ left: (((axis.x(gap.from) + axis.x(gap.to)) / 2) * 100).toFixed(3) + '%' }}
          >
            {duration(gap.to - gap.from)}
          </span>
        ))}
      </span>
    </div>
  );
}

interface LineProps {
  row: Row;
  top: number;
  axis: Axis;
  chosen: boolean;
  size: number;
  index: number;
  onChoose: (key: string) => void;
}

function Line({ row, top, axis, chosen, size, index, onChoose }: LineProps): JSX.Element {
  const supplied = row.bar.supplied === true;
  const parts = row.attempts.length > 0 ? row.attempts : [row];
  const took = duration(row.to - row.from);
  const place = durationLabelPosition(axis.x(row.from), axis.x(row.to));
  return (
    <div
      id={'step-' + row.key}
      class={'row' + (chosen ? ' chosen' : '')}
      role="option"
      aria-selected={chosen}
      aria-setsize={size}
      aria-posinset={index + 1}
      style={{ transform: `translateY(${top}px)` }}
      onClick={() => onChoose(row.key)}
    >
      <span class="name" style={{ paddingInlineStart: 0.5 + Math.min(row.depth, 6) * 0.75 + 'rem' }}>
        <span class={'dot ' + row.bar.kind + ' ' + row.bar.state} />
        <Text value={labelOf(row)} max={80} />
        {row.attempts.length > 1 && <span class="muted"> ×{row.attempts.length}</span>}
        {supplied && <span class="muted"> by hand</span>}
        {place === null && <span class="muted"> {took}</span>}
        {row.bar.state !== 'done' && <span class="unseen"> {row.bar.state === 'open' ? 'in progress' : 'failed'}</span>}
      </span>
      <span class="track">
        {(row.attempts.length > 1 || supplied) && <span class="thread" style={inTrack(axis, row)} />}
        {parts.map(part => (
          <span key={part.key} class={'bar ' + row.bar.kind + ' ' + part.bar.state} style={inTrack(axis, part)} />
        ))}
        {place !== null && (
          <span class={'took ' + place.side} style={place.style}>
            {took}
            {row.attempts.length > 1 && ', ' + counted(row.attempts.length, 'attempt')}
            {supplied && ', completed by an operator'}
            {row.bar.kind === 'branch' && (row.bar.detail ?? '') !== '' && (
              <>
                {' → '}
                <Text value={row.bar.detail!} max={40} />
              </>
            )}
          </span>
        )}
      </span>
    </div>
  );
}

/**
 * Places the duration label after the bar, or else before it. Null if neither fits, because a label
 * on the bar would look like a gap.
 */
function durationLabelPosition(from: number, to: number): { side: string; style: CSSProperties } | null {
  if (to < 0.8) {
    return { side: 'after', style: { left: (to * 100).toFixed(3) + '%' } };
  }
  return from > 0.25 ? { side: 'before', style: { right: ((1 - from) * 100).toFixed(3) + '%' } } : null;
}

function inTrack(axis: Axis, row: Row): CSSProperties {
  const left = axis.x(row.from);
  return { left: (left * 100).toFixed(3) + '%', width: ((axis.x(row.to) - left) * 100).toFixed(3) + '%' };
}
