import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { problemOf } from '../api/client';
import { jsonProblem, parseVerbatim, pretty } from '../model/json';
import { type Draft, draftJson, draftOf, emptyDraft, type Schema } from '../model/schema';
import { SchemaField } from './schema-form';

export interface Edited {
  /** Null while the input is invalid. */
  json: string | null;
  problem: string;
}

/** There is no default value, because a run could mistake it for the user's response. */
const NOTHING: Edited = { json: null, problem: 'Enter a JSON value, or null for none' };

/**
 * Returns an editor's initial state.
 * @param optional whether the value may be empty if there is no schema
 */
export function initialEdit(schema: Schema | null, optional = false): Edited {
  return schema !== null ? edited(schema, emptyDraft(schema, schema)) : optional ? { json: 'null', problem: '' } : NOTHING;
}

function edited(schema: Schema, draft: Draft): Edited {
  try {
    return { json: draftJson(schema, schema, draft), problem: '' };
  } catch (problem) {
    return { json: null, problem: problem instanceof Error ? problem.message : String(problem) };
  }
}

function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: 'center' });
}

/** Edits a value as JSON or, if its schema is known, in a form. */
export function ValueEditor({
  schema,
  value,
  optional = false,
  begin,
  onChange,
}: {
  schema: Schema | null;
  value: Edited;
  optional?: boolean;
  /** The initial JSON, instead of an empty form. */
  begin?: string | undefined;
  onChange: (value: Edited) => void;
}): JSX.Element {
  const [draft, setDraft] = useState<Draft>(() => (schema === null ? null : emptyDraft(schema, schema)));
  const [text, setText] = useState<string | null>(begin !== undefined ? pretty(begin) : schema === null ? '' : null);
  const [misfit, setMisfit] = useState('');
  const showForm = (known: Schema): void => {
    try {
      const kept = text!.trim() === '' ? draft : draftOf(known, known, parseVerbatim(text!));
      setDraft(kept);
      setText(null);
      onChange(edited(known, kept));
    } catch (thrown) {
      setMisfit(problemOf(thrown).message);
    }
  };
  if (text === null && schema !== null) {
    return (
      <div class="editor">
        <SchemaField
          schema={schema}
          root={schema}
          draft={draft}
          label=""
          onChange={changed => {
            setDraft(changed);
            onChange(edited(schema, changed));
          }}
        />
        <button type="button" class="small" onClick={() => setText(value.json === null ? '' : pretty(value.json))}>
          Edit as JSON
        </button>
      </div>
    );
  }
  return (
    <div class="editor">
      <label>
        Value, as JSON
        <textarea
          rows={5}
          spellcheck={false}
          value={text ?? ''}
          placeholder={optional ? 'null' : '{"any": "JSON"}'}
          onInput={event => {
            const typed = event.currentTarget.value;
            setText(typed);
            setMisfit('');
            if (typed.trim() === '') {
              onChange(initialEdit(null, optional));
              return;
            }
            const problem = jsonProblem(typed);
            onChange(problem === null ? { json: typed.trim(), problem: '' } : { json: null, problem: 'Invalid JSON: ' + problem });
          }}
        />
      </label>
      {schema !== null && (
        <button type="button" class="small" onClick={() => showForm(schema)}>
          Use the form
        </button>
      )}
      {misfit !== '' && (
        <p class="bad-text" role="alert" ref={reveal}>
          Correct or clear the JSON to use the form. {misfit}
        </p>
      )}
    </div>
  );
}
