import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Axis, Range } from '../model/axis';
import { type Row, waits } from '../model/rows';

const HEIGHT = 40;
const SMALLEST = 0.005;

/** A minimap of the whole run, which marks the visible range. Dragging selects a range. */
export function Strip({
  rows,
  axis,
  zoom,
  onZoom,
}: {
  rows: Row[];
  axis: Axis;
  zoom: Range | null;
  onZoom: (zoom: Range | null) => void;
}): JSX.Element {
  const element = useRef<SVGSVGElement>(null);
  const [drag, setDrag] = useState<{ begin: number; end: number } | null>(null);
  const place = (event: PointerEvent): number => {
    const box = element.current!.getBoundingClientRect();
    return Math.min(1, Math.max(0, (event.clientX - box.left) / box.width));
  };
  const end = (): void => {
    if (drag !== null) {
      const [left, right] = drag.begin < drag.end ? [drag.begin, drag.end] : [drag.end, drag.begin];
      onZoom(right - left < SMALLEST ? null : { from: axis.at(left), to: axis.at(right) });
      setDrag(null);
    }
  };
  const window = drag === null ? (zoom === null ? null : { begin: axis.x(zoom.from), end: axis.x(zoom.to) }) : drag;
  const height = Math.max(1, Math.min(6, HEIGHT / rows.length));
  const paths = { done: '', wait: '', child: '', open: '', failed: '' };
  rows.forEach((row, i) => {
    const x = axis.x(row.from) * 1_000;
    const y = (i / rows.length) * (HEIGHT - height);
    // Failures must stay visible among hundreds of bars.
    const failed = row.bar.state === 'failed';
    const width = Math.max(failed ? 4 : 1.5, axis.x(row.to) * 1_000 - x).toFixed(1);
    const tall = failed ? Math.max(6, height) : height;
    const { state, kind } = row.bar;
    paths[state !== 'done' ? state : waits(row) || kind === 'branch' ? 'wait' : kind === 'child' ? 'child' : 'done'] +=
      `M${x.toFixed(1)} ${Math.min(y, HEIGHT - tall).toFixed(1)}h${width}v${tall}h-${width}z`;
  });
  return (
    <svg
      class="strip"
      ref={element}
      viewBox={`0 0 1000 ${HEIGHT}`}
      preserveAspectRatio="none"
      aria-hidden="true"
      onPointerDown={event => {
        element.current?.setPointerCapture(event.pointerId);
        const x = place(event);
        setDrag({ begin: x, end: x });
      }}
      onPointerMove={event => drag !== null && setDrag({ ...drag, end: place(event) })}
      onPointerUp={end}
      onPointerCancel={() => setDrag(null)}
    >
      <title>Drag to zoom</title>
      {Object.entries(paths).map(([name, path]) => (
        <path key={name} class={name} d={path} />
      ))}
      {window !== null && (
        <>
          <rect class="veil" x={0} y={0} width={Math.min(window.begin, window.end) * 1_000} height={HEIGHT} />
          <rect
            class="veil"
            x={Math.max(window.begin, window.end) * 1_000}
            y={0}
            width={(1 - Math.max(window.begin, window.end)) * 1_000}
            height={HEIGHT}
          />
        </>
      )}
    </svg>
  );
}
