import { useEffect, useRef, useState } from 'preact/hooks';
import { headers, type Problem, problemOf, type Query, refused, urlOf } from './client';
import type { Run } from './types';

/** The results of a streaming search so far. */
export interface Found {
  runs: Run[];
  busy: boolean;
  /** Whether the search is complete. */
  over: boolean;
  problem: Problem | null;
  more: () => void;
}

const NOTHING: Omit<Found, 'more'> = { runs: [], busy: true, over: false, problem: null };
const SHOW_EVERY_MS = 100;

/**
 * Streams the matches of a slow search, such as one on variables. The stream is read only as far as
 * the user has requested, which applies backpressure.
 * @param key identifies the search; null for none
 */
export function useStreamingSearch(key: string | null, parameters: () => Query, page: number): Found {
  const [state, set] = useState(NOTHING);
  const search = useRef<Search | null>(null);
  useEffect(() => {
    if (key === null) {
      return undefined;
    }
    const mine = new Search(urlOf(['runs'], parameters()), set);
    search.current = mine;
    set(NOTHING);
    void mine.more(page);
    return () => mine.stop();
  }, [key]);
  return { ...state, more: () => void search.current?.more(page) };
}

class Search {
  private readonly abort = new AbortController();
  /** All received runs, which may be more than are displayed. */
  private readonly runs: Run[] = [];
  private wanted = 0;
  private ended = false;
  private reader: ReadableStreamDefaultReader<string> | null = null;
  private rest = '';
  private shownAt = 0;

  constructor(
    private readonly url: URL,
    private readonly show: (state: Omit<Found, 'more'>) => void,
  ) {}

  stop(): void {
    this.abort.abort();
  }

  async more(count: number): Promise<void> {
    this.wanted += count;
    try {
      this.tell({ busy: true });
      this.reader ??= await this.open();
      while (!this.ended && this.runs.length <= this.wanted) {
        this.ended = await this.read(this.reader);
      }
      this.tell({ over: this.ended && this.runs.length <= this.wanted });
    } catch (thrown) {
      this.tell({ problem: problemOf(thrown) });
    }
  }

  private async open(): Promise<ReadableStreamDefaultReader<string>> {
    const response = await fetch(this.url, {
      headers: headers({ accept: 'application/x-ndjson' }),
      signal: this.abort.signal,
      cache: 'no-store',
    });
    if (!response.ok || response.body === null) {
      return refused(response);
    }
    return response.body.pipeThrough(new TextDecoderStream()).getReader();
  }

  /**
   * Reads a chunk, which may end in the middle of a line. Returns whether the stream has ended.
   */
  private async read(reader: ReadableStreamDefaultReader<string>): Promise<boolean> {
    const { done, value } = await reader.read();
    const lines = (this.rest + (value ?? '')).split('\n');
    this.rest = done ? '' : lines.pop()!;
    for (const line of lines) {
      if (line.trim() !== '') {
        this.runs.push(JSON.parse(line) as Run);
      }
    }
    if (performance.now() - this.shownAt > SHOW_EVERY_MS) {
      this.tell({ busy: true });
    }
    return done;
  }

  private tell(changed: Partial<Found>): void {
    if (!this.abort.signal.aborted) {
      this.shownAt = performance.now();
      this.show({ busy: false, over: false, problem: null, ...changed, runs: this.runs.slice(0, this.wanted) });
    }
  }
}
