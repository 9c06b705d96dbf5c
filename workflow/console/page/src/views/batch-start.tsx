import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { jsonObject, send } from '../api/client';
import type { Batch, BatchStart } from '../api/types';
import { type Filter, narrows, toBatchFilter } from '../model/filter';
import { count, counted } from '../model/text';
import { address, go } from '../router';
import { AfterTypes, useTypes } from '../session';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { type Edited, editedBegin, ValueEditor } from '../ui/value-editor';
import { NameField, onlyName, schemaOf } from './run-actions';

/** Ids with the numbers of their runs, or all runs that match the filter: those that the page does not show too. */
export type Chosen = Map<string, number> | 'matching';

type Action = BatchStart['action'];

const ACTIONS: { action: Action; label: string; explained: string; danger: boolean }[] = [
  { action: 'SIGNAL', label: 'Signal', explained: 'Each run gets the same value.', danger: false },
  { action: 'CANCEL', label: 'Cancel', explained: 'Their code hears of it where it waits, and may undo what it has done.', danger: true },
  { action: 'RESTART', label: 'Restart', explained: 'Each goes on as a new run of its id.', danger: true },
  { action: 'RETRY', label: 'Retry replicas', explained: 'Replicas that cannot go on read the journal again.', danger: false },
  { action: 'TERMINATE', label: 'Terminate', explained: 'They end at once, without their code: nothing is undone.', danger: true },
];

interface Props {
  chosen: Chosen;
  filter: Filter;
  total: number | null;
  onClear: () => void;
}

/** What can be done with the runs that are chosen. */
export function BatchBar({ chosen, filter, total, onClear }: Props): JSX.Element | null {
  const [action, setAction] = useState<Action | null>(null);
  const number = chosen === 'matching' ? total : chosen.size;
  if (number === 0) {
    return null;
  }
  return (
    <div class="batch-bar" role="group" aria-label="With the chosen runs">
      <strong>{number === null ? 'All that match' : count(number) + ' chosen'}</strong>
      {ACTIONS.map(one => (
        <button type="button" key={one.action} onClick={() => setAction(one.action)}>
          {one.label}…
        </button>
      ))}
      <button type="button" class="quiet" onClick={onClear}>
        Choose none
      </button>
      {action !== null && (
        <AfterTypes>
          <BatchDialog action={action} chosen={chosen} filter={filter} onClose={() => setAction(null)} />
        </AfterTypes>
      )}
    </div>
  );
}

function BatchDialog({
  action,
  chosen,
  filter,
  onClose,
}: {
  action: Action;
  chosen: Chosen;
  filter: Filter;
  onClose: () => void;
}): JSX.Element {
  const known = ACTIONS.find(one => one.action === action)!;
  // "The last hour" is the one before this was opened.
  const matching = useMemo(() => toBatchFilter(filter, Date.now()), []);
  const handlers = useTypes().find(type => type.type === filter.type)?.signals ?? [];
  const [reason, setReason] = useState('');
  const [anew, setAnew] = useState(false);
  const [signal, setSignal] = useState(onlyName(handlers));
  const [value, setValue] = useState<Edited>(editedBegin(schemaOf(handlers.find(one => one.name === signal))));
  const [plan, setPlan] = useState<Batch | null>(null);
  const asOf = useRef<string | undefined>(undefined);
  const schema = schemaOf(handlers.find(one => one.name === signal));

  const fields = {
    action: JSON.stringify(action),
    ids: chosen === 'matching' ? undefined : JSON.stringify([...chosen.keys()]),
    runs: chosen === 'matching' ? undefined : JSON.stringify([...chosen.values()]),
    filter: chosen === 'matching' ? JSON.stringify(matching) : undefined,
    reason: reason === '' ? undefined : JSON.stringify(reason),
    position: action === 'RESTART' && anew ? '0' : undefined,
    signal: action === 'SIGNAL' ? JSON.stringify(signal) : undefined,
    value: action === 'SIGNAL' ? (value.json ?? undefined) : undefined,
  };
  const total = plan?.total;
  return (
    <ActionDialog<Batch>
      title={known.label + ' many runs'}
      confirm={total === undefined ? known.label : known.label + ' ' + counted(total, 'run')}
      danger={known.danger}
      form={JSON.stringify(fields)}
      missing={action !== 'SIGNAL' ? '' : signal === '' ? 'Name the signal' : value.problem}
      send={({ dryRun, key }: Try) =>
        send('POST', ['batches'], jsonObject({ ...fields, asOf: asOf.current === undefined ? undefined : JSON.stringify(asOf.current) }), {
          query: { dryRun },
          key,
        })
      }
      onPlan={planned => {
        asOf.current = planned.asOf;
        setPlan(planned);
      }}
      onDone={batch => {
        onClose();
        go(address(['batch', batch.batch ?? '']));
      }}
      onClose={onClose}
    >
      <p class="count" aria-live="polite">
        {total === undefined ? 'Counting…' : <strong>{counted(total, 'run')}</strong>}
        {chosen === 'matching' && !narrows(filter) && <span class="bad-text"> – every run of this cluster: there is no filter</span>}
      </p>
      {(plan?.leftOut ?? 0) > 0 && (
        <p>{counted(plan!.leftOut!, 'workflow')} more would match with an earlier run alone, and stay as they are now.</p>
      )}
      <p class="muted">{known.explained} Runs that start after this was counted are left alone.</p>
      {(action === 'CANCEL' || action === 'TERMINATE') && (
        <label class="field">
          Reason, kept with each run
          <input type="text" value={reason} onInput={event => setReason(event.currentTarget.value)} />
        </label>
      )}
      {action === 'RESTART' && (
        <fieldset class="nested">
          <legend>From where</legend>
          <div class="parts">
            <label class="check">
              <input type="radio" name="from" checked={!anew} onChange={() => setAnew(false)} /> Each does again what failed last
            </label>
            <label class="check">
              <input type="radio" name="from" checked={anew} onChange={() => setAnew(true)} /> All begin anew
            </label>
          </div>
        </fieldset>
      )}
      {action === 'SIGNAL' && (
        <>
          <NameField
            message="signal"
            known={handlers}
            name={signal}
            onChange={name => {
              setSignal(name);
              setValue(editedBegin(schemaOf(handlers.find(one => one.name === name))));
            }}
          />
          {signal !== '' && <ValueEditor key={signal} schema={schema} value={value} onChange={setValue} />}
        </>
      )}
    </ActionDialog>
  );
}
