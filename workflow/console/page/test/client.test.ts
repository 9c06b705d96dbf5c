import assert from 'node:assert/strict';
import { request } from 'node:http';
import { after, before, test } from 'node:test';
import { client } from '../build/client/client.gen';
import * as raftoral from '../build/client/sdk.gen';
import type { Problem } from '../build/client/types.gen';
import { NO_COMMAND, type RealCluster, startCluster } from './cluster';

/**
 * Tests three real nodes through a client that is generated from `openapi.yaml`, and that rejects responses which do not match
 * it.
 */

const skip = NO_COMMAND;

/** Generous, so that the tests pass on a busy machine. */
const TIMEOUT_MS = 240_000;

let cluster: RealCluster;

function ask(url: string): void {
  client.setConfig({ baseUrl: url + 'api/v1' });
}

before(async () => {
  if (skip === false) {
    cluster = await startCluster();
    ask(cluster.nodes[0]!.url);
  }
});

after(async () => {
  await cluster?.close();
});

type Answer<T> = { data?: T; error?: unknown; response?: Response | undefined };

/** Repeats a request while its error is retryable, for example before the first election. */
async function done<T>(call: () => Promise<Answer<T>>): Promise<T> {
  for (;;) {
    const { data, error, response } = await call();
    assert.ok(response, String(error));
    if (response.ok) {
      assert.equal(error, undefined);
      return data!;
    }
    const problem = error as Problem;
    assert.ok(problem.retryable, problem.detail);
    await new Promise(later => setTimeout(later, 1_000 * Number(response.headers.get('retry-after'))));
  }
}

async function refused(call: Promise<Answer<unknown>>, status: number, code: string): Promise<Problem> {
  const { error, response } = await call;
  assert.ok(response, String(error));
  const problem = error as Problem;
  assert.deepEqual([response.status, problem.code, problem.status], [status, code, status], problem.detail);
  return problem;
}

const purchase = (id: string): Promise<unknown> =>
  done(() => raftoral.startRun({ body: { type: 'purchase', id, input: { item: 'laptop', amountCents: 129_900, days: 3 } } }));

test('A support tool finds a run, sends it messages, reads it and repairs it', { skip, timeout: TIMEOUT_MS }, async () => {
  const path = { id: 'order/4711 ü' };
  await purchase(path.id);
  assert.equal((await done(() => raftoral.getSession())).role, 'operator');
  assert.ok((await done(() => raftoral.listTypes())).types.some(type => type.type === 'purchase'));
  const list = await done(() => raftoral.listRuns({ query: { text: '4711', status: ['RUNNING'], newest: true, groupBy: 'release' } }));
  assert.deepEqual(list.runs.map(run => run.workflow), [path.id]);
  await done(() => raftoral.updateRun({ path: { ...path, name: 'change-amount' }, body: 99_900 }));
  assert.equal((await done(() => raftoral.queryRun({ path: { ...path, name: 'amountCents' } }))).answer, 99_900);
  await done(() => raftoral.signalRun({ path: { ...path, name: 'decision' }, body: { approved: true, by: 'Mia' } }));
  assert.equal((await done(() => raftoral.awaitResult({ path }))).status, 'COMPLETED');

  const run = await done(() => raftoral.getRun({ path }));
  assert.deepEqual(run.actions?.map(action => action.kind), ['update', 'signal']);
  assert.equal((await done(() => raftoral.getJournal({ path }))).entries.length, run.checkpoints);
  assert.ok((await done(() => raftoral.getTimeline({ path }))).bars.length > 0);
  assert.equal((await done(() => raftoral.getReplicas({ path }))).replicas.length, 3);
  await done(() => raftoral.getVariable({ path: { ...path, name: 'amountCents' } }));

  const plan = await done(() => raftoral.restartRun({ path, body: { position: 0 }, query: { dryRun: true } }));
  assert.equal(plan.restart?.kept, 0);
  await done(() => raftoral.restartRun({ path, body: { position: 0, dropSignals: true }, query: { run: run.run } }));
  assert.equal((await done(() => raftoral.listRunsOfId({ path }))).runs.length, 2);
  await refused(raftoral.terminateRun({ path, query: { run: run.run } }), 409, 'RUN_ENDED');
  await done(() => raftoral.terminateRun({ path, body: { reason: 'a test' } }));
  await refused(raftoral.deleteRun({ path, query: { run: run.run } }), 400, 'BAD_REQUEST');
  await done(() => raftoral.deleteRun({ path }));
  await refused(raftoral.deleteRun({ path }), 404, 'UNKNOWN_WORKFLOW');
});

test('Batch, schedule and cluster responses match the OpenAPI document', { skip, timeout: TIMEOUT_MS }, async () => {
  await Promise.all([purchase('many-1'), purchase('many-2')]);
  const body = { action: 'TERMINATE' as const, filter: { idPrefix: 'many-' } };
  assert.equal((await done(() => raftoral.startBatch({ body, query: { dryRun: true } }))).total, 2);
  const { batch } = await done(() => raftoral.startBatch({ body, headers: { 'Idempotency-Key': 'batch' } }));
  const path = { batch: batch! };
  while ((await done(() => raftoral.getBatch({ path }))).state === 'RUNNING') {
    await new Promise(later => setTimeout(later, 50));
  }
  assert.deepEqual((await done(() => raftoral.listOutcomes({ path }))).outcomes.map(one => one.outcome), ['DONE', 'DONE']);
  await done(() => raftoral.listBatches());

  const schedule = { schedule: 'nightly' };
  await done(() => raftoral.createSchedule({ path: schedule, body: { type: 'counter', input: { steps: 1, pauseMs: 1 }, cron: '0 3 * * *' } }));
  await done(() => raftoral.pauseSchedule({ path: schedule }));
  assert.equal((await done(() => raftoral.getSchedule({ path: schedule }))).paused, true);
  assert.equal((await done(() => raftoral.listSchedules())).schedules.length, 1);
  await done(() => raftoral.deleteSchedule({ path: schedule }));

  assert.equal((await done(() => raftoral.getCluster())).nodes.length, 3);
  await done(() => raftoral.getStatistics());
  await done(() => raftoral.getActivity({ query: { seconds: 60 } }));
});

test('Errors have the documented status and code', { skip, timeout: TIMEOUT_MS }, async () => {
  const path = { id: 'wrong' };
  await purchase(path.id);
  await refused(raftoral.getRun({ path: { id: 'nobody' } }), 404, 'UNKNOWN_WORKFLOW');
  await refused(raftoral.startRun({ body: { type: 'nothing', id: 'x' } }), 404, 'UNKNOWN_TYPE');
  await refused(raftoral.updateRun({ path: { ...path, name: 'change-amount' }, body: -1 }), 422, 'UPDATE_REFUSED');

  // An idempotency key is bound to one request and one run.
  const headers = { 'Idempotency-Key': 'k' };
  await done(() => raftoral.updateRun({ path: { ...path, name: 'change-amount' }, body: 5_000, headers }));
  await done(() => raftoral.updateRun({ path: { ...path, name: 'change-amount' }, body: 5_000, headers }));
  await refused(raftoral.updateRun({ path: { ...path, name: 'change-amount' }, body: 6_000, headers }), 409, 'ID_IN_USE');
  await refused(raftoral.terminateRun({ path, headers }), 409, 'ID_IN_USE');

  // The client gets the error although it sends the whole oversized body before reading.
  await refused(raftoral.signalRun({ path: { ...path, name: 'decision' }, body: 'x'.repeat(6 << 20) }), 413, 'BAD_REQUEST');

  // An update that the class does not declare is rejected instead of timing out.
  await done(() => raftoral.startRun({ body: { type: 'approval', id: 'a', input: { what: 'a bill', approvers: ['mia'], hours: 1 } } }));
  await refused(raftoral.updateRun({ path: { id: 'a', name: 'decide-now' }, body: 1 }), 400, 'BAD_REQUEST');

  const misdirected = await new Promise<{ status: number | undefined; body: string }>((answer, fail) => {
    const { hostname, port } = new URL(cluster.nodes[0]!.url);
    request({ hostname, port, path: '/api/v1/session', headers: { host: 'elsewhere.example' } }, response => {
      let body = '';
      response.on('data', part => (body += part)).on('end', () => answer({ status: response.statusCode, body }));
    })
      .on('error', fail)
      .end();
  });
  assert.deepEqual([misdirected.status, (JSON.parse(misdirected.body) as Problem).code], [421, 'FORBIDDEN']);
});

test('An event stream beyond the limit is told to retry later', { skip, timeout: TIMEOUT_MS }, async () => {
  const stop = new AbortController();
  const url = cluster.nodes[1]!.url + 'api/v1/events?topic=cluster';
  const open = await Promise.all(Array.from({ length: 64 }, () => fetch(url, { signal: stop.signal })));
  assert.ok(open.every(response => response.ok));
  const more = await fetch(url);
  const problem = (await more.json()) as Problem;
  assert.deepEqual([more.status, problem.code, problem.retryable], [429, 'OVERLOADED', true]);
  stop.abort();
});

test('A starting node reports that it is starting instead of showing no data', { skip, timeout: TIMEOUT_MS }, async () => {
  await purchase('kept');
  const node = cluster.nodes[2]!;
  await node.kill();
  await node.restart();
  ask(node.url);
  for (const call of [
    () => raftoral.getRun({ path: { id: 'kept' } }),
    () => raftoral.getJournal({ path: { id: 'kept' } }),
    () => raftoral.listRunsOfId({ path: { id: 'kept' } }),
    () => raftoral.signalRun({ path: { id: 'kept', name: 'decision' }, body: { approved: true, by: 'Mia' } }),
  ]) {
    await done(call as () => Promise<Answer<unknown>>);
  }
});
