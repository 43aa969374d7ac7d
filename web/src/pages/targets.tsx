// What is scraped: which targets are down and why, and what one of them answers.
import { useState } from 'preact/hooks';
import {
  ask,
  type Targets as Data,
  type FetchedTarget,
  type List,
  query,
  type Target,
} from '../api';
import { ago, bytes, short } from '../format';
import { useData, useOverview } from '../live';
import { Badge, ComponentLink, State } from '../parts/basics';
import { Choice, Labels } from '../parts/labels';
import { type Column, pageSize, Table } from '../parts/list';
import { Opened } from '../parts/opened';
import { setParameters, usePlace } from '../router';

const tones: Record<Target['state'], string> = {
  up: 'good',
  down: 'bad',
  unknown: 'muted',
  elsewhere: 'muted',
};

/** The reason without the address, which stands beside it. */
const reason = (error: string) => error.replace(/^Get "[^"]*": /, '');

function Pools({ pools }: { pools: Data['pools'] }) {
  const { parameters } = usePlace();
  const chosen = parameters.get('component') ?? '';
  return (
    <div class="pools" role="group" aria-label="Targets by component">
      {pools.map((pool) => {
        const all = pool.up + pool.down + pool.unknown;
        const isChosen = pool.component === chosen;
        return (
          <button
            key={pool.component}
            type="button"
            aria-pressed={isChosen}
            class={pool.down > 0 ? 'bad' : all + pool.elsewhere === 0 ? 'warn' : ''}
            onClick={() => setParameters({ component: isChosen ? '' : pool.component, offset: '' })}
          >
            <b>
              {pool.up}/{all}
            </b>{' '}
            {pool.component}
          </button>
        );
      })}
    </div>
  );
}

function Answer({ target, close }: { target: Target; close: () => void }) {
  const [answer, setAnswer] = useState<FetchedTarget>();
  const [view, setView] = useState<'series' | 'body'>('series');
  const [busy, setBusy] = useState(false);
  const [search, setSearch] = useState('');
  const fetchNow = async () => {
    setBusy(true);
    try {
      const path = query({ component: target.component, target: target.target });
      setAnswer(await ask<FetchedTarget>(`targets/fetch${path}`, { method: 'POST' }));
    } catch (error) {
      setAnswer({ error: (error as Error).message });
    }
    setBusy(false);
  };
  const words = search.toLowerCase();
  const series = (answer?.series ?? []).filter((one) =>
    JSON.stringify(one).toLowerCase().includes(words),
  );
  const lines = (answer?.body ?? '')
    .split('\n')
    .filter((line) => line.toLowerCase().includes(words));
  return (
    <Opened title={target.url} label={`Target ${target.url}`} close={close}>
      <Labels of={target.labels} />
      {target.error && <p class="bad">{reason(target.error)}</p>}
      <p class="actions">
        {target.node ? (
          <span>{target.node} scrapes it, and knows how it is doing.</span>
        ) : (
          <button type="button" class="main" onClick={fetchNow} disabled={busy}>
            {busy ? 'Fetching …' : 'Fetch now'}
          </button>
        )}
        {answer?.status && (
          <span>
            {answer.status} in {short((answer.duration ?? 0) * 1000)} ms, {bytes(answer.bytes ?? 0)}{' '}
            of {answer.content_type || 'no type'}
          </span>
        )}
        {answer?.series && (
          <>
            <Choice
              label="What to show"
              value={view}
              choices={[
                ['series', `${answer.series_total ?? 0} series`],
                ['body', 'Answer'],
              ]}
              choose={(value) => setView(value as typeof view)}
            />
            <input
              type="search"
              aria-label="Search in the answer"
              placeholder="Search in it"
              value={search}
              onInput={(event) => setSearch(event.currentTarget.value)}
            />
          </>
        )}
      </p>
      {answer?.error && (
        <p class="bad" role="alert">
          {reason(answer.error)}
        </p>
      )}
      {answer?.series && view === 'body' && (
        <pre class="values">{lines.slice(0, 2000).join('\n')}</pre>
      )}
      {answer?.series && view === 'series' && (
        <ul class="series">
          {series.slice(0, 500).map((one) => (
            <li key={JSON.stringify(one.labels)} class={one.dropped.length > 0 ? 'gone' : ''}>
              <Labels of={one.labels} /> <b>{one.value}</b>
              {one.dropped.map((drop) => (
                <span key={drop.component} class="muted">
                  {' '}
                  left out by <ComponentLink id={drop.component} />: {drop.rule}
                </span>
              ))}
            </li>
          ))}
          {series.length > 500 && (
            <li class="muted">and {series.length - 500} more; search for what you need</li>
          )}
        </ul>
      )}
    </Opened>
  );
}

const keyOf = (target: Target) => `${target.component} ${target.target}`;

export function Targets() {
  const { parameters } = usePlace();
  const { overview } = useOverview();
  const loaded = useData<Data>(
    `targets${query({
      q: parameters.get('q') ?? undefined,
      state: parameters.get('state') ?? undefined,
      component: parameters.get('component') ?? undefined,
      offset: parameters.get('offset') ?? undefined,
      limit: pageSize,
    })}`,
  );
  const [chosen, choose] = useState<Target>();
  const columns: Column<Target>[] = [
    { head: 'State', cell: (one) => <Badge tone={tones[one.state]}>{one.state}</Badge> },
    {
      head: 'Address',
      class: 'address',
      cell: (one) => (
        <>
          <button type="button" class="link" onClick={() => choose(one)}>
            {one.url}
          </button>
          <span class="bad when-narrow">{reason(one.error)}</span>
        </>
      ),
    },
    { head: 'Job', class: 'optional', cell: (one) => one.labels.job },
    { head: 'Instance', class: 'optional', cell: (one) => one.labels.instance },
    {
      head: 'Last error',
      class: 'message',
      cell: (one) => (
        <span class="bad" title={one.error}>
          {reason(one.error)}
        </span>
      ),
    },
    { head: 'Last scrape', class: 'n', cell: (one) => ago(one.last_scrape, overview?.time) },
    {
      head: 'Took',
      class: 'n',
      cell: (one) => (one.duration > 0 ? `${short(one.duration * 1000)} ms` : ''),
    },
    {
      head: 'Samples',
      class: 'n',
      title: 'Of the last scrape; what relabelling has left, if that is less',
      cell: (one) =>
        one.samples === one.samples_kept ? one.samples : `${one.samples} → ${one.samples_kept}`,
    },
    {
      head: 'Scraped by',
      cell: (one) => (
        <>
          <ComponentLink id={one.component} />
          {one.node && <span class="muted"> on {one.node}</span>}
        </>
      ),
    },
  ];
  if (!loaded.data) return <State error={loaded.error} />;
  const { pools, list } = loaded.data;
  const now = chosen && (list.items.find((one) => keyOf(one) === keyOf(chosen)) ?? chosen);
  return (
    <>
      <header class="title">
        <h1>Targets</h1>
        <Choice
          label="State"
          value={parameters.get('state') ?? ''}
          choices={[
            ['', 'All'],
            ['down', 'Down'],
            ['unknown', 'Not yet scraped'],
            ['up', 'Up'],
            ...(pools.some((pool) => pool.elsewhere > 0)
              ? [['elsewhere', 'On other nodes'] satisfies [string, string]]
              : []),
          ]}
          choose={(state) => setParameters({ state, offset: '' })}
        />
      </header>
      <Pools pools={pools} />
      {now && <Answer key={keyOf(now)} target={now} close={() => choose(undefined)} />}
      <Table<Target>
        caption="Targets"
        loaded={{ ...loaded, data: list as List<Target> }}
        columns={columns}
        keyOf={keyOf}
        empty="Nothing is scraped."
        elsewhere={
          <p class="muted">
            A target that a rule has dropped, or that no scrape is given, is listed under{' '}
            <a href={`discovery${query({ q: parameters.get('q') ?? undefined })}`}>Discovery</a>.
          </p>
        }
      />
    </>
  );
}
