import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Browser, Locator, Page } from 'playwright-core';
import type { Batch, WaitingCall } from '../src/api/types';
import { launch, NO_BROWSER, openTab, type Tab } from './browser';
import { type Double, startDouble } from './double/server';

/** Tests that the page says what has happened, where a laptop's window shows it. `ReportedOutcomesTest` covers the real responses. */

const LAPTOP = { width: 1366, height: 657 };

let browser: Browser;
let double: Double;
let tab: Tab;

before(async () => {
  if (NO_BROWSER === false) {
    [browser, double] = await Promise.all([launch(), startDouble('build/page')]);
    tab = await openTab(browser);
    await tab.page.setViewportSize(LAPTOP);
  }
});

after(async () => {
  await browser?.close();
  await double?.close();
});

function task(name: string, body: (page: Page) => Promise<void>): void {
  test(name, { skip: NO_BROWSER }, async () => {
    tab.faults.length = 0;
    double.token = '';
    await tab.page.goto('about:blank');
    await body(tab.page).finally(() => tab.page.unrouteAll({ behavior: 'ignoreErrors' }));
    assert.deepEqual(tab.faults, []);
  });
}

function button(page: Page, name: string): Locator {
  return page.getByRole('button', { name, exact: true });
}

/** Waits for a text, and checks that it can be read without scrolling. */
async function inView(page: Page, text: string | RegExp): Promise<void> {
  const shown = page.getByText(text).first();
  await shown.waitFor();
  const isOnTop = await shown.evaluate(element => {
    const { x, y, width, height } = element.getClientRects()[0]!;
    return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  });
  assert.ok(isOnTop, text + ' is covered, or outside the window');
}

/** Replaces properties of the fake server's responses. */
async function amend(page: Page, url: RegExp, changes: () => object): Promise<void> {
  await page.route(url, async route => route.fulfill({ json: { ...((await (await route.fetch()).json()) as object), ...changes() } }));
}

function refusal(detail: string): object {
  return { status: 400, json: { code: 'BAD_REQUEST', detail } };
}

task('A rejected update replaces the result of the previous one', async page => {
  await page.goto(double.url + '#/run/order-42');
  await button(page, 'Update…').click();
  const value = page.getByRole('dialog').getByLabel('Value');
  await value.fill('5');
  await button(page, 'Send').click();
  await inView(page, /^99900$/);
  await value.fill('-5');
  await button(page, 'Send').click();
  await inView(page, 'was refused: negative');
  assert.equal(await page.getByRole('heading', { name: 'Result' }).count(), 0);
});

task("A long form's error is in view", async page => {
  await page.route(/schedules\/new/, route => route.fulfill(refusal('unknown time zone "Paris"')));
  await page.goto(double.url + '#/schedules');
  await button(page, 'Create a schedule…').click();
  await page.getByLabel('cents').fill('1');
  await page.getByLabel('Time zone').fill('Paris');
  await page.getByLabel('ID', { exact: true }).fill('new');
  await inView(page, 'unknown time zone');
});

task('A trigger, a backfill and a start that begin no run say so', async page => {
  const starts = (summary: string) => () => ({ starts: { started: 0, buffered: 0, existing: 0, summary } });
  await amend(page, /\/trigger/, starts('No run was started; 1 run waits'));
  await amend(page, /\/backfill/, starts('No run was started; 2 due times already had a run'));
  await amend(page, /v1\/runs\?dryRun=false/, () => ({ started: false }));
  await page.goto(double.url + '#/schedule/nightly-report');
  await button(page, 'Start a run now…').click();
  await button(page, 'Start a run').click();
  await inView(page, 'No run was started; 1 run waits');

  await button(page, 'Backfill…').click();
  await page.getByRole('dialog').locator('input').first().fill('2026-01-01T00:00');
  await button(page, 'Start the runs for 2 times').click();
  await inView(page, '2 due times already had a run');

  await page.goto(double.url + '#/runs');
  await button(page, 'Start a run…').click();
  await page.getByLabel(/^Workflow ID/).fill('order-41');
  await page.getByRole('dialog').getByLabel('cents').fill('1');
  await button(page, 'Start').click();
  await inView(page, 'this ID already has one');
});

task('A batch of retries shows how many runs still fail, and does not count recovered runs as rejected', async page => {
  const counts = { total: 6, done: 4, refused: 0, unknown: 0, skipped: 2, left: 0 };
  const batch: Batch = { ...counts, batch: 'b', action: 'RETRY_STEP', state: 'FINISHED', asOf: new Date().toISOString(), by: 'mia', command: '' };
  let stillFailing = 4;
  await page.route(/batches\/b(\?|$)/, route => route.fulfill({ json: { ...batch, stillFailing } }));
  await page.route(/batches\/b\/outcomes/, route => route.fulfill({ json: { outcomes: [], nextPageToken: null } }));
  await page.goto(double.url + '#/batch/b');
  await inView(page, '6 of 6; 4 retried, 0 rejected, 0 with unknown outcome, 2 no longer waiting');
  await inView(page, 'Still failing: 4 of 4');
  stillFailing = 0;
  await inView(page, 'Still failing: 0 of 4');
});

task('A step that was completed by hand shows only its executed attempts', async page => {
  const time = (second: number): string => new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString();
  const bar = (kind: string, from: number, to: number, more: object) => ({ kind, name: 'charge', branch: '', position: to, from: time(from), to: time(to), ...more });
  const bars = [
    bar('effect', 0, 9, { state: 'done', attempt: 2, supplied: true, detail: '"P-7"' }),
    ...[1, 2].map(attempt => bar('attempt', attempt, attempt + 1, { state: 'failed', attempt })),
  ];
  await amend(page, /\/timeline/, () => ({ from: time(0), to: time(9), bars, total: 3 }));
  await page.goto(double.url + '#/run/order-42');
  await page.getByRole('option', { name: /charge ×2 by hand/ }).click();
  const terms = page.getByRole('region', { name: 'Selected step' }).getByRole('term');
  await terms.getByText('Supplied by an operator').waitFor();
  assert.deepEqual(await terms.getByText(/Attempt/).allTextContents(), ['Attempt 1', 'Attempt 2']);
});

task("A schedule's counts stay current although no run starts, and its times are in its zone", async page => {
  let skipped = 0;
  await amend(page, /v1\/schedules\/nightly/, () => ({ skipped, zone: 'Asia/Tokyo', upcoming: ['2030-03-01T00:30:00Z'] }));
  await page.goto(double.url + '#/schedule/nightly-report');
  await inView(page, '412 started, 0 skipped');
  await inView(page, '1 Mar 2030, 09:30:00 Asia/Tokyo');
  skipped = 7;
  await inView(page, '412 started, 7 skipped');
});

task('A cluster without a majority is not shown as live, nor its console as unreachable', async page => {
  await page.goto(double.url + '#/runs');
  await page.locator('.liveness.live').waitFor();
  // The page replaces its stream while its views mount.
  const repeated = setInterval(() => double.send('unavailable', { detail: 'the cluster does not respond' }), 100);
  await inView(page, /stale or incomplete: the cluster does not respond/).finally(() => clearInterval(repeated));
  await inView(page, 'Not live');
  const reloaded = page.waitForRequest(/v1\/runs\?/);
  double.send('available', {});
  await reloaded;
  await page.locator('.liveness.live').waitFor();
  assert.equal(await page.getByRole('alert').count(), 0);
});

task('A revoked token and a sign-out lead back to the form', async page => {
  const signIn = async (): Promise<void> => {
    await page.getByLabel('Access token').fill(double.token);
    await button(page, 'Sign in').click();
    await page.locator('.liveness.live').waitFor();
  };
  double.token = 'the first token';
  await page.goto(double.url + '#/queues');
  await signIn();
  double.token = 'the second token';
  await inView(page, 'the access token is not valid');
  await signIn();
  assert.match(page.url(), /#\/queues$/);
  await button(page, 'Sign out').click();
  await page.getByLabel('Access token').waitFor();
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
});

task('A viewer sees no action but a query', async page => {
  await amend(page, /v1\/session/, () => ({ role: 'reader', roles: ['reader'] }));
  for (const [hash, loaded] of [
    ['', 'Needs attention'],
    ['runs', 'order-42'],
    ['run/order-42?tab=replicas', 'effect pack'],
    ['run/order-42?tab=journal', 'value 1'],
    ['queues', 'payments'],
    ['queue/payments', 'Waiting'],
    ['schedules', 'nightly-report'],
    ['schedule/nightly-report', 'Upcoming runs'],
  ] as const) {
    await page.goto('about:blank');
    await page.goto(double.url + '#/' + hash);
    await page.locator('main').getByText(loaded).first().waitFor();
    const actions = await page.getByRole('button', { name: /…$/ }).allTextContents();
    assert.deepEqual(actions.filter(name => !/^(Query|Save)/.test(name)), [], hash);
    assert.equal(await page.getByRole('checkbox', { name: /^Select/ }).count(), 0, hash);
  }
});

task('"Use the form" keeps the input, and refuses JSON that the form cannot hold', async page => {
  await page.goto(double.url + '#/runs');
  await button(page, 'Start a run…').click();
  await button(page, 'Edit as JSON').click();
  await page.getByLabel('Value, as JSON').fill('{"item": "lamp", "cents": 1, "colour": "red"}');
  await button(page, 'Use the form').click();
  await inView(page, 'colour: the form has no such field');
  await page.getByLabel('Value, as JSON').fill('{"item": "lamp", "cents": 9007199254740993}');
  await button(page, 'Use the form').click();
  assert.equal(await page.getByRole('dialog').getByLabel('item').inputValue(), 'lamp');
  assert.equal(await page.getByRole('dialog').getByLabel('cents').inputValue(), '9007199254740993');
});

/** Opens a run whose step waits in the given way. */
async function openWaitingRun(page: Page, kind: string, calls: () => WaitingCall[]): Promise<void> {
  const doing = [{ branch: '', kind, name: 'charge', attempt: 2, since: new Date().toISOString(), until: null }];
  await amend(page, /runs\/order-42\?/, () => ({ doing }));
  await page.route(/waiting-calls/, route => {
    const typeOf = new URL(route.request().url()).searchParams.get('typeOf');
    return route.fulfill({ json: { calls: calls().map(call => ({ ...call, resultType: call.call === typeOf ? call.resultType : undefined })) } });
  });
  await page.route(/complete-step/, route => {
    const { at, result } = route.request().postDataJSON() as { at: string; result: unknown };
    const found = calls().find(call => call.at === at);
    const checkedAs = found?.resultType;
    const problem = found === undefined ? 'no such call waits' : checkedAs !== undefined && typeof result !== 'number' ? 'does not fit long' : null;
    return route.fulfill(problem === null ? { json: { done: true, command: 'raftoral workflow complete-step', at, checkedAs } } : refusal(problem));
  });
  await page.goto(double.url + '#/run/order-42');
}

const waitingCall = (call: string, at: string, input: string): WaitingCall => ({ step: 'charge', call, at, input, resultType: 'long' });

task('The chosen call is completed with the exact value, although it has made another attempt', async page => {
  let at = '1.1.2';
  await openWaitingRun(page, 'retry', () => [waitingCall('1.0.0', '1.0.1', '"Ada"'), waitingCall('1.1.0', at, '"Bob"')]);
  await button(page, 'Complete step…').click();
  await page.getByLabel(/input "Bob"/).check();
  await inView(page, 'whose type is long');
  await page.getByLabel('Value, as JSON').fill('"seven"');
  await inView(page, 'does not fit long');
  await page.getByLabel('Value, as JSON').fill('9007199254740993');
  await page.getByText('raftoral workflow complete-step').waitFor();
  assert.equal(await page.getByRole('dialog').getByText('unknown').count(), 0);
  at = '1.1.9';
  const sent = page.waitForRequest(/complete-step\?dryRun=false/);
  await button(page, 'Complete the step').click();
  assert.equal((await sent).postData(), '{"step":"charge","at":"1.1.9","result":9007199254740993}');
  await inView(page, 'The step is completed');
});

task('A value that an older node cannot check is shown as unknown', async page => {
  await openWaitingRun(page, 'retry', () => [{ step: 'charge', call: '0', at: '1' }]);
  await button(page, 'Complete step…').click();
  await page.getByLabel('Value, as JSON').fill('"seven"');
  await inView(page, "The result's type is unknown");
  await inView(page, 'It is unknown whether the value fits');
});

task('A result never reaches a later call of the step', async page => {
  let call = waitingCall('0', '1', '"Ada"');
  await openWaitingRun(page, 'retry', () => [call]);
  await button(page, 'Complete step…').click();
  await page.getByLabel('Value, as JSON').fill('7');
  await page.getByText('raftoral workflow complete-step').waitFor();
  call = waitingCall('4', '5', '"Bob"');
  await button(page, 'Complete the step').click();
  await inView(page, 'no such call waits');
});

task('A step that a pause holds can be completed or failed, but not retried', async page => {
  await openWaitingRun(page, 'paused', () => [waitingCall('0', '0', '"Ada"')]);
  await button(page, 'Fail step…').waitFor();
  assert.equal(await button(page, 'Retry step…').count(), 0);
  await button(page, 'Complete step…').click();
  await page.getByLabel('Value, as JSON').fill('7');
  await button(page, 'Complete the step').click();
  await inView(page, 'The step is completed');
});
