// Tests the built site in Chromium, and leaves screenshots in target/screenshots.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, afterEach, test } from 'node:test';
import { chromium } from 'playwright-core';
import { BASE, TARGET, listFiles, read, sitePath } from './repository.js';

const SITE = `http://localhost${BASE}`;
const SEARCHES = {
  'how do I set a run timeout': 'docs/workflows.html',
  'idempotency key': 'docs/side-effects.html',
  'payment provider is down': 'docs/runbook.html',
  'breakpoint does not stop': 'docs/testing.html',
  'replace a failed node': 'docs/failover.html',
  'upgrade raftoral': 'docs/compatibility.html#upgrad',
  'raftoral cluster drain': 'docs/failover.html',
  cron: 'docs/schedules.html',
};

assert(process.env['CHROMIUM'], 'install Chromium, or set CHROMIUM to its executable');
const browser = await chromium.launch({
  executablePath: process.env['CHROMIUM'],
  args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update'],
});
const page = await browser.newPage();
page.setDefaultTimeout(60_000);

/** @type {string[]} */
const faults = [];
page.on('pageerror', error => faults.push(`${page.url()}: ${error.message}`));
page.on('console', message => message.type() === 'error' && faults.push(`${page.url()}: ${message.text()}`));
// Every request is answered from the built files, so one for another host is a fault.
await page.route('**', route => {
  const url = new URL(route.request().url());
  const path = join(TARGET, 'html', url.pathname.replace(/\/$/, '/index.html').slice(BASE.length));
  if (url.href.startsWith(SITE) && existsSync(path)) return route.fulfill({ path });
  faults.push(`${page.url()} requested ${url}`);
  return route.abort();
});
afterEach(() => assert.deepEqual(faults.splice(0), []));
after(() => browser.close());

/**
 * Takes screenshots at desktop and phone widths, and checks that the page fits both.
 * @param {string} name
 * @param {import('playwright-core').Page | import('playwright-core').Locator} subject
 */
async function checkWidths(name, subject = page) {
  for (const width of [390, 1440]) {
    await page.setViewportSize({ width, height: 900 });
    const path = join(TARGET, `screenshots/${name.replaceAll('/', '-')}-${width}.png`);
    const style = subject === page ? '' : '.VPNav, .VPLocalNav { visibility: hidden }';
    await subject.screenshot({ path, style, animations: 'disabled' });
    assert((await page.evaluate(() => document.documentElement.scrollWidth)) <= width, `${name} exceeds ${width} px`);
  }
}

for (const file of listFiles('*.md')) {
  const count = read(file).match(/^```mermaid$/gm)?.length ?? 0;
  if (count === 0) continue;
  test(`the diagrams of ${file} are drawn`, async () => {
    await page.goto(SITE + sitePath(file).replace(/md$/, 'html'));
    for (let i = 0; i < count; i++) {
      await checkWidths(`${file}-${i}`, page.locator('.diagram').nth(i).locator('> svg'));
    }
  });
}

test('a search has the relevant page among its first three results', async () => {
  await page.goto(SITE, { waitUntil: 'networkidle' });
  await page.getByRole('button', { name: 'Search' }).click();
  const results = page.locator('.VPLocalSearchBox a.result');
  for (const [query, expected] of Object.entries(SEARCHES)) {
    await page.locator('#localsearch-input').fill('');
    await results.first().waitFor({ state: 'detached' });
    await page.locator('#localsearch-input').fill(query);
    await results.first().waitFor();
    const links = await results.evaluateAll(all => all.slice(0, 3).map(link => link.getAttribute('href')));
    if (!links.some(link => link?.startsWith(BASE + expected))) faults.push(`"${query}" found ${links.join(', ')}`);
  }
  await checkWidths('search');
});

test('the front page leads to the Javadoc, which has only the public API', async () => {
  await page.goto(SITE);
  await checkWidths('front');
  await checkWidths('front-picture', page.locator('.vp-doc p:has(> img)'));
  await page.getByRole('link', { name: 'Javadoc' }).click();
  await page.getByRole('link', { name: 'TypedRun' }).waitFor();
  await checkWidths('javadoc');
  await page.getByRole('link', { name: 'the workflow package' }).click();
  await page.getByRole('heading', { name: 'Write a workflow' }).waitFor();
  await checkWidths('javadoc-package');
  for (const internal of ['workflow/internal', 'workflow/weave', 'server/ServerInspection.html']) {
    assert(!existsSync(join(TARGET, 'html/api/io/raftoral', internal)), internal);
  }
});
