// What the site's scripts know about the checkout.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('..', import.meta.url));
export const TARGET = join(ROOT, 'site/target');
export const BASE = posix.join('/', process.env['SITE_BASE'] ?? '', '/');
export const SUMMARY = 'Durable workflows inside your Java service, replicated with Raft.';
export const VERSION = /<version>(.*?)</.exec(read('pom.xml'))?.[1];

/** @param {string} file a path from the repository's root */
export function read(file) {
  return readFileSync(join(ROOT, file), 'utf8');
}

/**
 * Lists the matching files that Git does not ignore.
 * @param {string[]} pathspecs
 */
export function listFiles(...pathspecs) {
  const options = ['-z', '--cached', '--others', '--exclude-standard'];
  return execFileSync('git', ['ls-files', ...options, '--', ...pathspecs], { cwd: ROOT, encoding: 'utf8' })
    .split('\0')
    .filter(file => file !== '' && existsSync(join(ROOT, file)));
}

/**
 * Returns a file's path on the site. Static hosts hide directories whose names start with a dot.
 * @param {string} file
 */
export function sitePath(file) {
  return file.replace(/^\./, '').replace(/README\.md$/, 'index.md');
}

/** Returns the sections of the sidebar and of llms.txt: those of docs/README.md. */
export function contents() {
  return read('docs/README.md')
    .split(/^## /m)
    .slice(1)
    .map(section => ({
      title: section.split('\n')[0],
      pages: [...section.matchAll(/^- \[(.+?)]\((.+?)\)/gm)].map(([, title, link]) => ({
        title,
        file: posix.join('docs', link),
      })),
    }));
}
