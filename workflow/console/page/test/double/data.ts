import type { Bar, Cluster, Conversation, Doing, Handler, Queue, Run, Schedule, Status, WorkflowType, TaskList } from '../../src/api/types';
import { HOSTILE } from './hostile';

/** Fixed test data that fills every view. */

export const BEGIN = Date.now();
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

export function iso(at: number): string {
  return new Date(at).toISOString();
}

export function cluster(): Cluster {
  const node = (name: string, role: string, lag: number): Cluster['nodes'][number] => ({
    node: name,
    address: '127.0.0.1:710' + name.slice(1),
    reachable: true,
    role,
    term: 7,
    leader: 'n1',
    active: role === 'leader',
    share: name === 'n1' ? 1 : 0,
    commitIndex: 48_211,
    appliedIndex: 48_211 - lag,
    lag,
    digestIndex: 48_000,
    stateDigest: 'ab12',
    openRuns: 1_204,
    endedRuns: 98_796,
    blockedRuns: name === 'n3' ? 1 : 0,
    freeDiskBytes: 52_613_349_376,
    clockAheadMs: name === 'n3' ? 740 : 2,
    console: 'http://127.0.0.1:718' + name.slice(1),
    format: 3,
    labels: name === 'n2' ? ['eu', 'gpu'] : name === 'n3' ? ['<b>ssd</b>'] : [],
    warnings: [],
  });
  return {
    cluster: 'shop',
    leader: 'n1',
    term: 7,
    nodes: [node('n1', 'leader', 0), node('n2', 'follower', 0), node('n3', 'follower', 12)],
  };
}

const TYPES = ['order-fulfilment', 'approval', 'subscription', 'money-transfer', 'sales-report', 'newsletter'];
const STATUSES: Status[] = [
  'COMPLETED',
  'RUNNING',
  'COMPLETED',
  'COMPLETED',
  'FAILED',
  'RUNNING',
  'COMPLETED',
  'CANCELLED',
  'COMPLETED',
  'TIMED_OUT',
];

function doing(run: number, since: number): Doing {
  const kinds = ['signal', 'timer', 'effect', 'retry', 'child'];
  const kind = kinds[run % kinds.length]!;
  const names: Record<string, string> = { signal: 'decision', effect: 'pack', retry: 'charge', child: 'letter-7' };
  const failed = kind === 'retry';
  return {
    branch: '',
    kind,
    name: names[kind] ?? '',
    since: iso(since),
    until: null,
    node: 'n1',
    attempt: failed ? 4 : null,
    lastError: failed ? 'shop.Declined: card ends with 4242' : null,
    nextAttemptAt: null,
  };
}

const CUSTOMERS = ['Customer 01', 'Customer 02', 'Customer 03', 'Société 04'];

function made(workflow: string, run: number, type: string, status: Status, minutesAgo: number): Run {
  const startedAt = BEGIN - minutesAgo * MINUTE;
  return {
    workflow,
    run,
    type,
    version: 1,
    status,
    startedAt: iso(startedAt),
    endedAt: status === 'RUNNING' ? null : iso(startedAt + 1_000 + ((run * 7_919) % 90_000)),
    checkpoints: 5 + (run % 40),
    parent: null,
    activity: status === 'RUNNING' ? doing(run, startedAt) : null,
    ...(type === 'order-fulfilment' && { values: { customer: CUSTOMERS[run % CUSTOMERS.length], amountCents: 1_250 + (run % 37) * 995 } }),
  };
}

export function runs(): Run[] {
  const all = [
    made('order-42', 9_001, 'order-fulfilment', 'RUNNING', 3),
    made('order-41', 9_000, 'order-fulfilment', 'FAILED', 4),
    made('spring-letter', 8_999, 'newsletter', 'COMPLETED', 20),
    ...Object.values(HOSTILE).map((id, i) => made(id, 8_900 + i, 'approval', 'RUNNING', 30 + i)),
  ];
  for (let i = 0; i < 400; i++) {
    const type = TYPES[i % TYPES.length]!;
    all.push(made(type.split('-')[0] + '-' + (4_000 - i), 8_000 - i, type, STATUSES[(i * 7) % STATUSES.length]!, 40 + i * 3));
  }
  all.push(made('refund-agent-7', 7_000, 'support-agent', 'RUNNING', 2_000));
  return all;
}

const decision: Handler = {
  name: 'decision',
  value: {
    type: 'object',
    title: 'Decision',
    required: ['approved', 'by'],
    properties: {
      approved: { type: 'boolean' },
      by: { type: 'string' },
      limitCents: { type: ['integer', 'null'] },
      kind: { type: 'string', enum: ['NORMAL', 'URGENT'] },
      notes: { type: 'array', items: { type: 'string' } },
    },
  } as never,
};

export function types(): WorkflowType[] {
  return TYPES.map(type => ({
    type,
    versions: [1],
    input: {
      type: 'object',
      title: 'Input',
      required: ['item', 'cents'],
      properties: { item: { type: 'string' }, cents: { type: 'integer' } },
    } as never,
    signals: [decision, { name: 'note', value: { type: 'string' } as never }],
    updates: [{ name: 'change-amount', value: { type: 'integer', minimum: 0 } as never }],
    queries: [{ name: 'status', value: null }],
    searchable: type === 'order-fulfilment' ? ['customer', 'amountCents'] : [],
  }));
}

interface Given {
  kind: Bar['kind'];
  name: string;
  from: number;
  to: number | null;
  state?: Bar['state'];
  branch?: string;
  position?: number;
  attempt?: number;
  detail?: string;
}

function bar(begin: number, given: Given): Bar {
  return {
    kind: given.kind,
    name: given.name,
    branch: given.branch ?? '',
    position: given.to === null ? null : (given.position ?? 1),
    from: iso(begin + given.from),
    to: given.to === null ? null : iso(begin + given.to),
    state: given.state ?? (given.to === null ? 'open' : 'done'),
    attempt: given.attempt ?? null,
    child: given.kind === 'child' ? given.name : null,
    detail: given.detail ?? null,
  };
}

/** An order's timeline: short steps, a retried payment, and a wait for the parcel. */
function order(run: Run, begin: number): Bar[] {
  const failed = run.status === 'FAILED';
  const declined = { kind: 'attempt', name: 'charge', state: 'failed', detail: 'shop.Declined: card ends with 4242' } as const;
  const bars: Given[] = [
    { kind: 'effect', name: 'reserve', from: 0, to: 140, position: 2, detail: '"R-1"' },
    { kind: 'timer', name: '', from: 140, to: 2_140, position: 4 },
    {
      kind: 'effect',
      name: 'charge',
      from: 2_150,
      to: 8_900,
      state: failed ? 'failed' : 'done',
      position: 12,
      detail: failed ? 'shop.Declined: card ends with 4242' : '"P-7"',
    },
    { ...declined, from: 2_150, to: 2_700, position: 5, attempt: 1 },
    { ...declined, from: 3_700, to: 4_300, position: 8, attempt: 2 },
    {
      kind: 'attempt',
      name: 'charge',
      from: 6_300,
      to: 8_900,
      position: 12,
      attempt: 3,
      ...(failed ? { state: 'failed', detail: declined.detail } : { detail: '"P-7"' }),
    },
  ];
  if (failed) {
    bars.push({ kind: 'effect', name: 'release', from: 8_910, to: 9_100, position: 13, detail: 'true' });
  } else {
    bars.push(
      { kind: 'effect', name: 'pack', from: 8_910, to: 11_400, position: 14 },
      { kind: 'signal', name: 'decision', from: 11_410, to: null },
    );
  }
  return bars.map(one => bar(begin, one));
}

/** A timeline with hundreds of steps in branches, including a few that an operator must find. */
function letters(begin: number): Bar[] {
  const bars: Given[] = [{ kind: 'effect', name: 'subscribers', from: 0, to: 800, position: 1, detail: '480' }];
  for (let branch = 0; branch < 12; branch++) {
    let at = 820;
    const path = '2.' + branch + '.';
    bars.push({ kind: 'branch', name: '', branch: path, from: 815, to: 22_000, position: 41 });
    for (let i = 0; i < 40; i++) {
      const number = branch * 40 + i;
      const took = 40 + ((number * 7_919) % 400) + (number === 137 ? 9_000 : 0);
      const failed = number === 71 || number === 333;
      bars.push({
        kind: 'effect',
        name: 'send letter ' + number,
        branch: path,
        from: at,
        to: at + took,
        position: i + 1,
        ...(failed && { state: 'failed', detail: 'java.net.SocketTimeoutException: smtp.example' }),
      });
      at += took + 5;
    }
  }
  bars.push({ kind: 'timer', name: '', from: 30_000, to: 30_000 + 3 * 24 * HOUR, position: 5 });
  bars.push({ kind: 'effect', name: 'report', from: 30_010 + 3 * 24 * HOUR, to: 31_200 + 3 * 24 * HOUR, position: 6 });
  return bars.map(one => bar(begin, one));
}

function agent(begin: number): Bar[] {
  return conversation(begin, 3).turns.map(turn =>
    bar(begin, { kind: 'effect', name: 'model', from: turn.number * 2_000, to: turn.to === null ? null : turn.number * 2_000 + 1_300, position: turn.number }),
  );
}

const SAID = 'Of the order from 12 January 19.99 EUR are paid back, as the parcel never came.\n\nIs there anything else?';

/** A conversation of `total` model calls. The first ones use tools, and the last is in flight. */
export function conversation(begin: number, total: number, before = total + 1, limit = 200): Conversation {
  const tokens = { input: 1_210, output: 48, cacheRead: 900, cacheWritten: 0 };
  const nothing = { input: 0, output: 0, cacheRead: 0, cacheWritten: 0 };
  const turn = (number: number): Conversation['turns'][number] => {
    const open = number === total;
    const first = number === 1;
    return {
      number,
      branch: '',
      position: open ? null : number,
      from: iso(begin + number * 2_000),
      to: open ? null : iso(begin + number * 2_000 + 1_300),
      state: open ? 'open' : 'done',
      attempts: number === 2 ? 3 : 1,
      model: open ? null : 'gpt-5-mini',
      told: open
        ? []
        : [
            ...(first ? [{ role: 'system', text: 'You work for a shop. ' + 'Be brief, kind and exact. '.repeat(40) }] : []),
            { role: 'user', text: first ? 'My parcel never came. I want my money back.' : 'Thank you. ' + HOSTILE.script },
          ],
      said: open || first ? null : SAID,
      tools: first
        ? [
            { id: 'a', name: 'orders', arguments: '{"customer": "ada"}', result: '[{"id":"ada-1","cents":1999,"parcel":"lost"}]' },
            { id: 'b', name: 'refund', arguments: '{"order": "ada-1", "cents": 1999}', result: null },
          ]
        : [],
      tokens: open ? nothing : tokens,
      cost: open ? null : { amount: 0.000_088_5, currency: 'USD' },
      error: null,
    };
  };
  const end = Math.min(total + 1, before);
  const begins = Math.max(1, end - limit);
  return {
    turns: Array.from({ length: end - begins }, (_, i) => turn(begins + i)),
    total,
    tokens: { input: tokens.input * total, output: tokens.output * total, cacheRead: tokens.cacheRead * total, cacheWritten: 0 },
    cost: { amount: 0.000_088_5 * total, currency: 'USD' },
  };
}

export function bars(run: Run): { bars: Bar[]; to: string } {
  const begin = Date.parse(run.startedAt);
  const found = run.type === 'newsletter' ? letters(begin) : run.type === 'support-agent' ? agent(begin) : order(run, begin);
  const to = run.status === 'RUNNING' ? Date.now() : Math.max(...found.map(one => Date.parse(one.to ?? one.from)));
  return { bars: found, to: iso(to) };
}

export function schedules(): Schedule[] {
  const made = (schedule: string, timing: Partial<Schedule>, nextInMs: number | null): Schedule => ({
    schedule,
    type: 'sales-report',
    overlap: 'SKIP',
    catchUpMs: HOUR,
    runTimeoutMs: 2 * HOUR,
    warnings: nextInMs === null ? [] : ['missed 1 due time at 2026-12-01T05:00:00Z, because no run could start within the catch-up window'],
    createdAt: iso(BEGIN - 30 * 24 * HOUR),
    paused: nextInMs === null,
    nextAt: nextInMs === null ? null : iso(BEGIN + nextInMs),
    upcoming: nextInMs === null ? [] : [0, 1, 2, 3, 4].map(day => iso(BEGIN + nextInMs + day * 24 * HOUR)),
    lastAt: iso(BEGIN - HOUR),
    lastWorkflow: schedule + '@' + iso(BEGIN - HOUR),
    started: 412,
    skipped: 3,
    waiting: 0,
    revision: '5d3c0e1f9a72b486-3',
    ...timing,
  });
  return [made('nightly-report', { cron: '0 6 * * MON-FRI', zone: 'Europe/Paris', queue: { name: 'reports', priority: 5 } }, 5 * HOUR), made('poll', { everyMs: 5 * MINUTE }, null)];
}

export function queues(): Queue[] {
  const made = (queue: string, running: number, waiting: number, limits: Partial<Queue['limits']>): Queue => ({
    queue,
    limits: { running: 0, runningPerKey: 0, rate: 0, periodMs: 1_000, burst: 1, waiting: 1_000_000, keptForMs: 40_000, longSleepMs: 0, ...limits },
    paused: false,
    draining: false,
    createdAt: iso(BEGIN - 24 * HOUR),
    waiting,
    running,
    begun: 48_211,
    begunPerSecond: running === 0 ? 0 : 22.5,
    oldestAt: waiting === 0 ? null : iso(BEGIN - 95_000),
    revision: 'r1',
  });
  return [
    made('bank', 10, 0, { running: 10 }),
    made('mail out', 0, 480, { rate: 200, burst: 11 }),
    made('payments', 50, 1_284, { running: 50, runningPerKey: 1, rate: 200, burst: 11 }),
  ];
}

/** Returns a queue's permit holders and waiting entries. */
export function entries({ running, waiting, queue }: Queue, after = ''): Pick<Queue, 'places' | 'waits'> {
  const entry = (i: number): { workflow: string; run: number; effect: string; key: string; since: string } => ({
    workflow: 'order-' + (3_900 - i),
    run: 7_900 - i,
    effect: queue === 'bank' ? 'charge' : '',
    key: queue === 'payments' ? CUSTOMERS[i % CUSTOMERS.length]! : '',
    since: iso(BEGIN - 95_000 + i * 700),
  });
  const page = (list: string, total: number): number[] => {
    const first = after.startsWith(list) ? Number(after.slice(list.length)) + 1 : 0;
    return Array.from({ length: Math.min(100, total - first) }, (_, i) => first + i);
  };
  return {
    places: page('05', running).map(i => ({ ...entry(i + 100), cursor: '05' + i })),
    waits: page('01', waiting).map(i => ({ ...entry(i), cursor: '01' + i, priority: i % 7 === 3 ? 1 : 5 })),
  };
}

export function tasks(): TaskList {
  return {
    demand: 1_246,
    tasks: [
      { task: 'label', waiting: 0, running: 6, demand: 6, workers: 1, oldestAgeMs: 0, oldestWorkflow: null },
      { task: 'render', waiting: 1_240, running: 0, demand: 1_240, workers: 0, oldestAgeMs: 180_000, oldestWorkflow: 'order-42' },
    ],
    workers: [{ worker: 'shop-7d9f', tasks: ['label'], running: 6, lastSeenMs: 2_100 }],
    unresponsiveNodes: ['n3'],
  };
}
