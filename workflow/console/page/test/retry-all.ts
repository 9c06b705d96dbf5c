// Resumes all waiting runs from the overview, and leaves screenshots in build/.
import assert from 'node:assert/strict';
import { launch, openTab } from './browser';

const [url = '', waiting = ''] = process.argv.slice(2);
const browser = await launch();
try {
  const { page, faults } = await openTab(browser);
  page.setDefaultTimeout(90_000);
  await page.goto(url);
  const health = page.getByRole('region', { name: 'Health' });
  await health.getByRole('link', { name: /^\d+ charge$/ }).click();
  await page.getByRole('link', { name: /^order-/ }).first().click();
  await page.getByRole('region', { name: 'Current activity' }).getByText('waiting for an operator to retry').waitFor();
  await page.screenshot({ path: 'build/drill-run.png' });

  await page.goto(url);
  await health.getByRole('button', { name: 'Retry all…' }).waitFor();
  await page.screenshot({ path: 'build/drill-overview.png' });
  await health.getByRole('button', { name: 'Retry all…' }).click();
  const confirm = page.getByRole('button', { name: `Retry step in ${waiting} runs` });
  await confirm.waitFor();
  await page.screenshot({ path: 'build/drill-dialog.png' });
  await page.getByLabel('Retries per second').fill('100');
  await confirm.click();
  await page.getByText(`${waiting} retried, 0 rejected`).waitFor();
  assert.deepEqual(faults, []);
} finally {
  await browser.close();
}
