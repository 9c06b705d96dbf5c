// Fails if the built site links to a missing file or anchor, or loads anything from another host.
// VitePress itself checks neither anchors nor the Javadoc. Links to other sites are not followed.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { BASE, TARGET } from './repository.js';

const HTML = join(TARGET, 'html');
const SITE = `https://site.invalid${BASE}`;

const files = new Set(readdirSync(HTML, { recursive: true, encoding: 'utf8' }));
const pages = new Map(
  [...files].filter(file => file.endsWith('.html')).map(file => [file, readFileSync(join(HTML, file), 'utf8')]),
);
const anchors = new Set(
  [...pages].flatMap(([page, html]) =>
    [...html.matchAll(/ id="([^"]*)"/g)].map(([, id]) => `${page}#${id.replace('&lt;', '<').replace('&gt;', '>')}`),
  ),
);

/** @param {URL} url */
function exists(url) {
  const file = decodeURIComponent(url.pathname.replace(/\/$/, '/index.html').slice(BASE.length));
  return url.href.startsWith(SITE) && (url.hash ? anchors.has(file + decodeURIComponent(url.hash)) : files.has(file));
}

/** @type {Set<string>} */
const broken = new Set();
for (const [page, html] of pages) {
  for (const [, tag, link] of html.matchAll(/<(\w+)[^<>]*? (?:href|src)="([^"]*)"/g)) {
    const isExempt = link.startsWith('data:') || (tag === 'a' && /^\w+:/.test(link));
    if (!isExempt && !exists(new URL(link, SITE + page))) broken.add(`${page}: ${link}`);
  }
}
for (const [, link] of readFileSync(join(HTML, 'llms.txt'), 'utf8').matchAll(/]\((.*?)\)/g)) {
  if (!exists(new URL(link, SITE))) broken.add(`llms.txt: ${link}`);
}

console.log([...broken, `${broken.size} broken links in ${pages.size} pages`].join('\n'));
process.exitCode = broken.size === 0 ? 0 : 1;
