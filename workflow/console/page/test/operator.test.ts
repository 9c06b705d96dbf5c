import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Locator, Page } from 'playwright-core';
import type { Batch, RunPage, ScheduleList } from '../src/api/types';
import { launch, NO_BROWSER, openTab } from './browser';

/**
 * Measures the clicks and time that common operator tasks take, in the browser and over HTTP, on a cluster with failed and stuck
 * runs. Each task starts at the overview, and ends when the page shows its result.
 *
 *   ./raftoral bench pages --rounds 0 --stay          # prints the console's URL
 *   CONSOLE=http://127.0.0.1:… node test/run.mjs operator
 */
const CONSOLE = process.env['CONSOLE'];
const skip = NO_BROWSER !== false ? NO_BROWSER : CONSOLE === undefined ? 'Set CONSOLE to a cluster in trouble' : false;
const API = CONSOLE + '/api/v1/';

/** A run counts as stuck after a minute. */
const MINUTE_MS = 90_000;

interface Count {
  clicks: number;
  fields: number;
}

let browser: Browser;
let page: Page;
let count: Count;
const table: string[] = [];

before(async () => {
  if (skip === false) {
    browser = await launch();
    ({ page } = await openTab(browser));
    page.setDefaultTimeout(MINUTE_MS);
  }
});

after(async () => {
  await browser?.close();
  if (table.length > 0) {
    console.log(['| task | clicks | fields | ms | requests | ms |', '|---|--:|--:|--:|--:|--:|', ...table].join('\n'));
  }
});

async function click(target: Locator): Promise<void> {
  count.clicks++;
  await target.click();
}

async function fill(target: Locator, text: string): Promise<void> {
  count.fields++;
  await target.fill(text);
}

async function ask<T>(path: string, body?: unknown): Promise<T> {
  const init = body === undefined ? {} : { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(API + path, init);
  const text = await response.text();
  assert.ok(response.ok, text);
  return JSON.parse(text) as T;
}

/** Measures one task in the browser and over HTTP. `http` returns its number of requests. */
function task(name: string, mouse: () => Promise<unknown>, http: () => Promise<number>): void {
  test(name, { skip, timeout: 2 * MINUTE_MS }, async () => {
    await page.goto('about:blank');
    await page.goto(CONSOLE + '/#/');
    await page.getByRole('region', { name: 'Workflows by type and status' }).waitFor();
    await page.getByText('Needs attention').waitFor();
    count = { clicks: 0, fields: 0 };
    const begun = performance.now();
    await mouse();
    const seen = performance.now();
    const requests = await http();
    const answered = performance.now();
    table.push(
      `| ${name} | ${count.clicks} | ${count.fields} | ${Math.round(seen - begun)} | ${requests} | ${Math.round(answered - seen)} |`,
    );
  });
}

/** Returns the milliseconds from a filter change until the list has its new URL and shows the run count. */
async function listed(change: () => Promise<unknown>, address: string): Promise<number> {
  const begun = performance.now();
  await change();
  await page.waitForFunction(part => location.hash.includes(part), address);
  await page.locator('main .title [role=status]').getByText(/^[\d,]+ runs?/).waitFor();
  await page.locator('td.id, .empty').first().waitFor();
  return Math.round(performance.now() - begun);
}

test('The list of all runs opens and can be filtered', { skip, timeout: 2 * MINUTE_MS }, async () => {
  await page.goto('about:blank');
  const status = page.getByRole('group', { name: 'Status' });
  const times: [what: string, address: string, change: () => Promise<unknown>][] = [
    ['first view, with the page itself', 'runs', () => page.goto(CONSOLE + '/#/runs')],
    ['by status', 'FAILED', () => status.getByRole('button', { name: 'Failed' }).click()],
    ['all again', 'runs', () => page.getByRole('link', { name: 'Show all' }).click()],
    ['by id, after a pause in typing', 'text', () => page.getByRole('searchbox', { name: 'ID or value contains' }).fill('order-99')],
    ['and by type', 'type', () => page.getByLabel('Type', { exact: true }).selectOption('order')],
    ['and by time', 'startedFrom', () => page.getByLabel('Started', { exact: true }).selectOption('1h')],
    ['sorted by id', 'sort', () => page.getByRole('button', { name: 'ID', exact: true }).click()],
  ];
  for (const [what, address, change] of times) {
    console.log(what + ': ' + (await listed(change, address)) + ' ms');
  }
});

const dialog = (): Locator => page.getByRole('dialog');
const trouble = (): Locator => page.getByRole('link', { name: /^\d+ runs$/ }).filter({ visible: true });

async function finished(batch: string): Promise<number> {
  for (let requests = 1; ; requests++) {
    const { state, done, total } = await ask<Batch>('batches/' + batch);
    if (state === 'FINISHED') {
      assert.equal(done, total);
      return requests;
    }
  }
}

task(
  'check the health of the cluster',
  () => page.getByRole('region', { name: 'Health' }).getByText('stuck, oldest').waitFor(),
  async () => {
    await ask('cluster');
    await ask('statistics');
    return 2;
  },
);

task(
  'find the stuck runs',
  async () => {
    await click(page.getByRole('region', { name: 'Health' }).getByText(/runs?$/).last());
    await page.locator('td.id').first().waitFor();
  },
  async () => {
    const { runs } = await ask<RunPage>('runs?status=RUNNING&stuckSeconds=60');
    assert.ok(runs.length > 0);
    return 1;
  },
);

task(
  'see why a run is stuck',
  async () => {
    await click(page.getByRole('region', { name: 'Health' }).getByRole('link', { name: /^trouble-/ }).last());
    await page.getByRole('region', { name: 'Current activity' }).getByText('the bank does not answer').waitFor();
  },
  async () => {
    await ask('runs/trouble-1');
    return 1;
  },
);

task(
  'find a run by ID and see what it waits for',
  async () => {
    await fill(page.getByLabel(/^Go to the run/), 'trouble-7');
    await page.keyboard.press('Enter');
    await page.getByRole('region', { name: 'Current activity' }).getByText('waiting for signal').waitFor();
  },
  async () => {
    await ask('runs/trouble-7');
    return 1;
  },
);

task(
  'approve a run with a signal',
  async () => {
    await fill(page.getByLabel(/^Go to the run/), 'trouble-7');
    await page.keyboard.press('Enter');
    await fill(page.getByLabel('by', { exact: true }), 'Mia');
    await click(page.getByRole('button', { name: 'approved: yes' }));
    await page.locator('header .status.completed').waitFor();
  },
  async () => {
    await ask('runs/trouble-17/signals/decision', { approved: true, by: 'Mia' });
    return 1;
  },
);

task(
  'restart a run before its failed step',
  async () => {
    await click(page.getByRole('button', { name: /^Restart trouble-/ }).first());
    await click(dialog().getByRole('button', { name: /^Restart after position \d+/ }));
    await dialog().waitFor({ state: 'detached' });
  },
  async () => {
    await ask('runs/trouble-0/restart', {});
    return 1;
  },
);

task(
  'restart all runs with the same error',
  async () => {
    await click(page.getByRole('region', { name: 'Workflows by type and status' }).locator('a[href*="status=FAILED"]').first());
    await click(page.getByLabel('Select all on this page'));
    await click(page.getByRole('button', { name: 'Restart…' }));
    await click(dialog().getByRole('button', { name: /^Restart \d+ runs$/ }));
    await page.getByText('Finished').waitFor();
  },
  async () => {
    const { batch } = await ask<Batch>('batches', { action: 'RESTART', filter: { status: ['FAILED'] } });
    return 1 + (await finished(batch!));
  },
);

task(
  'unblock a replica',
  async () => {
    await click(page.locator('.health a[href*="diverged"]').first());
    await click(page.locator('td.id a').first());
    await click(page.getByRole('button', { name: /^Retry n\d…$/ }));
    await click(dialog().getByRole('button', { name: 'Replay the journal' }));
    await page.locator('.replica.blocked').waitFor({ state: 'detached' });
  },
  async () => {
    const { runs } = await ask<RunPage>('runs?status=RUNNING&diverged=true');
    await ask('runs/' + runs.at(-1)!.workflow + '/replicas/retry', {});
    return 2;
  },
);

task(
  'terminate all runs that match a filter',
  async () => {
    await click(trouble().last());
    await click(page.getByLabel('Select all on this page'));
    await click(page.getByRole('button', { name: 'Terminate…' }));
    await click(dialog().getByRole('button', { name: /^Terminate \d+ runs?$/ }));
    await page.getByText('Finished').waitFor();
  },
  async () => {
    const { batch } = await ask<Batch>('batches', { action: 'TERMINATE', filter: { status: ['RUNNING'], idPrefix: 'trouble-2' } });
    return 1 + (await finished(batch!));
  },
);

task(
  'pause a schedule',
  async () => {
    await click(page.getByRole('link', { name: 'Schedules' }));
    await click(page.locator('td.id a').first());
    await click(page.getByRole('button', { name: 'Pause…' }));
    await click(dialog().getByRole('button', { name: 'Pause', exact: true }));
    await page.getByRole('button', { name: 'Resume…' }).waitFor();
  },
  async () => {
    const { schedules } = await ask<ScheduleList>('schedules');
    await ask('schedules/' + schedules[0]!.schedule + '/resume', {});
    return 2;
  },
);
