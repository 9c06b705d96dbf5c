import { useLayoutEffect, useState } from 'preact/hooks';

/**
 * The current view. Its whole state is in the URL fragment, so links can be shared and the server
 * needs only one page.
 */
export interface Route {
  path: string[];
  query: URLSearchParams;
}

function parse(hash: string): Route {
  const address = hash.replace(/^#\/?/, '');
  const mark = address.indexOf('?');
  const path = mark < 0 ? address : address.slice(0, mark);
  return {
    path: path === '' ? [] : path.split('/').map(decoded),
    query: new URLSearchParams(mark < 0 ? '' : address.slice(mark + 1)),
  };
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    // The URL has a malformed escape, such as a lone %.
    return part;
  }
}

/** Builds the URL fragment of a view, omitting empty query parameters. */
export function address(path: string[], query: Record<string, string | string[] | undefined> = {}): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    for (const one of Array.isArray(value) ? value : [value]) {
      if (one !== undefined && one !== '') {
        search.append(name, one);
      }
    }
  }
  const text = search.toString();
  return '#/' + path.map(encodeURIComponent).join('/') + (text === '' ? '' : '?' + text);
}

/** Navigates to an address. `replace` adds no history entry. */
export function go(to: string, replace = false): void {
  if (replace) {
    history.replaceState(null, '', to);
    dispatchEvent(new HashChangeEvent('hashchange'));
  } else {
    location.hash = to;
  }
}

/** Returns the current route, which may have changed during an asynchronous operation. */
export function present(): Route {
  return parse(location.hash);
}

export function useRoute(): Route {
  const [route, set] = useState(() => parse(location.hash));
  // An ordinary effect runs after the next paint, and would miss a navigation until then.
  useLayoutEffect(() => {
    const listener = (): void => set(parse(location.hash));
    addEventListener('hashchange', listener);
    return () => removeEventListener('hashchange', listener);
  }, []);
  return route;
}
