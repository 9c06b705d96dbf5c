import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { newKey, type Problem, problemOf } from '../api/client';
import { useMayAct } from '../session';
import { Command } from './copy';
import { Dialog } from './dialog';
import { ProblemNotice } from './notice';

/** How long the form has to rest before the console is asked what it would do. */
const REST_MS = 250;

/** One try of an action; all tries of one dialog have the same key, so it is carried out once. */
export interface Try {
  dryRun: boolean;
  /** None for a dry run, which has nothing to be carried out once. */
  key?: string;
}

interface Props<T> {
  title: ComponentChildren;
  /** What the button says: what will happen. */
  confirm: string;
  danger?: boolean;
  wide?: boolean;
  /** Readers may do it too: it changes nothing. */
  harmless?: boolean;
  /** The content of the form. When it changes, the console is asked anew what it would do. */
  form: string;
  /** Why the form cannot be sent yet; empty if it can. */
  missing?: string;
  send: (attempt: Try) => Promise<T>;
  /** Hears what would be done. */
  onPlan?: (plan: T) => void;
  onDone: (answer: T) => void;
  onClose: () => void;
  /** Shown if the run that was meant is over, or another one has its place. */
  meanwhile?: ComponentChildren;
  children?: ComponentChildren;
}

/**
 * Something that is done after it was confirmed. The console says beforehand whether it would refuse, and the command that does
 * the same.
 */
export function ActionDialog<T extends { command: string }>(props: Props<T>): JSX.Element {
  const mayAct = useMayAct() || props.harmless === true;
  const key = useRef(newKey());
  const [plan, setPlan] = useState<T | null>(null);
  const [problem, setProblem] = useState<Problem | null>(null);
  const [busy, setBusy] = useState(false);
  const [done, setDone] = useState(false);
  const missing = props.missing ?? '';
  const asked = useRef(false);

  useEffect(() => {
    setPlan(null);
    setProblem(null);
    if (missing !== '') {
      return undefined;
    }
    let over = false;
    const timer = setTimeout(async () => {
      try {
        const planned = await props.send({ dryRun: true });
        if (!over) {
          setPlan(planned);
          props.onPlan?.(planned);
        }
      } catch (thrown) {
        if (!over) {
          setProblem(problemOf(thrown));
        }
      }
    }, asked.current ? REST_MS : 0);
    asked.current = true;
    return () => {
      over = true;
      clearTimeout(timer);
    };
  }, [props.form, missing]);

  const carryOut = async (event: Event): Promise<void> => {
    event.preventDefault();
    setBusy(true);
    setProblem(null);
    try {
      props.onDone(await props.send({ dryRun: false, key: key.current }));
      // The dialog may stay to show an answer: to send once more is another intention.
      key.current = newKey();
      setDone(true);
      setBusy(false);
    } catch (thrown) {
      const found = problemOf(thrown);
      if (!found.unsure) {
        key.current = newKey();
      }
      setProblem(found);
      setBusy(false);
    }
  };

  return (
    <Dialog title={props.title} onClose={props.onClose} {...(props.wide === true && { wide: true })}>
      <form onSubmit={event => void carryOut(event)}>
        <div class="dialog-body">{props.children}</div>
        <ProblemNotice problem={problem} />
        {problem?.code === 'RUN_ENDED' && props.meanwhile}
        {problem?.unsure === true && <p class="muted">The outcome is unknown. Retrying is safe: the request is idempotent.</p>}
        {!mayAct && <p class="notice">You have read-only access. The CLI command needs its own client certificate.</p>}
        <Command text={plan?.command} />
        <footer>
          {missing !== '' && <span class="muted">{missing}</span>}
          <button type="button" onClick={props.onClose}>
            {done ? 'Close' : 'Dismiss'}
          </button>
          <button type="submit" class={props.danger === true ? 'danger' : 'primary'} disabled={busy || !mayAct || missing !== ''}>
            {busy ? 'Waiting…' : props.confirm}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
