import { parseExactly } from '../model/json';
import type { ProblemBody, RunDetail } from './types';

/** All requests go to the console that served this page. */

const BASE = new URL('api/v1/', document.baseURI);
const TOKEN = 'raftoral.token';

/** A failed request. */
export class Problem extends Error {
  constructor(
    readonly code: string,
    detail: string,
    readonly status: number,
    readonly retryable: boolean,
  ) {
    super(detail);
  }

  /** Whether the request may have been executed. A retry with the same key is safe. */
  get unsure(): boolean {
    // A proxy that cannot reach the console reports only an HTTP status.
    return this.code === 'OUTCOME_UNKNOWN' || this.code === 'UNREACHABLE' || this.code.startsWith('HTTP_5');
  }

  /**
   * Whether the next attempt needs a new idempotency key. Other rejections say nothing about earlier attempts, which may have
   * been executed.
   */
  get consumesKey(): boolean {
    return this.code === 'UPDATE_REFUSED' || this.code === 'ID_IN_USE';
  }
}

/** Converts any exception to a problem for display. */
export function problemOf(thrown: unknown): Problem {
  if (thrown instanceof Problem) {
    return thrown;
  }
  return new Problem('PAGE', thrown instanceof Error ? thrown.message : String(thrown), 0, false);
}

export type Query = Record<string, string | number | boolean | string[] | null | undefined>;

const refusals = new Set<(reason: string) => void>();

/** Calls the listener when the console requires authentication. The reason is empty unless a token was refused. */
export function onUnauthenticated(listener: (reason: string) => void): () => void {
  refusals.add(listener);
  return () => refusals.delete(listener);
}

export function hasToken(): boolean {
  return sessionStorage.getItem(TOKEN) !== null;
}

/** Stores the access token until this tab is closed. */
export function signIn(token: string): void {
  sessionStorage.setItem(TOKEN, token);
  location.reload();
}

/** Forgets the token. The reload drops everything that was loaded with it. */
export function signOut(): void {
  sessionStorage.removeItem(TOKEN);
  location.reload();
}

export function headers(more: Record<string, string> = {}): Record<string, string> {
  const token = sessionStorage.getItem(TOKEN);
  return token === null ? more : { ...more, authorization: 'Bearer ' + token };
}

/** Builds an API URL. Each segment is encoded, because IDs may contain any character. */
export function urlOf(path: string[], query: Query = {}): URL {
  const url = new URL(path.map(segment).join('/'), BASE);
  for (const [name, value] of Object.entries(query)) {
    for (const one of Array.isArray(value) ? value : [value]) {
      if (one !== null && one !== undefined && one !== '') {
        url.searchParams.append(name, String(one));
      }
    }
  }
  return url;
}

/**
 * Browsers remove "." and ".." from paths even if they are encoded, which would change the
 * request's target.
 */
function segment(part: string): string {
  if (part === '.' || part === '..') {
    throw new Problem('BAD_REQUEST', 'A browser cannot use "' + part + '" in a URL path. Use the raftoral CLI instead.', 0, false);
  }
  return encodeURIComponent(part);
}

/** Throws the problem of an error response. */
export async function refused(response: Response): Promise<never> {
  let body: Partial<ProblemBody> = {};
  try {
    body = (await response.json()) as Partial<ProblemBody>;
  } catch {
    // The response came from a proxy, so only its status is available.
  }
  const detail = body.detail ?? 'The console returned ' + response.status + ' ' + response.statusText;
  if (response.status === 401) {
    refusals.forEach(listener => listener(hasToken() ? detail : ''));
    sessionStorage.removeItem(TOKEN);
  }
  throw new Problem(body.code ?? 'HTTP_' + response.status, detail, response.status, body.retryable ?? response.status === 503);
}

async function request<T>(url: URL, init: RequestInit): Promise<T> {
  let response: Response;
  try {
    response = await fetch(url, { ...init, credentials: 'same-origin', cache: 'no-store' });
    if (response.ok) {
      return parseExactly(await response.text()) as T;
    }
  } catch (failed) {
    if (init.signal?.aborted === true) {
      throw failed;
    }
    throw new Problem('UNREACHABLE', 'The console at ' + BASE.host + ' is unreachable.', 0, true);
  }
  return refused(response);
}

export function get<T>(path: string[], query: Query = {}, signal?: AbortSignal): Promise<T> {
  return request<T>(urlOf(path, query), { headers: headers({ accept: 'application/json' }), ...(signal && { signal }) });
}

/**
 * Sends a mutating request.
 * @param json the body as a string, which preserves numeric precision
 * @param key the idempotency key, which is the same for all retries
 */
export function send<T>(
  method: 'POST' | 'PUT' | 'DELETE',
  path: string[],
  json: string | null,
  options: { query?: Query; key?: string | undefined; signal?: AbortSignal } = {},
): Promise<T> {
  const more: Record<string, string> = { accept: 'application/json' };
  if (json !== null) {
    more['content-type'] = 'application/json';
  }
  if (options.key !== undefined) {
    more['idempotency-key'] = options.key;
  }
  return request<T>(urlOf(path, options.query), {
    method,
    headers: headers(more),
    ...(json !== null && { body: json }),
    ...(options.signal && { signal: options.signal }),
  });
}

/** Builds a JSON object from already serialized values, omitting undefined ones. */
export function jsonObject(fields: Record<string, string | undefined>): string {
  const written = Object.entries(fields).filter(([, json]) => json !== undefined);
  return '{' + written.map(([name, json]) => JSON.stringify(name) + ':' + json).join(',') + '}';
}

/** Returns a new idempotency key. */
export function newKey(): string {
  // randomUUID is unavailable on pages that are served remotely without TLS.
  const random = crypto.getRandomValues(new Uint8Array(16));
  return 'console-' + Array.from(random, byte => byte.toString(16).padStart(2, '0')).join('');
}

/** Loads a run from the cluster or else from the export. Consoles of earlier releases reject only the second request. */
export async function getRun(id: string, query: Query, signal?: AbortSignal): Promise<RunDetail> {
  try {
    return await get<RunDetail>(['runs', id], query, signal);
  } catch (thrown) {
    if (problemOf(thrown).status !== 404) {
      throw thrown;
    }
    return get<RunDetail>(['runs', id], { ...query, includeExport: true }, signal);
  }
}
