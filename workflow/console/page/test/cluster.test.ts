import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser } from 'playwright-core';
import type { Cluster } from '../src/api/types';
import { pieces } from '../src/model/text';
import { launch, NO_BROWSER, openTab, type Tab } from './browser';
import { NO_COMMAND, type RealCluster, startCluster } from './cluster';
import { HOSTILE } from './double/hostile';

/** Tests the page against three real nodes. */

const skip = NO_BROWSER === false ? NO_COMMAND : NO_BROWSER;

/** Generous, so that the tests pass on a busy machine. */
const TIMEOUT_MS = 240_000;

let browser: Browser;
let cluster: RealCluster;
let tab: Tab;

before(async () => {
  if (skip === false) {
    [browser, cluster] = await Promise.all([launch(), startCluster()]);
    tab = await openTab(browser);
  }
});

after(async () => {
  await browser?.close();
  await cluster?.close();
});

/** Returns the displayed checkpoint count. Runs in the browser. */
function checkpoints(): number {
  const facts = document.querySelector('.facts')?.textContent ?? '';
  return Number(/([\d,]+) checkpoints/.exec(facts)?.[1]?.replaceAll(',', ''));
}

/** Replaces invisible characters with their code points, as the page does. */
function shownAs(text: string): string {
  return pieces(text)
    .map(piece => piece.text)
    .join('');
}

/** Sends a request, and retries it during elections. */
async function ask<T>(url: string, body?: unknown): Promise<T> {
  for (;;) {
    const response = await fetch(
      url,
      body === undefined ? {} : { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) },
    );
    if (response.ok) {
      return (await response.json()) as T;
    }
    const problem = (await response.json()) as { retryable: boolean; detail: string };
    assert.ok(problem.retryable, problem.detail);
    await new Promise(later => setTimeout(later, 200));
  }
}

/**
 * Waits until all nodes are voters. An initial member that starts late cannot vote at first, so the cluster tolerates no failure
 * yet.
 */
async function whenAllVote(): Promise<Cluster> {
  for (;;) {
    const now = await ask<Cluster>(cluster.nodes[0]!.url + 'api/v1/cluster');
    if (now.leader !== null && now.nodes.every(node => node.reachable && node.role !== 'learner')) {
      return now;
    }
    await new Promise(later => setTimeout(later, 200));
  }
}

test('A finished run is deleted after a confirmation, and a refusal says why', { skip, timeout: TIMEOUT_MS }, async () => {
  const { page, faults } = tab;
  const url = cluster.nodes[0]!.url;
  const api = url + 'api/v1/runs/deleted';
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  await ask(url + 'api/v1/runs', { type: 'sleeper', id: 'deleted', input: { millis: 3_600_000 } });
  const first = (await ask<{ run: number }>(api)).run;
  await whenAllVote();
  await ask(api + '/restart', { position: 0 });
  await page.goto(url + '#/run/deleted');
  await button('Terminate…').waitFor();
  assert.equal(await button('Delete…').count(), 0, 'an open run has no such button');

  await page.goto(url + '#/run/deleted?run=' + first);
  await button('Delete…').click();
  await button('Delete the run').click();
  await page.getByText('delete the latest run first').waitFor();
  await button('Dismiss').click();

  await ask(api + '/terminate', {});
  await page.goto(url + '#/run/deleted');
  await page.locator('header .status.terminated').waitFor();
  await button('Delete…').click();
  await page.getByText('workflow delete').waitFor();
  assert.equal((await fetch(api)).status, 200, 'nothing is deleted before the confirmation');
  await button('Delete the run').click();
  await page.waitForURL(/#\/runs/);
  assert.equal((await fetch(api)).status, 404);

  await page.goto(url + '#/run/deleted?tab=journal&run=' + first);
  await page.getByText('continued-as-new').first().waitFor();
  await button('Delete…').click();
  await button('Delete the run').click();
  await page.waitForURL(/#\/runs/);
  assert.equal((await fetch(api + '?run=' + first)).status, 404);
  assert.deepEqual(faults, []);
});

test('User input to a workflow is rendered as plain text', { skip, timeout: TIMEOUT_MS }, async () => {
  const { page, faults } = tab;
  const console = cluster.nodes[0]!.url;
  for (const id of Object.values(HOSTILE)) {
    // One value is close to the size limit.
    const long = id === HOSTILE.script ? 'x'.repeat(1_000_000) : '';
    await ask(console + 'api/v1/runs', { type: 'purchase', id, input: { item: long + id, amountCents: 1, days: 1 } });
    await page.goto(console + '#/run/' + encodeURIComponent(id) + '?tab=values');
    await page.locator('h1').waitFor();
    if (long !== '') {
      await page.getByRole('group', { name: 'Run data' }).getByRole('button', { name: /^Show all/ }).click();
    }
    await page.waitForFunction(
      end => document.querySelector('#content pre')?.textContent?.includes(end) === true,
      shownAs(JSON.stringify(id).slice(1, 12)),
    );
  }
  await page.goto(console + '#/runs?type=purchase');
  await page.getByText(Object.keys(HOSTILE).length + ' runs match').waitFor();
  assert.equal(await page.locator('#content script, #content img').count(), 0);
  assert.deepEqual(faults, []);
});

test('The view of a run keeps updating when the leader is killed', { skip, timeout: TIMEOUT_MS }, async () => {
  const { page, faults } = tab;
  const { leader } = await whenAllVote();
  const killed = cluster.nodes.find(node => node.name === leader)!;
  const watched = cluster.nodes.find(node => node.name !== leader)!;
  // The run lasts for hours, so it stays open even on a very slow machine.
  await ask(watched.url + 'api/v1/runs', { type: 'counter', id: 'seen', input: { steps: 10_000, pauseMs: 50 } });
  await page.goto(watched.url + '#/run/seen');
  await page.getByText('step-5', { exact: true }).first().waitFor();
  await killed.kill();
  await page.locator('.replica.unreachable').getByText(killed.name).waitFor();
  const before = await page.evaluate(checkpoints);
  while ((await page.evaluate(checkpoints)) < before + 20) {
    await page.waitForTimeout(100);
  }
  await page.getByRole('button', { name: 'Terminate…' }).click();
  await page.getByRole('button', { name: 'Terminate the run' }).click();
  await page.locator('header .status.terminated').waitFor();
  assert.deepEqual(faults, []);
});
