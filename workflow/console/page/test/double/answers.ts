import type { Batch, BatchStart, Outcome, PausedType, Run, RunDetail, RunPage, Statistics, ValueText } from '../../src/api/types';
import type { ServerResponse } from 'node:http';
import * as data from './data';
import { HOSTILE, MEGABYTE } from './hostile';

/** An error response. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    detail: string,
  ) {
    super(detail);
  }
}

function text(json: unknown, chars = Infinity): ValueText {
  const whole = JSON.stringify(json);
  return { text: whole.slice(0, chars), length: whole.length };
}

/** A batch with this reason stalls after one run, until it is stopped and resumed. */
export const WAITS = 'until somebody stops it';

const ERROR = 'shop.PaymentFailed: payment failed';

/** The state of the fake cluster. */
export class Cluster {
  readonly runs = data.runs();
  readonly batches = new Map<string, { batch: Batch; outcomes: Outcome[] }>();
  readonly streams = new Set<ServerResponse>();
  paused = new Set(['poll']);
  readonly queues = data.queues();
  pausedTypes: PausedType[] = [];

  run(id: string): Run {
    const found = this.runs.find(run => run.workflow === id);
    if (found === undefined) {
      throw new Refusal(404, 'UNKNOWN_WORKFLOW', 'There is no workflow "' + id + '"');
    }
    return found;
  }

  matching(query: URLSearchParams | BatchStart['filter']): Run[] {
    const get = (name: string): string[] => {
      const value = query instanceof URLSearchParams ? query.getAll(name) : ((query as Record<string, unknown> | undefined)?.[name] ?? []);
      return Array.isArray(value) ? value.map(String) : [String(value)];
    };
    const passes = (name: string, test: (wanted: string[]) => boolean): boolean => get(name).length === 0 || test(get(name));
    return this.runs.filter(
      run =>
        passes('type', ([type]) => run.type === type) &&
        passes('status', wanted => wanted.includes(run.status)) &&
        passes('idPrefix', ([prefix]) => run.workflow.startsWith(prefix!)) &&
        passes('text', ([part]) => run.workflow.toLowerCase().includes(part!.toLowerCase())) &&
        passes('failure', () => run.status === 'FAILED') &&
        get('where').every(condition => {
          const [name, value] = condition.split('=');
          return name === 'cents>' || String(run.values?.[name!]) === value;
        }) &&
        passes('parent', () => false) &&
        passes('stuckSeconds', () => run.workflow === 'order-42') &&
        passes('diverged', () => run.workflow === 'order-42') &&
        passes('startedFrom', ([from]) => run.startedAt >= from!),
    );
  }

  end(run: Run, status: Run['status']): void {
    if (run.endedAt !== null) {
      throw new Refusal(409, 'RUN_ENDED', 'Workflow "' + run.workflow + '" has ended');
    }
    run.status = status;
    run.endedAt = new Date().toISOString();
    this.changed(run);
  }

  changed(run: Run): void {
    run.checkpoints++;
    this.send('run', { run, doing: this.doing(run) });
    this.send('statistics', this.statistics());
  }

  doing(run: Run): RunDetail['doing'] {
    return run.endedAt === null
      ? [
          {
            branch: '',
            kind: 'signal',
            name: 'decision',
            since: run.startedAt,
            until: data.iso(data.BEGIN + 7_200_000),
            node: 'n1',
            attempt: null,
            lastError: null,
            nextAttemptAt: null,
          },
        ]
      : [];
  }

  statistics(): Statistics {
    const counts = new Map<string, Statistics['counts'][number]>();
    for (const { type, status } of this.runs) {
      const count = counts.get(type + status) ?? { type, status, runs: 0 };
      count.runs++;
      counts.set(type + status, count);
    }
    return {
      total: this.runs.length,
      open: this.runs.filter(run => run.endedAt === null).length,
      counts: [...counts.values()],
      troubled: 1,
      oldestStuck: {
        workflow: 'order-42',
        type: 'order-fulfilment',
        since: data.iso(data.BEGIN - 180_000),
        message: 'effect charge was declined three times',
      },
      failedLately: 3,
      failures: [{ failure: 'shop.PaymentFailed: payment failed', runs: 3 }],
      index: { ready: true, indexed: this.runs.length },
    };
  }

  activity(steps: number, stepSeconds: number): object {
    const wave = (height: number, speed: number): number[] =>
      Array.from({ length: steps }, (_, i) => Math.round(stepSeconds * height * (1.2 + Math.sin(i / speed) + Math.sin(i / 3) / 4)));
    const from = Math.floor(Date.now() / 1_000 / stepSeconds - steps + 1) * stepSeconds * 1_000;
    const failures = wave(0.4, 40).map((one, i) => (i % 50 > 44 ? one * 4 : 0));
    return {
      from: data.iso(from),
      since: data.iso(from),
      stepSeconds,
      starts: wave(42, 30),
      ends: wave(40, 28),
      failures,
      effects: wave(160, 31),
    };
  }

  send(event: string, body: unknown): void {
    this.streams.forEach(stream => stream.write('event: ' + event + '\ndata: ' + JSON.stringify(body) + '\n\n'));
  }

  startBatch(body: BatchStart, dryRun: boolean): Batch {
    const runs = body.ids !== undefined ? body.ids.map(id => this.run(id)) : this.matching(body.filter);
    const batch: Batch = {
      batch: dryRun ? null : 'b' + (this.batches.size + 1),
      action: body.action,
      state: dryRun ? 'PLANNED' : 'RUNNING',
      total: runs.length,
      done: 0,
      refused: 0,
      unknown: 0,
      left: runs.length,
      asOf: new Date().toISOString(),
      startedAt: dryRun ? null : new Date().toISOString(),
      endedAt: null,
      by: 'loopback',
      command: 'raftoral workflow list --json | … raftoral workflow ' + body.action.toLowerCase(),
    };
    if (!dryRun) {
      const outcomes: Outcome[] = runs.map(run => ({ workflow: run.workflow, outcome: 'WAITING', code: null, detail: null }));
      this.batches.set(batch.batch!, { batch, outcomes });
      this.advanceBatch(batch.batch!, body.reason === WAITS ? 1 : runs.length);
    }
    return batch;
  }

  /** Advances a batch by a fifth of its runs every 100 ms, up to `most` runs. */
  advanceBatch(id: string, most = Infinity): void {
    const { batch, outcomes } = this.batches.get(id)!;
    batch.state = 'RUNNING';
    batch.endedAt = null;
    const timer = setInterval(() => {
      if (batch.state === 'RUNNING') {
        const room = Math.max(0, Math.min(most - batch.done - batch.refused, Math.ceil(outcomes.length / 5)));
        for (const outcome of outcomes.filter(one => one.outcome === 'WAITING').slice(0, room)) {
          this.carryOut(outcome, batch);
        }
        batch.left = batch.total - batch.done - batch.refused;
      }
      if (batch.left === 0 || batch.state !== 'RUNNING') {
        batch.state = batch.left === 0 ? 'FINISHED' : 'STOPPED';
        batch.endedAt = new Date().toISOString();
        clearInterval(timer);
      }
      this.send('batch', batch);
    }, 100);
  }

  private carryOut(outcome: Outcome, batch: Batch): void {
    try {
      this.end(this.run(outcome.workflow), batch.action === 'CANCEL' ? 'CANCELLED' : 'TERMINATED');
      outcome.outcome = 'DONE';
      batch.done++;
    } catch (refusal) {
      outcome.outcome = 'REFUSED';
      outcome.detail = (refusal as Error).message;
      batch.refused++;
    }
  }
}

type Call = { method: string; path: string[]; query: URLSearchParams; body: string; dryRun: boolean };

/** Returns the API's response to a request. */
export function answer(cluster: Cluster, call: Call): unknown {
  const { path, query, method, dryRun } = call;
  const [first, id = '', what = '', name = ''] = path;
  const done = (command: string): object => ({ done: !dryRun, command: 'raftoral ' + command });
  switch (first) {
    case 'session':
      return {
        user: 'loopback',
        role: 'operator',
        cluster: 'shop',
        version: '0.2.0',
        node: 'n1',
        peers: 'n1=127.0.0.1:7101,n2=127.0.0.1:7102,n3=127.0.0.1:7103',
      };
    case 'cluster':
      return data.cluster();
    case 'statistics':
      return cluster.statistics();
    case 'activity':
      return cluster.activity(3_600 / Number(query.get('stepSeconds') ?? 10), Number(query.get('stepSeconds') ?? 10));
    case 'types':
      return method === 'GET' ? { types: data.types() } : pauseType(cluster, call, id, what);
    case 'paused-types':
      return { pausedTypes: cluster.pausedTypes };
    case 'batches':
      return batches(cluster, call, id, what);
    case 'tasks':
      return data.tasks();
    case 'queues':
      return queues(cluster, call, id, what);
    case 'schedules':
      return schedules(cluster, call, id, what);
    case 'runs':
      break;
    default:
      throw new Refusal(404, 'NOT_FOUND', 'There is no /' + path.join('/'));
  }
  if (id === '' && method === 'POST') {
    return done('workflow start ' + (JSON.parse(call.body) as { id: string }).id);
  }
  if (id === '') {
    const all = cluster.matching(query);
    const sort = query.get('sort') ?? '';
    const sorted = sort.endsWith('id') ? all.toSorted((a, b) => (a.workflow < b.workflow ? -1 : 1) * (sort.startsWith('-') ? -1 : 1)) : all;
    const begin = Number(query.get('pageToken') ?? 0);
    const limit = Number(query.get('limit') ?? 100);
    const failed = all.filter(one => one.status === 'FAILED').length;
    if (query.has('dueBefore')) {
      const due = cluster.run('order-42');
      const until = new Date(Date.now() + 600_000).toISOString();
      const again = { ...cluster.run('spring-letter'), activity: { ...due.activity, kind: 'retry', name: 'post', until: null, nextAttemptAt: until } };
      return { runs: [{ ...due, activity: { ...due.activity, kind: 'timer', name: '', until } }, again], nextPageToken: null, total: null };
    }
    return {
      groups: groups(all, query.get('groupBy')),
      runs: sorted.slice(begin, begin + limit).map(one => (one.status === 'FAILED' ? { ...one, error: ERROR } : one)),
      failures: failed === 0 ? [] : [{ failure: 'PaymentFailed: payment failed', runs: failed }, { failure: 'Gone', runs: 1 }],
      nextPageToken: begin + limit < all.length ? String(begin + limit) : null,
      total: query.has('where') ? null : all.length,
      command: 'raftoral workflow list --limit ' + limit,
    };
  }
  const run = cluster.run(id);
  const quoted = "'" + id.replaceAll("'", "'\\''") + "'";
  switch (what) {
    case '':
      return detail(cluster, run, Number(query.get('valueChars') ?? 2_000_000));
    case 'earlier':
      return { runs: [run, { ...run, run: run.run - 500, status: 'CONTINUED_AS_NEW' }], nextPageToken: null };
    case 'timeline': {
      const { bars, to } = data.bars(run);
      return { from: run.startedAt, to, bars, total: bars.length };
    }
    case 'journal':
      return journal(run, query);
    case 'conversation': {
      const before = query.get('before');
      const total = run.type === 'support-agent' ? 120 : 0;
      return data.conversation(Date.parse(run.startedAt), total, before === null ? undefined : Number(before), Number(query.get('limit') ?? 200));
    }
    case 'variables': {
      const value = variables(run)[name];
      const changes = [3, 2, 1].map(position => ({
        position,
        branch: '',
        time: run.startedAt,
        kind: 'assign',
        value: text(position === 3 ? value : 'before ' + position),
      }));
      return { name, value: text(value), changes, more: false };
    }
    case 'replicas':
      return replicas(run, done('workflow replicas ' + quoted), name);
    case 'signals':
    case 'updates':
    case 'queries':
      if (what === 'updates' && Number(call.body) < 0) {
        throw new Refusal(422, 'UPDATE_REFUSED', 'update change-amount was refused: negative');
      }
      if (!dryRun && what !== 'queries') {
        cluster.changed(run);
      }
      return {
        ...done('workflow ' + what.slice(0, -1).replace('querie', 'query') + ' ' + quoted + ' ' + name + " --value '" + call.body + "'"),
        ...(!dryRun && what !== 'signals' && { answer: 99_900 }),
      };
    case 'cancel':
    case 'terminate':
      if (!dryRun) {
        cluster.end(run, what === 'cancel' ? 'CANCELLED' : 'TERMINATED');
      }
      return done('workflow ' + what + ' ' + quoted);
    case 'restart': {
      const given = (JSON.parse(call.body) as { position: number | null }).position;
      const failed = data.bars(run).bars.filter(bar => bar.state === 'failed');
      const position = given ?? Math.min(run.checkpoints, ...failed.map(bar => bar.position ?? Infinity)) - 1;
      const again = data.bars(run).bars.filter(bar => bar.kind === 'effect' && bar.branch === '' && (bar.position ?? 0) > position);
      return {
        ...done('workflow restart ' + quoted + ' --position ' + position),
        ...(dryRun && {
          restart: {
            position,
            kept: position,
            again: again.map(bar => ({ position: bar.position, kind: bar.kind, name: bar.name })),
            steps: again.map(bar => ({ position: bar.position, kind: bar.kind, name: bar.name, state: bar.state === 'failed' ? 'FAILED' : 'DONE' })),
            againTotal: again.length,
            signals: 1,
          },
        }),
      };
    }
    default:
      throw new Refusal(404, 'NOT_FOUND', 'There is no /' + path.join('/'));
  }
}

function variables(run: Run): Record<string, unknown> {
  return run.type === 'approval'
    ? { ...Object.fromEntries(Object.values(HOSTILE).map((value, i) => ['text ' + i, value])), [HOSTILE.script]: 'a name', long: MEGABYTE }
    : {
        status: 'PAID',
        cents: 129_900,
        cart: {
          items: [
            { sku: 'laptop', count: 1 },
            { sku: 'mouse', count: 2 },
          ],
          total: 129_900,
        },
      };
}

const TRACE = `shop.PaymentFailed: payment failed
\tat shop.Checkout.charge(Checkout.java:41)
\tat shop.Checkout.run(Checkout.java:23)
Caused by: java.net.ConnectException: Connection refused: bank:443
\tat shop.Bank.post(Bank.java:12)`;

function detail(cluster: Cluster, run: Run, chars: number): RunDetail {
  const hostile = run.type === 'approval';
  return {
    ...run,
    input: text(hostile ? HOSTILE : { id: run.workflow, item: 'laptop', cents: 129_900 }, chars),
    ...(run.status === 'COMPLETED' && { result: text({ status: 'shipped', parcel: 'T-9' }, chars) }),
    failure: run.status === 'FAILED' ? { type: 'shop.PaymentFailed', message: 'payment failed', trace: TRACE } : null,
    problem: null,
    variables: Object.entries(variables(run)).map(([name, value]) => ({ name, value: text(value, chars) })),
    doing: cluster.doing(run),
    successor: null,
    owner: run.endedAt === null ? 'n2' : null,
    predecessor: null,
    headers: hostile ? { [HOSTILE.quotes]: HOSTILE.script } : { tenant: 'north' },
    actions: [{ at: run.startedAt, kind: 'signal', about: hostile ? HOSTILE.script : 'hurry', by: hostile ? HOSTILE.quotes : 'mia' }],
    unreceived: hostile ? [HOSTILE.script] : ['approved'],
    divergences: hostile ? [] : [{ node: 'n2', at: run.startedAt, message: 'The code asked for another operation.' }],
  };
}

function journal(run: Run, query: URLSearchParams): unknown {
  const chars = Number(query.get('valueChars') ?? 2_000_000);
  const kinds = ['assign', 'effect', 'timer-set', 'timer-fired', 'signal'];
  const all = Array.from({ length: run.checkpoints }, (_, i) => ({
    branch: '',
    position: i + 1,
    time: data.iso(Date.parse(run.startedAt) + i * 310),
    term: 7,
    kind: kinds[i % kinds.length]!,
    name: i % 5 === 1 ? 'charge' : i % 5 === 0 ? 'status' : '',
    value: text(run.type === 'approval' ? Object.values(HOSTILE)[i % 6] : 'value ' + i, chars),
  }));
  const begin = Number(query.get('pageToken') ?? 0);
  const limit = Number(query.get('limit') ?? 100);
  return { entries: all.slice(begin, begin + limit), nextPageToken: begin + limit < all.length ? String(begin + limit) : null };
}

function groups(runs: Run[], by: string | null): NonNullable<RunPage['groups']> {
  const found = new Map<string, Run[]>();
  for (const run of by === null ? [] : runs) {
    const value = by === 'version' ? run.type + ' v' + run.version : String(run.values?.[by!] ?? '');
    found.set(value, [...(found.get(value) ?? []), run]);
  }
  return [...found]
    .map(([value, all]) => ({
      value,
      runs: all.length,
      open: all.filter(one => one.endedAt === null).length,
      failed: all.filter(one => one.status === 'FAILED' || one.status === 'TIMED_OUT').length,
      tookMs: 41_300,
    }))
    .sort((a, b) => b.runs - a.runs);
}

function replicas(run: Run, done: object, change: string): unknown {
  const blocked = run.workflow === 'order-42' && change === '';
  const problem = {
    kind: 'DIVERGED',
    message: 'The code asked for another operation than the journal has at position 12.',
    position: 12,
    expected: 'effect charge',
    actual: 'effect pack',
    line: 'shop.Checkout.run(Checkout.java:23)',
    stack: [],
  };
  const ended = run.endedAt !== null;
  return {
    ...done,
    replicas: [
      { node: 'n1', state: ended ? 'ENDED' : 'ACTIVE', position: run.checkpoints, problem: null },
      { node: 'n2', state: ended ? 'ENDED' : 'SHADOW', position: run.checkpoints, problem: null },
      {
        node: 'n3',
        state: ended ? 'ENDED' : blocked ? 'BLOCKED' : 'SHADOW',
        position: run.checkpoints - 2,
        problem: blocked && !ended ? problem : null,
      },
    ],
  };
}

function batches(cluster: Cluster, call: Call, id: string, what: string): unknown {
  if (id === '') {
    return call.method === 'POST'
      ? cluster.startBatch(JSON.parse(call.body) as BatchStart, call.dryRun)
      : { batches: [...cluster.batches.values()].map(one => one.batch) };
  }
  const found = cluster.batches.get(id);
  if (found === undefined) {
    throw new Refusal(404, 'NOT_FOUND', 'There is no batch ' + id);
  }
  if (call.method === 'DELETE') {
    found.batch.state = 'STOPPED';
  } else if (what === 'continue') {
    cluster.advanceBatch(id);
  }
  return what !== 'outcomes'
    ? found.batch
    : { outcomes: found.outcomes.filter(one => one.outcome === call.query.get('outcome')), nextPageToken: null };
}

function pauseType(cluster: Cluster, call: Call, type: string, what: string): unknown {
  const { rate = 0, periodMs = 1_000 } = JSON.parse(call.body || '{}') as Partial<PausedType>;
  const dryRun = call.query.get('dryRun') === 'true';
  if (!dryRun) {
    cluster.pausedTypes = [{ type, since: new Date().toISOString(), heldSteps: 600, resuming: what === 'resume', rate, periodMs }];
  }
  return { done: !dryRun, command: 'raftoral workflow ' + what + '-type ' + type };
}

function queues(cluster: Cluster, call: Call, id: string, what: string): unknown {
  if (id === '') {
    return { queues: cluster.queues };
  }
  const found = cluster.queues.find(one => one.queue === id);
  if (call.method === 'GET') {
    if (found === undefined) {
      throw new Refusal(404, 'UNKNOWN_WORKFLOW', 'There is no queue "' + id + '"');
    }
    return { ...found, ...data.entries(found, call.query.get('after') ?? '') };
  }
  if (what === 'purge' && call.dryRun && found !== undefined) {
    return { done: false, command: 'raftoral queue purge ' + id, total: found.waiting, preview: found.revision };
  }
  if ((call.query.get('preview') ?? call.query.get('revision') ?? '') !== (found?.revision ?? 'none')) {
    throw new Refusal(409, 'ID_IN_USE', 'nothing was done to queue "' + id + '": it was modified after you read it; reload it and try again');
  }
  if (!call.dryRun && found !== undefined) {
    found.revision += '+';
    found.paused = what === 'pause' || (found.paused && what !== 'resume');
    found.draining = what === 'drain' || (found.draining && what !== 'resume');
    Object.assign(found.limits, what === '' && call.method === 'PUT' ? JSON.parse(call.body) : {});
  }
  return { done: !call.dryRun, command: 'raftoral queue ' + (what === '' ? 'put' : what) + ' ' + id };
}

function schedules(cluster: Cluster, call: Call, id: string, what: string): unknown {
  const all = data.schedules().map(one => ({ ...one, paused: cluster.paused.has(one.schedule) }));
  if (id === '') {
    return { schedules: all };
  }
  if (call.method === 'GET') {
    const found = all.find(one => one.schedule === id);
    if (found === undefined) {
      throw new Refusal(404, 'NOT_FOUND', 'There is no schedule "' + id + '"');
    }
    return { ...found, input: text({ region: 'north' }) };
  }
  if (!call.dryRun && (what === 'pause' || what === 'resume')) {
    cluster.paused[what === 'pause' ? 'add' : 'delete'](id);
  }
  const times = what === 'backfill' ? [data.iso(data.BEGIN - 86_400_000), data.iso(data.BEGIN - 3_600_000)] : undefined;
  const waits = times === undefined ? '' : "; 1 run waits for the schedule's previous run to finish";
  const starts = (what === 'trigger' || what === 'backfill') &&
    !call.dryRun && { started: 1, buffered: waits === '' ? 0 : 1, existing: 0, summary: 'A run was started' + waits };
  return { done: !call.dryRun, command: 'raftoral schedule ' + what + ' ' + id, ...(starts && { starts }), ...(times && { times }), ...(call.method === 'PUT' && call.dryRun && { upcoming: all[0]!.upcoming }) };
}
