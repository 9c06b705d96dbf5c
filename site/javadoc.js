// Writes one Javadoc of all modules to target/api. The parent POM defines which sources are public API.
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { ROOT, TARGET, VERSION, listFiles, read } from './repository.js';

const pathspecs = [...read('pom.xml').matchAll(/<include>(io\/raftoral\/.*?)</g)].map(
  ([, pattern]) => `:(glob)**/src/main/java*/${pattern}`,
);
const sources = listFiles(...pathspecs);
const modules = new Set(sources.map(source => source.split('/src/')[0]));
const classPath = new Set(
  [...modules].flatMap(module => [
    `${module}/target/classes`,
    ...read(`${module}/target/javadoc.classpath`).trim().split(delimiter),
  ]),
);

const output = join(TARGET, 'api');
const title = `Raftoral ${VERSION} API`;
const options = [
  ['-d', output],
  ['-classpath', [...classPath].join(delimiter)],
  ['-overview', 'site/overview.html'],
  ['-doctitle', title, '-windowtitle', title],
  ['-header', '<a href="{@docRoot}/../index.html" style="color: white">Manual</a>'],
  ['-group', 'Workflows', 'io.raftoral.workflow*'],
  ['-group', 'Testing', 'io.raftoral.simulation*:io.raftoral.spring.boot.test:io.raftoral.agents.scripted'],
  ['-group', 'Integrations', 'io.raftoral*'],
  ['-group', 'Raft', 'io.raftoral.raft*:io.raftoral.server'],
  ['-encoding', 'UTF-8', '-Xdoclint:all,-missing', '-notimestamp', '-quiet'],
  sources,
].flat();

rmSync(output, { recursive: true, force: true });
mkdirSync(output, { recursive: true });
const optionFile = join(TARGET, 'javadoc.options');
writeFileSync(optionFile, options.map(option => JSON.stringify(option)).join('\n'));
execFileSync(`${process.env['JAVA_HOME']}/bin/javadoc`, ['-J-XX:TieredStopAtLevel=1', `@${optionFile}`], {
  cwd: ROOT,
  stdio: 'inherit',
});
