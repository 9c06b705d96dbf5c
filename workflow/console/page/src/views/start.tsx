import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { jsonObject, send } from '../api/client';
import type { Done } from '../api/types';
import type { Schema } from '../model/schema';
import { address, go } from '../router';
import { useTypes } from '../session';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { announce } from '../ui/announce';
import { type Edited, initialEdit, ValueEditor } from '../ui/value-editor';

/** Starts a run, with a form for its input. */
export function StartDialog({ onClose }: { onClose: () => void }): JSX.Element {
  const types = useTypes();
  const [type, setType] = useState(types[0]?.type ?? '');
  const schemaOf = (name: string): Schema | null => (types.find(one => one.type === name)?.input as Schema | null | undefined) ?? null;
  const [id, setId] = useState('');
  const [input, setInput] = useState<Edited>(initialEdit(schemaOf(type)));
  const body = jsonObject({ type: JSON.stringify(type), id: JSON.stringify(id), input: input.json ?? undefined });
  return (
    <ActionDialog<Done>
      title="Start a run"
      confirm="Start"
      requires="starter"
      form={body}
      missing={type === '' ? 'Choose a type' : id === '' ? 'Enter an ID' : input.problem}
      send={({ dryRun, key }: Try) => send('POST', ['runs'], body, { query: { dryRun }, key })}
      onDone={done => {
        announce(done.started === false ? 'No run was started, because this ID already has one. This is the existing run.' : 'The run was started');
        onClose();
        go(address(['run', id]));
      }}
      onClose={onClose}
    >
      <label class="field">
        Type
        <select
          value={type}
          onChange={event => {
            const chosen = event.currentTarget.value;
            setType(chosen);
            setInput(initialEdit(schemaOf(chosen)));
          }}
        >
          {types.map(one => (
            <option key={one.type} value={one.type}>
              {one.type}
            </option>
          ))}
        </select>
      </label>
      <label class="field">
        Workflow ID (any string; an ID in use returns the existing run)
        <input type="text" value={id} maxLength={256} onInput={event => setId(event.currentTarget.value)} />
      </label>
      <ValueEditor key={type} schema={schemaOf(type)} value={input} onChange={setInput} />
    </ActionDialog>
  );
}
