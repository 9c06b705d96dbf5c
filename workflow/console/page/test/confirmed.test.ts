import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Locator, Page } from 'playwright-core';
import type { Queue, RunDetail, RunPage } from '../src/api/types';
import { launch, NO_BROWSER, openTab, type Tab } from './browser';
import { NO_COMMAND, type RealCluster, startCluster } from './cluster';

/** Tests on a real node, in a laptop's window, that actions affect what was confirmed and that lists are complete while runs arrive. */

const options = { skip: NO_BROWSER === false ? NO_COMMAND : NO_BROWSER, timeout: 240_000 };

let browser: Browser;
let cluster: RealCluster;
let tab: Tab;

before(async () => {
  if (options.skip === false) {
    [browser, cluster] = await Promise.all([launch(), startCluster({}, {}, 1)]);
    tab = await openTab(browser);
    tab.page.setDefaultTimeout(60_000);
    await tab.page.setViewportSize({ width: 1366, height: 657 });
    await until(async () => (await api<RunPage>('GET', 'runs').catch(() => null))?.index?.ready === true);
  }
});

after(async () => {
  await browser?.close();
  await cluster?.close();
});

function task(name: string, body: (page: Page, dialog: Locator) => Promise<void>): void {
  test(name, options, async () => {
    await tab.page.goto('about:blank');
    await body(tab.page, tab.page.getByRole('dialog')).finally(() => tab.page.unrouteAll({ behavior: 'ignoreErrors' }));
    assert.deepEqual(tab.faults.splice(0), []);
  });
}

async function api<T>(method: string, path: string, body?: unknown): Promise<T> {
  const init = body === undefined ? {} : { headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(cluster.nodes[0]!.url + 'api/v1/' + path, { method, ...init });
  const text = await response.text();
  assert.ok(response.ok, text);
  return JSON.parse(text) as T;
}

async function until(condition: () => Promise<boolean>): Promise<void> {
  const deadline = Date.now() + 60_000;
  while (!(await condition())) {
    assert.ok(Date.now() < deadline, 'timed out: ' + String(condition));
    await new Promise(poll => setTimeout(poll, 50));
  }
}

const open = (route: string): Promise<unknown> => tab.page.goto(cluster.nodes[0]!.url + route);

async function matching(query: string): Promise<string[]> {
  return (await api<RunPage>('GET', 'runs?limit=1000&' + query)).runs.map(run => run.workflow);
}

/** Starts purchases, which wait for a decision, and returns their IDs. */
async function start(prefix: string, count: number, amountCents = 1, queue?: string): Promise<string[]> {
  const ids = Array.from({ length: count }, (_, i) => prefix + i);
  const common = { type: 'purchase', input: { item: 'pen', amountCents, days: 3 }, ...(queue !== undefined && { queue: { name: queue } }) };
  for (let i = 0; i < count; i += 10) {
    await Promise.all(ids.slice(i, i + 10).map(id => api('POST', 'runs', { id, ...common })));
  }
  return ids;
}

async function selectAll(page: Page, count: number): Promise<void> {
  await page.getByLabel('Select all on this page').check();
  await page.getByRole('button', { name: 'Select all ' + count + ' matching runs' }).click();
}

task('A batch affects the counted runs that still match, and none that has begun to match since', async (page, dialog) => {
  const [leaving, ...counted] = await start('group-', 110, 700);
  const late = await start('group-late-', 20, 1);
  const query = 'idPrefix=group-&where=amountCents%3D700';
  await until(async () => (await matching(query)).length === 110);
  await open('#/runs?' + query);
  await selectAll(page, 110);

  let count = (): void => undefined;
  const counting = new Promise<void>(release => (count = release));
  await page.route(/batches\?dryRun=true/, route => counting.then(() => route.continue()));
  await page.getByRole('group', { name: 'Actions for the selected runs' }).getByRole('button', { name: 'Terminate…' }).click();
  assert.ok(await dialog.getByRole('button', { name: 'Terminate', exact: true }).isDisabled(), 'nothing is counted yet');
  count();
  await dialog.getByRole('button', { name: 'Terminate 110 runs' }).waitFor();

  await Promise.all(late.map(id => api('POST', 'runs/' + id + '/updates/change-amount', 700)));
  await until(async () => (await matching(query)).length === 130);
  // An edit repeats the dry run, which must not add runs either.
  await Promise.all([page.waitForResponse(/batches\?dryRun=true/), dialog.getByLabel('Reason').fill('a bad price')]);
  await api('POST', 'runs/' + leaving + '/updates/change-amount', 1);
  await until(async () => (await matching(query)).length === 129);
  await dialog.getByRole('button', { name: 'Terminate 110 runs' }).dblclick();

  await page.getByText(/Finished: 109 of 109/).waitFor();
  await page.getByText(/Excluded: 1 workflow/).waitFor();
  await until(async () => (await matching('idPrefix=group-&status=TERMINATED')).length >= 109);
  assert.deepEqual(new Set(await matching('idPrefix=group-&status=TERMINATED')), new Set(counted));
  assert.equal((await api<{ batches: unknown[] }>('GET', 'batches')).batches.length, 1);
});

task('"Show more" leaves no gap and no stale row when runs arrive and end', async page => {
  await start('list-', 130);
  await open('#/runs?idPrefix=list-');
  await page.getByRole('button', { name: 'Show more' }).click();
  await page.mouse.move(0, 0);
  const ids = page.getByRole('region', { name: 'Runs' }).locator('td.id');
  await ids.nth(129).waitFor();

  await start('list-new-', 20);
  await api('POST', 'runs/list-0/terminate', {});

  await page.getByRole('row').filter({ has: page.getByRole('link', { name: 'list-0', exact: true }) }).locator('.status', { hasText: 'Terminated' }).waitFor();
  await ids.nth(149).waitFor();
  assert.deepEqual(await ids.allTextContents(), await matching('idPrefix=list-'));
});

task('A batch whose count the console does not know is counted again, and waits for a new confirmation', async (page, dialog) => {
  await open('#/runs?idPrefix=list-');
  await selectAll(page, 150);
  await page.getByRole('button', { name: 'Cancel…' }).click();
  await dialog.getByRole('button', { name: 'Cancel 150 runs' }).waitFor();
  await start('list-newer-', 1);
  await until(async () => (await matching('idPrefix=list-')).length === 151);
  await page.route(/batches\?dryRun=false/, route =>
    route.continue({ postData: JSON.stringify({ ...route.request().postDataJSON(), asOf: new Date(0).toISOString() }) }),
  );
  await dialog.getByRole('button', { name: 'Cancel 150 runs' }).click();
  await dialog.getByText('has counted again').waitFor();
  await dialog.getByRole('button', { name: 'Cancel 151 runs' }).waitFor();
  assert.deepEqual(await matching('idPrefix=list-&status=CANCELLED'), []);
});

task('An update runs once, however the dialog is submitted twice, unless it is repeated on purpose', async (page, dialog) => {
  const [id] = await start('update-', 1);
  const updates = async (): Promise<number> => (await api<RunDetail>('GET', 'runs/' + id)).actions!.length;
  const keys: unknown[] = [];
  await page.route(/change-amount\?dryRun=false/, route => (keys.push(route.request().headers()['idempotency-key']), route.continue()));
  await open('#/run/' + id);
  await page.getByRole('button', { name: 'Update…' }).click();
  await dialog.getByText('change-amount').first().waitFor({ state: 'attached' });
  const value = dialog.getByLabel('Value', { exact: true });
  const send = dialog.getByRole('button', { name: 'Send' });
  const submitTwice = (): Promise<unknown> => page.evaluate("{ const form = document.querySelector('dialog form'); form.requestSubmit(); form.requestSubmit(); }");

  await value.fill('5');
  await send.dblclick({ delay: 150 });
  await dialog.getByRole('button', { name: 'Repeat…' }).waitFor();
  assert.ok(await send.isDisabled());
  await value.press('Enter');
  await submitTwice();

  await dialog.getByRole('button', { name: 'Repeat…' }).click();
  await send.click();
  await dialog.getByRole('button', { name: 'Repeat…' }).waitFor();

  await value.fill('6');
  await dialog.getByRole('button', { name: 'Repeat…' }).waitFor({ state: 'detached' });
  await submitTwice();
  await dialog.getByRole('button', { name: 'Repeat…' }).waitFor();
  assert.deepEqual([keys.length, new Set(keys).size, await updates()], [3, 3, 3]);
});

task('The second click of a double click does not press the button that has appeared under the pointer', async (page, dialog) => {
  const [id] = await start('aim-', 1);
  let requests = 0;
  await page.route(/terminate\?dryRun=false/, route => (requests++, route.continue()));
  await open('#/run/' + id);
  await page.getByRole('button', { name: 'Terminate…' }).click();
  await dialog.locator('.command').waitFor();
  await dialog.getByRole('button', { name: 'Terminate the run' }).hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  await dialog.getByRole('button', { name: 'Dismiss' }).click();
  assert.deepEqual([requests, (await api<RunDetail>('GET', 'runs/' + id)).status], [0, 'RUNNING']);
});

task('A purge terminates the counted runs, and keeps those that arrive during the dialog', async (page, dialog) => {
  await api('PUT', 'queues/mail', { running: 1 });
  await start('mail-first-', 1, 1, 'mail');
  const counted = await start('mail-', 3, 1, 'mail');
  await open('#/queue/mail');
  await page.getByRole('button', { name: 'Purge…' }).click();
  await dialog.getByRole('button', { name: 'Purge 3 entries' }).waitFor();
  await start('mail-late-', 20, 1, 'mail');
  await dialog.getByRole('button', { name: 'Purge 3 entries' }).dblclick();
  await page.getByText('The queue was purged').waitFor();
  assert.equal((await api<Queue>('GET', 'queues/mail')).waiting, 20);
  await until(async () => (await matching('idPrefix=mail-&status=TERMINATED')).length >= 3);
  assert.deepEqual(new Set(await matching('idPrefix=mail-&status=TERMINATED')), new Set(counted));
});

task('A queue shows all of its 248 waiting entries, and refuses a limit of 0', async (page, dialog) => {
  await api('PUT', 'queues/long', { running: 1 });
  await start('long-first-', 1, 1, 'long');
  const waiting = await start('long-', 248, 1, 'long');
  await open('#/queue/long');
  const ids = page.locator('section', { hasText: 'Waiting, in order of arrival' }).locator('td.id');
  await page.getByRole('button', { name: 'Show more' }).click();
  await ids.nth(199).waitFor();
  await page.getByRole('button', { name: 'Show more' }).click();
  await ids.nth(247).waitFor();
  assert.deepEqual((await ids.allTextContents()).sort(), waiting.sort());

  await page.getByRole('button', { name: 'Edit limits…' }).click();
  for (const label of ['Concurrency limit, cluster-wide', 'Concurrency limit per key', 'Rate limit']) {
    for (const zero of ['0', '00']) {
      await dialog.getByLabel(label).fill(zero);
      await dialog.getByText('To stop, use Pause').waitFor();
      assert.ok(await dialog.getByRole('button', { name: 'Save' }).isDisabled());
    }
    await dialog.getByLabel(label).fill('1');
  }
  await dialog.getByLabel('Concurrency limit, cluster-wide').fill('0');
  const hint = (await dialog.getByText('To stop, use Pause').boundingBox())!;
  assert.ok(hint.y + hint.height <= 657, 'the reason is in the window');
  await page.keyboard.press('Enter');
  assert.equal((await api<Queue>('GET', 'queues/long')).waiting, 248);
});
