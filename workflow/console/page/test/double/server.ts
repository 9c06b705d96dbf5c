import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { answer, Cluster, Refusal } from './answers';
import * as data from './data';

/**
 * A fake console server without a cluster. It implements openapi.yaml with data that fills every view, including large timelines
 * and hostile strings. It shares its generated types with the page.
 */
export interface Double {
  url: string;
  /** Requests that changed something, as "METHOD /path body". */
  changes: string[];
  /** The required access token; empty for no authentication. */
  token: string;
  /** Whether it rejects event streams, as if their limit were reached. */
  full: boolean;
  /** Sends an event to all open streams. */
  send: (event: string, body: unknown) => void;
  /** Simulates a killed node: finishes pending requests, closes all connections, and refuses new ones until `restart`. */
  kill: () => Promise<void>;
  restart: () => Promise<void>;
  close: () => Promise<void>;
}

/** The real console's Content Security Policy. */
export const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src 'self'; connect-src 'self'; manifest-src 'self';" +
  " base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

const TYPES: Record<string, string> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
};

/**
 * With LATE=SEED, responses get random delays and arrive out of order, as on a busy machine. This exposes races in the tests and
 * in the page.
 */
function lateness(seed = Number(process.env['LATE'] ?? 0)): () => Promise<void> {
  let drawn = seed;
  return async () => {
    if (seed !== 0) {
      drawn = (drawn * 48_271) % 2_147_483_647;
      await new Promise(later => setTimeout(later, [0, 0, 40, 250][(drawn >> 8) % 4]));
    }
  };
}

/** Serves the built page from a directory, and the fake API. */
export async function startDouble(page: string, port = 0): Promise<Double> {
  const cluster = new Cluster();
  const changes: string[] = [];
  const demands = { token: '', full: false };
  const late = lateness();
  const ticks = setInterval(() => {
    cluster.send('activity', cluster.activity(1, 1));
    cluster.send('cluster', data.cluster());
  }, 1_000);

  const api = async (request: IncomingMessage, response: ServerResponse, url: URL): Promise<void> => {
    const path = url.pathname.split('/').slice(3).map(decodeURIComponent);
    if (demands.token !== '' && request.headers.authorization !== 'Bearer ' + demands.token) {
      const problem = {
        type: 'about:blank',
        title: 'Unauthorized',
        status: 401,
        detail: 'the access token is not valid',
        code: 'UNAUTHENTICATED',
        retryable: false,
      };
      response.writeHead(401, { 'content-type': 'application/problem+json' }).end(JSON.stringify(problem));
      return;
    }
    if (path[0] === 'events' && demands.full) {
      const problem = { type: 'about:blank', title: 'Too Many Requests', status: 429, detail: 'full', code: 'OVERLOADED', retryable: true };
      response.writeHead(429, { 'content-type': 'application/problem+json' }).end(JSON.stringify(problem));
      return;
    }
    if (path[0] === 'events') {
      response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' });
      cluster.streams.add(response);
      response.on('close', () => cluster.streams.delete(response));
      cluster.send('cluster', data.cluster());
      cluster.send('statistics', cluster.statistics());
      cluster.batches.forEach(({ batch }) => cluster.send('batch', batch));
      url.searchParams.getAll('run').forEach(id => {
        const run = cluster.runs.find(one => one.workflow === id);
        return run !== undefined && cluster.send('run', { run, doing: cluster.doing(run) });
      });
      return;
    }
    const body = await text(request).catch(() => null);
    if (body === null) {
      // The browser has aborted the request.
      return;
    }
    const method = request.method ?? 'GET';
    const dryRun = url.searchParams.get('dryRun') === 'true';
    if (method !== 'GET' && !dryRun) {
      changes.push(method + ' /' + path.join('/') + ' ' + body);
    }
    if (request.headers.accept === 'application/x-ndjson' && path.join('/') === 'runs') {
      response.writeHead(200, { 'content-type': 'application/x-ndjson' });
      cluster.matching(url.searchParams).forEach(run => response.write(JSON.stringify(run) + '\n'));
      response.end();
      return;
    }
    try {
      // Write 0.0 and 1.0, as Java does for doubles.
      const found = JSON.stringify(answer(cluster, { method, path, query: url.searchParams, body, dryRun })).replace(
        /"share":([01])\b/g,
        '"share":$1.0',
      );
      response.writeHead(200, { 'content-type': 'application/json' }).end(found);
    } catch (thrown) {
      const refusal = thrown instanceof Refusal ? thrown : new Refusal(500, 'FAILED', String(thrown));
      const problem = {
        type: 'about:blank',
        title: refusal.code,
        status: refusal.status,
        detail: refusal.message,
        code: refusal.code,
        retryable: false,
      };
      response.writeHead(refusal.status, { 'content-type': 'application/problem+json' }).end(JSON.stringify(problem));
    }
  };

  const underWay = new Set<Promise<void>>();
  const answerLate = (request: IncomingMessage, response: ServerResponse, url: URL): Promise<unknown> => {
    const answered = late().then(() => api(request, response, url));
    underWay.add(answered);
    return answered.then(() => underWay.delete(answered));
  };

  const file = async (response: ServerResponse, path: string): Promise<void> => {
    const name = path === '/' ? 'index.html' : path.slice(1);
    try {
      const content = await readFile(join(page, name));
      response
        .writeHead(200, { 'content-type': TYPES[extname(name)] ?? 'application/octet-stream', 'content-security-policy': POLICY })
        .end(content);
    } catch {
      response.writeHead(404).end();
    }
  };

  const listen = async (at: number): Promise<Server> => {
    const server = createServer((request, response) => {
      const url = new URL(request.url ?? '/', 'http://double');
      void (url.pathname.startsWith('/api/v1/') ? answerLate(request, response, url) : file(response, url.pathname));
    });
    await new Promise<void>(ready => server.listen(at, '127.0.0.1', ready));
    return server;
  };
  let server = await listen(port);
  const kept = (server.address() as AddressInfo).port;
  const kill = async (): Promise<void> => {
    await Promise.all(underWay);
    server.closeAllConnections();
    await new Promise(closed => server.close(closed));
  };
  return Object.assign(demands, {
    url: 'http://127.0.0.1:' + kept + '/',
    changes,
    send: (event: string, body: unknown) => cluster.send(event, body),
    kill,
    restart: async () => {
      server = await listen(kept);
    },
    close: async () => {
      clearInterval(ticks);
      await kill();
    },
  });
}
