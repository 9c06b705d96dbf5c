import type { JSX } from 'preact';
import { useId } from 'preact/hooks';
import { type Draft, emptyDraft, isTyped, type Schema, type Shape, shape, variantName } from '../model/schema';
import { Text } from './text';

interface Props {
  schema: Schema;
  root: Schema;
  draft: Draft;
  onChange: (draft: Draft) => void;
}

/**
 * Renders the form controls for a schema.
 *
 * @param optional whether the field is omitted while it is empty
 * @param onRemove if set, adds a button that removes the field
 */
export function SchemaField({
  label,
  optional = false,
  onRemove,
  ...props
}: Props & { label: string; optional?: boolean; onRemove?: () => void }): JSX.Element {
  const id = useId();
  const known = shape(props.schema, props.root);
  const name = label === '' ? (known.schema.title ?? 'Value') : label;
  const isNull = props.draft === null && known.kind !== 'nothing';
  const tools = (
    <>
      {known.nullable && !optional && onRemove === undefined && (
        <label class="check muted">
          <input type="checkbox" checked={isNull} onChange={event => props.onChange(event.currentTarget.checked ? null : made(props))} />
          null
        </label>
      )}
      {onRemove !== undefined && (
        <button type="button" class="quiet" aria-label={'Omit ' + name} onClick={onRemove}>
          ✕
        </button>
      )}
    </>
  );
  const described = known.schema.description !== undefined && <p class="muted">{known.schema.description}</p>;
  if (known.kind === 'object' || known.kind === 'list' || known.kind === 'variant') {
    return (
      <fieldset class="nested">
        <legend>
          <Text value={name} /> {tools}
        </legend>
        {described}
        {!isNull && (
          <div class="parts">
            <Nested {...props} known={known} />
          </div>
        )}
      </fieldset>
    );
  }
  if (known.kind === 'flag' && !isNull) {
    return (
      <div class="field" role="radiogroup" aria-labelledby={id}>
        <span id={id}>
          <Text value={name} />
        </span>
        <span class="control">
          <Choice name={id} label="yes" checked={props.draft === true} onChoose={() => props.onChange(true)} />
          <Choice name={id} label="no" checked={props.draft === false} onChoose={() => props.onChange(false)} />
          {optional && <Choice name={id} label="not set" checked={props.draft === ''} onChoose={() => props.onChange('')} />}
          {tools}
        </span>
        {described}
      </div>
    );
  }
  return (
    <div class="field">
      <label for={id}>
        <Text value={name} />
        {known.schema.format !== undefined && <span class="muted"> {known.schema.format}</span>}
      </label>
      <span class="control">
        {!isNull && <Control {...props} id={id} known={known} optional={optional} />}
        {tools}
      </span>
      {described}
    </div>
  );
}

function Choice(props: { name: string; label: string; checked: boolean; onChoose: () => void }): JSX.Element {
  return (
    <label class="check">
      <input type="radio" name={props.name} checked={props.checked} onChange={props.onChoose} />
      {props.label}
    </label>
  );
}

/** Creates the initial value of an optional field. */
function made({ schema, root }: Pick<Props, 'schema' | 'root'>): Draft {
  const known = shape(schema, root);
  return emptyDraft({ ...known.schema, nullable: false, ...(known.kind === 'variant' && { oneOf: known.variants }) }, root) ?? '';
}

const EXAMPLES: Record<string, string> = {
  'date-time': '2026-12-24T18:00:00Z',
  date: '2026-12-24',
  time: '18:00:00',
  duration: 'PT1H30M',
  uuid: '123e4567-e89b-12d3-a456-426614174000',
};

function Control({ known, id, draft, onChange, optional }: Props & { known: Shape; id: string; optional: boolean }): JSX.Element {
  switch (known.kind) {
    case 'choice':
      return (
        <select id={id} value={String(draft)} onChange={event => onChange(event.currentTarget.value)}>
          <option value="">{optional ? 'not set' : 'choose one'}</option>
          {known.schema.enum!.map(value => (
            <option key={String(value)} value={JSON.stringify(value)}>
              {String(value)}
            </option>
          ))}
        </select>
      );
    case 'number':
    case 'integer':
      return (
        <input
          id={id}
          type="text"
          inputMode={known.kind === 'integer' ? 'numeric' : 'decimal'}
          placeholder={optional ? 'optional' : ''}
          value={String(draft)}
          onInput={event => onChange(event.currentTarget.value)}
        />
      );
    case 'nothing':
      return <span class="muted">no value required</span>;
    case 'json':
      return (
        <textarea
          id={id}
          rows={4}
          spellcheck={false}
          placeholder={'{"any": "JSON"}'}
          value={String(draft)}
          onInput={event => onChange(event.currentTarget.value)}
        />
      );
    default:
      return (
        <input
          id={id}
          type="text"
          value={String(draft)}
          placeholder={EXAMPLES[known.schema.format ?? ''] ?? (optional ? 'optional' : '')}
          onInput={event => onChange(event.currentTarget.value)}
        />
      );
  }
}

function Nested({ known, root, draft, onChange }: Props & { known: Shape }): JSX.Element {
  if (known.kind === 'list') {
    const items = draft as Draft[];
    const replaced = (at: number, ...by: Draft[]): Draft[] => items.toSpliced(at, 1, ...by);
    return (
      <>
        {items.map((item, i) => (
          <div class="item" key={i}>
            <SchemaField
              schema={known.schema.items!}
              root={root}
              draft={item}
              label={String(i + 1)}
              onChange={changed => onChange(replaced(i, changed))}
            />
            <button type="button" class="small" aria-label={'Remove ' + (i + 1)} onClick={() => onChange(replaced(i))}>
              ✕
            </button>
          </div>
        ))}
        <button type="button" class="small" onClick={() => onChange([...items, emptyDraft(known.schema.items!, root)])}>
          Add item
        </button>
      </>
    );
  }
  if (known.kind === 'variant') {
    const { variant, value } = draft as { variant: string; value: Draft };
    const chosen = variant === '' ? undefined : known.variants[Number(variant)];
    return (
      <>
        <select
          aria-label="Variant"
          value={variant}
          onChange={event => {
            const other = event.currentTarget.value;
            onChange({ variant: other, value: other === '' ? null : emptyDraft(known.variants[Number(other)]!, root) });
          }}
        >
          <option value="">choose a variant</option>
          {known.variants.map((one, i) => (
            <option key={i} value={String(i)}>
              {variantName(one, root, i)}
            </option>
          ))}
        </select>
        {chosen !== undefined && (
          <SchemaField
            schema={chosen}
            root={root}
            draft={value}
            label={variantName(chosen, root, Number(variant))}
            onChange={changed => onChange({ variant, value: changed })}
          />
        )}
      </>
    );
  }
  return <Fields schema={known.schema} root={root} draft={draft} onChange={onChange} />;
}

/** Renders the required fields, and the optional ones that the user has added. */
function Fields({ schema, root, draft, onChange }: Props): JSX.Element {
  const fields = draft as Record<string, Draft>;
  const all = Object.entries(schema.properties ?? {}).filter(([, field]) => field.const === undefined);
  const required = (name: string): boolean => schema.required?.includes(name) === true;
  const shown = all.filter(([name, field]) => required(name) || isTyped(field, root) || (fields[name] ?? null) !== null);
  const absent = all.filter(entry => !shown.includes(entry));
  return (
    <>
      {shown.map(([name, field]) => (
        <SchemaField
          key={name}
          schema={field}
          root={root}
          draft={fields[name] ?? null}
          label={name}
          onChange={changed => onChange({ ...fields, [name]: changed })}
          optional={!required(name) && isTyped(field, root)}
          {...(!required(name) && !isTyped(field, root) && { onRemove: () => onChange({ ...fields, [name]: null }) })}
        />
      ))}
      {absent.length > 0 && (
        <p class="tools">
          <span class="muted">{shown.length === 0 ? 'All fields are optional:' : 'Optional:'}</span>
          {absent.map(([name, field]) => (
            <button type="button" class="small" key={name} onClick={() => onChange({ ...fields, [name]: made({ schema: field, root }) })}>
              + {name}
            </button>
          ))}
        </p>
      )}
    </>
  );
}
