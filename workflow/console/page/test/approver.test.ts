import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { launch, NO_BROWSER, openTab } from './browser';
import { NO_COMMAND, type RealCluster, startCluster } from './cluster';

/** Tests users without the operator role against a real node. */

const options = { skip: NO_BROWSER === false ? NO_COMMAND : NO_BROWSER, timeout: 240_000 };
const ROLES = { 'ada@example.com': 'starter,reader', wall: 'reader' };
const tokenOf = (name: string): string => name + '-has-a-token-that-is-long-enough';

let browser: Browser;
let cluster: RealCluster;

before(async () => {
  if (options.skip === false) {
    const tokens = Object.fromEntries(Object.keys(ROLES).map(name => [name, tokenOf(name)]));
    [browser, cluster] = await Promise.all([launch(), startCluster(tokens, ROLES, 1)]);
  }
});

after(async () => {
  await browser?.close();
  await cluster?.close();
});

async function signIn(name: string, route: string): Promise<Page> {
  const { page } = await openTab(browser);
  page.setDefaultTimeout(60_000);
  await page.goto(cluster.nodes[0]!.url + route);
  await page.getByLabel('Access token').fill(tokenOf(name));
  await page.keyboard.press('Enter');
  await page.getByRole('banner').getByText(name, { exact: true }).waitFor();
  return page;
}

async function actions(page: Page): Promise<string[]> {
  const buttons = page.getByRole('group', { name: 'Actions' }).getByRole('button');
  await buttons.first().waitFor();
  return buttons.allTextContents();
}

async function startPurchase(page: Page, id: string, item: string): Promise<void> {
  await page.getByRole('button', { name: 'Start a run…' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByLabel('Type').first().selectOption('purchase');
  await dialog.getByLabel('Workflow ID').fill(id);
  await dialog.getByLabel('item').fill(item);
  await dialog.getByLabel('amountCents').fill('129900');
  await dialog.getByLabel('days').fill('3');
  await dialog.getByRole('button', { name: 'Start', exact: true }).click();
  await page.getByRole('heading', { name: id }).waitFor();
}

test('An approver sees their name and the request, and approves it, which a reader cannot', options, async () => {
  const page = await signIn('ada@example.com', '#/runs');
  await startPurchase(page, 'order-1', 'laptop');
  await page.getByRole('group', { name: 'Run data' }).getByText('129900').waitFor();
  assert.deepEqual(await actions(page), ['Signal…', 'Update…', 'Query…']);
  assert.deepEqual(await actions(await signIn('wall', '#/run/order-1')), ['Query…']);

  const answer = page.getByRole('group', { name: 'Send signal decision' });
  await answer.getByLabel('by').fill('Ada');
  await answer.getByRole('button', { name: 'approved: yes' }).click();
  await page.locator('header .status.completed').waitFor();
  await page.getByRole('region', { name: 'Audit trail' }).getByText('ada@example.com', { exact: true }).waitFor();
});

test('An approver who decides from the list sees the request in the dialog', options, async () => {
  const page = await signIn('ada@example.com', '#/runs');
  await startPurchase(page, 'order-2', 'desk');
  await page.getByRole('group', { name: 'Send signal decision' }).waitFor();
  await page.getByRole('link', { name: 'Runs', exact: true }).click();
  await page.locator('tr', { hasText: 'order-2' }).hover();
  await page.getByRole('button', { name: 'Signal order-2' }).click();
  assert.deepEqual([...new Set(await page.locator('.row-actions button').allTextContents())], ['Signal…']);
  const dialog = page.getByRole('dialog');
  await dialog.getByRole('group', { name: 'Run data' }).getByText('desk').waitFor();
  await dialog.getByRole('radiogroup', { name: 'approved' }).getByLabel('yes').check();
  await dialog.getByLabel(/^by/).fill('Ada');
  await dialog.getByRole('button', { name: 'Send' }).click();
  await page.getByText('Signal "decision" was sent').waitFor();
});
