import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

/** Starts a cluster of real node processes, each with a console. */

const ROOT = resolve('../../..');
const COMMAND = process.env['RAFTORAL'] ?? join(ROOT, 'raftoral');
const READY_MS = 60_000;

/** Why tests with real nodes are skipped; false if they run. */
export const NO_COMMAND: string | false =
  process.env['RAFTORAL'] !== undefined || existsSync(join(ROOT, 'tools/target/launcher'))
    ? false
    : 'The command is not built: ./raftoral --version builds it';

export interface RealNode {
  name: string;
  /** The URL of the node's console. */
  url: string;
  /** Kills the process with SIGKILL. */
  kill: () => Promise<void>;
  /** Restarts the node with its data, waits only until its console listens, and updates `url`. */
  restart: () => Promise<void>;
}

export interface RealCluster {
  nodes: RealNode[];
  close: () => Promise<void>;
}

/**
 * Finds free ports below the ephemeral range, so that no connection takes them before the nodes start. Each test process has ten.
 */
async function freePorts(count: number): Promise<number[]> {
  const found: number[] = [];
  for (let port = 20_000 + ((10 * process.pid) % 10_000); found.length < count; port++) {
    const free = await new Promise<boolean>(answer => {
      const server = createServer();
      server.once('error', () => answer(false));
      server.listen(port, '127.0.0.1', () => server.close(() => answer(true)));
    });
    if (free) {
      found.push(port);
    }
  }
  return found;
}

function startNode(name: string, listen: string, peers: string, data: string, more: string[]): ChildProcess {
  const args = ['node', '--id', name, '--listen', listen, '--peers', peers, '--data', data, '--console', '127.0.0.1:0', ...more];
  return spawn(COMMAND, args, {
    env: { ...process.env, RAFTORAL_NO_BUILD: '1', RAFTORAL_JAVA_OPTS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx256m' },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode === null && child.signalCode === null) {
    const gone = new Promise(over => child.once('exit', over));
    child.kill('SIGKILL');
    await gone;
  }
}

/** Reads the console's URL from the node's log. */
function consoleOf(name: string, child: ChildProcess): Promise<string> {
  return new Promise((answer, fail) => {
    let log = '';
    const timer = setTimeout(() => fail(new Error(name + ' has no console after a minute:\n' + log)), READY_MS);
    child.stderr!.on('data', (part: Buffer) => {
      log = (log + part.toString()).slice(-10_000);
      const found = /The console is at (http\S+)/.exec(log);
      if (found !== null) {
        clearTimeout(timer);
        answer(found[1]! + '/');
      }
    });
    child.once('exit', code => {
      clearTimeout(timer);
      fail(new Error(name + ' ended with ' + code + ':\n' + log));
    });
  });
}

/**
 * Starts the nodes. They serve requests once they have elected a leader.
 *
 * @param tokens tokens by user name; empty for no authentication
 * @param roles the roles of the users who are not operators
 */
export async function startCluster(tokens: Record<string, string> = {}, roles: Record<string, string> = {}, size = 3): Promise<RealCluster> {
  const data = mkdtempSync(join(tmpdir(), 'raftoral-page-'));
  const people = Object.entries(tokens).map(([name, token]) => (roles[name] ?? 'operator') + ' token ' + name + ' ' + token + '\n');
  const more = people.length === 0 ? [] : ['--access-file', join(data, 'access'), '--tls', join(data, 'certs')];
  writeFileSync(join(data, 'access'), people.join(''));
  const addresses = (await freePorts(size)).map((port, i) => ({ name: 'n' + (i + 1), listen: '127.0.0.1:' + port }));
  if (people.length > 0) {
    // A node with an access file needs TLS on its own port.
    const names = addresses.map(({ name }) => name).join(',');
    execFileSync(COMMAND, ['certs', '--out', join(data, 'certs'), '--nodes', names], { env: { ...process.env, RAFTORAL_NO_BUILD: '1' } });
  }
  const peers = addresses.map(({ name, listen }) => name + '=' + listen).join(',');
  const processes = addresses.map(({ name, listen }) => startNode(name, listen, peers, join(data, name), more));
  const close = async (): Promise<void> => {
    await Promise.all(processes.map(kill));
    rmSync(data, { recursive: true, force: true });
  };
  try {
    const urls = await Promise.all(processes.map((child, i) => consoleOf(addresses[i]!.name, child)));
    const nodes = addresses.map(({ name, listen }, i): RealNode => {
      const node = {
        name,
        url: urls[i]!,
        kill: () => kill(processes[i]!),
        restart: async () => {
          processes[i] = startNode(name, listen, peers, join(data, name), more);
          node.url = await consoleOf(name, processes[i]!);
        },
      };
      return node;
    });
    return { nodes, close };
  } catch (failed) {
    await close();
    throw failed;
  }
}
