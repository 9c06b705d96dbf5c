import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { type Filter, queryOf } from '../model/filter';
import { address } from '../router';
import { change, useSettings } from '../settings';
import { Text } from '../ui/text';

/** The user's saved filters, which are stored in the browser and can be shared as links. */
export function Views({ filter }: { filter: Filter }): JSX.Element | null {
  const { views } = useSettings();
  const [name, setName] = useState<string | null>(null);
  const present = address(['runs'], queryOf(filter));
  const known = views.some(view => view.address === present);
  const isPlain = present === address(['runs']);
  if (views.length === 0 && isPlain) {
    return null;
  }
  const save = (event: Event): void => {
    event.preventDefault();
    const given = name?.trim() ?? '';
    if (given !== '') {
      change({ views: [...views.filter(view => view.name !== given), { name: given, address: present }] });
      setName(null);
    }
  };
  return (
    <nav class="chips" aria-label="Saved views">
      {views.map(view => (
        <span class={'chip view' + (view.address === present ? ' set' : '')} key={view.name}>
          <a href={view.address} aria-current={view.address === present ? 'page' : undefined}>
            <Text value={view.name} max={40} />
          </a>
          {view.address === present && (
            <button
              type="button"
              class="quiet"
              aria-label={'Delete the view ' + view.name}
              onClick={() => change({ views: views.filter(one => one !== view) })}
            >
              ✕
            </button>
          )}
        </span>
      ))}
      {!known && !isPlain && name === null && (
        <button type="button" class="small quiet" onClick={() => setName('')}>
          Save this view…
        </button>
      )}
      {name !== null && (
        <form class="where" onSubmit={save}>
          <input
            type="text"
            aria-label="Name of the view"
            placeholder="Name of this view"
            maxLength={40}
            value={name}
            ref={input => input?.focus()}
            onInput={event => setName(event.currentTarget.value)}
          />
          <button type="submit" class="small" disabled={name.trim() === ''}>
            Save
          </button>
        </form>
      )}
    </nav>
  );
}
