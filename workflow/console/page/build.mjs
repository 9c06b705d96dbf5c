// Builds the page into a folder: node build.mjs FOLDER
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';

const folder = process.argv[2];
if (folder === undefined) {
  throw new Error('usage: node build.mjs FOLDER');
}

await mkdir(folder, { recursive: true });
const { metafile } = await build({
  entryPoints: { app: 'src/main.tsx' },
  outdir: folder,
  bundle: true,
  format: 'esm',
  minify: true,
  charset: 'utf8',
  legalComments: 'eof',
  target: ['chrome120', 'firefox121', 'safari17'],
  jsx: 'automatic',
  jsxImportSource: 'preact',
  logLevel: 'warning',
  metafile: true,
});
for (const file of ['index.html', 'icon.svg']) {
  await copyFile(join('src', file), join(folder, file));
}

// Collect the licences of the bundled third-party packages.
const packages = new Set(Object.keys(metafile.inputs).flatMap((input) => /^node_modules\/(?:@[^/]+\/)?[^/]+/.exec(input) ?? []));
const notices = await Promise.all(
  [...packages].sort().map(async (home) => {
    const { name, version } = JSON.parse(await readFile(join(home, 'package.json'), 'utf8'));
    return `${name} ${version}\n\n${await readFile(join(home, 'LICENSE'), 'utf8')}`;
  }),
);
await writeFile(join(folder, 'licenses.txt'), `The page is made with:\n\n${notices.join('\n')}`);
