// Tests of the page: those of its logic, and those in a real browser where there is one. node test/run.mjs [FILE [NAME]], each a part of it.
// LATE=SEED lets answers of the console's double overtake each other; with SECOND_TRY=1 a file that fails is run once more.
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { build } from 'esbuild';

const [pattern = '', name = ''] = process.argv.slice(2);
const entries = readdirSync('test').filter(file => file.endsWith('.test.ts') && file.includes(pattern));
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
