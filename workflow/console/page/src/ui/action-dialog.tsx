import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { newKey, type Problem, problemOf } from '../api/client';
import { useMayAct, useMayStart } from '../session';
import { Command } from './copy';
import { Dialog } from './dialog';
import { ProblemNotice } from './notice';

/** The debounce delay before a dry run. */
const DEBOUNCE_MS = 250;

/** One attempt of an action. All attempts of a dialog share an idempotency key. */
export interface Try {
  dryRun: boolean;
  /** Absent for a dry run. */
  key?: string;
}

interface Props<T> {
  title: ComponentChildren;
  /** The label of the confirmation button. */
  confirm: string;
  danger?: boolean;
  wide?: boolean;
  /** The role that the action requires, if it is not reserved for operators. */
  requires?: 'reader' | 'starter';
  /** The form's content. A change triggers another dry run. */
  form: string;
  /** Why the form cannot be sent yet; empty if it can. */
  missing?: string;
  /** Allows only dry runs, until the user has responded to their result. */
  undecided?: boolean;
  send: (attempt: Try) => Promise<T>;
  /** Receives the result of the dry run. */
  onPlan?: (plan: T) => void;
  onDone: (answer: T) => void;
  onClose: () => void;
  /** Shown if the target run has finished or been superseded. */
  meanwhile?: ComponentChildren;
  /** The result of the action or its dry run. Like an error, it stays in view however long the form is. */
  outcome?: ComponentChildren;
  children?: ComponentChildren;
}

/**
 * A confirmation dialog. A dry run shows in advance any rejection, and the equivalent CLI command.
 */
export function ActionDialog<T extends { command: string }>(props: Props<T>): JSX.Element {
  const role = props.requires ?? 'operator';
  const mayAct = { reader: true, starter: useMayStart(), operator: useMayAct() }[role];
  const key = useRef(newKey());
  const [plan, setPlan] = useState<T | null>(null);
  const [problem, setProblem] = useState<Problem | null>(null);
  const [busy, setBusy] = useState(false);
  const [done, setDone] = useState(false);
  /** The form that was last sent successfully. Only a query can be sent again without asking for that. */
  const [sent, setSent] = useState<string | null>(null);
  const spent = sent === props.form && role !== 'reader';
  /** Set at once, unlike `busy`: two submissions can precede the next render. */
  const sending = useRef(false);
  const [replans, setReplans] = useState(0);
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
    }, asked.current ? DEBOUNCE_MS : 0);
    asked.current = true;
    return () => {
      over = true;
      clearTimeout(timer);
    };
  }, [props.form, missing, replans]);

  useLayoutEffect(() => {
    sending.current = busy;
  });

  const carryOut = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (sending.current || spent) {
      return;
    }
    sending.current = true;
    setBusy(true);
    setProblem(null);
    try {
      props.onDone(await props.send({ dryRun: false, key: key.current }));
      // The dialog may stay open to show the result. Sending again is a new action.
      key.current = newKey();
      setSent(props.form);
      setDone(true);
      setBusy(false);
    } catch (thrown) {
      const found = problemOf(thrown);
      if (found.consumesKey) {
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
        {!mayAct && <p class="notice">This action requires the {role} role. The CLI command needs its own client certificate.</p>}
        <Command text={props.undecided === true ? undefined : plan?.command} />
        <footer>
          <div class="outcome">
            <ProblemNotice problem={problem} />
            {problem?.code === 'RUN_ENDED' && props.meanwhile}
            {problem?.unsure === true && <p class="muted">The outcome is unknown. Retrying is safe: the request is idempotent.</p>}
            {problem === null && !busy && props.outcome}
          </div>
          {spent && (
            <button type="button" onClick={() => setSent(null)}>
              Repeat…
            </button>
          )}
          {props.undecided === true && plan === null && problem !== null && (
            <button type="button" onClick={() => setReplans(replans + 1)}>
              Try again
            </button>
          )}
          {missing !== '' && <span class="muted">{missing}</span>}
          <button type="button" onClick={props.onClose}>
            {done ? 'Close' : 'Dismiss'}
          </button>
          <button type="submit" class={props.danger === true ? 'danger' : 'primary'} disabled={busy || spent || !mayAct || missing !== '' || props.undecided === true}>
            {busy ? 'Waiting…' : props.confirm}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
