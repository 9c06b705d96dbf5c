import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import { jsonObject, problemOf, send } from '../api/client';
import type { Batch, BatchStart } from '../api/types';
import { type Filter, narrows, toBatchFilter } from '../model/filter';
import { count, counted } from '../model/text';
import { duration } from '../model/time';
import { address, go } from '../router';
import { AfterTypes, useTypes } from '../session';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { type Edited, initialEdit, ValueEditor } from '../ui/value-editor';
import { NameField, onlyName, schemaOf } from './run-actions';
import { FAIL_EXPLAINED, isBug, letThroughExplained, RETRY_EXPLAINED } from './step';

/** The selection: run numbers by workflow ID, or all runs that match the filter, including those on other pages. */
export type Chosen = Map<string, number> | 'matching';

type Action = BatchStart['action'];

const ACTIONS: { action: Action; label: string; explained: string; danger: boolean }[] = [
  { action: 'RETRY_STEP', label: 'Retry step', explained: RETRY_EXPLAINED + ' Failed runs that cannot keep the key are skipped.', danger: false },
  { action: 'FAIL_STEP', label: 'Fail step', explained: FAIL_EXPLAINED, danger: true },
  { action: 'SIGNAL', label: 'Signal', explained: 'Each run receives the same signal value.', danger: false },
  { action: 'CANCEL', label: 'Cancel', explained: 'Each workflow is notified of the cancellation at its next wait, and can run its compensations.', danger: true },
  { action: 'RESTART', label: 'Restart', explained: 'Each workflow restarts as a new run with the same ID. Repeated steps get new operation keys, so they may take effect twice; Retry step keeps the key.', danger: true },
  { action: 'RETRY', label: 'Retry replicas', explained: 'Blocked replicas replay the journal.', danger: false },
  { action: 'TERMINATE', label: 'Terminate', explained: 'The runs stop immediately. No workflow code or compensation runs.', danger: true },
];

interface Props {
  chosen: Chosen;
  filter: Filter;
  total: number | null;
  onClear: () => void;
}

/** The actions for the selected runs. */
export function BatchBar({ chosen, filter, total, onClear }: Props): JSX.Element | null {
  const [action, setAction] = useState<Action | null>(null);
  const number = chosen === 'matching' ? total : chosen.size;
  if (number === 0) {
    return null;
  }
  return (
    <div class="batch-bar" role="group" aria-label="Actions for the selected runs">
      <strong>{number === null ? 'All matching runs' : count(number) + ' selected'}</strong>
      {ACTIONS.map(one => (
        <button type="button" key={one.action} onClick={() => setAction(one.action)}>
          {one.label}…
        </button>
      ))}
      <button type="button" class="quiet" onClick={onClear}>
        Clear selection
      </button>
      {action !== null && (
        <AfterTypes>
          <BatchDialog action={action} chosen={chosen} filter={filter} onClose={() => setAction(null)} />
        </AfterTypes>
      )}
    </div>
  );
}

export function BatchDialog({
  action,
  chosen,
  filter,
  step: initialStep = '',
  onClose,
}: {
  action: Action;
  chosen: Chosen;
  filter: Filter;
  step?: string;
  onClose: () => void;
}): JSX.Element {
  const known = ACTIONS.find(one => one.action === action)!;
  // Relative times are fixed when the dialog opens.
  const matching = useMemo(() => toBatchFilter(filter, Date.now()), []);
  const handlers = useTypes().find(type => type.type === filter.type)?.signals ?? [];
  const [reason, setReason] = useState('');
  const [step, setStep] = useState(initialStep);
  const ofStep = action === 'RETRY_STEP' || action === 'FAIL_STEP';
  const verb = known.label + (ofStep ? ' in ' : ' ');
  const [anew, setAnew] = useState(false);
  const [skipWarned, setSkipWarned] = useState(true);
  // A service that has just recovered may fail again under a burst.
  const [rate, setRate] = useState(action === 'RETRY_STEP' ? '1' : '');
  const perSecond = rate.trim() === '' ? undefined : Number(rate);
  const badRate = perSecond !== undefined && !(perSecond >= 0.001 && Number.isFinite(perSecond));
  const [signal, setSignal] = useState(onlyName(handlers));
  const [value, setValue] = useState<Edited>(initialEdit(schemaOf(handlers.find(one => one.name === signal))));
  const [plan, setPlan] = useState<Batch | null>(null);
  /** Identifies the counted runs, to which the batch is limited. */
  const asOf = useRef<string | undefined>(undefined);
  const [recounts, setRecounts] = useState(0);
  const schema = schemaOf(handlers.find(one => one.name === signal));

  const fields = {
    action: JSON.stringify(action),
    ids: chosen === 'matching' ? undefined : JSON.stringify([...chosen.keys()]),
    runs: chosen === 'matching' ? undefined : JSON.stringify([...chosen.values()]),
    filter: chosen === 'matching' ? JSON.stringify(matching) : undefined,
    reason: reason === '' ? undefined : JSON.stringify(reason),
    step: step === '' ? undefined : JSON.stringify(step),
    position: action === 'RESTART' && anew ? '0' : undefined,
    onlyIfSafe: action === 'RESTART' && !anew ? 'true' : undefined,
    skipWarned: action === 'RETRY_STEP' ? String(skipWarned) : undefined,
    ratePerSecond: perSecond === undefined || badRate ? undefined : String(perSecond),
    signal: action === 'SIGNAL' ? JSON.stringify(signal) : undefined,
    value: action === 'SIGNAL' ? (value.json ?? undefined) : undefined,
  };
  const total = plan?.total;
  const start = async ({ dryRun, key }: Try): Promise<Batch> => {
    try {
      return await send('POST', ['batches'], jsonObject({ ...fields, asOf: JSON.stringify(asOf.current) }), { query: { dryRun }, key });
    } catch (thrown) {
      if (problemOf(thrown).code === 'UNKNOWN_PREVIEW') {
        asOf.current = undefined;
        setPlan(null);
        setRecounts(before => before + 1);
      }
      throw thrown;
    }
  };
  return (
    <ActionDialog<Batch>
      title={verb + 'multiple runs'}
      confirm={total === undefined ? known.label : verb + counted(total, 'run')}
      danger={known.danger}
      form={JSON.stringify([fields, recounts])}
      undecided={plan === null}
      missing={badRate ? 'Enter a positive rate, or none' : action === 'FAIL_STEP' && step === '' ? 'Enter the name of the step' : action !== 'SIGNAL' ? '' : signal === '' ? 'Enter a signal name' : value.problem}
      send={start}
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
        {chosen === 'matching' && !narrows(filter) && <span class="bad-text"> – no filter is set, so this affects every run in the cluster</span>}
      </p>
      {recounts > 0 && (
        <p class="notice" role="alert">
          The console has lost its count, as after a restart, and has counted again. Check the number before you confirm.
        </p>
      )}
      {(plan?.leftOut ?? 0) > 0 && (
        <p>Excluded: {counted(plan!.leftOut!, 'workflow')} for which only an earlier run matches, or which stopped matching.</p>
      )}
      <p class="muted">{!isBug(step) ? known.explained : action === 'FAIL_STEP' ? letThroughExplained(step) : 'The runs replay their journals, and block again if the bug remains.'} Runs that start or begin to match after this count are not affected.</p>
      {(action === 'CANCEL' || action === 'TERMINATE') && (
        <label class="field">
          Reason (recorded with each run)
          <input type="text" value={reason} onInput={event => setReason(event.currentTarget.value)} />
        </label>
      )}
      {ofStep && (
        <label class="field">
          Name of the step{action === 'RETRY_STEP' && ' (optional)'}
          <input type="text" value={step} onInput={event => setStep(event.currentTarget.value)} />
        </label>
      )}
      {action === 'RETRY_STEP' && (
        <>
          <label class="field">
            Retries per second (empty for no limit)
            <input type="text" inputMode="decimal" value={rate} onInput={event => setRate(event.currentTarget.value)} />
          </label>
          <p class="muted" aria-live="polite">
            {perSecond === undefined
              ? 'All steps are retried at once, which may overload their service.'
              : total !== undefined && !badRate && 'This takes about ' + duration(Math.max(1, total / perSecond) * 1000) + '. Stay below the rate that the service accepts.'}
          </p>
        </>
      )}
      {action === 'RETRY_STEP' && (
        <label class="check">
          <input type="checkbox" checked={skipWarned} onChange={event => setSkipWarned(event.currentTarget.checked)} /> Skip failed children whose parent has
          continued. If it repeats their work, the step takes effect twice.
        </label>
      )}
      {action === 'RESTART' && (
        <fieldset class="nested">
          <legend>Restart point</legend>
          <div class="parts">
            <label class="check">
              <input type="radio" name="from" checked={!anew} onChange={() => setAnew(false)} /> At the suggested point; runs without a safe one are skipped
            </label>
            <label class="check">
              <input type="radio" name="from" checked={anew} onChange={() => setAnew(true)} /> From the beginning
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
              setValue(initialEdit(schemaOf(handlers.find(one => one.name === name))));
            }}
          />
          {signal !== '' && <ValueEditor key={signal} schema={schema} value={value} onChange={setValue} />}
        </>
      )}
    </ActionDialog>
  );
}
