// Runs the page's unit tests, and its browser tests if Chromium is installed: node test/run.mjs [FILE [NAME]]. Both arguments
// match substrings. LATE=SEED reorders the fake server's responses, and SECOND_TRY=1 retries a failed file once. QUICK=1
// leaves out the long files, each of which starts a real cluster.
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { build } from 'esbuild';

const [pattern = '', name = ''] = process.argv.slice(2);
const long = ['approver', 'client', 'confirmed', 'search', 'together'].map(each => each + '.test.ts');
const entries = readdirSync('test')
  .filter(file => file.endsWith('.test.ts') && file.includes(pattern))
  .filter(file => process.env.QUICK === undefined || !long.includes(file));
await build({
  entryPoints: entries.map(file => 'test/' + file),
  outdir: 'build/test',
  outExtension: { '.js': '.mjs' },
  bundle: true,
  platform: 'node',
  format: 'esm',
  packages: 'external',
  sourcemap: 'inline',
  logLevel: 'warning',
});

function passes(file) {
  const only = name === '' ? [] : ['--test-name-pattern=' + name];
  const built = 'build/test/' + file.replace(/\.ts$/, '.mjs');
  const run = spawnSync(process.execPath, ['--enable-source-maps', '--test', '--test-reporter=spec', ...only, built], { stdio: 'inherit' });
  return run.status === 0;
}

const failedOnce = entries.filter(file => !passes(file));
const failed = process.env.SECOND_TRY === undefined ? failedOnce : failedOnce.filter(file => !passes(file));
for (const file of failedOnce) {
  console.error(failed.includes(file) ? `page: test/${file} has failed` : `page: test/${file} is a flake: it passed at its second try only`);
}
process.exit(failed.length === 0 ? 0 : 1);
