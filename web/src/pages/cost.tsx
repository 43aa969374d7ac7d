// What costs most at each destination, what has grown, and what could be saved.
import { type Cluster, type List, query } from '../api';
import { duration, itemsOf, short } from '../format';
import { useData } from '../live';
import { Choice } from '../parts/labels';
import { type Column, pageSize, Table } from '../parts/list';
import {
  type Amount,
  perDay,
  Savings,
  TriedRule,
  useFiles,
  useSlowData,
  whole,
} from '../parts/savings';
import { setParameters, usePlace } from '../router';

interface Row extends Amount {
  name: string;
  growth: number;
  values: number;
  sent_items: number;
  sent_bytes: number;
}

interface Costs {
  counted_seconds: number;
  growth_seconds: number;
  sent_seconds: number;
  total: Row;
  overflow: Row;
  list: List<Row>;
  nodes?: number;
  missing_nodes?: string[];
}

type Signal = keyof typeof itemsOf;

const attribute = '__attribute__';
const service = '__service__';
const savings = '__savings__';

/** The labels whose values can be the rows. For the empty one, the rows are names of labels. */
const heads = new Map([
  ['__name__', 'Name'],
  [service, 'Service'],
  ['__tenant_id__', 'Tenant'],
  ['__destination__', 'Destination'],
  ['', 'Label'],
  [attribute, 'Attribute'],
  [savings, 'Saving'],
]);

/** Results of aggregation always keep these. */
const alwaysKept = ['__name__', 'le', '__type__', '__unit__', '__scope__'];

const capital = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1);
const firstView = (signal: string) =>
  ['metrics', 'traces'].includes(signal) ? '__name__' : service;
const lastView = (signal: string) => (['logs', 'traces'].includes(signal) ? attribute : '');

/** Adds a condition to a selector. */
function narrowed(match: string, label: string, value: string): string {
  if (match === '' && label === '__name__' && /^[a-zA-Z_:][\w:]*$/.test(value)) return value;
  const name = /^[a-zA-Z_]\w*$/.test(label) ? label : JSON.stringify(label);
  const condition = `${name}=${JSON.stringify(value)}`;
  if (match.includes(`{${condition}`) || match.includes(` ${condition}`)) return match;
  return match.endsWith('}') ? `${match.slice(0, -1)}, ${condition}}` : `${match}{${condition}}`;
}

/** What the address asks for. */
function useView() {
  const { parameters } = usePlace();
  const signal = (Object.keys(itemsOf).find((one) => one === parameters.get('signal')) ??
    'metrics') as Signal;
  return {
    parameters,
    signal,
    match: parameters.get('match') ?? '',
    by: parameters.get('by') ?? (parameters.has('signal') ? '' : '__name__'),
    without: parameters.get('without')?.split(',') ?? [],
    show: (view: Record<string, string>) =>
      setParameters(
        { signal, sort: '', q: '', offset: '', without: '', drop: '', ...view },
        'push',
      ),
  };
}

function Summary({ costs, signal }: { costs: Costs; signal: Signal }) {
  const { total, overflow, missing_nodes: missing = [] } = costs;
  const isMetrics = signal === 'metrics';
  return (
    <p class="muted" role="status">
      {isMetrics
        ? `${whole(total.series)} series`
        : `${whole(total.sent_items)} ${itemsOf[signal]} in ${duration(costs.sent_seconds * 1000)}`}
      , {perDay(total.bytes)} per day before compression. Counted on{' '}
      {(costs.nodes ?? 1) > 1 ? `${costs.nodes} nodes` : 'this node'} for{' '}
      {duration(costs.counted_seconds * 1000)}.
      {isMetrics &&
        costs.counted_seconds < 1200 &&
        ' Series that come and go are complete after 20 minutes.'}
      {isMetrics &&
        costs.growth_seconds > 0 &&
        ` Growth is that of the last ${duration(costs.growth_seconds * 1000)}.`}
      {overflow.sent_items > 0 && (
        <span class="warn">
          {' '}
          There was no room for all labels of {whole(overflow.sent_items)} {itemsOf[signal]}; they
          may count as (none).
        </span>
      )}
      {missing.length > 0 && <span class="warn"> No answer from {missing.join(', ')}.</span>}
    </p>
  );
}

function Rows() {
  const { parameters, signal, match, by, without, show } = useView();
  const isMetrics = signal === 'metrics';
  const usualOrder = by === '' ? 'values' : isMetrics ? 'series' : 'bytes';
  const passed = ['q', 'offset', 'cluster'].map((name) => [name, parameters.get(name) ?? '']);
  const sort = parameters.get('sort') ?? usualOrder;
  const loaded = useSlowData<Costs>(
    `cost${query({ signal, by, match, sort, limit: pageSize, ...Object.fromEntries(passed) })}`,
    (costs) => costs.counted_seconds < 30,
  );
  const toggle = (name: string) => {
    const others = without.filter((one) => one !== name);
    setParameters({
      drop: '',
      without: (without.includes(name) ? others : [...others, name]).join(','),
    });
  };
  const open = (row: Row) => {
    if (by === '') return show({ by: row.name });
    if (by === attribute) return toggle(row.name);
    const isBroad = heads.has(by) && by !== '__name__' && by !== firstView(signal);
    show({
      by: isBroad ? firstView(signal) : signal === 'traces' ? attribute : '',
      match: narrowed(match, by, row.name),
    });
  };
  const number = (head: string, sort: string, cell: (row: Row) => string): Column<Row> => ({
    head,
    sort,
    cell,
    class: 'n',
  });
  const columns: Column<Row>[] = [
    {
      head: heads.get(by) ?? by,
      class: 'address',
      cell: (row) => (
        <button type="button" class="link" title={row.name} onClick={() => open(row)}>
          {row.name || '(none)'}
        </button>
      ),
    },
  ];
  if (by === '') columns.push(number('Values', 'values', (row) => whole(row.values)));
  if (signal !== 'traces' && by !== attribute)
    columns.push(
      number(signal === 'logs' ? 'Streams' : 'Series', 'series', (row) => whole(row.series)),
      number('Growth', 'growth', (row) =>
        row.growth === 0 ? '' : `${row.growth > 0 ? '+' : ''}${whole(row.growth)}`,
      ),
    );
  columns.push(
    number(
      `${by === attribute ? 'Times' : capital(itemsOf[signal])} per day`,
      'sent_items',
      // The rate of bytes allows for scrape intervals, and for nodes that have counted less long.
      (row) => short((row.sent_items * row.bytes * 86_400) / Math.max(row.sent_bytes, 1)),
    ),
    number('Bytes per day', 'bytes', (row) => perDay(row.bytes)),
  );
  if (isMetrics ? by === '' && match !== '' : by === attribute)
    columns.push({
      head: 'Try without',
      cell: ({ name }) =>
        !alwaysKept.includes(name) &&
        !(isMetrics && name.startsWith('resource.')) && (
          <input
            type="checkbox"
            aria-label={`Try without ${name}`}
            checked={without.includes(name)}
            onChange={() => toggle(name)}
          />
        ),
    });
  return (
    <>
      {loaded.data && <Summary costs={loaded.data} signal={signal} />}
      <Table<Row>
        caption="What is sent"
        loaded={{ ...loaded, data: loaded.data?.list }}
        columns={columns}
        keyOf={(row) => row.name}
        sort={usualOrder}
        empty={`No destination has accepted ${match ? 'such' : 'any'} ${by === attribute ? 'attributes' : itemsOf[signal]} since the counting began.`}
      />
    </>
  );
}

export function Cost() {
  const { parameters, signal, match, by, without, show } = useView();
  const [files, fileControls] = useFiles();
  const isClustered = useData<Cluster>('cluster', 'once').data?.clustered;
  const drops = parameters.has('drop') && match !== '';
  const subject = { signal, match, files };
  // A verdict about other files or labels mustn't stay on the page until the new one comes.
  const key = `${signal} ${match} ${without} ${files?.length}`;
  return (
    <>
      <header class="title">
        <h1>Cost</h1>
        <Choice
          label="Signal"
          value={signal}
          choices={Object.keys(itemsOf).map((one) => [one, capital(one)])}
          choose={(signal) =>
            show({ signal, by: by === savings ? by : firstView(signal), match: '' })
          }
        />
        <Choice
          label="What to list"
          value={by}
          choices={[...heads]
            .filter(([one]) => one !== attribute || one === lastView(signal))
            .map(([one, head]) => [one, `${head}s`])}
          choose={(by) => show({ by })}
        />
        {isClustered && by !== savings && (
          <Choice
            label="Nodes"
            value={parameters.get('cluster') ?? ''}
            choices={[
              ['', 'This node'],
              ['true', 'All nodes'],
            ]}
            choose={(cluster) => setParameters({ cluster })}
          />
        )}
      </header>
      <p class="actions">
        <input
          class="mono"
          size={40}
          aria-label="Selector"
          placeholder='Only these, such as {job="shop"}'
          defaultValue={match}
          key={match}
          onChange={(event) =>
            setParameters({ match: event.currentTarget.value.trim(), offset: '' }, 'push')
          }
        />
        {match !== '' && (
          <>
            <button type="button" onClick={() => show({ by, match: '' })}>
              Show all
            </button>
            <button
              type="button"
              aria-pressed={drops}
              onClick={() => setParameters({ drop: drops ? '' : 'true', without: '' })}
            >
              Try dropping these
            </button>
          </>
        )}
        {fileControls}
      </p>
      {(drops || without.length > 0) && (
        <TriedRule {...subject} key={key} without={without.join(',')} />
      )}
      {by === savings ? (
        <Savings
          {...subject}
          key={`savings ${key}`}
          open={(offer) =>
            show({
              by: offer.without.length > 0 ? lastView(signal) : '',
              match: offer.match,
              without: offer.without.join(','),
              drop: offer.without.length > 0 ? '' : 'true',
            })
          }
        />
      ) : (
        <Rows key={`${signal} ${by}`} />
      )}
    </>
  );
}
