import type { JSX } from 'preact';
import { useEffect, useId, useState } from 'preact/hooks';
import { get, getRun } from '../api/client';
import type { Run, RunPage } from '../api/types';
import { uniqueIdMatch } from '../model/runs';
import { address, go } from '../router';
import { ListedStatus } from '../ui/status';
import { Text } from '../ui/text';

const SHOWN = 7;
const TYPING_MS = 150;
/** The minimum query length. A single character would match nearly every ID. */
const SHORTEST = 2;

/**
 * A search box with live suggestions. It opens the run with a full or partial ID, or the list if
 * several match.
 * @param input the element that the keyboard shortcut focuses
 */
export function FindRun({ input }: { input: { current: HTMLInputElement | null } }): JSX.Element {
  const [text, setText] = useState('');
  const [matches, setMatches] = useState<Run[]>([]);
  const [chosen, setChosen] = useState(-1);
  const id = useId();
  const part = text.trim();

  useEffect(() => {
    setChosen(-1);
    if (part.length < SHORTEST) {
      setMatches([]);
      return undefined;
    }
    const abort = new AbortController();
    const timer = setTimeout(async () => {
      try {
        setMatches((await get<RunPage>(['runs'], { text: part, newest: true, limit: SHOWN }, abort.signal)).runs);
      } catch {
        // Submitting repeats the search and reports the error.
      }
    }, TYPING_MS);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  }, [part]);

  const leave = (to: string): void => {
    go(to);
    setText('');
    // Re-enable the keyboard shortcuts.
    input.current?.blur();
  };
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const run = matches[chosen];
    if (part === '' || run !== undefined) {
      return run === undefined ? undefined : leave(address(['run', run.workflow]));
    }
    try {
      await getRun(part, { values: 'text', valueChars: 0 });
      leave(address(['run', part]));
    } catch {
      const found = await get<RunPage>(['runs'], { text: part, newest: true, limit: 50 }).catch(() => null);
      const only = found === null ? undefined : uniqueIdMatch(found, part);
      leave(only === undefined ? address(['runs'], { text: part }) : address(['run', only.workflow]));
    }
  };
  const move = (event: KeyboardEvent): void => {
    const by = event.key === 'ArrowDown' ? 1 : event.key === 'ArrowUp' ? -1 : 0;
    if (by !== 0 && matches.length > 0) {
      event.preventDefault();
      setChosen(at => Math.min(matches.length - 1, Math.max(-1, at + by)));
    } else if (event.key === 'Escape') {
      setText('');
    }
  };
  return (
    <form class="find" role="search" onSubmit={event => void submit(event)}>
      <input
        ref={input}
        type="text"
        role="combobox"
        autocomplete="off"
        placeholder="Search by ID or value  ( / )"
        aria-label="Go to the run whose ID or searchable value contains this text"
        aria-expanded={matches.length > 0}
        aria-controls={id}
        aria-activedescendant={chosen < 0 ? undefined : id + chosen}
        value={text}
        onInput={event => setText(event.currentTarget.value)}
        onKeyDown={move}
        onBlur={() => setMatches([])}
      />
      {matches.length > 0 && (
        <ul class="plain matches" role="listbox" id={id} aria-label="Matching runs">
          {matches.map((run, i) => (
            <li
              key={run.run}
              id={id + i}
              role="option"
              aria-selected={i === chosen}
              // Keep the focus in the input, so that the list stays open until the click completes.
              onMouseDown={event => event.preventDefault()}
              onClick={() => leave(address(['run', run.workflow]))}
            >
              <ListedStatus run={run} />{' '}
              <strong>
                <Text value={run.workflow} max={60} />
              </strong>{' '}
              <span class="muted">
                <Text value={Object.values(run.values ?? {}).join(' · ')} max={80} />
              </span>
            </li>
          ))}
        </ul>
      )}
    </form>
  );
}
