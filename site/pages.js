// Assembles VitePress's input in target/pages: the repository's Markdown, the files that it links to, and llms.txt.
import { cpSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { BASE, ROOT, SUMMARY, TARGET, VERSION, contents, listFiles, read, sitePath } from './repository.js';

const PAGES = join(TARGET, 'pages');
/** Matches code too, so that text in it is not taken for a link. The group is a relative link's path. */
const CODE_OR_LINK = /```[^]*?```|`[^`\n]*`|(?<=]\()([^()\s:#]+)(?=[#)])/g;

/**
 * @param {string} path
 * @param {string} text
 */
function write(path, text) {
  mkdirSync(dirname(join(PAGES, path)), { recursive: true });
  writeFileSync(join(PAGES, path), text);
}

/**
 * Returns a link's address on the site, and publishes its target unless that is a page.
 * A link to the source of a public type leads to its Javadoc.
 * @param {string} page
 * @param {string} link
 */
function publishLink(page, link) {
  const file = posix.join(posix.dirname(page), link);
  if (file.startsWith('../') || !statSync(join(ROOT, file), { throwIfNoEntry: false })?.isFile()) {
    throw new Error(`${page} links to ${link}, which is not a file of the repository`);
  }
  let path = sitePath(file);
  const javadoc = file.replace(/^.*\/src\/main\/java\/(.*)\.java$/, 'api/$1.html');
  if (javadoc !== file && existsSync(join(TARGET, javadoc))) {
    path = javadoc;
  } else if (/\.(png|svg)$/.test(file)) {
    cpSync(join(ROOT, file), join(PAGES, path));
  } else if (!file.endsWith('.md')) {
    // With this suffix, browsers show a source file instead of downloading it.
    path += '.txt';
    write(`public/${path}`, read(file));
  }
  return `./${posix.relative(posix.dirname(sitePath(page)), path)}`;
}

const sections = contents();
const listed = sections.flatMap(section => section.pages.map(page => page.file));
const unlisted = listFiles(':(glob)docs/*.md', ':!docs/README.md').filter(file => !listed.includes(file));
if (unlisted.length > 0) {
  throw new Error(`add ${unlisted.join(', ')} to docs/README.md`);
}

rmSync(PAGES, { recursive: true, force: true });
for (const page of listFiles('*.md')) {
  const text = read(page).replace(CODE_OR_LINK, (match, link) => (link ? publishLink(page, link) : match));
  write(sitePath(page), text.replace(/^- \[ ] /gm, '- '));
  write(`public/${sitePath(page)}`, text);
}
cpSync(join(TARGET, 'api'), join(PAGES, 'public/api'), { recursive: true });
cpSync(join(ROOT, 'site/node_modules/mermaid/dist/mermaid.min.js'), join(PAGES, 'public/mermaid.min.js'));

const index = sections.map(({ title, pages }) => {
  const links = pages.map(page => `- [${page.title}](${BASE}${sitePath(page.file)})\n`);
  return `\n## ${title}\n\n${links.join('')}`;
});
write(
  'public/llms.txt',
  `# Raftoral for Java\n\n> ${SUMMARY}\n\nThis is the manual of version ${VERSION}, as Markdown. ` +
    `See also the [overview](${BASE}index.md) and the [Javadoc](${BASE}api/index.html).\n${index.join('')}`,
);
