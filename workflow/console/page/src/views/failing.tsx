import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useTopic } from '../api/live';
import type { FailingGroup } from '../api/types';
import { count, counted, simpleName } from '../model/text';
import { address } from '../router';
import { Text } from '../ui/text';
import { Took } from '../ui/time';
import { RetryAll } from './attention';
import { isBug, letThroughLabel } from './step';

const SHOWN = 8;

/** Lists the causes for which steps are being retried or wait for an operator. */
export function FailingSteps({ groups }: { groups: FailingGroup[] }): JSX.Element | null {
  const [all, setAll] = useState(false);
  return groups.length === 0 ? null : (
    <div class="scroll" tabIndex={0} role="region" aria-label="Failing steps">
      <table class="failing">
        <thead>
          <tr>
            <th scope="col">Failing step</th>
            <th scope="col" class="right">
              Steps
            </th>
            <th scope="col" class="right">
              Waiting for an operator
            </th>
            <th scope="col" class="right">
              Age
            </th>
            <th scope="col" class="wide">
              Exception
            </th>
            <th scope="col">
              <span class="unseen">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {groups.slice(0, all ? undefined : SHOWN).map(group => (
            <Row key={JSON.stringify([group.type, group.where])} group={group} />
          ))}
        </tbody>
      </table>
      {groups.length > SHOWN && !all && (
        <button type="button" class="quiet" onClick={() => setAll(true)}>
          {counted(groups.length - SHOWN, 'more group')}
        </button>
      )}
    </div>
  );
}

function Row({ group }: { group: FailingGroup }): JSX.Element {
  const polls = group.polling === group.count;
  const limit = group.maxAttempts ?? null;
  const differ = (group.messages?.length ?? 0) > 1;
  return (
    <tr>
      <th scope="row">
        <a href={address(['runs'], { type: group.type, where: group.where })}>
          <Text value={group.step} max={60} />
        </a>
        <div class="muted">
          <Text value={group.type} max={60} />
        </div>
      </th>
      <td class="right" data-label="failing">
        {count(group.count)}
      </td>
      <td class={'right' + (group.waiting > 0 ? ' bad-text' : '')} data-label="waiting">
        {count(group.waiting)}
      </td>
      <td class="right">
        <Took from={group.since} to={null} />
      </td>
      <td class="wide">
        <strong class={polls ? '' : 'bad-text'} title={group.failureType}>
          <Text value={simpleName(group.failureType)} max={80} />
        </strong>{' '}
        {differ ? <Messages group={group} /> : <Text value={group.sampleMessage} max={300} />}
        {!differ && isSampled(group) && group.count > 1 && <span class="muted"> (other steps may have other messages)</span>}
        {(group.sampleAttempt > 0 || isBug(group.step)) && (
          <div class="muted">
            <a href={address(['run', group.sampleWorkflow])}>
              <Text value={group.sampleWorkflow} max={60} />
            </a>
            {isBug(group.step) ? ' is blocked until you deploy a fix' : ', attempt ' + group.sampleAttempt + (limit === null ? '' : ' of ' + limit)}
            {group.polling > 0 && '; ' + count(group.polling) + ' asked to retry later'}
          </div>
        )}
      </td>
      <td class="right">
        <RetryAll label="Retry group…" filter={{ type: group.type, where: [group.where] }} step={group.step} />{' '}
        {isBug(group.step) && <RetryAll label={letThroughLabel(group.step) + '…'} filter={{ type: group.type, where: [group.where] }} step={group.step} fail />}
      </td>
    </tr>
  );
}

/** Whether some of a group's messages are rare, unread or encrypted. */
function isSampled(group: FailingGroup): boolean {
  return (group.messages ?? []).reduce((sum, one) => sum + one.count, 0) < group.count;
}

/** Lists a group's messages, which may need different repairs. */
function Messages({ group }: { group: FailingGroup }): JSX.Element {
  return (
    <>
      with different messages:
      <ul class="plain" aria-label="Messages">
        {group.messages?.map(({ text, count: steps, where }) => (
          <li key={text}>
            <a href={address(['runs'], { type: group.type, where })}>
              {isSampled(group) && 'at least '}
              <strong>{count(steps)}</strong> × <Text value={text === '' ? '(no message)' : text} max={300} />
            </a>{' '}
            <RetryAll label="Retry these…" filter={{ type: group.type, where }} step={group.step} />
          </li>
        ))}
      </ul>
    </>
  );
}

/** Points from an empty search for an error, which covers only finished runs, to the open runs whose steps fail. */
export function FailingInstead({ type }: { type: string }): JSX.Element | null {
  const groups = (useTopic('statistics')?.attention?.failing ?? []).filter(group => type === '' || group.type === type);
  return groups.length === 0 ? null : (
    <section>
      <p>The error filter covers finished runs. These steps of open runs are failing:</p>
      <FailingSteps groups={groups} />
    </section>
  );
}
