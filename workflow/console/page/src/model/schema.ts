/** Generates forms from JSON Schema. A draft holds the user's input, and keeps numbers as strings to preserve their precision. */

/** The supported subset of JSON Schema. Other schemas get a raw JSON input. */
export interface Schema {
  type?: string | string[];
  title?: string;
  description?: string;
  format?: string;
  enum?: unknown[];
  const?: unknown;
  properties?: Record<string, Schema>;
  required?: string[];
  items?: Schema;
  additionalProperties?: boolean | Schema;
  oneOf?: Schema[];
  anyOf?: Schema[];
  minimum?: number;
  maximum?: number;
  nullable?: boolean;
  $ref?: string;
  $defs?: Record<string, Schema>;
}

export type Kind = 'text' | 'number' | 'integer' | 'flag' | 'choice' | 'list' | 'object' | 'variant' | 'nothing' | 'json';

export interface Shape {
  kind: Kind;
  schema: Schema;
  nullable: boolean;
  /** The alternatives of a variant. */
  variants: Schema[];
}

/**
 * A form's state. Null means JSON null or an omitted field, and empty text inputs are omitted too.
 * Choices start empty, so that an untouched form cannot approve or reject anything.
 */
export type Draft = string | boolean | null | Draft[] | { [field: string]: Draft };

/** Thrown for a field whose input is invalid for its type. */
export class FieldProblem extends Error {
  constructor(
    readonly path: string,
    problem: string,
  ) {
    super(path === '' ? problem : path + ': ' + problem);
  }
}

function resolved(schema: Schema, root: Schema): Schema {
  let found = schema;
  for (let hops = 0; found.$ref !== undefined && hops < 20; hops++) {
    let at: unknown = root;
    for (const name of found.$ref
      .replace(/^#\/?/, '')
      .split('/')
      .filter(part => part !== '')) {
      at = (at as Record<string, unknown> | undefined)?.[decodeURIComponent(name).replaceAll('~1', '/').replaceAll('~0', '~')];
    }
    if (typeof at !== 'object' || at === null) {
      return {};
    }
    found = at as Schema;
  }
  return found;
}

/** Returns the kind of form control for a schema. */
export function shape(given: Schema, root: Schema): Shape {
  let schema = resolved(given, root);
  let nullable = schema.nullable === true;
  let variants = schema.oneOf ?? schema.anyOf ?? [];
  const real = variants.filter(variant => resolved(variant, root).type !== 'null');
  nullable ||= real.length < variants.length;
  if (real.length === 1 && schema.type === undefined) {
    schema = resolved(real[0]!, root);
    variants = [];
  } else {
    variants = real;
  }
  const types = (typeof schema.type === 'string' ? [schema.type] : (schema.type ?? [])).filter(type => type !== 'null');
  nullable ||= Array.isArray(schema.type) && types.length < schema.type.length;
  const made = (kind: Kind): Shape => ({ kind, schema, nullable, variants });
  if (variants.length > 1) {
    return made('variant');
  }
  if (schema.type === 'null') {
    return made('nothing');
  }
  if (schema.enum !== undefined && schema.enum.every(value => typeof value !== 'object')) {
    return made('choice');
  }
  if (types.length !== 1) {
    return made('json');
  }
  switch (types[0]) {
    case 'string':
      return made('text');
    case 'number':
    case 'integer':
      return made(types[0]);
    case 'boolean':
      return made('flag');
    case 'array':
      return made(schema.items === undefined ? 'json' : 'list');
    case 'object':
      return made(schema.properties === undefined ? 'json' : 'object');
    default:
      return made('json');
  }
}

/** Whether a field is a single-line input, which is shown even if it is optional. */
export function isTyped(schema: Schema, root: Schema): boolean {
  return ['text', 'number', 'integer', 'flag', 'choice'].includes(shape(schema, root).kind);
}

/** Returns a form's initial state. */
export function emptyDraft(schema: Schema, root: Schema): Draft {
  const { kind, schema: known, nullable } = shape(schema, root);
  if (nullable) {
    return null;
  }
  switch (kind) {
    case 'list':
      return [];
    case 'object': {
      const fields: { [field: string]: Draft } = {};
      for (const [name, field] of Object.entries(known.properties ?? {})) {
        // Types can be recursive, so optional fields are created on demand.
        fields[name] = known.required?.includes(name) === true ? emptyDraft(field, root) : isTyped(field, root) ? '' : null;
      }
      return fields;
    }
    case 'variant':
      return { variant: '', value: null };
    case 'nothing':
      return null;
    default:
      return '';
  }
}

/** Converts a value of `parseVerbatim` to a draft. Throws a FieldProblem if the form would lose a part of it. */
export function draftOf(schema: Schema, root: Schema, value: unknown, path = ''): Draft {
  const { kind, schema: known, nullable, variants } = shape(schema, root);
  const json = JSON.stringify(value);
  if (value === null && (nullable || kind === 'nothing')) {
    return null;
  }
  if (kind === 'json') {
    return json;
  }
  if (kind === 'text' && typeof value === 'string') {
    return value;
  }
  if (kind === 'flag' && typeof value === 'boolean') {
    return value;
  }
  if (kind === 'choice' ? known.enum!.some(one => JSON.stringify(one) === json) : (kind === 'number' || kind === 'integer') && NUMBER.test(json)) {
    return json;
  }
  if (kind === 'list' && Array.isArray(value)) {
    return value.map((item, i) => draftOf(known.items!, root, item, join(path, String(i + 1))));
  }
  if (kind === 'object' && json.startsWith('{')) {
    return objectDraft(known, root, value as Record<string, unknown>, path);
  }
  for (const [number, variant] of variants.entries()) {
    try {
      return { variant: String(number), value: draftOf(variant, root, value, path) };
    } catch {
      // Try the next variant.
    }
  }
  throw new FieldProblem(path, 'the form cannot hold this value');
}

function objectDraft(known: Schema, root: Schema, given: Record<string, unknown>, path: string): Draft {
  const fields = emptyDraft({ ...known, type: 'object', nullable: false }, root) as Record<string, Draft>;
  for (const [name, value] of Object.entries(given)) {
    const field = Object.hasOwn(known.properties!, name) ? known.properties![name]! : undefined;
    const constant = field && resolved(field, root).const;
    const optional = known.required?.includes(name) !== true;
    // The form omits an optional field that is empty.
    if (field === undefined || (constant !== undefined && constant !== value) || (optional && value === '')) {
      throw new FieldProblem(join(path, name), field === undefined ? 'the form has no such field' : 'the form cannot hold this value');
    }
    if (constant === undefined && !(optional && value === null)) {
      fields[name] = draftOf(field, root, value, join(path, name));
    }
  }
  return fields;
}

const INTEGER = /^-?(0|[1-9]\d*)$/;
const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

/** Serializes a draft as JSON. Throws a FieldProblem for the first invalid field. */
export function draftJson(schema: Schema, root: Schema, draft: Draft, path = ''): string {
  const { kind, schema: known, variants } = shape(schema, root);
  if (draft === null) {
    return 'null';
  }
  switch (kind) {
    case 'text':
      return JSON.stringify(draft);
    case 'integer':
    case 'number':
      return numberJson(kind, String(draft).trim(), path);
    case 'flag':
      return chosen(draft, path, 'yes or no');
    case 'choice':
      return chosen(draft, path, 'one');
    case 'list':
      return '[' + (draft as Draft[]).map((item, i) => draftJson(known.items!, root, item, join(path, String(i + 1)))).join(',') + ']';
    case 'object':
      return objectJson(known, root, draft as Record<string, Draft>, path);
    case 'variant': {
      const { variant, value } = draft as { variant: string; value: Draft };
      chosen(variant, path, 'a variant');
      return draftJson(variants[Number(variant)]!, root, value, path);
    }
    case 'nothing':
      return 'null';
    case 'json':
      return anyJson(String(draft), path);
  }
}

function chosen(draft: Draft, path: string, what: string): string {
  if (draft === '') {
    throw new FieldProblem(path, 'choose ' + what);
  }
  return String(draft);
}

function join(path: string, name: string): string {
  return path === '' ? name : path + '.' + name;
}

function numberJson(kind: 'integer' | 'number', text: string, path: string): string {
  if (!(kind === 'integer' ? INTEGER : NUMBER).test(text)) {
    throw new FieldProblem(
      path,
      text === '' ? 'enter a number' : '"' + text + '" is not a ' + (kind === 'integer' ? 'whole ' : '') + 'number',
    );
  }
  return text;
}

function anyJson(text: string, path: string): string {
  if (text.trim() === '') {
    throw new FieldProblem(path, 'enter a JSON value; strings need quotes: "like this"');
  }
  try {
    JSON.parse(text);
  } catch (problem) {
    throw new FieldProblem(path, 'invalid JSON: ' + (problem instanceof Error ? problem.message : String(problem)));
  }
  return text.trim();
}

function objectJson(known: Schema, root: Schema, fields: Record<string, Draft>, path: string): string {
  const written: string[] = [];
  for (const [name, field] of Object.entries(known.properties ?? {})) {
    const value = fields[name] ?? null;
    const constant = resolved(field, root).const;
    const required = known.required?.includes(name) === true;
    if (value === '' && !required) {
      continue;
    }
    if (constant !== undefined) {
      // Names the subclass of a sealed type.
      written.push(JSON.stringify(name) + ':' + JSON.stringify(constant));
    } else if (value !== null || required) {
      written.push(JSON.stringify(name) + ':' + draftJson(field, root, value, join(path, name)));
    }
  }
  return '{' + written.join(',') + '}';
}

/** Returns a variant's label: its title, or its discriminator value. */
export function variantName(given: Schema, root: Schema, number: number): string {
  const schema = resolved(given, root);
  if (schema.title !== undefined) {
    return schema.title;
  }
  for (const field of Object.values(schema.properties ?? {})) {
    const constant = resolved(field, root).const;
    if (constant !== undefined) {
      return String(constant);
    }
  }
  return typeof schema.type === 'string' ? schema.type : 'variant ' + (number + 1);
}

/** The values that one click can send, and any accompanying text input. */
export interface Answers {
  choices: { label: string; draft: (fields: Record<string, string>) => Draft }[];
  fields: { name: string; required: boolean }[];
}

const MAX_CHOICES = 4;
const MAX_FIELDS = 2;

/** Returns the one-click responses for a schema; null if it needs a form. */
export function answersOf(schema: Schema): Answers | null {
  const alone = choicesOf(schema, schema);
  if (alone !== null) {
    return { choices: alone.map(({ label, draft }) => ({ label, draft: () => draft })), fields: [] };
  }
  const { kind, schema: known, nullable } = shape(schema, schema);
  if (kind !== 'object' || nullable) {
    return null;
  }
  const all = Object.entries(known.properties ?? {}).map(([name, field]) => ({
    name,
    required: known.required?.includes(name) === true,
    choices: choicesOf(field, schema),
    kind: shape(field, schema).kind,
  }));
  const chosen = all.filter(field => field.required && field.choices !== null);
  const fields = all
    .filter(field => field.kind === 'text' || (field.required && (field.kind === 'number' || field.kind === 'integer')))
    .sort((a, b) => Number(b.required) - Number(a.required))
    .slice(0, MAX_FIELDS);
  if (chosen.length !== 1 || all.some(field => field.required && field !== chosen[0] && !fields.includes(field))) {
    return null;
  }
  const { name, choices } = chosen[0]!;
  const begin = emptyDraft(schema, schema) as Record<string, Draft>;
  return {
    choices: choices!.map(({ label, draft }) => ({ label: name + ': ' + label, draft: typed => ({ ...begin, ...typed, [name]: draft }) })),
    fields: fields.map(field => ({ name: field.name, required: field.required })),
  };
}

function choicesOf(given: Schema, root: Schema): { label: string; draft: Draft }[] | null {
  const { kind, schema, nullable } = shape(given, root);
  if (nullable || (kind !== 'flag' && kind !== 'choice') || (schema.enum?.length ?? 0) > MAX_CHOICES) {
    return null;
  }
  return kind === 'flag'
    ? [
        { label: 'yes', draft: true },
        { label: 'no', draft: false },
      ]
    : schema.enum!.map(value => ({ label: String(value), draft: JSON.stringify(value) }));
}
