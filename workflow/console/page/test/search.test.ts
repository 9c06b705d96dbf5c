import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import type { RunDetail, RunPage } from '../src/api/types';
import { launch, NO_BROWSER, openTab } from './browser';
import { NO_COMMAND, type RealCluster, startCluster } from './cluster';

/** Tests filters, exports and counts against a real node, in a laptop's window. */

const options = { skip: NO_BROWSER === false ? NO_COMMAND : NO_BROWSER, timeout: 240_000 };

let browser: Browser;
let cluster: RealCluster;
let page: Page;

before(async () => {
  if (options.skip === false) {
    [browser, cluster] = await Promise.all([launch(), startCluster({}, {}, 1)]);
    ({ page } = await openTab(browser));
    page.setDefaultTimeout(60_000);
    await page.setViewportSize({ width: 1366, height: 657 });
    await poll<RunPage>('runs', found => found.index?.ready === true);
  }
});

after(async () => {
  await browser?.close();
  await cluster?.close();
});

async function post(path: string, body: unknown): Promise<void> {
  const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(cluster.nodes[0]!.url + 'api/v1/' + path, init);
  assert.ok(response.ok, await response.text());
}

/** Polls a resource until it exists and is ready. */
async function poll<T>(path: string, isReady: (found: T) => boolean): Promise<void> {
  for (const end = Date.now() + 60_000; Date.now() < end; await delay(50)) {
    const response = await fetch(cluster.nodes[0]!.url + 'api/v1/' + path);
    if (response.ok && isReady((await response.json()) as T)) {
      return;
    }
  }
  assert.fail(path + ' is not ready after a minute');
}

function awaitRun(id: string, isReady: (run: RunDetail) => boolean): Promise<void> {
  return poll('runs/' + id, isReady);
}

function purchase(id: string, item: string): Promise<void> {
  return post('runs', { type: 'purchase', id, input: { item, amountCents: 100, days: 3 } });
}

async function open(route: string): Promise<void> {
  await page.goto('about:blank');
  await page.goto(cluster.nodes[0]!.url + route);
}

async function openWhere(idPrefix: string, condition: string): Promise<void> {
  await open('#/runs?idPrefix=' + idPrefix);
  await page.getByText('More…').click();
  await page.getByLabel('Condition on a variable').fill(condition);
  await page.keyboard.press('Enter');
}

/** Waits until the list has exactly these runs. */
async function lists(...ids: string[]): Promise<void> {
  await page.getByText(new RegExp(`^${ids.length} runs? match`)).waitFor();
  for (const id of ids) {
    await page.getByRole('link', { name: id, exact: true }).waitFor();
  }
}

test('A number finds a string, and a batch for all other values spares that run', options, async () => {
  await Promise.all([purchase('item-a', '4711'), purchase('item-b', '4712'), purchase('item-c', 'desk')]);
  await openWhere('item-', 'item=4711');
  await lists('item-a');

  await openWhere('item-', 'item!=4711');
  await lists('item-b', 'item-c');
  await page.getByRole('checkbox', { name: /all/i }).check();
  await page.getByRole('button', { name: 'Cancel…' }).first().click();
  await page.getByRole('dialog').getByRole('button', { name: 'Cancel 2 runs' }).click();
  await Promise.all(['item-b', 'item-c'].map(id => awaitRun(id, run => run.status === 'CANCELLED')));
  await open('#/runs?idPrefix=item-&status=RUNNING');
  await lists('item-a');
});

test('Times are compared across zones, and a bound that is no time is refused in view', options, async () => {
  await purchase('due-tokyo', '2027-03-01T09:30:00+09:00[Asia/Tokyo]');
  await purchase('due-paris', '2027-03-01T09:00:00+01:00[Europe/Paris]');
  await purchase('due-new-york', '2027-03-01T08:00:00-05:00[America/New_York]');
  await openWhere('due-', 'item < 2027-03-01T08:30:00Z');
  await lists('due-tokyo', 'due-paris');

  await openWhere('due-', 'item<tomorrow');
  const box = await page.getByText('"tomorrow" cannot be compared with a time with an offset').boundingBox();
  assert.ok(box !== null && box.y + box.height < 657);
  assert.equal(await page.getByRole('link', { name: /^due-/ }).count(), 0);
});

test('An ID is found in another case and with a pasted space', options, async () => {
  await Promise.all([purchase('Ärger-1', 'desk'), purchase('Ärger-10', 'desk')]);
  await open('#/runs');
  await page.getByLabel('ID or value contains').fill('ärger');
  await lists('Ärger-1', 'Ärger-10');
  await page.getByLabel('ID or value contains').fill('Ärger-1 ');
  await lists('Ärger-1');
});

test('An error is found as the log prints it, and as the list shows it', options, async () => {
  await post('runs', { type: 'sleeper', id: 'error-thrown', input: { millis: -5 } });
  await purchase('error-dotted', 'desk');
  await post('runs/error-dotted/terminate', { reason: 'cannot read shop.example.Order: no such shop.example.Cart' });
  await awaitRun('error-thrown', run => run.status === 'FAILED');
  await open('#/runs?idPrefix=error-');
  const shown = (await page.getByRole('table').getByText('cannot read').textContent())!;
  assert.match(shown, /cannot read shop\.example\.Order: no such shop\.example\.Cart$/);
  await page.getByLabel('Error contains').fill(shown);
  await lists('error-dotted');
  await page.getByLabel('Error contains').fill('java.lang.IllegalArgumentException: cannot sleep for -5 ms');
  await lists('error-thrown');
});

test('An export keeps text as text, and long values and errors whole', options, async () => {
  const long = 'word '.repeat(51) + 'last';
  const reason = 'cause '.repeat(116) + 'last';
  const items = { '1.10': '1,000', '1.20': '1.5E3', '1.30': ' 0815', '1.40': long };
  await Promise.all(Object.entries(items).map(([id, item]) => purchase(id, item)));
  await post('runs/1.40/terminate', { reason });
  await open('#/runs?idPrefix=1.');
  const download = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Export CSV' }).click();
  const csv = await readFile(await (await download).path(), 'utf8');
  for (const field of [`"'1.10"`, `"'1,000"`, `"'1.5E3"`, `"' 0815"`, `"${long}"`, `: ${reason}"`]) {
    assert.ok(csv.includes(field), field + ' is missing from ' + csv);
  }
});

test('A paused type counts each held step once after a restart', options, async () => {
  const hold = async (ids: string[], starts: boolean): Promise<void> => {
    for (const id of ids) {
      if (starts) {
        await post('runs', { type: 'letter', id, input: 'Hello' });
      }
      await awaitRun(id, run => run.doing.some(one => one.kind === 'paused'));
    }
  };
  const ids = ['a', 'b', 'c', 'd', 'e', 'f'].map(name => 'letter-' + name);
  await post('types/letter/pause', {});
  await hold(ids, true);
  await open('#/');
  await page.getByText('with 6 held steps').waitFor();

  await cluster.nodes[0]!.kill();
  await cluster.nodes[0]!.restart();
  await hold(ids, false);
  // This step's request follows those that the restarted node repeats.
  await hold(['letter-g'], true);
  await open('#/');
  await page.getByText('with 7 held steps').waitFor();
});

test('A step that a pause holds is completed or failed from the page, and shows no attempt', options, async () => {
  const dialog = page.getByRole('dialog');
  await post('types/letter/pause', {});
  for (const id of ['held-completed', 'held-failed']) {
    await post('runs', { type: 'letter', id, input: 'Hello' });
    await awaitRun(id, run => run.doing.some(one => one.kind === 'paused'));
  }

  await open('#/run/held-completed');
  await page.getByRole('button', { name: 'Complete step…' }).click();
  await dialog.getByText('java.lang.String', { exact: true }).waitFor();
  await dialog.getByLabel('Value, as JSON').fill('{}');
  await dialog.getByRole('alert').getByText(/the result of step send/).waitFor();
  await dialog.getByLabel('Value, as JSON').fill('"M-7"');
  await dialog.getByRole('button', { name: 'Complete the step' }).click();
  await awaitRun('held-completed', run => run.status === 'COMPLETED');
  await page.getByRole('option', { name: /send by hand/ }).click();
  const step = page.getByRole('region', { name: 'Selected step' });
  await step.getByText('"M-7"').waitFor();
  assert.equal(await step.getByText(/Attempt/).count(), 0);

  await open('#/run/held-failed');
  await page.getByRole('button', { name: 'Fail step…' }).click();
  await dialog.getByRole('button', { name: 'Fail the step' }).click();
  await awaitRun('held-failed', run => run.status === 'FAILED');
  await page.getByRole('option', { name: /send/ }).click();
  await step.getByText(/an operator failed the step/).waitFor();
});
