import { type Row, waits } from './rows';

export interface Range {
  from: number;
  to: number;
}

/**
 * Maps time to a position between 0 and 1. A workflow may work for milliseconds and sleep for days,
 * so long waits can be compressed.
 */
export class Axis {
  /** Times and their positions, both ascending. */
  private readonly points: { at: number; x: number }[] = [];
  /** The compressed ranges. */
  readonly gaps: Range[];

  constructor(
    readonly from: number,
    readonly to: number,
    gaps: Range[] = [],
  ) {
    const end = Math.max(to, from + 1);
    this.gaps = gaps
      .filter(gap => gap.from < end && gap.to > from)
      .map(gap => ({ from: Math.max(from, gap.from), to: Math.min(end, gap.to) }));
    const squeezed = this.gaps.reduce((sum, gap) => sum + gap.to - gap.from, 0);
    // The compressed ranges use at most a third of the width.
    const gapWidth = this.gaps.length === 0 ? 0 : Math.min(0.08, 1 / 3 / this.gaps.length);
    const perMs = (1 - gapWidth * this.gaps.length) / Math.max(1, end - from - squeezed);
    let at = from;
    let x = 0;
    this.points.push({ at, x });
    for (const gap of this.gaps) {
      x += (gap.from - at) * perMs;
      this.points.push({ at: gap.from, x });
      x += gapWidth;
      this.points.push({ at: gap.to, x });
      at = gap.to;
    }
    this.points.push({ at: end, x: 1 });
  }

  /** Returns the position of a time, clamped to the axis. */
  x(at: number): number {
    if (at <= this.from) {
      return 0;
    }
    for (let i = 1; i < this.points.length; i++) {
      const right = this.points[i]!;
      if (at <= right.at) {
        const left = this.points[i - 1]!;
        return right.at === left.at ? right.x : left.x + ((at - left.at) / (right.at - left.at)) * (right.x - left.x);
      }
    }
    return 1;
  }

  /** Returns the time at a position. */
  at(x: number): number {
    for (let i = 1; i < this.points.length; i++) {
      const right = this.points[i]!;
      if (x <= right.x) {
        const left = this.points[i - 1]!;
        return right.x === left.x ? left.at : left.at + ((x - left.x) / (right.x - left.x)) * (right.at - left.at);
      }
    }
    return Math.max(this.to, this.from + 1);
  }

  /**
   * Returns round tick times, relative to `origin`.
   * @param most the maximum number of ticks
   */
  ticks(origin: number, most: number): number[] {
    const found: number[] = [];
    for (let i = 1; i < this.points.length; i++) {
      const left = this.points[i - 1]!;
      const right = this.points[i]!;
      const room = Math.floor((right.x - left.x) * most);
      if (room < 1 || this.gaps.some(gap => gap.from === left.at && gap.to === right.at)) {
        continue;
      }
      const step = roundStep((right.at - left.at) / room);
      for (let at = origin + Math.ceil((left.at - origin) / step) * step; at <= right.at; at += step) {
        found.push(at);
      }
    }
    return found;
  }
}

const STEPS = [
  1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000, 15_000, 30_000, 60_000, 120_000, 300_000, 600_000, 900_000, 1_800_000,
  3_600_000, 7_200_000, 10_800_000, 21_600_000, 43_200_000, 86_400_000,
];

function roundStep(ms: number): number {
  return STEPS.find(step => step >= ms) ?? Math.ceil(ms / 86_400_000) * 86_400_000;
}

/** Returns the long idle ranges to compress. */
export function idleRanges(rows: Row[], from: number, to: number): Range[] {
  const busy = rows
    .filter(row => !waits(row) && row.bar.kind !== 'branch' && row.bar.kind !== 'child')
    .flatMap(row => (row.attempts.length > 0 ? row.attempts : [row]))
    .sort((a, b) => a.from - b.from);
  const gaps: Range[] = [];
  let end = from;
  const add = (until: number): void => {
    const length = until - end;
    // Waits shorter than a tenth of the timeline are not worth compressing.
    if (length > (to - from) / 10 && length > 1_000) {
      const edge = Math.min(length / 20, 200);
      gaps.push({ from: end + edge, to: until - edge });
    }
  };
  for (const row of busy) {
    add(row.from);
    end = Math.max(end, row.to);
  }
  add(to);
  // Compress only if it saves enough space, because a linear axis is easier to read.
  const quiet = gaps.reduce((sum, gap) => sum + gap.to - gap.from, 0);
  return busy.length === 0 || quiet < (to - from) * 0.6 ? [] : gaps;
}
