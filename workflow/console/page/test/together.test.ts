import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Locator, Page } from 'playwright-core';
import type { RunDetail, RunPage } from '../src/api/types';
import { launch, NO_BROWSER, openTab } from './browser';
import { NO_COMMAND, type RealCluster, startCluster } from './cluster';

/** Tests five operators who act on the same run concurrently, through the consoles of three real nodes. */

const skip = NO_BROWSER === false ? NO_COMMAND : NO_BROWSER;

/** Generous, so that the tests pass on a busy machine. */
const TIMEOUT_MS = 240_000;

const PEOPLE = ['mia', 'jonas', 'li', 'sam', 'eva'];
const tokenOf = (name: string): string => name + '-has-a-token-that-is-long-enough';

let browser: Browser;
let cluster: RealCluster;
let pages: Page[];

before(async () => {
  if (skip === false) {
    const tokens = Object.fromEntries(PEOPLE.map(name => [name, tokenOf(name)]));
    [browser, cluster] = await Promise.all([launch(), startCluster(tokens)]);
    pages = await Promise.all(
      PEOPLE.map(async (name, i) => {
        const { page } = await openTab(browser);
        page.setDefaultTimeout(TIMEOUT_MS / 2);
        await page.goto(cluster.nodes[i % cluster.nodes.length]!.url);
        await page.getByLabel('Access token').fill(tokenOf(name));
        await page.keyboard.press('Enter');
        await page.getByRole('navigation', { name: 'Main' }).waitFor();
        return page;
      }),
    );
  }
});

after(async () => {
  await browser?.close();
  await cluster?.close();
});

/** Sends a request, and retries it while there is no leader. */
async function ask<T>(path: string, body?: unknown): Promise<T> {
  for (;;) {
    const response = await fetch(cluster.nodes[0]!.url + 'api/v1/' + path, {
      headers: { authorization: 'Bearer ' + tokenOf('mia'), 'content-type': 'application/json' },
      ...(body !== undefined && { method: 'POST', body: JSON.stringify(body) }),
    });
    const answer = (await response.json()) as T & { retryable: boolean; detail: string };
    if (response.ok) {
      return answer;
    }
    assert.ok(answer.retryable, answer.detail);
    await new Promise(later => setTimeout(later, 200));
  }
}

/**
 * Makes all operators confirm their actions at once. Returns which of them were rejected because another acted first.
 *
 * @param prepare performs all steps except the last click, and returns the button for it
 */
async function together(id: string, prepare: (page: Page, person: string) => Promise<Locator>): Promise<string[]> {
  const buttons = await Promise.all(
    pages.map(async (page, i) => {
      await page.evaluate(hash => (location.hash = hash), '#/run/' + id);
      await page.getByRole('heading', { name: id }).waitFor();
      await page.locator('.announcement.shown').waitFor({ state: 'detached' });
      return prepare(page, PEOPLE[i]!);
    }),
  );
  const refused = await Promise.all(pages.map((page, i) => isRefused(page, buttons[i]!)));
  return PEOPLE.filter((_, i) => refused[i]);
}

/** Clicks and checks immediately, because notifications and a finished run's buttons disappear. */
async function isRefused(page: Page, button: Locator): Promise<boolean> {
  const done = page.locator('.announcement.shown');
  await button.click();
  const leave = page.getByRole('region', { name: 'Concurrent change' }).getByRole('button', { name: 'Show current state' });
  await leave.or(done).first().waitFor();
  return (await leave.evaluateAll(found => found.map(each => (each as HTMLElement).click()).length)) > 0;
}

/** Opens a dialog, waits for its dry run, and returns the confirmation button. */
async function read(page: Page, button: string, confirm: string | RegExp): Promise<Locator> {
  await page.getByRole('button', { name: button }).click();
  await page.getByRole('dialog').locator('.command').waitFor();
  return page.getByRole('dialog').getByRole('button', { name: confirm });
}

test('One of five concurrent restarts succeeds, and the other operators see who restarted the run', { skip, timeout: TIMEOUT_MS }, async () => {
  await ask('runs', { type: 'sleeper', id: 'broken', input: { millis: -1 } });
  await ask('runs/broken/result');
  const late = await together('broken', page => read(page, 'Restart…', /^Restart (from the beginning|after position)/));
  assert.equal(late.length, PEOPLE.length - 1);
  const one = PEOPLE.find(name => !late.includes(name))!;
  assert.equal((await ask<RunPage>('runs/broken/earlier')).runs.length, 2);
  for (const page of pages) {
    await page.getByRole('region', { name: 'Audit trail' }).getByText(one, { exact: true }).waitFor();
  }
});

test('Concurrent approvals and terminations give one outcome, and everyone sees its author', { skip, timeout: TIMEOUT_MS }, async () => {
  await ask('runs', { type: 'purchase', id: 'desk', input: { item: 'desk', amountCents: 9_900, days: 1 } });
  await together('desk', async (page, person) => {
    if (PEOPLE.indexOf(person) > 1) {
      return read(page, 'Terminate…', 'Terminate the run');
    }
    const answer = page.getByRole('group', { name: 'Send signal decision' });
    await answer.getByLabel('by').fill(person);
    return answer.getByRole('button', { name: 'approved: yes' });
  });
  await ask('runs/desk/result');
  const run = await ask<RunDetail>('runs/desk');
  assert.equal(run.actions!.filter(action => action.kind === 'terminate').length, run.status === 'TERMINATED' ? 1 : 0);
  for (const page of pages) {
    await page.locator('header .status.' + run.status.toLowerCase()).waitFor();
    for (const action of run.actions!) {
      await page.getByRole('region', { name: 'Audit trail' }).getByText(action.by, { exact: true }).first().waitFor();
    }
  }
});
