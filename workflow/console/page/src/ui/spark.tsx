import type { JSX } from 'preact';
import { duration } from '../model/time';
import { count, rate } from '../model/text';

const WIDTH = 300;
const HEIGHT = 48;

/**
 * A sparkline, with the latest or hovered value.
 * @param points oldest first; rates per second unless `unit` is given
 * @param unit empty for a gauge
 * @param at the index that is hovered in any of the charts, or null
 */
export function Spark(props: {
  label: string;
  tone: string;
  points: number[];
  stepSeconds: number;
  unit?: string;
  at: number | null;
  onPoint: (at: number | null) => void;
}): JSX.Element {
  const { at, unit = 'per second' } = props;
  const inDigits = unit === '' ? count : rate;
  // Draw a single point as a flat line.
  const points = props.points.length === 1 ? [props.points[0]!, props.points[0]!] : props.points;
  const peak = Math.max(...points, 0);
  const step = WIDTH / Math.max(1, points.length - 1);
  const y = (value: number): number => HEIGHT - 2 - (peak === 0 ? 0 : (value / peak) * (HEIGHT - 6));
  const line = points.map((value, i) => (i === 0 ? 'M' : 'L') + (i * step).toFixed(1) + ' ' + y(value).toFixed(1)).join('');
  const shown = at !== null ? (points[at] ?? 0) : unit === '' ? (points.at(-1) ?? 0) : mean(points.slice(-3));
  const ago = at === null ? 'now' : duration((points.length - 1 - at) * props.stepSeconds * 1_000) + ' ago';
  const point = (event: PointerEvent): void => {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    const index = Math.round(((event.clientX - box.left) / box.width) * (points.length - 1));
    props.onPoint(Math.min(points.length - 1, Math.max(0, index)));
  };
  return (
    <figure class={'spark ' + props.tone}>
      <figcaption>
        <span>{props.label}</span>
        <strong>{inDigits(shown)}</strong>
        <span class="muted">{unit === '' ? ago : unit + ', ' + ago}</span>
      </figcaption>
      <svg
        viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={`${props.label} in the last ${duration(points.length * props.stepSeconds * 1_000)}: at most ${inDigits(peak)} ${unit}`}
        onPointerMove={point}
        onPointerLeave={() => props.onPoint(null)}
      >
        <path class="area" d={line === '' ? '' : `${line}L${WIDTH} ${HEIGHT}L0 ${HEIGHT}Z`} />
        <path class="line" d={line} />
        {at !== null && <path class="pointer" d={`M${(at * step).toFixed(1)} 0V${HEIGHT}`} />}
      </svg>
      <span class="peak muted">
        peak {inDigits(peak)} in {duration(points.length * props.stepSeconds * 1_000)}
      </span>
    </figure>
  );
}

function mean(values: number[]): number {
  return values.length === 0 ? 0 : values.reduce((sum, value) => sum + value, 0) / values.length;
}
