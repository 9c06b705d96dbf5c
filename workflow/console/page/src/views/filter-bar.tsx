import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Status } from '../api/types';
import { type Filter, sinceMs, STUCK_SECONDS } from '../model/filter';
import { useTypes } from '../session';
import { STATUSES, statusName } from '../ui/status';
import { Text } from '../ui/text';

const SINCE: Record<string, string> = {
  '15m': 'last 15 minutes',
  '1h': 'last hour',
  '1d': 'last day',
  '7d': 'last week',
};
const OWN = 'own';
const TYPING_MS = 200;

interface Props {
  filter: Filter;
  onChange: (changed: Partial<Filter>) => void;
}

/** The filter controls of the run list. */
export function FilterBar(props: Props): JSX.Element {
  const { filter, onChange } = props;
  const [rarer, setRarer] = useState(hasAdvancedCondition(filter));
  // On narrow screens, most conditions are collapsed.
  const [shown, setShown] = useState(false);
  return (
    <div class="filters" role="search" aria-label="Filter runs">
      <div class="chips" role="group" aria-label="Status">
        {STATUSES.map(status => (
          <StatusChip key={status} status={status} {...props} />
        ))}
      </div>
      <button type="button" class="narrow-only" aria-expanded={shown} onClick={() => setShown(!shown)}>
        Search and filter
      </button>
      <div class={shown ? 'line' : 'line wide-only'}>
        <DebouncedInput label="ID or value contains" name="text" {...props} />
        <DebouncedInput label="Error contains" name="failure" {...props} />
        <TypeChoice {...props} />
        <Range label="Started" from="startedFrom" before="startedBefore" {...props} />
        <Range label="Ended" from="endedFrom" before="endedBefore" {...props} />
        <GroupBy {...props} />
        <details class="rarer" open={rarer} onToggle={event => setRarer(event.currentTarget.open)}>
          <summary>More…</summary>
          <div class="line">
            <label class="check">
              <input
                type="checkbox"
                checked={filter.stuckSeconds !== ''}
                onChange={event => onChange({ stuckSeconds: event.currentTarget.checked ? STUCK_SECONDS : '' })}
              />
              No progress for a minute
            </label>
            <label class="check" title="On some node, the workflow code does not match the journal, or did not earlier">
              <input
                type="checkbox"
                checked={filter.diverged !== ''}
                onChange={event => onChange({ diverged: event.currentTarget.checked ? 'true' : '' })}
              />
              Diverged replica
            </label>
            <label class="check" title="Include runs that were restarted or continued as new">
              <input
                type="checkbox"
                checked={filter.earlier !== ''}
                onChange={event => onChange({ earlier: event.currentTarget.checked ? 'true' : '' })}
              />
              Include earlier runs
            </label>
            <Exact
              label='New path of changed("…")'
              title='Open runs that took the new code path at this patch, and still need the changed("…") call'
              name="changed"
              {...props}
            />
            <Exact
              label='Old path of changed("…")'
              title='Open runs that passed this point before the patch existed, and still need the old code path'
              name="unchanged"
              {...props}
            />
            <Where {...props} />
          </div>
        </details>
      </div>
      {(filter.parent !== '' || filter.where.length > 0 || filter.idPrefix !== '' || filter.release !== '') && (
        <div class="chips">
          {filter.parent !== '' && (
            <Removable onRemove={() => onChange({ parent: '' })}>
              children of <Text value={filter.parent} max={60} />
            </Removable>
          )}
          {filter.idPrefix !== '' && (
            <Removable onRemove={() => onChange({ idPrefix: '' })}>
              ID starts with <Text value={filter.idPrefix} max={60} />
            </Removable>
          )}
          {filter.release !== '' && (
            <Removable onRemove={() => onChange({ release: '' })}>
              finished by release <Text value={filter.release} max={60} />
            </Removable>
          )}
          {filter.where.map((condition, i) => (
            <Removable key={condition} onRemove={() => onChange({ where: filter.where.toSpliced(i, 1) })}>
              <Text value={condition} max={80} />
            </Removable>
          ))}
        </div>
      )}
    </div>
  );
}

/** Whether the filter uses an advanced condition. */
function hasAdvancedCondition(filter: Filter): boolean {
  return filter.stuckSeconds + filter.diverged + filter.earlier + filter.changed + filter.unchanged !== '';
}

function StatusChip({ status, filter, onChange }: Props & { status: Status }): JSX.Element {
  const chosen = filter.status.includes(status);
  return (
    <button
      type="button"
      class={'chip ' + status.toLowerCase()}
      aria-pressed={chosen}
      onClick={() => onChange({ status: chosen ? filter.status.filter(one => one !== status) : [...filter.status, status] })}
    >
      {statusName(status)}
    </button>
  );
}

function Removable({ onRemove, children }: { onRemove: () => void; children: preact.ComponentChildren }): JSX.Element {
  return (
    <span class="chip set">
      {children}
      <button type="button" class="quiet" aria-label="Remove this condition" onClick={onRemove}>
        ✕
      </button>
    </span>
  );
}

/** An input that searches when the user pauses typing. */
function DebouncedInput({ filter, onChange, name, label }: Props & { name: 'text' | 'failure'; label: string }): JSX.Element {
  const present = filter[name];
  const [text, setText] = useState(present);
  useEffect(() => setText(present), [present]);
  useEffect(() => {
    if (text === present) {
      return undefined;
    }
    const timer = setTimeout(() => onChange({ [name]: text }), TYPING_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label + '…'}
      value={text}
      onInput={event => setText(event.currentTarget.value)}
    />
  );
}

/** An input that searches only when it is committed, because a partial value would not match. */
function Exact({ filter, onChange, name, label, title }: Props & { name: 'changed' | 'unchanged'; label: string; title: string }): JSX.Element {
  const present = filter[name];
  const [text, setText] = useState(present);
  useEffect(() => setText(present), [present]);
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      title={title}
      spellcheck={false}
      value={text}
      onInput={event => setText(event.currentTarget.value)}
      onChange={event => onChange({ [name]: event.currentTarget.value.trim() })}
    />
  );
}

function GroupBy({ filter, onChange }: Props): JSX.Element {
  const names = [...new Set(useTypes().flatMap(type => type.searchable ?? []))].sort();
  return (
    <select aria-label="Count by" value={filter.groupBy} onChange={event => onChange({ groupBy: event.currentTarget.value })}>
      <option value="">Count by…</option>
      <option value="release">Count by release</option>
      <option value="version">Count by version</option>
      {names
        .filter(name => name !== 'version' && name !== 'release')
        .map(name => (
          <option key={name} value={name}>
            Count by {name}
          </option>
        ))}
    </select>
  );
}

function TypeChoice({ filter, onChange }: Props): JSX.Element {
  const names = useTypes().map(type => type.type);
  const options = filter.type === '' || names.includes(filter.type) ? names : [filter.type, ...names];
  return (
    <select aria-label="Type" value={filter.type} onChange={event => onChange({ type: event.currentTarget.value })}>
      <option value="">All types</option>
      {options.map(name => (
        <option key={name} value={name}>
          {name}
        </option>
      ))}
    </select>
  );
}

/** A time range. "The last hour" is converted to an absolute time, so that links stay stable. */
function Range({
  filter,
  onChange,
  label,
  from,
  before,
}: Props & { label: string; from: 'startedFrom' | 'endedFrom'; before: 'startedBefore' | 'endedBefore' }): JSX.Element {
  const relative = from === 'startedFrom' ? filter.since : '';
  const ranged = filter[from] !== '' || filter[before] !== '' || relative !== '';
  const [own, setOwn] = useState(ranged);
  const begin = relative === '' ? filter[from] : new Date(Date.now() - (sinceMs(relative) ?? 0)).toISOString();
  const change = (changed: Partial<Filter>): void => onChange({ ...(from === 'startedFrom' && { since: '' }), ...changed });
  return (
    <>
      <select
        aria-label={label}
        value={own || ranged ? OWN : ''}
        onChange={event => {
          const chosen = event.currentTarget.value;
          const ms = sinceMs(chosen);
          setOwn(chosen !== '');
          change({ [from]: ms === null ? '' : new Date(Math.floor((Date.now() - ms) / 60_000) * 60_000).toISOString(), [before]: '' });
        }}
      >
        <option value="">{label}: any time</option>
        {Object.entries(SINCE).map(([since, text]) => (
          <option key={since} value={since}>
            {label}: {text}
          </option>
        ))}
        <option value={OWN}>{label}: from … to …</option>
      </select>
      {(own || ranged) && (
        <>
          <TimeInput label={label + ' from'} at={begin} onChange={at => change({ [from]: at })} />
          <TimeInput label={label + ' before'} at={filter[before]} onChange={at => change({ [before]: at })} />
        </>
      )}
    </>
  );
}

/** A time input in the user's zone. The URL stores the instant. */
export function TimeInput({ label, at, onChange }: { label: string; at: string; onChange: (at: string) => void }): JSX.Element {
  const time = Date.parse(at);
  const local = Number.isNaN(time) ? '' : new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
  return (
    <input
      type="datetime-local"
      aria-label={label}
      title={label + ', in your time zone'}
      value={local}
      onChange={event => {
        const chosen = event.currentTarget.value;
        onChange(chosen === '' ? '' : new Date(chosen).toISOString());
      }}
    />
  );
}

const CONDITION = /^[^=!<>]+(=|!=|<=?|>=?)./;

function Where({ filter, onChange }: Props): JSX.Element {
  const [text, setText] = useState('');
  const names = [...new Set(useTypes().flatMap(type => type.searchable ?? []))].sort();
  const valid = CONDITION.test(text.trim());
  const add = (event: Event): void => {
    event.preventDefault();
    if (valid) {
      onChange({ where: [...filter.where, text.trim()] });
      setText('');
    }
  };
  return (
    <form class="where" onSubmit={add}>
      <input
        type="text"
        aria-label="Condition on a variable, such as cents>=1000"
        placeholder="cents>=1000"
        title="A replicated variable or searchable value, an operator (= != < <= > >=) and a value"
        list="searchable"
        spellcheck={false}
        value={text}
        onInput={event => setText(event.currentTarget.value)}
      />
      <datalist id="searchable">
        {names.map(name => (
          <option key={name} value={name + '='} />
        ))}
      </datalist>
      <button type="submit" class="small" disabled={!valid}>
        Add condition
      </button>
    </form>
  );
}
