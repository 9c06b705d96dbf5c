import type { Bar } from '../api/types';

/** A timeline row: a bar with numeric times, and its attempts. */
export interface Row {
  key: string;
  bar: Bar;
  from: number;
  /** The current time, for an open bar. */
  to: number;
  /** The nesting depth of its branch. */
  depth: number;
  attempts: Row[];
}

/** Returns the parent branch: "3.1." for "3.1.4.0.", and "" for "3.1.". */
function parentOf(branch: string): string {
  return branch.replace(/\d+\.\d+\.$/, '');
}

function depthOf(branch: string): number {
  return (branch.match(/\./g)?.length ?? 0) / 2;
}

function rowOf(bar: Bar, index: number, now: number): Row {
  const from = Date.parse(bar.from);
  const to = bar.to === null ? Math.max(now, from) : Date.parse(bar.to);
  // A branch's own bar is one level above its operations.
  const depth = depthOf(bar.branch) - (bar.kind === 'branch' ? 1 : 0);
  return { key: String(index), bar, from, to, depth, attempts: [] };
}

/**
 * Converts bars to rows. A branch's rows stay together, below the steps that precede its fork.
 *
 * @param now the end time of open bars
 */
export function rowsOf(bars: Bar[], now: number): Row[] {
  const all = bars.map((bar, index) => rowOf(bar, index, now));
  const branches = new Map<string, Row[]>();
  const rowsOfBranch = (branch: string): Row[] => {
    let rows = branches.get(branch);
    if (rows === undefined) {
      rows = [];
      branches.set(branch, rows);
      if (branch !== '') {
        rowsOfBranch(parentOf(branch));
      }
    }
    return rows;
  };
  for (const row of all.filter(one => one.bar.kind !== 'attempt')) {
    rowsOfBranch(row.bar.branch).push(row);
  }
  for (const row of all.filter(one => one.bar.kind === 'attempt')) {
    const rows = rowsOfBranch(row.bar.branch);
    const whole = rows.find(
      one =>
        one.bar.name === row.bar.name &&
        (one.bar.kind === 'effect' || one.bar.kind === 'attempt') &&
        one.from <= row.from &&
        one.to >= row.to,
    );
    if (whole === undefined) {
      rows.push(row);
    } else {
      whole.attempts.push(row);
    }
  }
  const children = new Map<string, string[]>();
  for (const branch of branches.keys()) {
    if (branch !== '') {
      const parent = parentOf(branch);
      children.set(parent, [...(children.get(parent) ?? []), branch]);
    }
  }
  const ordered: Row[] = [];
  const add = (branch: string): void => {
    const own = (branches.get(branch) ?? []).map(row => ({
      at: row.from,
      position: row.bar.kind === 'branch' ? 0 : (row.bar.position ?? Infinity),
      number: 0,
      add: () => ordered.push(row),
    }));
    const forked = (children.get(branch) ?? []).map(child => ({
      at: beginOf(child, branches, children),
      position: Number(/(\d+)\.\d+\.$/.exec(child)?.[1] ?? 0) + 0.5,
      number: Number(/(\d+)\.$/.exec(child)?.[1] ?? 0),
      add: () => add(child),
    }));
    // Sort the branches of a fork by number, not by their first activity.
    const forks = new Map<number, number>();
    forked.forEach(one => forks.set(one.position, Math.min(one.at, forks.get(one.position) ?? Infinity)));
    forked.forEach(one => (one.at = forks.get(one.position)!));
    [...own, ...forked].sort((a, b) => a.at - b.at || a.position - b.position || a.number - b.number).forEach(one => one.add());
  };
  add('');
  return ordered;
}

function beginOf(branch: string, branches: Map<string, Row[]>, children: Map<string, string[]>): number {
  const own = Math.min(...(branches.get(branch) ?? []).map(row => row.from), Infinity);
  return (children.get(branch) ?? []).reduce((first, child) => Math.min(first, beginOf(child, branches, children)), own);
}

/** Whether a row is a wait, for which a long duration is normal. */
export function waits(row: Row): boolean {
  return row.bar.kind === 'timer' || row.bar.kind === 'signal';
}

/** Sorts failed rows first, then open ones, then by duration. Waits come after work. */
export function worstFirst(rows: Row[]): Row[] {
  const rank = (row: Row): number => {
    if (row.bar.state === 'failed') {
      return 0;
    }
    const failedBefore = row.attempts.some(attempt => attempt.bar.state === 'failed');
    return failedBefore ? 1 : row.bar.state === 'open' ? 2 : waits(row) || row.bar.kind === 'branch' ? 4 : 3;
  };
  return [...rows].sort((a, b) => rank(a) - rank(b) || b.to - b.from - (a.to - a.from));
}

/** Returns a label: "charge", "3 attempts", "signal decision". */
export function labelOf(row: Row): string {
  const { kind, name } = row.bar;
  if (kind === 'effect' || kind === 'attempt') {
    return name;
  }
  if (kind === 'other') {
    return name === '' ? 'other' : name;
  }
  if (kind === 'branch') {
    return 'branch ' + (name === '' ? row.bar.branch.replace(/\.$/, '') : name);
  }
  if (kind === 'timer') {
    return name === '' ? 'sleep' : name;
  }
  return name === '' ? kind : kind + ' ' + name;
}
