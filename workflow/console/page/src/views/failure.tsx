import type { JSX } from 'preact';
import type { Failure } from '../api/types';
import { simpleName } from '../model/text';
import { Copy } from '../ui/copy';
import { Text } from '../ui/text';

/** Extracts the exception chain from a stack trace, from the outermost exception to the root cause. */
export function causes(trace: string): string[] {
  return trace
    .split('\n')
    .filter(line => line.startsWith('Caused by: '))
    .map(line => line.slice('Caused by: '.length));
}

export function FailureView({ failure }: { failure: Failure }): JSX.Element {
  const trace = failure.trace ?? '';
  return (
    <section class="notice bad failure" aria-label="Failure">
      <p>
        <strong>
          <Text value={simpleName(failure.type)} />
        </strong>
        {failure.message !== null && failure.message !== '' && (
          <>
            {': '}
            <Text value={failure.message} max={2_000} />
          </>
        )}
      </p>
      {causes(trace).map((cause, i) => (
        <p key={i}>
          <span class="muted">caused by </span>
          <Text value={cause} max={1_000} />
        </p>
      ))}
      {trace !== '' && (
        <details>
          <summary>Stack trace</summary>
          <pre tabIndex={0}>{trace}</pre>
          <Copy text={trace} />
        </details>
      )}
    </section>
  );
}
