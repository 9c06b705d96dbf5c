import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { newKey, type Problem, problemOf, send } from '../api/client';
import type { RunDetail } from '../api/types';
import { answersOf, type Draft, draftJson } from '../model/schema';
import { useMayStart, useExpectedRun, useTypeRefresh, useTypes } from '../session';
import { announce } from '../ui/announce';
import { ProblemNotice } from '../ui/notice';
import { Text } from '../ui/text';
import { ConflictNotice } from './conflict';
import { schemaOf } from './run-actions';

/** New buttons ignore clicks for this long, to prevent accidental and double clicks. */
const CLICK_GUARD_MS = 300;

/**
 * Shows a button for each possible value of the awaited signal. There is no confirmation, so each
 * label states what is sent.
 * @param onOther opens the form for other values
 */
export function Answer({ run, onOther, onDone }: { run: RunDetail; onOther: () => void; onDone: () => void }): JSX.Element | null {
  const signals = useTypes().find(type => type.type === run.type)?.signals ?? [];
  const doing = run.doing.find(one => one.kind === 'signal') ?? run.doing.find(one => one.kind === 'condition');
  // A condition does not reveal which signal it awaits, so assume the type's only signal.
  const name = doing?.kind === 'signal' ? doing.name : doing !== undefined && signals.length === 1 ? signals[0]!.name : undefined;
  const signal = signals.find(one => one.name === name);
  const schema = schemaOf(signal);
  useTypeRefresh(name !== undefined && signal === undefined);
  const mayStart = useMayStart();
  return name === undefined || schema === null || !mayStart ? null : (
    <Choices key={run.run + ' ' + name + ' ' + (doing?.since ?? '')} run={run} name={name} schema={schema} onOther={onOther} onDone={onDone} />
  );
}

function Choices({
  run,
  name,
  schema,
  onOther,
  onDone,
}: {
  run: RunDetail;
  name: string;
  schema: NonNullable<ReturnType<typeof schemaOf>>;
  onOther: () => void;
  onDone: () => void;
}): JSX.Element | null {
  const answers = answersOf(schema);
  const [fields, setFields] = useState<Record<string, string>>({});
  const [problem, setProblem] = useState<Problem | null>(null);
  const [busy, setBusy] = useState(false);
  /** The number of signals sent. */
  const [sent, setSent] = useState(0);
  const [settled, setSettled] = useState(false);
  const key = useRef(newKey());
  const meant = useExpectedRun();
  useEffect(() => {
    setSettled(false);
    const timer = setTimeout(() => setSettled(true), CLICK_GUARD_MS);
    return () => clearTimeout(timer);
  }, [sent]);
  if (answers === null) {
    return null;
  }
  const missing = answers.fields.find(field => field.required && (fields[field.name] ?? '').trim() === '');
  const give = async (label: string, draft: (fields: Record<string, string>) => Draft): Promise<void> => {
    setBusy(true);
    setProblem(null);
    try {
      const json = draftJson(schema, schema, draft(fields));
      await send('POST', ['runs', run.workflow, 'signals', name], json, { query: { run: meant(run) }, key: key.current });
      announce('Sent ' + name + ': ' + label);
      key.current = newKey();
      setSent(before => before + 1);
      onDone();
    } catch (thrown) {
      const found = problemOf(thrown);
      setProblem(found);
      if (found.code === 'RUN_ENDED') {
        // These buttons disappear when the run finishes, so use a notification.
        announce('Not sent because the run has finished: ' + name);
      }
      if (found.consumesKey) {
        key.current = newKey();
      }
    }
    setBusy(false);
  };
  return (
    <div class="answer" role="group" aria-label={'Send signal ' + name}>
      <span class="muted">
        <Text value={name} max={60} />
      </span>
      {answers.fields.map(field => (
        <input
          key={field.name}
          type="text"
          aria-label={field.name}
          placeholder={field.name + (field.required ? '' : ' (optional)')}
          value={fields[field.name] ?? ''}
          onInput={event => setFields({ ...fields, [field.name]: event.currentTarget.value })}
        />
      ))}
      {answers.choices.map(choice => (
        <button
          type="button"
          key={choice.label}
          disabled={busy || !settled || missing !== undefined}
          title={missing === undefined ? 'Sends the signal immediately' : missing.name + ' is required'}
          onClick={() => void give(choice.label, choice.draft)}
        >
          <Text value={choice.label} max={60} />
        </button>
      ))}
      <button type="button" class="quiet" onClick={onOther}>
        Other value…
      </button>
      <ProblemNotice problem={problem} />
      {problem?.code === 'RUN_ENDED' && <ConflictNotice run={run} onClose={onDone} />}
    </div>
  );
}
