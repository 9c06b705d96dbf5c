import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { get, jsonObject, send } from '../api/client';
import type { Run, StepCompleted, WaitingCall } from '../api/types';
import { useExpectedRun } from '../session';
import { ActionDialog, type Try } from '../ui/action-dialog';
import { announce } from '../ui/announce';
import { ProblemNotice } from '../ui/notice';
import { Text } from '../ui/text';
import { initialEdit, ValueEditor } from '../ui/value-editor';
import { ConflictNotice } from './conflict';
import { usePolling } from './queues';
import { StepField, waitingSteps } from './step';

/** Each refresh reads the run's journal. */
const REFRESH_MS = 5_000;

/** Supplies a step's result. The chosen call stays chosen while it makes further attempts, and a later call never replaces it. */
export function CompleteStepDialog({ run, onClose }: { run: Run; onClose: () => void }): JSX.Element {
  const steps = waitingSteps(run);
  const [step, setStep] = useState(steps[0] ?? '');
  const list = async (signal?: AbortSignal, typeOf?: string): Promise<WaitingCall[]> =>
    (await get<{ calls: WaitingCall[] }>(['runs', run.workflow, 'waiting-calls'], { typeOf }, signal)).calls.filter(one => one.step === step);
  const waiting = usePolling('calls ' + step, list, REFRESH_MS);
  const calls = waiting.data ?? [];
  const [call, setCall] = useState<WaitingCall | null>(null);
  /** The position that was sent last. A repeated request needs it after the call has stopped waiting. */
  const sent = useRef(new Map<WaitingCall, string>());
  const [result, setResult] = useState(initialEdit(null, true));
  const meant = useExpectedRun();
  const type = useResultType(call, list);
  const [isUnchecked, setUnchecked] = useState(false);
  if (call === null && calls.length === 1) {
    setCall(calls[0]!);
  }
  const complete = async ({ dryRun, key }: Try): Promise<StepCompleted> => {
    const at = (await list()).find(one => one.call === call!.call)?.at ?? sent.current.get(call!) ?? call!.at;
    sent.current.set(call!, at);
    const body = jsonObject({ step: JSON.stringify(step), at: JSON.stringify(at), result: result.json ?? undefined });
    return send('POST', ['runs', run.workflow, 'complete-step'], body, { query: { dryRun, run: meant(run) }, key });
  };
  const isEmpty = type !== undefined && type !== 'void' && result.json === 'null';
  const choices = call === null || calls.some(one => one.call === call.call) ? calls : [call, ...calls];
  return (
    <ActionDialog<StepCompleted>
      title={
        <>
          Complete <Text value={step} max={60} /> of <Text value={run.workflow} max={60} />
        </>
      }
      confirm="Complete the step"
      form={JSON.stringify([call?.call, result.json])}
      missing={call === null ? (calls.length > 0 ? 'Choose a call' : 'No call waits yet') : isEmpty ? 'Enter the result' : result.problem}
      send={complete}
      onPlan={plan => setUnchecked(plan.checkedAs === undefined)}
      outcome={
        <>
          <ProblemNotice problem={waiting.problem} />
          {isUnchecked && <p class="muted">It is unknown whether the value fits: the run's node checks it only when you confirm.</p>}
        </>
      }
      onDone={done => {
        announce('The step is completed' + (done.warning === undefined ? '' : '. Warning: ' + done.warning));
        onClose();
      }}
      onClose={onClose}
      meanwhile={<ConflictNotice run={run} onClose={onClose} />}
    >
      <p>
        The workflow continues with your result. The step's code does not run again, so a <code>transactions.once</code> in it writes no rows.
      </p>
      <p class="muted">An earlier attempt may have taken effect, or still may. Check with the step's service first.</p>
      <StepField
        steps={steps}
        step={step}
        onChange={name => {
          setStep(name);
          setCall(null);
        }}
      />
      {choices.length > 0 && (
        <fieldset class="nested">
          <legend>Call</legend>
          <div class="parts">
            {choices.map(one => (
              <label class="check" key={one.call}>
                <input type="radio" name="call" checked={one.call === call?.call} onChange={() => setCall(one)} /> <Text value={describe(one)} max={500} />
              </label>
            ))}
          </div>
        </fieldset>
      )}
      <p>
        {type === undefined ? (
          "The result's type is unknown. Give every property of the result, or leave it empty if the step returns nothing."
        ) : type === 'void' ? (
          'The step returns nothing, so leave the value empty.'
        ) : (
          <>
            Give every property of the result, whose type is <code>{type}</code>.
          </>
        )}
      </p>
      <ValueEditor schema={null} optional value={result} onChange={setResult} />
    </ActionDialog>
  );
}

/** Asks for a call's result type until it is known, and no longer, because asking wakes the run. */
function useResultType(call: WaitingCall | null, list: (signal: AbortSignal, typeOf: string) => Promise<WaitingCall[]>): string | undefined {
  const [types, setTypes] = useState<Record<string, string | undefined>>({});
  const ask = async (signal: AbortSignal): Promise<null> => {
    if (call !== null && types[call.call] === undefined) {
      const type = (await list(signal, call.call)).find(one => one.call === call.call)?.resultType;
      setTypes(known => ({ ...known, [call.call]: type ?? known[call.call] }));
    }
    return null;
  };
  usePolling('type ' + call?.call, ask, REFRESH_MS);
  return call === null ? undefined : types[call.call];
}

function describe({ at, input, key }: WaitingCall): string {
  return 'Position ' + at + (input === undefined ? '' : ', input ' + input) + (key === undefined ? '' : ', operation key ' + key);
}
