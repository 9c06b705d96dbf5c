import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { EventParser } from '../src/api/events';
import type { Activity, Bar, RunDetail, RunPage, Statistics } from '../src/api/types';
import { withSecond } from '../src/model/activity';
import { Axis, idleRanges } from '../src/model/axis';
import { filterOf, toBatchFilter } from '../src/model/filter';
import { healthOf } from '../src/model/health';
import { parseExactly, parseVerbatim, pretty } from '../src/model/json';
import { labelOf, rowsOf, worstFirst } from '../src/model/rows';
import { answersOf, type Draft, draftJson, draftOf, emptyDraft, type Schema } from '../src/model/schema';
import { withCurrentActivities } from '../src/model/present';
import { uniqueIdMatch, searchableOf } from '../src/model/runs';
import { briefError, cut, pieces } from '../src/model/text';
import { clock, duration, inZone } from '../src/model/time';
import { cluster } from './double/data';

describe('JSON', () => {
  test('is formatted without changing any number', () => {
    assert.equal(
      pretty('{"a":12345678901234567890,"b":[1.10,{}],"c":"{,}\\""}'),
      '{\n  "a": 12345678901234567890,\n  "b": [\n    1.10,\n    {}\n  ],\n  "c": "{,}\\""\n}',
    );
  });

  test('is left unchanged if it is truncated', () => {
    assert.equal(pretty('{"a":[1,2'), '{"a":[1,2');
  });

  test('is parsed like standard JSON where precision does not matter', () => {
    assert.deepEqual(parseExactly('{"a":[1,true,null]}'), { a: [1, true, null] });
    assert.deepEqual(parseExactly('[1.0,0.0,-1.50,2.44140625E-4,1.4285714285714287E-4,1E5,100,0.3333333333333333]'), [
      1, 0, -1.5, 0.000244140625, 0.00014285714285714287, 100_000, 100, 0.3333333333333333,
    ]);
  });

  test('keeps the digits of numbers that JavaScript would round', () => {
    const numbers = '[12345678901234567890,9007199254740993,3.3333333333333335E-4]';
    assert.equal(JSON.stringify(parseExactly(numbers)), numbers);
  });
});

describe('A form that is filled from JSON', () => {
  const variant = (kind: string, more: Record<string, Schema>): Schema => ({
    type: 'object',
    required: ['kind'],
    properties: { kind: { const: kind }, ...more },
  });
  const schema: Schema = {
    type: 'object',
    required: ['price', 'owner'],
    properties: {
      price: { type: 'number' },
      owner: { type: ['string', 'null'] },
      note: { type: 'string' },
      gift: { type: 'boolean' },
      size: { enum: ['S', 'L'] },
      pay: { oneOf: [variant('card', { last: { type: 'string' } }), variant('cash', {})] },
      parts: { type: 'array', items: { $ref: '#' } },
      any: {},
    },
  };

  test('produces the same JSON, for every combination of its fields', () => {
    const optional = ['"note":"7"', '"gift":false', '"size":"L"', '"pay":{"kind":"cash"}', '"parts":[{"price":1E5,"owner":""}]', '"any":[1.0]'];
    for (let chosen = 0; chosen < 1 << optional.length; chosen++) {
      const json = '{' + ['"price":1.10,"owner":null', ...optional.filter((_, i) => chosen & (1 << i))].join(',') + '}';
      assert.equal(draftJson(schema, schema, draftOf(schema, schema, parseVerbatim(json))), json);
    }
  });

  test('refuses what it would lose', () => {
    for (const json of ['7', '{"other":1}', '{"price":"1"}', '{"note":""}', '{"size":"M"}', '{"pay":{"kind":"gold"}}', '{"toString":1}']) {
      assert.throws(() => draftOf(schema, schema, parseVerbatim(json)), /the form/, json);
    }
  });
});

test("A time in a schedule's zone names that zone, as Java writes it", () => {
  const at = Date.UTC(2030, 2, 1, 0, 30);
  assert.equal(inZone(at, 'America/New_York'), '28 Feb 2030, 19:30:00 America/New_York');
  assert.equal(inZone(at, 'UTC+02:00'), '1 Mar 2030, 02:30:00 UTC+02:00');
  assert.equal(inZone(at, 'Paris'), '2030-03-01T00:30:00.000Z');
});

describe('Summaries', () => {
  test('report a healthy state only after the runs were checked', () => {
    const { nodes, ...rest } = cluster();
    const sound = { ...rest, nodes: nodes.map(node => ({ ...node, blockedRuns: 0 })) };
    const runs = { failedLately: 0, oldestStuck: null, index: { ready: true, indexed: 3 } } as unknown as Statistics;
    assert.equal(healthOf(sound, null), 'looking');
    assert.equal(healthOf(sound, { ...runs, index: { ready: false, indexed: 1 } }), 'looking');
    assert.equal(healthOf(sound, runs), 'fine');
    const slow = { node: nodes[0]!.node, state: 'suspect', cause: 'disk', message: 'check its disk' };
    assert.equal(healthOf({ ...sound, impaired: [slow] }, runs), 'bad');
    assert.equal(healthOf(sound, { ...runs, failedLately: 1 }), 'bad');
    assert.equal(healthOf({ ...sound, leader: null }, null), 'bad');
    assert.equal(healthOf({ ...rest, nodes }, runs), 'bad');
  });

  test('describe a run by its variables, then its headers, then its input', () => {
    const value = (json: unknown): { text: string; length: number } => ({ text: JSON.stringify(json), length: JSON.stringify(json).length });
    const run = {
      input: value({ customer: 'Ann', cents: 5, item: 'desk', note: null }),
      headers: { item: 'lamp' },
      variables: [{ name: 'cents', value: value(7) }],
    } as unknown as RunDetail;
    assert.deepEqual(searchableOf(run, ['customer', 'cents', 'item', 'note', 'toString']), [
      ['customer', 'Ann'],
      ['cents', 7],
      ['item', 'lamp'],
    ]);
    assert.deepEqual(searchableOf({ ...run, input: { text: '{"customer":"A', length: 900_000 } }, ['customer']), []);
  });

  test('rank a match in the ID above a match in a value', () => {
    const page = (ids: string[], nextPageToken: string | null = null): RunPage =>
      ({ runs: ids.map(workflow => ({ workflow })), nextPageToken }) as unknown as RunPage;
    assert.equal(uniqueIdMatch(page(['order-17', 'Order-4711', 'order-18']), 'order-4711')?.workflow, 'Order-4711');
    assert.equal(uniqueIdMatch(page(['order-17']), 'mia')?.workflow, 'order-17');
    assert.equal(uniqueIdMatch(page(['order-4711', 'refund-4711']), '4711'), undefined);
    assert.equal(uniqueIdMatch(page(['order-17', 'order-18']), 'mia'), undefined);
    assert.equal(uniqueIdMatch(page(['order-4711'], 'more'), '4711'), undefined);
    assert.equal(uniqueIdMatch(page([]), '4711'), undefined);
  });

  test('show the message of an error without its package', () => {
    assert.equal(briefError('com.shop.Bank$Declined: no funds at shop.Example.com'), 'Declined: no funds at shop.Example.com');
    assert.equal(briefError('io.raftoral.workflow.SideEffectFailedException: effect pay failed: java.lang.IllegalStateException: 503'), 'pay failed: java.lang.IllegalStateException: 503');
    assert.equal(briefError('java.lang.ClassCastException: shop.example.Order: not a shop.example.Cart'), 'ClassCastException: shop.example.Order: not a shop.example.Cart');
    assert.equal(briefError('Terminated: fraud'), 'Terminated: fraud');
  });

  test('show an invalid time unchanged', () => {
    assert.equal(clock(Number.NaN, 'local'), 'NaN');
  });
});

describe('Displayed strings', () => {
  test('reveal invisible and misleading characters', () => {
    assert.deepEqual(pieces('in\u202Efdp'), [
      { text: 'in', hidden: false },
      { text: 'U+202E', hidden: true },
      { text: 'fdp', hidden: false },
    ]);
  });

  test('are never cut within a character', () => {
    assert.equal(cut('ab👩', 3), 'ab');
  });

  test('for durations have at most two units', () => {
    assert.deepEqual([340, 1_500, 260_000, 273_600_000].map(duration), ['340 ms', '1.5 s', '4 min 20 s', '3 d 4 h']);
  });
});

describe('Forms', () => {
  const order: Schema = {
    type: 'object',
    required: ['cents', 'to'],
    properties: { cents: { type: 'integer' }, to: { $ref: '#/$defs/Address' }, note: { type: ['string', 'null'] } },
    $defs: {
      Address: { type: 'object', required: ['street'], properties: { street: { type: 'string' }, next: { $ref: '#/$defs/Address' } } },
    },
  };

  test('start with the required fields, and terminate for recursive types', () => {
    assert.deepEqual(emptyDraft(order, order), { cents: '', to: { street: '', next: null }, note: '' });
  });

  test('preserve numbers exactly as they were typed', () => {
    const draft = { cents: '12345678901234567890', to: { street: 'A"1', next: null }, note: '' };
    assert.equal(draftJson(order, order, draft), '{"cents":12345678901234567890,"to":{"street":"A\\"1"}}');
  });

  test('have no default for a required choice', () => {
    const decision: Schema = { type: 'object', required: ['approved'], properties: { approved: { type: 'boolean' }, urgent: { type: 'boolean' } } };
    const draft = emptyDraft(decision, decision) as Record<string, Draft>;
    assert.throws(() => draftJson(decision, decision, draft), /^Error: approved: choose yes or no$/);
    assert.equal(draftJson(decision, decision, { ...draft, approved: false }), '{"approved":false}');
    const colour: Schema = { enum: ['RED', 'BLUE'] };
    assert.throws(() => draftJson(colour, colour, emptyDraft(colour, colour)), /choose one/);
    const payment: Schema = { oneOf: [{ type: 'string' }, { type: 'integer' }] };
    assert.throws(() => draftJson(payment, payment, emptyDraft(payment, payment)), /choose a variant/);
    const flags: Schema = { type: 'array', items: { type: 'boolean' } };
    assert.throws(() => draftJson(flags, flags, [emptyDraft(flags.items!, flags)]), /^Error: 1: choose yes or no$/);
  });

  test('name the field whose input is invalid', () => {
    assert.throws(() => draftJson(order, order, emptyDraft(order, order)), /^Error: cents: enter a number$/);
  });
});

function bar(kind: Bar['kind'], name: string, from: number, to: number, more: Partial<Bar> = {}): Bar {
  return {
    kind,
    name,
    branch: '',
    position: 1,
    from: new Date(from).toISOString(),
    to: new Date(to).toISOString(),
    state: 'done',
    ...more,
  };
}

describe('A one-click response', () => {
  const decision: Schema = {
    type: 'object',
    required: ['approved'],
    properties: { approved: { type: 'boolean' }, by: { type: 'string' }, limit: { type: 'integer' } },
  };

  test('is offered for a choice with accompanying text fields', () => {
    const { choices, fields } = answersOf(decision)!;
    assert.deepEqual(fields, [{ name: 'by', required: false }]);
    assert.deepEqual(choices.map(one => one.label), ['approved: yes', 'approved: no']);
    assert.equal(draftJson(decision, decision, choices[1]!.draft({ by: 'Mia' })), '{"approved":false,"by":"Mia"}');
    assert.equal(draftJson(decision, decision, choices[0]!.draft({})), '{"approved":true}');
    assert.deepEqual(answersOf({ enum: ['SHIP', 'WAIT'] })!.choices.map(one => one.draft({})), ['"SHIP"', '"WAIT"']);
  });

  test('is not offered for a value that needs a form', () => {
    assert.equal(answersOf({ type: 'string' }), null);
    assert.equal(answersOf({ type: 'object', properties: { note: { type: 'string' } } }), null);
    assert.equal(answersOf({ type: 'object', required: ['a', 'b'], properties: { a: { type: 'boolean' }, b: { type: 'boolean' } } }), null);
    assert.equal(answersOf({ ...decision, required: ['approved', 'items'], properties: { ...decision.properties, items: { type: 'array' } } }), null);
    assert.equal(answersOf({ enum: ['a', 'b', 'c', 'd', 'e'] }), null);
    assert.equal(answersOf({ type: ['boolean', 'null'] }), null);
  });
});

describe('The timeline', () => {
  test('keeps attempts with their effect, and branches below their fork', () => {
    const rows = rowsOf(
      [
        bar('effect', 'charge', 0, 100),
        bar('attempt', 'charge', 0, 40, { state: 'failed' }),
        bar('attempt', 'charge', 60, 100),
        bar('effect', 'fly', 110, 300, { branch: '3.0.' }),
        bar('effect', 'stay', 111, 120, { branch: '3.1.' }),
        bar('effect', 'eat', 310, 320, { branch: '3.0.' }),
        bar('effect', 'pay', 330, 340),
      ],
      1_000,
    );
    assert.deepEqual(
      rows.map(row => row.depth + row.bar.name + row.attempts.length),
      ['0charge2', '1fly0', '1eat0', '1stay0', '0pay0'],
    );
  });

  test('orders the branches of a fork by number, not by first activity', () => {
    const branches = Array.from({ length: 12 }, (_, i) => bar('effect', 'part' + i, 50 - i, 100, { branch: '3.' + i + '.' }));
    assert.deepEqual(
      rowsOf(branches.reverse(), 1_000).map(row => row.bar.name),
      Array.from({ length: 12 }, (_, i) => 'part' + i),
    );
  });

  test('ranks failed steps first, then retried ones, slow ones and waits', () => {
    const rows = rowsOf(
      [
        bar('timer', '', 0, 9_000),
        bar('effect', 'quick', 0, 10),
        bar('effect', 'slow', 0, 5_000),
        bar('effect', 'broken', 0, 5, { state: 'failed' }),
        bar('effect', 'again', 6_000, 6_100),
        bar('attempt', 'again', 6_000, 6_010, { state: 'failed' }),
      ],
      10_000,
    );
    assert.deepEqual(worstFirst(rows).map(labelOf), ['broken', 'again', 'slow', 'quick', 'sleep']);
  });

  test('shows the current activity with its earlier attempts', () => {
    const declined = bar('effect', 'charge', 0, 100, { state: 'failed' });
    const waiting = bar('timer', '', 100, 100, { to: null, state: 'open' });
    const rows = rowsOf(
      withCurrentActivities([declined, waiting], [{ branch: '', kind: 'effect', name: 'charge', since: new Date(150).toISOString(), attempt: 2 }]),
      400,
    );
    assert.deepEqual(
      rows.map(row => [row.bar.name, row.bar.state, row.to, ...row.attempts.map(one => one.bar.state)]),
      [['charge', 'open', 400, 'failed', 'open']],
    );
  });

  test('compresses long waits so that work stays visible', () => {
    const day = 86_400_000;
    const rows = rowsOf([bar('effect', 'a', 0, 1_000), bar('timer', '', 1_000, day), bar('effect', 'b', day, day + 1_000)], day * 2);
    const axis = new Axis(0, day + 1_000, idleRanges(rows, 0, day + 1_000));
    assert.ok(axis.x(1_000) > 0.3, 'the first effect takes ' + axis.x(1_000));
    assert.ok(Math.abs(axis.at(axis.x(500)) - 500) < 1);
    assert.equal(axis.x(day + 1_000), 1);
  });
});

test('A batch uses the filters of the list, but not its sort order', () => {
  const filter = filterOf(new URLSearchParams('status=FAILED&status=TIMED_OUT&since=1h&sort=-ended&where=cents%3E1'));
  assert.deepEqual(toBatchFilter(filter, Date.UTC(2026, 0, 1, 1)), {
    status: ['FAILED', 'TIMED_OUT'],
    where: ['cents>1'],
    startedFrom: '2026-01-01T00:00:00.000Z',
  });
});

test('Events are parsed across any chunk boundary', () => {
  const heard: string[] = [];
  const parser = new EventParser((name, data) => heard.push(name + '=' + data));
  for (const part of ['event: clu', 'ster\ndata: {"a"', ':1}\n', '\n: nothing\n\ndata: x\r\n\r\n']) {
    parser.feed(part);
  }
  assert.deepEqual(heard, ['cluster={"a":1}', 'message=x']);
});

test('The one-hour window slides, and per-second counts are summed into buckets', () => {
  const hour: Activity = {
    from: '2026-01-01T00:00:00.000Z',
    stepSeconds: 10,
    starts: [1, 2],
    ends: [0, 0],
    failures: [0, 0],
    effects: [0, 0],
  };
  const second = (at: string, starts: number): Activity => ({
    from: at,
    stepSeconds: 1,
    starts: [starts],
    ends: [0],
    failures: [0],
    effects: [0],
  });
  const later = withSecond(withSecond(hour, second('2026-01-01T00:00:19Z', 5)), second('2026-01-01T00:00:20Z', 3));
  assert.deepEqual([later.from, later.starts], ['2026-01-01T00:00:10.000Z', [7, 3]]);
});
