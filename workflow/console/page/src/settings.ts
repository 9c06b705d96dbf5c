import { useEffect, useState } from 'preact/hooks';
import type { Zone } from './model/time';

/** The user's preferences, which are stored in the browser. */
export interface Settings {
  zone: Zone;
  theme: 'system' | 'light' | 'dark';
  /** The user's saved filters. */
  views: { name: string; address: string }[];
}

const KEY = 'raftoral.settings';
const DEFAULTS: Settings = { zone: 'local', theme: 'system', views: [] };

const listeners = new Set<() => void>();
let current: Settings = read();

function read(): Settings {
  try {
    const kept = JSON.parse(localStorage.getItem(KEY) ?? '{}') as Partial<Settings>;
    return {
      zone: kept.zone === 'utc' ? 'utc' : DEFAULTS.zone,
      theme: kept.theme === 'light' || kept.theme === 'dark' ? kept.theme : DEFAULTS.theme,
      views: Array.isArray(kept.views)
        ? kept.views.filter(view => typeof view?.name === 'string' && String(view.address).startsWith('#/runs'))
        : DEFAULTS.views,
    };
  } catch {
    // Storage may be disabled or contain invalid data.
    return DEFAULTS;
  }
}

function show(): void {
  if (current.theme === 'system') {
    delete document.documentElement.dataset['theme'];
  } else {
    document.documentElement.dataset['theme'] = current.theme;
  }
}

/** Applies the stored settings to the page. */
export function applySettings(): void {
  show();
}

// Otherwise the next change in this tab would overwrite what another tab has saved.
addEventListener('storage', () => {
  current = read();
  show();
  listeners.forEach(listener => listener());
});

export function change(changed: Partial<Settings>): void {
  current = { ...current, ...changed };
  try {
    localStorage.setItem(KEY, JSON.stringify(current));
  } catch {
    // Without storage, the setting lasts until the page is closed.
  }
  show();
  listeners.forEach(listener => listener());
}

export function useSettings(): Settings {
  const [settings, set] = useState(current);
  useEffect(() => {
    const listener = (): void => set(current);
    listeners.add(listener);
    return () => {
      listeners.delete(listener);
    };
  }, []);
  return settings;
}
