import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import axe, { type AxeResults } from 'axe-core';
import type { Browser, Locator, Page, Route } from 'playwright-core';
import type { BatchStart, FailingGroup } from '../src/api/types';
import { launch, NO_BROWSER, openTab, type Tab } from './browser';
import { Cluster, WAITS } from './double/answers';
import { cluster } from './double/data';
import { HOSTILE } from './double/hostile';
import { type Double, startDouble } from './double/server';

/** Tests the page in a real browser, against a fake console server with fixed data. */

let browser: Browser;
let double: Double;
/** All tests share a tab, because opening one takes longer than most tests. */
let tab: Tab;

const SCREEN = { width: 1280, height: 800 };

before(async () => {
  if (NO_BROWSER === false) {
    [browser, double] = await Promise.all([launch(), startDouble('build/page')]);
    tab = await openTab(browser);
  }
});

after(async () => {
  await browser?.close();
  await double?.close();
});

function task(name: string, body: (page: Page) => Promise<void>, hash = '#/', size = SCREEN): void {
  test(name, { skip: NO_BROWSER }, async () => {
    tab.faults.length = 0;
    await tab.page.setViewportSize(size);
    await tab.page.goto('about:blank');
    await tab.page.goto(double.url + hash);
    await body(tab.page).finally(() => tab.page.unrouteAll({ behavior: 'ignoreErrors' }));
    assert.deepEqual(tab.faults, []);
  });
}

const RULES =
  "axe.run({ resultTypes: ['violations'], runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'] })";

/** Waits until the text can be seen. */
async function sees(page: Page, text: string | RegExp): Promise<void> {
  await page.getByText(text).first().waitFor();
}

task('The overview lists the items that need attention and links to them', async page => {
  await sees(page, 'Needs attention');
  await page.getByRole('region', { name: 'Nodes' }).getByText('740 ms ahead').waitFor();
  await page.getByRole('region', { name: 'Health' }).getByText('3 PaymentFailed: payment failed').waitFor();
  await page.getByRole('region', { name: 'Workflows by type and status' }).getByRole('link', { name: '54' }).first().click();
  await sees(page, '54 runs match');
  assert.match(page.url(), /type=order-fulfilment&status=COMPLETED/);
});

const OUTAGE: FailingGroup = {
  type: 'order-fulfilment',
  step: 'charge',
  failureType: 'java.net.ConnectException',
  count: 39,
  waiting: 12,
  polling: 0,
  since: new Date(Date.now() - 7_500_000).toISOString(),
  where: '#failing=charge: java.net.ConnectException',
  sampleWorkflow: 'order-42',
  sampleMessage: '<b>refused</b>',
  sampleAttempt: 11,
  maxAttempts: 30,
  messages: [{ text: '<b>refused</b>', count: 39, where: [] }],
};

/** Opens the overview with these failing steps, and returns its health section. */
async function overviewWith(page: Page, failing: FailingGroup[]): Promise<Locator> {
  const waiting = [{ step: 'charge', runs: failing.reduce((sum, group) => sum + group.waiting, 0) }];
  const statistics = { ...new Cluster().statistics(), attention: { failing, waiting, unsettled: 0, latestUnsettled: [] } };
  const body = Object.entries({ cluster: cluster(), statistics }).map(([name, data]) => `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`);
  await page.route(/api\/v1\/events/, route => route.fulfill({ contentType: 'text/event-stream', body: body.join('') }));
  await page.reload();
  await page.getByRole('region', { name: 'Failing steps' }).waitFor();
  return page.getByRole('region', { name: 'Health' });
}

task('The overview shows a group of failing steps, and retries only that group', async page => {
  const health = await overviewWith(page, [OUTAGE]);
  const row = health.getByRole('row', { name: /^charge order-fulfilment 39 12 2 h \d+ min ConnectException <b>refused<\/b> order-42, attempt 11 of 30/ });
  await row.waitFor();
  assert.equal(await health.getByText('different repairs').count(), 0);
  const preview = page.waitForRequest(/batches\?dryRun/);
  await row.getByRole('button', { name: 'Retry group…' }).click();
  const { filter, step } = (await preview).postDataJSON() as BatchStart;
  assert.deepEqual([filter?.type, filter?.where, step], [OUTAGE.type, [OUTAGE.where], 'charge']);
});

task('A group of runs that a bug blocks offers to drop their signal', async page => {
  const where = '#failing=#signal deposit: java.lang.NullPointerException';
  const bug = { ...OUTAGE, step: '#signal deposit', failureType: 'java.lang.NullPointerException', where, waiting: 39, sampleAttempt: 0, maxAttempts: null };
  const row = (await overviewWith(page, [bug])).getByRole('row', { name: /order-42 is blocked until you deploy a fix/ });
  await row.waitFor();
  const preview = page.waitForRequest(/batches\?dryRun/);
  await row.getByRole('button', { name: 'Drop the signal…' }).click();
  const { action, filter, step } = (await preview).postDataJSON() as BatchStart;
  assert.deepEqual([action, filter?.where, step], ['FAIL_STEP', [where], '#signal deposit']);
  await page.getByText('The run continues with the next message').waitFor();
});

task(
  'A group whose messages differ shows each of them, and retries only the chosen one',
  async page => {
    const message = (text: string, count: number) => ({
      text,
      count,
      where: ['#failing="charge: java.net.ConnectException"', `#failingMessage="charge: java.net.ConnectException: ${text}"`],
    });
    const messages = [message('HTTP 503', 36), message('HTTP 400', 3)];
    const health = await overviewWith(page, [{ ...OUTAGE, sampleMessage: 'HTTP 503', messages }]);
    const items = health.getByRole('list', { name: 'Messages' }).getByRole('listitem');
    assert.deepEqual(await items.getByRole('link').allTextContents(), ['36 × HTTP 503', '3 × HTTP 400']);
    const link = new URLSearchParams((await items.last().getByRole('link').getAttribute('href'))!.split('?')[1]);
    assert.deepEqual(link.getAll('where'), messages[1]!.where);
    const preview = page.waitForRequest(/batches\?dryRun/);
    await items.last().getByRole('button', { name: 'Retry these…' }).click();
    const { filter, step } = (await preview).postDataJSON() as BatchStart;
    assert.deepEqual([filter?.type, filter?.where, step], [OUTAGE.type, messages[1]!.where, 'charge']);
  },
  '#/',
  { width: 1366, height: 657 },
);

task('The offer to retry all waiting runs says when they have different causes', async page => {
  const rejected = { ...OUTAGE, failureType: 'shop.Rejected', where: '#failing=charge: shop.Rejected', count: 1, waiting: 1 };
  const health = await overviewWith(page, [OUTAGE, rejected]);
  await health.getByRole('link', { name: '13 runs' }).waitFor();
  assert.equal(await health.getByRole('button', { name: 'Retry group…' }).count(), 2);
  assert.equal(await health.getByText('They are in 2 groups, which may need different repairs').count(), 1);
});

task('An attempt that a failover left unrecorded is described in words', async page => {
  const doing = [{ branch: '', kind: 'unrecorded', name: 'charge', since: new Date().toISOString(), until: null }];
  const detail = (await (await fetch(double.url + 'api/v1/runs/order-41')).json()) as object;
  await page.route(/runs\/order-41\?/, route => route.fulfill({ json: { ...detail, status: 'RUNNING', endedAt: null, doing } }));
  await page.goto(double.url + '#/run/order-41');
  const current = page.getByRole('region', { name: 'Current activity' });
  assert.match((await current.textContent())!, /^An earlier owner may have begun side effect charge/);
});

task('A failed signal handler alone needs attention, and the overview names its run', async page => {
  const warning = 'signal handlers failed within the last hour, most recently in order-41';
  const { nodes, ...rest } = cluster();
  const warned = { ...rest, nodes: nodes.map(node => ({ ...node, blockedRuns: 0, warnings: node.active ? [warning] : [] })) };
  // Withhold the statistics and tasks, which also need attention.
  const api = /api\/v1\/(cluster|events|tasks)(\?|$)/;
  await page.route(api, route => (route.request().url().includes('/cluster') ? route.fulfill({ json: warned }) : route.abort()));
  await page.reload();
  const health = page.getByRole('region', { name: 'Health' });
  await health.getByText('Needs attention').waitFor();
  assert.deepEqual(await health.getByRole('listitem').allTextContents(), ['n1 ' + warning]);
  await page.unroute(api);
});

task('A run that only the export has is found by its ID, and is read-only', async page => {
  const exported = /runs\/order-41[/?]/;
  await page.route(exported, async route => {
    if (!route.request().url().includes('includeExport=true')) {
      return route.fulfill({ status: 404, contentType: 'application/problem+json', json: { code: 'UNKNOWN_WORKFLOW', detail: 'unknown', retryable: false } });
    }
    return route.fulfill({ json: { ...((await (await route.fetch()).json()) as object), exported: true } });
  });
  await page.getByRole('search').getByRole('combobox').fill('order-41');
  await page.keyboard.press('Enter');
  await sees(page, 'It was read from the export');
  await page.getByPlaceholder('Find a step').waitFor();
  await page.getByRole('link', { name: /^Journal/ }).click();
  await page.locator('main tbody tr').first().waitFor();
  assert.equal(await page.getByRole('button', { name: /Restart|Delete|Query/ }).count(), 0);
  assert.equal(await page.getByRole('link', { name: /Replicas|Related/ }).count(), 0);
  await page.unroute(exported);
});

task('The warnings of a run are shown, as text', async page => {
  const detail = /runs\/order-41\?/;
  const warnings = [{ kind: 'handler-failed', message: '<b>refund</b> failed', count: 2 }];
  await page.route(detail, async route => route.fulfill({ json: { ...((await (await route.fetch()).json()) as object), warnings } }));
  await page.goto(double.url + '#/run/order-41');
  await page.getByRole('region', { name: 'Warnings' }).getByText('<b>refund</b> failed (2 times)').waitFor();
  await page.unroute(detail);
});

task('A failed run offers to retry its step first', async page => {
  const route = /runs\/order-41\/retry-step/;
  await page.route(route, request => request.fulfill({ json: { done: true, command: 'raftoral workflow retry-step order-41' } }));
  await page.goto(double.url + '#/run/order-41');
  await page.getByRole('group', { name: 'Actions' }).getByRole('button').first().click();
  await sees(page, 'with the same operation key');
  const sent = page.waitForRequest(request => route.test(request.url()) && !request.url().includes('dryRun=true'));
  await page.getByRole('button', { name: 'Retry the step' }).click();
  assert.deepEqual((await sent).postDataJSON(), { step: '' });
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
  await page.unroute(route);
});

task('A retry with an expired key is sent again only after a confirmation', async page => {
  const route = /runs\/order-41\/retry-step/;
  await page.route(route, request =>
    request.request().url().includes('dryRun=true') || request.request().postDataJSON().confirm === true
      ? request.fulfill({ json: { done: true, command: 'raftoral workflow retry-step order-41' } })
      : request.fulfill({ status: 400, json: { code: 'BAD_REQUEST', detail: 'step charge may take effect twice; use --confirm' } }),
  );
  await page.goto(double.url + '#/run/order-41');
  await page.getByRole('group', { name: 'Actions' }).getByRole('button').first().click();
  await page.getByRole('button', { name: 'Retry the step' }).click();
  await page.getByLabel('I have checked with the service').check();
  await page.getByRole('button', { name: 'Retry the step' }).click();
  await page.getByRole('dialog').waitFor({ state: 'hidden' });
  await page.unroute(route);
});

task('A retry shows its warning before it is confirmed', async page => {
  const route = /runs\/order-41\/retry-step/;
  const keyWarning = 'retry conflicts with <b>orders</b>';
  await page.route(route, request => request.fulfill({ json: { done: false, command: 'raftoral workflow retry-step order-41', keyWarning } }));
  await page.goto(double.url + '#/run/order-41');
  await page.getByRole('group', { name: 'Actions' }).getByRole('button').first().click();
  await page.getByRole('dialog').getByRole('alert').getByText(keyWarning).waitFor();
  const sent = page.waitForRequest(request => route.test(request.url()) && !request.url().includes('dryRun=true'));
  await page.getByRole('dialog').getByRole('button', { name: 'Retry the step' }).click();
  assert.match((await sent).postData()!, /"confirm":true/);
  await page.unroute(route);
});

task(
  'A batch retry skips runs with a warning unless the operator includes them',
  async page => {
    await page.getByLabel('Select all on this page').check();
    const skipping = page.waitForRequest(/batches\?dryRun/);
    await page.getByRole('group', { name: 'Actions for the selected runs' }).getByRole('button', { name: 'Retry step…' }).click();
    assert.match((await skipping).postData()!, /"skipWarned":true/);
    const including = page.waitForRequest(/batches\?dryRun/);
    await page.getByLabel('Skip failed children').uncheck();
    assert.match((await including).postData()!, /"skipWarned":false/);
  },
  '#/runs?status=FAILED',
);

task(
  'A batch retry proposes a rate and shows its duration',
  async page => {
    await page.getByLabel('Select all on this page').check();
    const proposed = page.waitForRequest(/batches\?dryRun/);
    await page.getByRole('group', { name: 'Actions for the selected runs' }).getByRole('button', { name: 'Retry step…' }).click();
    assert.match((await proposed).postData()!, /"ratePerSecond":1\b/);
    await sees(page, 'This takes about');
    const unlimited = page.waitForRequest(/batches\?dryRun/);
    await page.getByLabel('Retries per second').fill('');
    assert.doesNotMatch((await unlimited).postData()!, /ratePerSecond/);
  },
  '#/runs?status=FAILED',
);

task('The labels of each node are shown, as text', async page => {
  const nodes = page.getByRole('region', { name: 'Nodes' });
  await nodes.getByRole('columnheader', { name: 'Labels' }).waitFor();
  const column = (await nodes.getByRole('columnheader').allTextContents()).indexOf('Labels') + 1;
  assert.deepEqual(await nodes.locator(`tbody td:nth-child(${column})`).allTextContents(), ['', 'eu, gpu', '<b>ssd</b>']);
});

task('A failed run can be restarted from the overview', async page => {
  const needed = page.getByRole('region', { name: 'Runs that need attention' });
  await needed.getByRole('button', { name: 'Restart order-41' }).click();
  await page.getByRole('dialog').getByRole('button', { name: /^Restart after position \d+/ }).click();
  await sees(page, /The run was restarted from position/);
  assert.match(double.changes.at(-1)!, /^POST \/runs\/order-41\/restart /);
});

task(
  'A response submitted after its run ended is reported as not sent',
  async page => {
    const ended = { status: 409, code: 'RUN_ENDED', title: 'Run ended', detail: 'it was terminated', retryable: false };
    await page.route(/signals\/decision/, route => route.fulfill({ status: 409, contentType: 'application/problem+json', json: ended }), { times: 1 });
    const answer = page.getByRole('group', { name: 'Send signal decision' });
    await answer.getByLabel('by').fill('Mia');
    await answer.getByRole('button', { name: 'approved: no' }).click();
    await page.locator('.announcement.shown', { hasText: 'Not sent because the run has finished: decision' }).waitFor();
  },
  '#/run/order-42',
);

task(
  'An awaited message can be sent from where the wait is shown',
  async page => {
    const answer = page.getByRole('group', { name: 'Send signal decision' });
    assert.ok(await answer.getByRole('button', { name: 'approved: yes' }).isDisabled());
    await answer.getByLabel('by').fill('Mia');
    await answer.getByRole('button', { name: 'approved: no' }).click();
    await sees(page, 'Sent decision: approved: no');
    assert.equal(double.changes.at(-1), 'POST /runs/order-42/signals/decision {"approved":false,"by":"Mia"}');
  },
  '#/run/order-42',
);

task(
  'A run is ended from its list row, with its activity as the reason',
  async page => {
    const id = await page.locator('td.id').last().innerText();
    await page.locator('tr', { hasText: id }).hover();
    await page.getByRole('button', { name: 'Terminate ' + id }).click();
    await page.getByRole('button', { name: 'Terminate the run' }).click();
    await sees(page, 'The run was terminated');
    assert.ok(double.changes.at(-1)!.startsWith('POST /runs/' + id + '/terminate {"reason":"while '), double.changes.at(-1));
  },
  '#/runs?type=money-transfer&status=RUNNING',
);

task(
  'A filtered and sorted list can be shared by URL',
  async page => {
    await page.getByRole('button', { name: 'Running' }).click();
    await page.getByRole('searchbox', { name: 'ID or value contains' }).fill('RDER-4');
    await sees(page, '1 run match');
    await page.getByRole('searchbox', { name: 'ID or value contains' }).fill('');
    await page.getByRole('button', { name: 'ID', exact: true }).click();
    await page.locator('td.id').first().getByText(HOSTILE.quotes).waitFor();
    const ids = await page.locator('td.id').allTextContents();
    const { page: other } = await openTab(browser);
    await other.goto(page.url());
    await other.locator('td.id').first().waitFor();
    assert.deepEqual(await other.locator('td.id').allTextContents(), ids);
    await other.context().close();
  },
  '#/runs',
);

task(
  'A list supports keyboard navigation and selection',
  async page => {
    const first = page.locator('td.id a').first();
    await first.waitFor();
    await page.keyboard.press('j');
    await page.keyboard.press('x');
    await page.keyboard.press('j');
    await page.keyboard.press('x');
    await sees(page, '2 selected');
    await page.keyboard.press('k');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'order-42' }).waitFor();
  },
  '#/runs',
);

task('A partial ID finds its run, and errors link to the affected runs', async page => {
  await sees(page, 'Needs attention');
  await page.keyboard.press('/');
  await page.keyboard.type('der-41');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'order-41' }).waitFor();
  await page.keyboard.press('/');
  await page.keyboard.type('order-4');
  await page.getByRole('option', { name: /Running order-42 / }).waitFor();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await page.getByRole('heading', { name: 'order-42' }).waitFor();
  await page.locator('.matches').waitFor({ state: 'detached' });
  await page.goto(double.url + '#/runs?status=FAILED');
  await page.getByRole('region', { name: 'Errors' }).getByRole('button').first().click();
  await page.waitForFunction(() => location.hash.includes('failure=PaymentFailed'));
  await page.locator('td.now').getByText('payment failed').first().waitFor();
});

task(
  'Searchable fields have columns, a click filters by value, and a list can be saved',
  async page => {
    await page.getByRole('columnheader', { name: 'amountCents' }).waitFor();
    await page.getByRole('button', { name: 'Customer 01' }).first().click();
    await page.waitForFunction(() => location.hash.includes('where=customer%3DCustomer+01'));
    await page.getByRole('button', { name: 'Customer 02' }).waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Save this view…' }).click();
    await page.getByLabel('Name of the view').fill('Mia');
    await page.keyboard.press('Enter');
    await page.getByRole('link', { name: 'Show all' }).click();
    await page.getByRole('button', { name: 'Customer 02' }).first().waitFor();
    await page.reload();
    await page.getByRole('link', { name: 'Mia', exact: true }).click();
    await page.getByRole('button', { name: 'Customer 02' }).waitFor({ state: 'detached' });
    await page.getByRole('button', { name: 'Delete the view Mia' }).click();
  },
  '#/runs',
);

task(
  'Runs that need old or new code are found by their version marker',
  async page => {
    await page.getByText('More…').click();
    await page.getByLabel('Old path of changed("…")').fill('fraud-check');
    assert.doesNotMatch(page.url(), /unchanged/);
    await page.keyboard.press('Enter');
    await page.waitForFunction(() => location.hash.includes('unchanged=fraud-check'));
    await page.locator('td.id').first().waitFor();
  },
  '#/runs',
);

task(
  'Runs are grouped and counted, and each group links to its runs',
  async page => {
    await page.getByLabel('Count by').selectOption('customer');
    const groups = page.getByRole('region', { name: 'Runs by customer' });
    await groups.getByRole('button', { name: 'Customer 03' }).click();
    await groups.getByRole('button', { name: 'Customer 01' }).waitFor({ state: 'detached' });
    assert.match(page.url(), /groupBy=customer.*where=customer%3DCustomer\+03|where=customer%3DCustomer\+03.*groupBy=customer/);
  },
  '#/runs?type=order-fulfilment',
);

task(
  'Runs due within the hour are shown with the schedules',
  async page => {
    const hour = page.getByRole('region', { name: 'In the next hour' });
    await hour.getByText('resumes after its timer').waitFor();
    await hour.getByText('retries its side effect').waitFor();
    await hour.getByRole('link', { name: 'order-42' }).click();
    await page.getByRole('heading', { name: 'order-42' }).waitFor();
  },
  '#/schedules',
);

task(
  'The URL of a run that no longer exists offers a next step',
  async page => {
    await sees(page, 'No run has this ID');
    await page.getByRole('link', { name: 'order-41' }).click();
    await page.getByRole('heading', { name: 'order-41' }).waitFor();
  },
  '#/run/der-41',
);

task(
  'Runs are found by variable value as the scan progresses',
  async page => {
    await page.getByText('More…').click();
    await page.getByLabel(/^Condition on a variable/).fill('cents>=1000');
    await page.keyboard.press('Enter');
    await sees(page, '100 shown');
    await page.getByRole('button', { name: 'Show more' }).click();
    await sees(page, '200 shown');
    assert.match(page.url(), /where=cents%3E%3D1000/);
  },
  '#/runs',
);

task(
  'A batch cancellation shows a count first, then progress and each outcome',
  async page => {
    await page.getByLabel('Select all on this page').check();
    await page.getByRole('button', { name: /Select all 201 matching runs/ }).click();
    await page.getByRole('button', { name: 'Cancel…' }).click();
    await page.getByRole('button', { name: 'Cancel 201 runs' }).click();
    await sees(page, /Finished/);
    await sees(page, /0 done, 201 rejected/);
    await sees(page, /has ended/);
    assert.match(double.changes.at(-1)!, /^POST \/batches .*"filter":{"status":\["COMPLETED"\]}.*"asOf":"/);
  },
  '#/runs?status=COMPLETED',
);

task(
  'A stopped batch resumes with the remaining runs',
  async page => {
    await page.getByLabel('Select all on this page').check();
    await page.getByRole('button', { name: 'Terminate…' }).click();
    await page.getByLabel('Reason (recorded with each run)').fill(WAITS);
    await page.getByRole('button', { name: /^Terminate \d+ runs/ }).click();
    await page.getByRole('button', { name: 'Stop' }).click();
    await page.getByRole('button', { name: /^Resume \d+ runs/ }).click();
    await sees(page, /Finished/);
  },
  '#/runs?type=newsletter&status=RUNNING',
);

task(
  'A timeline of hundreds of steps links to the failed one',
  async page => {
    const worst = page.getByRole('region', { name: 'Steps, failed and slow ones first' });
    await worst.getByRole('button').first().click();
    const detail = page.getByRole('region', { name: 'Selected step' });
    await detail.getByText('SocketTimeoutException').waitFor();
    const line = page.locator('.row.chosen');
    assert.match((await line.textContent()) ?? '', /^send letter 71 failed/);
    assert.ok(await line.isVisible());
    await page.getByRole('listbox').focus();
    await page.keyboard.press('+');
    await sees(page, /\d+ of 495 steps/);
    await page.keyboard.press('0');
    await sees(page, /^495 steps/);
  },
  '#/run/spring-letter',
);

task(
  'A signal is sent from a generated form, by keyboard alone',
  async page => {
    const signal = page.getByRole('button', { name: 'Signal…' });
    await signal.focus();
    await page.keyboard.press('Enter');
    await sees(page, 'approved: choose yes or no');
    assert.ok(await page.getByRole('button', { name: 'Send' }).isDisabled());
    await page.getByRole('radiogroup', { name: 'approved' }).getByLabel('yes').focus();
    await page.keyboard.press('Space');
    await page.keyboard.press('Tab');
    await page.keyboard.type('Mia');
    await sees(page, `--value '{"approved":true,"by":"Mia"}'`);
    await page.keyboard.press('Enter');
    await sees(page, 'Signal "decision" was sent');
    assert.equal(double.changes.at(-1), 'POST /runs/order-42/signals/decision {"approved":true,"by":"Mia"}');
    await page.waitForFunction(() => document.activeElement?.textContent === 'Signal…');
  },
  '#/run/order-42',
);

task(
  'An invalid update shows the validation error before it is sent',
  async page => {
    await page.getByRole('button', { name: 'Update…' }).click();
    await page.getByLabel('Value', { exact: true }).fill('-5');
    await sees(page, 'update change-amount was refused: negative');
    await page.getByLabel('Value', { exact: true }).fill('99900');
    await page.getByRole('button', { name: 'Send' }).click();
    await page.getByRole('heading', { name: 'Result', exact: true }).waitFor();
  },
  '#/run/order-42',
);

task(
  'A form opened before the types have loaded still gets its fields',
  async page => {
    const forms: [hash: string, button: string, field: string][] = [
      ['#/run/order-42', 'Signal…', 'approved: choose yes or no'],
      ['#/runs', 'Start a run…', 'Enter an ID'],
    ];
    for (const [hash, button, field] of forms) {
      await page.goto('about:blank');
      const asked = new Promise<Route>(held => void page.route('**/api/v1/types', held, { times: 1 }));
      await page.goto(double.url + hash);
      await page.getByRole('button', { name: button }).click();
      await (await asked).continue();
      await sees(page, field);
    }
  },
);

task(
  'Changes by other clients appear without a reload',
  async page => {
    await sees(page, 'Running');
    await fetch(double.url + 'api/v1/runs/subscription-3998/cancel', { method: 'POST', body: '{}' }).catch(() => undefined);
    await fetch(double.url + 'api/v1/runs/money-3997/terminate', { method: 'POST', body: '{}' });
    await sees(page, 'Terminated');
  },
  '#/run/money-3997',
);

task(
  'A conflicting action reports who acted first',
  async page => {
    await page.getByRole('button', { name: 'Terminate…' }).click();
    await fetch(double.url + 'api/v1/runs/money-3985/terminate', { method: 'POST', body: '{}' });
    await page.getByRole('button', { name: 'Terminate the run' }).click();
    const meanwhile = page.getByRole('region', { name: 'Concurrent change' });
    await meanwhile.getByText('mia').waitFor();
    await meanwhile.getByText('Terminated').waitFor();
    await meanwhile.getByRole('button', { name: 'Show current state' }).click();
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  },
  '#/run/money-3985',
);

/** Adds a warning to the responses of an action while `body` runs. */
async function withWarning(page: Page, action: RegExp, body: () => Promise<void>): Promise<void> {
  await page.route(action, async route => route.fulfill({ json: { ...(await (await route.fetch()).json()), warning: '<b>is risky</b>' } }));
  try {
    await body();
  } finally {
    await page.unroute(action);
  }
}

task(
  'The restart dialog asks for a position if none is clearly safe',
  page =>
    withWarning(page, /\/restart\?dryRun/, async () => {
      await page.getByRole('button', { name: 'Restart…' }).click();
      const dialog = page.getByRole('dialog');
      await sees(page, '<b>is risky</b>');
      assert.equal(await dialog.getByRole('radio', { checked: true }).count(), 0);
      assert.ok(await dialog.getByRole('button', { name: 'Restart', exact: true }).isDisabled());
      await dialog.getByRole('radio').first().check();
      await dialog.getByRole('list', { name: 'Runs again' }).getByText('effect reserve').waitFor();
      assert.ok(await dialog.getByRole('button', { name: 'Restart from the beginning' }).isEnabled());
    }),
  '#/run/order-41',
);

task(
  'A backfill that predates retention needs a confirmation',
  page =>
    withWarning(page, /\/backfill\?dryRun/, async () => {
      await page.getByRole('button', { name: 'Backfill…' }).click();
      await page.getByLabel('From').last().fill('2026-12-01T06:00');
      await sees(page, '<b>is risky</b>');
      const start = page.getByRole('button', { name: /^Start the runs/ });
      assert.ok(await start.isDisabled());
      await page.getByLabel('even if they have run before').check();
      const sent = page.waitForRequest(request => /\/backfill/.test(request.url()) && !request.url().includes('dryRun=true'));
      await start.click();
      assert.match((await sent).postData()!, /"confirm":true/);
      await sees(page, 'A run was started; 1 run waits');
    }),
  '#/schedule/nightly-report',
);

task(
  'The restart dialog shows which steps are kept and which may be repeated',
  async page => {
    await page.getByRole('button', { name: 'Restart…' }).click();
    const dialog = page.getByRole('dialog');
    await dialog.locator('.plan').getByText('effect charge').waitFor();
    assert.equal(await dialog.getByRole('radio', { checked: true }).locator('..').textContent(), '4sleepkept');
    await dialog.getByRole('radio').first().check();
    await dialog.getByText('effect reserve').waitFor();
    await dialog.getByText('--position 0').waitFor();
    await dialog.getByRole('button', { name: 'Restart from the beginning' }).click();
    await sees(page, 'The run was restarted from position 0');
  },
  '#/run/order-41',
);

task(
  'Replicas are shown side by side, and a blocked one can be retried',
  async page => {
    await sees(page, 'The code asked for another operation');
    await page.locator('.replicas article').nth(2).waitFor();
    assert.equal(await page.locator('.replicas article').count(), 3);
    await page.getByRole('button', { name: 'Retry…' }).click();
    await page.getByRole('button', { name: 'Replay the journal' }).click();
    await sees(page, 'The replica is replaying the journal');
    assert.match(double.changes.at(-1)!, /^POST \/runs\/order-42\/replicas\/retry {"node":"n3"}/);
  },
  '#/run/order-42?tab=replicas',
);

task('A blocked run says Blocked, and shows its error once with the next action', async page => {
  const message = 'Position 12 has effect charge, but the code requested effect pack.';
  const nodes = ['n1', 'n2', 'n3'];
  const problem = { kind: 'DIVERGED', message, position: 12, expected: 'effect charge', actual: 'effect pack' };
  const replicas = nodes.map(node => ({ node, state: 'BLOCKED', position: 11, problem }));
  await page.route(/runs\/order-42\/replicas$/, route => route.fulfill({ json: { replicas } }));
  await page.route(/runs\/order-42\?/, async route => {
    const run = (await (await route.fetch()).json()) as { startedAt: string };
    const doing = [{ branch: '', kind: 'blocked', name: '', node: 'n2', lastError: message }];
    const divergences = nodes.map(node => ({ node, at: run.startedAt, message }));
    await route.fulfill({ json: { ...run, problem: message, doing, divergences } });
  });
  for (const tab of ['timeline', 'replicas']) {
    await page.goto(double.url + '#/run/order-42?tab=' + tab);
    const notice = page.getByRole('region', { name: 'Blocked' });
    await notice.getByText('Blocked on n2, n1, n3').waitFor();
    await notice.getByText(/Next action: Deploy workflow code that matches the journal/).waitFor();
    await page.locator(tab === 'replicas' ? '.replicas article' : '.rows .row').first().waitFor();
    assert.equal(await page.locator('.facts .status').innerText(), 'Blocked');
    assert.equal(await page.getByText(message).count(), 1);
  }
  await page.unrouteAll({ behavior: 'wait' });
});

task('A run that a bug blocks offers to let the exception through', async page => {
  const problem = { kind: 'ENGINE_FAILURE', message: 'the workflow code threw java.lang.NullPointerException', stack: ['shop.Order.run(Order.java:31)'] };
  const bug = { ...OUTAGE, step: '#code', failureType: 'java.lang.NullPointerException', count: 1, waiting: 1, sampleAttempt: 0, maxAttempts: null };
  const replicas = ['n1', 'n2', 'n3'].map(node => ({ node, state: 'BLOCKED', position: 11, problem }));
  await page.route(/runs\/order-42\/replicas$/, route => route.fulfill({ json: { replicas } }));
  await page.route(/failing-steps/, route => route.fulfill({ json: { groups: [bug] } }));
  await page.route(/fail-step/, route => route.fulfill({ json: { done: true, command: "raftoral workflow fail-step order-42 '#code'" } }));
  await page.goto(double.url + '#/run/order-42');
  const notice = page.getByRole('region', { name: 'Blocked' });
  await notice.getByText('Deploy a fix, which resumes the run').waitFor();
  await notice.getByRole('button', { name: 'Let the exception through…' }).click();
  await page.getByText('Sagas compensate').waitFor();
  const sent = page.waitForRequest(/fail-step\?dryRun=false/);
  await page.getByRole('dialog').getByRole('button', { name: 'Let the exception through' }).click();
  assert.deepEqual((await sent).postDataJSON(), { step: '#code' });
  await page.unrouteAll({ behavior: 'wait' });
});

task('A navigation directly after the first render is followed', async page => {
  await page.addInitScript(`
    if (location.hash === '#/?early') {
      new MutationObserver((_, observer) => {
        if (document.querySelector('nav') !== null) {
          observer.disconnect();
          history.replaceState(null, '', '#/run/order-42');
          dispatchEvent(new HashChangeEvent('hashchange'));
        }
      }).observe(document, { childList: true, subtree: true });
    }`);
  await page.goto('about:blank');
  await page.goto(double.url + '#/?early');
  await page.locator('.facts .status').waitFor();
});

task('The run list shows a blocked run as Blocked, with the node', async page => {
  await page.route(/\/runs\?/, async route => {
    const listed = (await (await route.fetch()).json()) as { runs: { status: string }[] };
    const activity = { branch: '', kind: 'blocked', name: '', node: 'n2', lastError: 'The type is not registered.' };
    const first = listed.runs.findIndex(run => run.status === 'RUNNING');
    await route.fulfill({ json: { ...listed, runs: listed.runs.map((run, i) => (i === first ? { ...run, activity } : run)) } });
  });
  await page.goto(double.url + '#/runs?status=RUNNING');
  const row = page.getByRole('row').filter({ hasText: 'The type is not registered.' });
  assert.equal(await row.locator('.status').innerText(), 'Blocked on n2');
  await page.locator('td .status', { hasText: 'Running' }).first().waitFor();
  await page.unrouteAll({ behavior: 'wait' });
});

task('A workflow type is paused from the overview, and resumed at a rate', async page => {
  await page.goto(double.url + '#/');
  await page.getByRole('region', { name: 'Workflows by type and status' }).getByRole('button', { name: 'Pause…' }).first().click();
  await sees(page, 'Timers and run timeouts continue');
  await page.getByRole('dialog').getByRole('button', { name: 'Pause', exact: true }).click();
  await sees(page, 'with 600 held steps');
  await page.getByRole('list', { name: 'Paused workflow types' }).getByRole('button', { name: 'Resume…' }).click();
  await page.getByLabel('Rate', { exact: true }).fill('2');
  await sees(page, '600 held steps will start at 2 per second, in about 5 min');
  await page.getByRole('dialog').getByRole('button', { name: 'Resume', exact: true }).click();
  await sees(page, 'is resuming');
  assert.match(double.changes.at(-1)!, /^POST \/types\/[^/]+\/resume {"rate":2,"periodMs":1000}/);
});

task('The run list shows a queued run as Queued, and a UUID on one line', async page => {
  const workflow = 'order-3f2b8c1e-7a4d-4e9b-b6c0-5d1f8a2e9c47';
  await page.route(/\/runs\?/, async route => {
    const listed = (await (await route.fetch()).json()) as { runs: object[] };
    const activity = { branch: '', kind: 'queue', name: 'payments' };
    await route.fulfill({ json: { ...listed, runs: listed.runs.map((run, i) => (i === 0 ? { ...run, workflow, activity } : run)) } });
  });
  await page.goto(double.url + '#/runs?status=RUNNING');
  const row = page.getByRole('region', { name: 'Runs', exact: true }).getByRole('row').filter({ hasText: workflow });
  assert.equal(await row.locator('.status').innerText(), 'Queued');
  const lines = await row.locator('.id bdi').evaluate(id => {
    const range = document.createRange();
    range.selectNodeContents(id);
    return range.getClientRects().length;
  });
  assert.equal(lines, 1);
  await page.unrouteAll({ behavior: 'wait' });
});

task('The timeline marks where a new owner resumed the run', async page => {
  await page.route(/\/timeline/, async route => {
    const timeline = (await (await route.fetch()).json()) as { from: string };
    await route.fulfill({ json: { ...timeline, ownerChanges: [new Date(Date.parse(timeline.from) + 250).toISOString()] } });
  });
  await page.goto(double.url + '#/run/order-42');
  await sees(page, 'Resumed by a new owner at 250 ms');
  await page.locator('.owner-change').waitFor();
  await page.unrouteAll({ behavior: 'wait' });
});

task(
  'A run whose shadow is blocked is still running',
  async page => {
    await page.getByRole('region', { name: 'Blocked' }).getByText('Replica blocked on n3').waitFor();
    await page.getByRole('button', { name: 'Retry n3…' }).waitFor();
    assert.equal(await page.locator('.facts .status').innerText(), 'Running');
    await sees(page, 'Owner: n2');
  },
  '#/run/order-42',
);

task(
  'A variable shows its earlier values, and the journal can be downloaded',
  async page => {
    await page.getByRole('button', { name: /^cents/ }).click();
    await sees(page, '"before 1"');
    await page.getByRole('link', { name: /^Journal/ }).click();
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Download' }).click()]);
    assert.equal(download.suggestedFilename(), 'order-42.ndjson');
    assert.match(await readFile(await download.path(), 'utf8'), /"position":1/);
  },
  '#/run/order-42?tab=variables',
);

task(
  'A run shows its warnings at the top, and its headers with its input',
  async page => {
    await sees(page, /n2.*The code asked for another operation/);
    await sees(page, /Pending signals: .*approved/);
    await page.getByRole('region', { name: 'Audit trail' }).getByText('sent a signal: hurry').waitFor();
    await page.getByRole('link', { name: 'Input and result' }).click();
    await page.getByRole('definition').getByText('north').waitFor();
  },
  '#/run/order-42',
);

task(
  'The model calls of an agent are shown as a conversation',
  async page => {
    await page.getByRole('link', { name: 'Conversation' }).click();
    await sees(page, '120 model calls');
    await page.getByRole('article', { name: 'Call 120' }).getByText('waiting for the model…').waitFor();
    assert.equal(await page.getByRole('article').count(), 50);
    await page.getByRole('button', { name: 'Show earlier messages' }).click();
    await page.getByRole('article', { name: 'Call 21', exact: true }).waitFor();
    await page.getByRole('button', { name: 'Show earlier messages' }).click();
    const first = page.getByRole('article', { name: 'Call 1', exact: true });
    await first.getByText('My parcel never came').waitFor();
    await first.getByText('refund', { exact: true }).click();
    await first.getByText('"order": "ada-1"').last().waitFor();
    assert.equal(await page.getByRole('article').count(), 120);
    assert.equal(await page.getByRole('button', { name: 'Show earlier messages' }).count(), 0);
  },
  '#/run/refund-agent-7',
);

task(
  'Changing queue limits does not overwrite a concurrent change',
  async page => {
    await page.getByRole('row', { name: /payments/ }).getByText('at most 50 concurrent, 1 per key, 200 per second').waitFor();
    await page.getByRole('link', { name: 'payments' }).click();
    await page.getByRole('button', { name: 'Edit limits…' }).click();
    await page.getByLabel('Concurrency limit, cluster-wide').fill('5');
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await sees(page, 'at most 5 concurrent');
    assert.match(double.changes.at(-1)!, /^PUT \/queues\/payments {"running":5,"runningPerKey":1,"rate":200,"periodMs":1000,"waiting":1000000,"keptForMs":40000,"longSleepMs":0,"burst":11}/);
    await page.getByRole('button', { name: 'Pause…' }).click();
    await page.getByRole('dialog').locator('.command').waitFor();
    const address = double.url + 'api/v1/queues/payments';
    const { revision } = (await (await fetch(address)).json()) as { revision: string };
    await fetch(address + '/drain?revision=' + encodeURIComponent(revision), { method: 'POST' });
    await page.getByRole('dialog').getByRole('button', { name: 'Pause', exact: true }).click();
    await sees(page, /it was modified after you read it/);
    await page.getByRole('button', { name: 'Dismiss' }).click();
    await sees(page, 'draining');
    await page.getByRole('button', { name: 'Edit limits…' }).waitFor();
    await fetch(double.url + 'api/v1/queues/mail%20out/pause?revision=r1', { method: 'POST' });
    await page.getByRole('link', { name: 'Overview' }).click();
    await sees(page, /is paused with 480 waiting/);
  },
  '#/queues',
);

task('A task without a worker leads from the overview to the tasks, the workers and the oldest run', async page => {
  const health = page.getByRole('region', { name: 'Health' });
  await health.getByText('has no worker: 1,240 waiting').waitFor();
  await health.getByRole('link', { name: 'render' }).click();
  await page.getByRole('row', { name: /^render 1,240 0 No worker 3 min/ }).waitFor();
  await page.getByRole('row', { name: /^label 0 6 1/ }).waitFor();
  await page.getByRole('row', { name: 'shop-7d9f 6 2 s ago label' }).waitFor();
  await sees(page, /The counts omit nodes .*: n3/);
  await page.getByRole('link', { name: 'order-42' }).click();
  await page.getByRole('heading', { name: 'order-42' }).waitFor();
});

task(
  'A schedule shows its warnings, also in the list',
  async page => {
    await sees(page, 'nightly-report missed 1 due time');
    await page.locator('td.id a').first().click();
    await sees(page, 'run timeout');
    await sees(page, 'nightly-report missed 1 due time');
  },
  '#/schedules',
);

task(
  'A schedule says that its queue does not exist',
  async page => {
    await sees(page, 'queue reports does not exist: every run is skipped');
  },
  '#/schedule/nightly-report',
);

task(
  'A schedule is paused, resumed and backfilled',
  async page => {
    await page.getByRole('button', { name: 'Pause…' }).click();
    await page.getByRole('button', { name: 'Pause', exact: true }).click();
    await page.getByRole('button', { name: 'Resume…' }).click();
    await page.getByRole('button', { name: 'Resume', exact: true }).click();
    await page.getByRole('button', { name: 'Backfill…' }).click();
    await page.getByLabel('From').last().fill('2026-12-01T06:00');
    await page.getByRole('button', { name: 'Start the runs for 2 times' }).click();
    await sees(page, 'A run was started; 1 run waits');
    assert.match(double.changes.at(-1)!, /"from":"2026-12-01T05:00:00.000Z"/, 'the form has the time zone of the reader');
    await page.getByRole('button', { name: 'Edit…' }).click();
    await page.getByLabel('Cron expression (minute').fill('30 7 * * *');
    await page.getByLabel('End', { exact: true }).fill('2030-12-01T06:00');
    await page.getByRole('region', { name: 'Next due times' }).getByRole('listitem').first().waitFor();
    await page.getByRole('button', { name: 'Save', exact: true }).click();
    await sees(page, 'The schedule was updated');
    assert.match(double.changes.at(-1)!, /"endAt":"2030-12-01T05:00:00.000Z"/);
    assert.match(double.changes.at(-1)!, /^PUT .*"input":{"region":"north"}.*"runTimeoutMs":7200000.*"queue":{"name":"reports","priority":5}.*"cron":"30 7 \* \* \*"/);
  },
  '#/schedule/nightly-report',
);

task(
  'A proxy error is an unknown outcome, and the retry uses the same idempotency key',
  async page => {
    const keys: (string | undefined)[] = [];
    const started = /schedules\/nightly-report\/trigger(?!.*dryRun=true)/;
    await page.route(started, async route => {
      keys.push(route.request().headers()['idempotency-key']);
      await (keys.length === 1 ? route.fulfill({ status: 502, contentType: 'text/html', body: '<h1>Bad Gateway</h1>' }) : route.continue());
    });
    await page.getByRole('button', { name: 'Start a run now…' }).click();
    await page.getByRole('button', { name: 'Start a run', exact: true }).click();
    await sees(page, 'Retrying is safe');
    await page.locator('dialog button.primary').click();
    await sees(page, 'A run was started');
    await page.unroute(started);
    assert.notEqual(keys[0], undefined);
    assert.equal(keys[1], keys[0]);
  },
  '#/schedule/nightly-report',
);

/** Fails an action in various ways, and checks that only an answer to its key replaces that key. */
async function checkRetries(page: Page, url: RegExp, button: Locator): Promise<void> {
  const problem = (status: number, code: string): object => ({ status, json: { code, detail: code } });
  const responses = [
    problem(504, 'OUTCOME_UNKNOWN'),
    problem(503, 'NO_LEADER'),
    { status: 200, body: '{"done":tr' },
    problem(500, 'FAILED'),
    problem(409, 'ID_IN_USE'),
    problem(422, 'UPDATE_REFUSED'),
    problem(503, 'NO_LEADER'),
  ];
  const keys: (string | undefined)[] = [];
  await page.route(url, route => route.fulfill(responses[keys.push(route.request().headers()['idempotency-key']) - 1]));
  while (keys.length < responses.length) {
    await Promise.all([page.waitForResponse(url), button.click()]);
  }
  await page.unroute(url);
  assert.deepEqual(keys.map(key => keys.indexOf(key)), [0, 0, 0, 0, 0, 5, 6]);
}

task(
  'A dialog keeps its idempotency key when a retry is rejected',
  async page => {
    await page.getByRole('button', { name: 'Start a run now…' }).click();
    await checkRetries(page, /\/trigger(?!.*dryRun=true)/, page.locator('dialog button.primary'));
  },
  '#/schedule/nightly-report',
);

task(
  'A signal button keeps its idempotency key when a retry is rejected',
  async page => {
    const answer = page.getByRole('group', { name: 'Send signal decision' });
    await answer.getByLabel('by').fill('Mia');
    await checkRetries(page, /signals\/decision/, answer.getByRole('button', { name: 'approved: no' }));
  },
  '#/run/order-42',
);

/** Replaces fields of the responses from a URL. */
async function override(page: Page, url: RegExp, fields: () => object): Promise<void> {
  await page.route(url, async route => route.fulfill({ json: { ...((await (await route.fetch()).json()) as object), ...fields() } }));
}

task(
  'An outdated restart suggestion must be confirmed again',
  async page => {
    await page.getByRole('button', { name: 'Restart…' }).click();
    const confirm = (position: number): Locator => page.getByRole('button', { name: 'Restart after position ' + position });
    await confirm(4).waitFor();
    const sent = double.changes.length;
    await override(page, /restart\?dryRun=true/, () => ({ restart: { position: 5, kept: 5, signals: 0 } }));
    await confirm(4).click();
    await sees(page, /suggested position has changed|The run was restarted/);
    assert.equal(double.changes.length, sent);
    await confirm(5).click();
    await sees(page, 'The run was restarted from position 5');
  },
  '#/run/order-41',
);

task('A run that is outdated when its event stream opens is reloaded', async page => {
  let loads = 0;
  await override(page, /runs\/order-41\?/, () => (loads++ === 0 ? { status: 'RUNNING', endedAt: null } : {}));
  await page.goto(double.url + '#/run/order-41');
  await page.getByRole('button', { name: 'Delete…' }).waitFor();
});

task('An expanded value is not outdated by a change of equal length', async page => {
  let digit = '1';
  await override(page, /runs\/order-41\?/, () => ({ variables: [{ name: 'long', value: { text: '"' + digit.repeat(5_000) + '"', length: 5_002 } }] }));
  await page.goto(double.url + '#/run/order-41?tab=variables');
  await page.getByRole('button', { name: /^long/ }).click();
  await page.getByRole('button', { name: /^Show all/ }).click();
  digit = '2';
  // Closing a dialog reloads the run.
  await page.getByRole('button', { name: 'Restart…' }).click();
  await page.getByRole('button', { name: 'Dismiss' }).click();
  await page.getByRole('button', { name: /^long.*222/ }).waitFor();
  assert.equal((await page.locator('.variables pre').textContent())?.slice(-2), '2"');
});

task(
  'The wheel zooms a timeline while Control is pressed',
  async page => {
    await page.getByRole('listbox', { name: /^Timeline/ }).dispatchEvent('wheel', { ctrlKey: true, deltaY: -100 });
    assert.ok(await page.getByRole('button', { name: 'Zoom out' }).isEnabled());
  },
  '#/run/order-41',
);

task('Selecting all runs of a frozen list selects no hidden run', async page => {
  const { runs } = (await (await page.request.get(double.url + 'api/v1/runs')).json()) as { runs: object[] };
  const listed = [{ ...runs[0], workflow: 'order-41', run: 1, endedAt: null, successor: null }];
  await override(page, /v1\/runs\?/, () => ({ runs: listed }));
  await page.goto(double.url + '#/runs');
  // Synthetic events keep the pointer over the list while a dialog, whose closing reloads it, is open.
  await page.mouse.move(0, 0);
  await page.getByLabel('Select order-41').focus();
  await page.getByRole('region', { name: 'Runs', exact: true }).dispatchEvent('pointerenter');
  await page.getByLabel('Terminate order-41').dispatchEvent('click');
  listed.unshift({ ...listed[0]!, workflow: 'unseen', run: 2 });
  await page.getByRole('button', { name: 'Dismiss' }).dispatchEvent('click');
  await sees(page, '1 change in the list');
  await page.getByLabel('Select all on this page').dispatchEvent('click');
  assert.equal(await page.locator('.batch-bar strong').textContent(), '1 selected');
});

task('The default reason for ending a run omits its error, which may be decrypted', async page => {
  const activity = { branch: '', kind: 'retry', name: 'charge', lastError: 'java.io.IOException: card 4242 was declined' };
  await override(page, /runs\/order-42\?/, () => ({ activity }));
  await page.goto(double.url + '#/run/order-42');
  for (const name of ['Cancel…', 'Terminate…']) {
    await page.getByRole('button', { name }).click();
    assert.equal(await page.getByLabel('Reason').inputValue(), 'while retrying charge');
    await page.getByRole('button', { name: 'Dismiss' }).click();
  }
});

task('Changing a setting keeps a view that another tab has saved', async page => {
  const views = [{ name: 'Failed', address: '#/runs?status=FAILED' }];
  await page.getByRole('button', { name: /^Theme/ }).waitFor();
  await page.evaluate(saved => {
    localStorage.setItem('raftoral.settings', saved);
    dispatchEvent(new StorageEvent('storage', { key: 'raftoral.settings' }));
  }, JSON.stringify({ views }));
  await page.getByRole('button', { name: /^Theme/ }).click();
  const stored = await page.evaluate(() => localStorage.getItem('raftoral.settings'));
  await page.evaluate(() => localStorage.clear());
  assert.deepEqual((JSON.parse(stored!) as { views: unknown }).views, views);
});

task('A group is selected by a value of its own type', async page => {
  const { runs } = (await (await page.request.get(double.url + 'api/v1/runs')).json()) as { runs: object[] };
  for (const value of [42, '42', true]) {
    const groups = [{ value: String(value), runs: 1, open: 0, failed: 0 }];
    await page.goto('about:blank');
    await override(page, /v1\/runs\?/, () => ({ groups, runs: [{ ...runs[0], values: { customer: value } }] }));
    await page.goto(double.url + '#/runs?type=order-fulfilment&groupBy=customer');
    await page.getByRole('region', { name: 'Runs by customer' }).getByRole('button').click();
    await page.waitForURL(/where=/);
    assert.equal(new URLSearchParams(page.url().split('?')[1]).get('where'), 'customer=' + JSON.stringify(value));
    await page.unrouteAll({ behavior: 'ignoreErrors' });
  }
});

task(
  'Untrusted strings are rendered as plain text',
  async page => {
    for (const id of Object.values(HOSTILE)) {
      await page.goto(double.url + '#/runs');
      const link = page.locator(`td.id a[href="#/run/${encodeURIComponent(id).replaceAll("'", "\\'")}"]`);
      await link.click();
      await page.locator('h1').waitFor();
      await page.getByRole('link', { name: /^Journal/ }).click();
      await page.locator('.journal table').waitFor();
    }
    await page.getByRole('link', { name: /^Variables/ }).click();
    await page.getByRole('button', { name: /^long/ }).click();
    await page.getByRole('button', { name: /^Show all \(97/ }).click();
    await page.waitForFunction(() => document.querySelector('.variables pre')?.textContent?.endsWith('<b>end</b>"') === true);
    assert.equal(await page.locator('#content script, #content img, #content b').count(), 0);
    assert.notEqual(await page.title(), 'taken');
  },
  '#/runs',
);

task('A token is entered once and sent with every request', async page => {
  await sees(page, 'Needs attention');
  double.token = 'a-token-of-twenty-characters';
  await page.reload();
  const field = page.getByLabel('Access token');
  await field.fill('another one');
  await page.keyboard.press('Enter');
  await sees(page, 'the access token is not valid');
  await field.fill(double.token);
  await page.keyboard.press('Enter');
  await page.locator('.liveness.live').waitFor();
  await sees(page, 'Needs attention');
  double.token = '';
});

task('A page beyond the stream limit reports the limit, not a console outage', async page => {
  double.full = true;
  await page.reload();
  await sees(page, 'reached its limit of pages');
  await sees(page, 'Needs attention');
  double.full = false;
  await page.locator('.liveness.live').waitFor();
  await page.getByText('reached its limit of pages').waitFor({ state: 'detached' });
});

task(
  'The page reports a console outage and recovers afterwards',
  async page => {
    await sees(page, 'Live');
    await double.kill();
    await sees(page, 'Node n1 has been unreachable');
    assert.equal(await page.getByRole('alert').getByRole('link', { name: 'n2' }).getAttribute('href'), 'http://127.0.0.1:7182/#/run/order-42');
    await double.restart();
    await page.getByText('Node n1 has been unreachable').waitFor({ state: 'detached' });
    await page.locator('.liveness.live').waitFor();
  },
  '#/run/order-42',
);

task('The views meet the WCAG 2.2 accessibility rules', async page => {
  const views: [scheme: 'light' | 'dark', hash: string, click: string][] = [
    ['light', '#/', ''],
    ['light', '#/run/order-41', '.rows .row'],
    ['light', '#/run/order-42', 'text=Signal…'],
    ['light', '#/queue/payments', 'text=Edit limits…'],
    ['dark', '#/runs', ''],
    ['dark', '#/tasks', ''],
    ['dark', '#/run/order-42?tab=replicas', ''],
  ];
  for (const [colorScheme, hash, click] of views) {
    await page.emulateMedia({ colorScheme });
    await page.goto('about:blank');
    await page.goto(double.url + hash);
    await (click === '' ? page.locator('table, article').first().waitFor() : page.locator(click).first().click());
    await page.evaluate(axe.source);
    const { violations } = (await page.evaluate(RULES)) as AxeResults;
    assert.deepEqual(
      violations.map(one => one.id + ' at ' + one.nodes[0]?.target.join(' ')),
      [],
      hash,
    );
  }
  await page.emulateMedia({ colorScheme: 'light' });
});

for (const [device, size] of Object.entries({ phone: { width: 360, height: 740 }, 'screen at 200 %': { width: 640, height: 400 } })) {
  task(
    'Every view fits on a ' + device,
    async page => {
      for (const hash of [
        '#/',
        '#/runs',
        '#/run/order-42',
        '#/run/spring-letter',
        '#/run/order-41?tab=journal',
        '#/run/order-42?tab=replicas',
        '#/run/refund-agent-7?tab=conversation',
        '#/queues',
        '#/tasks',
        '#/queue/payments',
        '#/schedules',
        '#/schedule/poll',
      ]) {
        await page.goto(double.url + hash);
        await page.locator('main h1').waitFor({ state: 'attached' });
        const beyond = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
        assert.equal(beyond, 0, hash + ' is wider than the screen');
      }
    },
    '#/',
    size,
  );
}
