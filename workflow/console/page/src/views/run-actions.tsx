import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { jsonObject, send } from '../api/client';
import type { Answered, Done, Handler, Run, RunDetail, WorkflowType } from '../api/types';
import type { Schema } from '../model/schema';
import { cut } from '../model/text';
import { address, go } from '../router';
import { useExpectedRun, useTypes } from '../session';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { announce } from '../ui/announce';
import { Text } from '../ui/text';
import { Value } from '../ui/value';
import { type Edited, initialEdit, ValueEditor } from '../ui/value-editor';
import { inWords } from './doing';
import { ConflictNotice } from './conflict';
import { ListedSubject, Subject } from './subject';

const REASON_CHARS = 200;

export type Message = 'signal' | 'update' | 'query';

const PATHS: Record<Message, string> = { signal: 'signals', update: 'updates', query: 'queries' };

const EXPLAINED: Record<Message, string> = {
  signal: 'The signal is stored until the workflow code receives it.',
  update: 'The workflow either rejects the update, or handles it and returns a result.',
  query: 'A query reads committed state and changes nothing. You can also query a replicated variable by its name.',
};

function handlers(type: WorkflowType | undefined, message: Message): Handler[] {
  return (message === 'signal' ? type?.signals : message === 'update' ? type?.updates : type?.queries) ?? [];
}

export function schemaOf(handler: Handler | undefined): Schema | null {
  return (handler?.value as Schema | null | undefined) ?? null;
}

/** Sends a signal, update or query, with a generated form if the handler's schema is known. */
export function MessageDialog({ run, message, onClose }: { run: Run; message: Message; onClose: () => void }): JSX.Element {
  const known = handlers(
    useTypes().find(type => type.type === run.type),
    message,
  );
  // Preselect the message that the run is waiting for.
  const doing = 'doing' in run ? (run as RunDetail).doing : [run.activity];
  const awaited = message === 'signal' ? doing.find(one => one?.kind === 'signal')?.name : undefined;
  const [name, setName] = useState(awaited ?? onlyName(known));
  const handler = known.find(one => one.name === name);
  const query = message === 'query';
  const [value, setValue] = useState<Edited>(initialEdit(schemaOf(handler), query));
  const [answer, setAnswer] = useState<{ form: string; text: string } | null>(null);
  const meant = useExpectedRun();
  const choose = (chosen: string): void => {
    setName(chosen);
    setValue(initialEdit(schemaOf(known.find(one => one.name === chosen)), query));
  };
  const form = name + '\n' + (value.json ?? '');
  const path = ['runs', run.workflow, PATHS[message], name];
  return (
    <ActionDialog<Done | Answered>
      title={
        <>
          {query ? 'Query' : message === 'signal' ? 'Signal' : 'Update'} <Text value={run.workflow} max={60} />
        </>
      }
      confirm={query ? 'Run query' : 'Send'}
      requires={query ? 'reader' : 'starter'}
      form={form}
      missing={name === '' ? 'Choose a name' : value.problem}
      send={({ dryRun, key }: Try) =>
        send('POST', path, value.json, { query: { dryRun, run: query ? undefined : meant(run) }, key })
      }
      onDone={done => {
        if (message === 'signal') {
          announce('Signal "' + name + '" was sent');
          onClose();
        } else {
          setAnswer({ form, text: JSON.stringify('answer' in done ? done.answer : null) });
        }
      }}
      onClose={onClose}
      meanwhile={<ConflictNotice run={run} onClose={onClose} />}
      outcome={
        answer?.form === form && (
          <section aria-live="polite">
            <h3>Result</h3>
            <Value value={{ text: answer.text, length: answer.text.length }} />
          </section>
        )
      }
    >
      <p class="muted">{EXPLAINED[message]}</p>
      {!query && ('input' in run ? <Subject run={run as RunDetail} /> : <ListedSubject run={run} />)}
      <NameField message={message} known={known} name={name} onChange={choose} />
      {name !== '' && <ValueEditor key={name} schema={schemaOf(handler)} value={value} optional={query} onChange={setValue} />}
    </ActionDialog>
  );
}

/** Returns the handler's name if there is exactly one. */
export function onlyName(known: Handler[]): string {
  return known.length === 1 ? known[0]!.name : '';
}

/** Suggests the known handlers, but accepts any name, because a run can register handlers later. */
export function NameField({
  message,
  known,
  name,
  onChange,
}: {
  message: string;
  known: Handler[];
  name: string;
  onChange: (name: string) => void;
}): JSX.Element {
  const [other, setOther] = useState(known.length === 0 || (name !== '' && !known.some(one => one.name === name)));
  return (
    <div class="field">
      <label for="message-name">Name of the {message}</label>
      <span class="control">
        {!other && (
          <select id="message-name" value={name} onChange={event => onChange(event.currentTarget.value)}>
            {name === '' && <option value="">choose one</option>}
            {known.map(one => (
              <option key={one.name} value={one.name}>
                {one.name}
              </option>
            ))}
          </select>
        )}
        {other && <input id="message-name" type="text" required value={name} onInput={event => onChange(event.currentTarget.value)} />}
        {known.length > 0 && (
          <button
            type="button"
            class="small"
            onClick={() => {
              setOther(!other);
              onChange(other ? onlyName(known) : '');
            }}
          >
            {other ? 'Choose from list' : 'Other name'}
          </button>
        )}
      </span>
    </div>
  );
}

/** Cancels or terminates a run. The reason defaults to its current activity. */
export function EndDialog({ run, how, onClose }: { run: Run; how: 'cancel' | 'terminate'; onClose: () => void }): JSX.Element {
  const [reason, setReason] = useState(() => (run.activity === null || run.activity === undefined ? '' : cut(inWords(run.activity), REASON_CHARS)));
  const meant = useExpectedRun();
  const cancel = how === 'cancel';
  return (
    <ActionDialog<Done>
      title={
        <>
          {cancel ? 'Cancel' : 'Terminate'} <Text value={run.workflow} max={60} />
        </>
      }
      confirm={cancel ? 'Cancel the run' : 'Terminate the run'}
      danger
      form={reason}
      send={({ dryRun, key }: Try) =>
        send('POST', ['runs', run.workflow, how], jsonObject({ reason: reason === '' ? undefined : JSON.stringify(reason) }), {
          query: { dryRun, run: meant(run) },
          key,
        })
      }
      onDone={() => {
        announce(cancel ? 'Cancellation was requested' : 'The run was terminated');
        onClose();
      }}
      onClose={onClose}
      meanwhile={<ConflictNotice run={run} onClose={onClose} />}
    >
      <p>
        {cancel
          ? 'The workflow is notified of the cancellation at its next wait, and can run its compensations.'
          : 'The run stops immediately. No workflow code or compensation runs, so prefer to cancel it.'}
      </p>
      <label class="field">
        Reason (recorded with the run)
        <input
          type="text"
          value={reason}
          onFocus={event => event.currentTarget.select()}
          onInput={event => setReason(event.currentTarget.value)}
        />
      </label>
    </ActionDialog>
  );
}

/** Deletes a finished run. The request names the run by number, so a later run of the same ID is never deleted instead. */
export function DeleteDialog({ run, onClose }: { run: Run; onClose: () => void }): JSX.Element {
  return (
    <ActionDialog<Done>
      title={
        <>
          Delete <Text value={run.workflow} max={60} />
        </>
      }
      confirm="Delete the run"
      danger
      form=""
      send={({ dryRun }: Try) => send('DELETE', ['runs', run.workflow], null, { query: { dryRun, run: run.run } })}
      onDone={() => {
        announce('The run was deleted');
        go(address(['runs']), true);
      }}
      onClose={onClose}
    >
      <p>Run {run.run} is deleted with its input, result and history. This cannot be undone.</p>
      <p class="muted">Other runs of this ID are kept. After its latest run is deleted, the ID can be started again.</p>
    </ActionDialog>
  );
}
