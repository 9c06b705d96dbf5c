import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { headers, problemOf, type Query, refused, urlOf } from '../api/client';

interface Props {
  path: string[];
  query?: Query;
  file: string;
  /** The media type for the Accept header. */
  accept?: string;
  label?: string;
}

/** A download button, for JSON Lines by default. A plain link would not send the access token. */
export function Download({ path, query = {}, file, accept = 'application/x-ndjson', label = 'Download' }: Props): JSX.Element {
  const [state, setState] = useState('');
  const save = async (): Promise<void> => {
    setState('Loading…');
    try {
      const response = await fetch(urlOf(path, query), { headers: headers({ accept }) });
      const content = response.ok ? await response.blob() : await refused(response);
      const link = document.createElement('a');
      link.href = URL.createObjectURL(content);
      link.download = file.replace(/[^\w.@-]+/g, '_');
      link.click();
      URL.revokeObjectURL(link.href);
      setState('');
    } catch (thrown) {
      setState(problemOf(thrown).message);
    }
  };
  return (
    <>
      <button type="button" class="small" onClick={() => void save()}>
        {label}
      </button>
      <span class="muted" role="status">
        {state}
      </span>
    </>
  );
}
