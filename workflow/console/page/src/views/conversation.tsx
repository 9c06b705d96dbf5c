import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { get, type Problem, problemOf } from '../api/client';
import { useLoad } from '../api/load';
import type { Conversation, RunDetail } from '../api/types';
import { money, tokensInWords } from '../model/conversation';
import { pretty } from '../model/json';
import { runQuery } from '../model/runs';
import { count, counted } from '../model/text';
import { Empty, Loading, ProblemNotice } from '../ui/notice';
import { Text } from '../ui/text';
import { Time, Took } from '../ui/time';

type Turn = Conversation['turns'][number];

const PAGE = 50;
/** Longer text is collapsed by default. */
const LONG_CHARS = 600;

const ROLES: Record<string, string> = { system: 'System', user: 'User', tool: 'Tool' };

/** Shows an agent's model calls as a conversation. */
export function ConversationView({ run, version }: { run: RunDetail; version: number }): JSX.Element {
  const ask = (before?: number, signal?: AbortSignal): Promise<Conversation> =>
    get<Conversation>(['runs', run.workflow, 'conversation'], { ...runQuery(run), limit: PAGE, before }, signal);
  const loaded = useLoad('conversation ' + run.run, signal => ask(undefined, signal), version);
  const [earlier, setEarlier] = useState<Turn[]>([]);
  const [problem, setProblem] = useState<Problem | null>(null);
  const [busy, setBusy] = useState(false);
  if (loaded.data === null) {
    return loaded.problem === null ? <Loading lines={6} /> : <ProblemNotice problem={loaded.problem} onRetry={loaded.reload} />;
  }
  const { turns: newest, total, tokens, cost } = loaded.data;
  if (total === 0) {
    return <Empty>This run has made no model calls.</Empty>;
  }
  // The latest page shifts as the run proceeds, so the pages may overlap.
  const all = new Map([...earlier, ...newest].map(turn => [turn.number, turn]));
  const turns = [...all.values()].sort((a, b) => a.number - b.number);
  // Many new calls can leave a gap between the pages, which must be fetched.
  const gap = turns.findLast((turn, i) => turn.number > (turns[i - 1]?.number ?? 0) + 1);
  const more = async (before: number): Promise<void> => {
    setBusy(true);
    try {
      const page = await ask(before);
      setEarlier(known => [...known, ...page.turns]);
      setProblem(null);
    } catch (thrown) {
      setProblem(problemOf(thrown));
    }
    setBusy(false);
  };
  return (
    <div class="conversation">
      <p class="facts" role="status">
        <strong>{counted(total, 'model call')}</strong>
        <span>{tokensInWords(tokens)}</span>
        {cost !== null && <strong>{money(cost)}</strong>}
      </p>
      <ProblemNotice problem={problem} />
      <ol class="plain">
        {turns.map(turn => (
          <li key={turn.number}>
            {turn === gap && (
              <button type="button" class="small" disabled={busy} onClick={() => void more(turn.number)}>
                {busy ? 'Loading…' : 'Show earlier messages'}
              </button>
            )}
            <TurnView turn={turn} />
          </li>
        ))}
      </ol>
    </div>
  );
}

function TurnView({ turn }: { turn: Turn }): JSX.Element {
  return (
    <article class={'turn ' + turn.state} aria-label={'Call ' + turn.number}>
      <header>
        <span class="number">{count(turn.number)}</span>
        <strong>{turn.model === null ? (turn.state === 'open' ? 'waiting for the model…' : 'no response') : <Text value={turn.model} max={80} />}</strong>
        <span>
          <Time at={turn.from} />, <Took from={turn.from} to={turn.to} />
        </span>
        {turn.attempts > 1 && <span class="warn-text">{turn.attempts} attempts</span>}
        {turn.branch !== '' && <span>branch {turn.branch.replace(/\.$/, '')}</span>}
        {turn.tokens.input + turn.tokens.output > 0 && <span>{tokensInWords(turn.tokens)}</span>}
        {turn.cost !== null && <span>{money(turn.cost)}</span>}
      </header>
      {turn.told.map((message, i) => (
        <Message key={i} who={ROLES[message.role] ?? message.role} kind={message.role} text={message.text} />
      ))}
      {turn.said !== null && turn.said !== '' && <Message who="Model" kind="model" text={turn.said} />}
      {turn.tools.map(tool => (
        <details class="tool" key={tool.id}>
          <summary>
            <span class="who">Tool calls</span>
            <strong>
              <Text value={tool.name} max={80} />
            </strong>{' '}
            <code>
              <Text value={tool.arguments} max={160} />
            </code>
            {tool.result === null ? (
              <span class="muted"> no result yet</span>
            ) : (
              <code class="muted">
                {' → '}
                <Text value={tool.result} max={160} />
              </code>
            )}
          </summary>
          <pre tabIndex={0}>{pretty(tool.arguments)}</pre>
          {tool.result !== null && <pre tabIndex={0}>{pretty(tool.result)}</pre>}
        </details>
      ))}
      {turn.error !== null && (
        <p class="bad-text">
          <Text value={turn.error} max={2_000} />
        </p>
      )}
    </article>
  );
}

function Message({ who, kind, text }: { who: string; kind: string; text: string }): JSX.Element {
  const [whole, setWhole] = useState(text.length <= LONG_CHARS);
  return (
    <div class={'message ' + kind}>
      <span class="who">{who}</span>
      <div>
        <p>
          <Text value={text} max={whole ? Infinity : LONG_CHARS} />
        </p>
        {!whole && (
          <button type="button" class="small" onClick={() => setWhole(true)}>
            Show all {count(text.length)} characters
          </button>
        )}
      </div>
    </div>
  );
}
