import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { type Browser, chromium, type Page } from 'playwright-core';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome', 'chrome'];

/** Returns the browser executable from $CHROMIUM or the PATH; null if there is none. */
export function findChromium(): string | null {
  const named = process.env['CHROMIUM'];
  const found = (process.env['PATH'] ?? '').split(delimiter).flatMap(folder => NAMES.map(name => join(folder, name)));
  for (const path of named === undefined ? found : [named]) {
    try {
      accessSync(path, constants.X_OK);
      return path;
    } catch {
      // Try the next candidate.
    }
  }
  return null;
}

/** Why browser tests are skipped; false if they run. */
export const NO_BROWSER: string | false =
  findChromium() === null ? 'Chromium is not installed: apt-get install chromium, or set CHROMIUM' : false;

export function launch(): Promise<Browser> {
  return chromium.launch({
    executablePath: findChromium()!,
    // Keep Chromium from contacting external hosts at startup.
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
}

export interface Tab {
  page: Page;
  /** The tab's script errors and Content Security Policy violations. */
  faults: string[];
}

export async function openTab(browser: Browser): Promise<Tab> {
  const context = await browser.newContext({ acceptDownloads: true, timezoneId: 'Europe/Paris' });
  const page = await context.newPage();
  page.setDefaultTimeout(30_000);
  const faults: string[] = [];
  page.on('pageerror', error => faults.push(String(error)));
  page.on('console', message => {
    if (message.type() === 'error' && !message.text().startsWith('Failed to load resource')) {
      faults.push(message.text());
    }
  });
  return { page, faults };
}
