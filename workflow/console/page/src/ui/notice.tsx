import type { ComponentChildren, JSX } from 'preact';
import type { Problem } from '../api/client';
import { Text } from './text';

/** Shows an error from the console. */
export function ProblemNotice({ problem, onRetry }: { problem: Problem | null; onRetry?: () => void }): JSX.Element | null {
  if (problem === null) {
    return null;
  }
  return (
    <div class="notice bad" role="alert">
      <p>
        <Text value={problem.message} max={5_000} />
      </p>
      {onRetry !== undefined && (
        <button type="button" class="small" onClick={onRetry}>
          Try again
        </button>
      )}
    </div>
  );
}

/** The placeholder for an empty list. */
export function Empty({ children }: { children: ComponentChildren }): JSX.Element {
  return <p class="empty">{children}</p>;
}

/** A loading indicator. */
export function Loading({ lines = 3 }: { lines?: number }): JSX.Element {
  return (
    <div class="loading" role="status" aria-label="Loading">
      {Array.from({ length: lines }, (_, line) => (
        <span key={line} />
      ))}
    </div>
  );
}
