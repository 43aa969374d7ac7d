// Does my data arrive? The answer in a sentence, then by signal, then by component.
import type { ComponentChildren } from 'preact';
import type { ComponentState, Flow, List, Overview as Numbers, Part, SignalSum } from '../api';
import { query } from '../api';
import { ago, itemsOf, short, words } from '../format';
import { useData, useOverview } from '../live';
import { ComponentLink, Line, Mark, State } from '../parts/basics';
import { type Column, pageSize, Table } from '../parts/list';
import { componentPath, usePlace } from '../router';

interface Verdict {
  tone: string;
  title: string;
  text: ComponentChildren;
}

/** What is lost most, with its cause. */
function lossOf({ losses }: Numbers): ComponentChildren {
  return losses.slice(0, 2).map((loss, i) => (
    <span key={loss.component + loss.reason}>
      {i > 0 && ', '}
      {short(loss.rate)} {itemsOf[loss.signal]}/s at <ComponentLink id={loss.component} />:{' '}
      {words(loss.reason)}
    </span>
  ));
}

/** The first thing to read. */
function verdict(now: Numbers): Verdict {
  if (now.losses.length > 0) return { tone: 'bad', title: 'Data is being lost', text: lossOf(now) };
  const stuck = now.signals.filter((sum) => sum.out === 0 && sum.waiting > 0);
  if (stuck.length > 0)
    return {
      tone: 'warn',
      title: 'Data waits',
      text: `${stuck.map((sum) => `${short(sum.waiting)} ${itemsOf[sum.signal]}`).join(' and ')} are kept until their destination takes them.`,
    };
  if (now.components.failure > 0)
    return {
      tone: 'bad',
      title: 'Something has failed',
      text: 'What still runs loses nothing. The list below says what to look at.',
    };
  if (now.signals.every((sum) => !sum.in && sum.out === 0))
    return {
      tone: 'muted',
      title: 'No data yet',
      text: 'Nothing has come in during the last two minutes.',
    };
  if (now.signals.every((sum) => sum.out === 0))
    return {
      tone: 'muted',
      title: 'Data comes in',
      text: 'No destination has taken any in the last two minutes.',
    };
  const silent = now.signals.filter((sum) => sum.in && sum.out === 0);
  if (silent.length > 0)
    return {
      tone: 'warn',
      title: 'Only some data arrives',
      text: `${silent.map((sum) => itemsOf[sum.signal]).join(' and ')} come in, but no destination has taken any in the last two minutes.`,
    };
  return { tone: 'good', title: 'Data arrives', text: 'Nothing was lost in the last two minutes.' };
}

function Amount({
  value,
  label,
  href,
  tone,
}: {
  value: number;
  label: string;
  href: string;
  tone?: string;
}) {
  return (
    <a class={`number ${tone ?? ''}`} href={href}>
      <b>{short(value)}</b> <span>{label}</span>
    </a>
  );
}

function SignalCard({ sum }: { sum: SignalSum }) {
  const top = Math.max(...sum.history.in, ...sum.history.out);
  const items = itemsOf[sum.signal];
  return (
    <section class="card" aria-label={sum.signal}>
      <h2>
        <i class={`dot ${sum.signal}`} aria-hidden="true" />
        {sum.signal}
        <small>{items} a second</small>
      </h2>
      <div class="pair">
        {sum.in !== undefined && (
          <div>
            <Amount value={sum.in} label="in" href="./?sort=in" />
            <Line values={sum.history.in} top={top} tone={sum.signal} />
          </div>
        )}
        <div>
          <Amount value={sum.out} label="out" href="./?sort=out" />
          <Line values={sum.history.out} top={top} tone={sum.signal} />
        </div>
      </div>
      <p class="rest">
        <Amount
          value={sum.lost}
          label="lost"
          href="./?sort=lost"
          tone={sum.lost > 0 ? 'bad' : ''}
        />
        <Amount value={sum.left_out} label="left out by rules" href="./?sort=left_out" />
        <Amount value={sum.waiting} label="waiting" href="./?sort=waiting" />
      </p>
    </section>
  );
}

/** Those that are scraped, in a word. */
function TargetsCard({ targets }: { targets: Numbers['targets'] }) {
  const all = targets.up + targets.down + targets.unknown;
  if (all === 0) return null;
  return (
    <section class="card" aria-label="targets">
      <h2>
        <i class="dot targets" aria-hidden="true" />
        targets
      </h2>
      <a
        class={`number big ${targets.down > 0 ? 'bad' : ''}`}
        href={targets.down > 0 ? 'targets?state=down' : 'targets'}
      >
        <b>{targets.up}</b> <span>of {all} up</span>
      </a>
      <p class="rest">
        <Amount
          value={targets.down}
          label="down"
          href="targets?state=down"
          tone={targets.down > 0 ? 'bad' : ''}
        />
        <Amount value={targets.unknown} label="not yet scraped" href="targets?state=unknown" />
      </p>
    </section>
  );
}

function Concerns({ now }: { now: Numbers }) {
  if (now.concerns.length === 0) return null;
  const more = now.components.failure + now.components.warning - now.concerns.length;
  return (
    <section class="concerns" aria-label="What needs attention">
      <h2>Needs attention</h2>
      <ul>
        {now.concerns.map((one) => (
          <li key={one.component}>
            <Mark concern={one.concern} />
            <ComponentLink id={one.component} />
            <span class="why">{one.why}</span>
          </li>
        ))}
      </ul>
      {more > 0 && <p class="muted">and {more} more, first in the list below</p>}
    </section>
  );
}

const sum = (flows: Flow[], part: Part) =>
  flows.reduce((total, flow) => (flow.part === part ? total + flow.rate : total), 0);

function Rate({ flows, part }: { flows: Flow[]; part: Part }) {
  return flows.some((flow) => flow.part === part) ? short(sum(flows, part)) : null;
}

function Dropped({ of }: { of: ComponentState }) {
  const dropped = of.flows.filter(
    (flow) => (flow.part === 'lost' || flow.part === 'left_out') && flow.rate > 0,
  );
  return (
    <a class="plain" href={componentPath(of.id)}>
      {dropped.map((flow) => (
        <span
          key={flow.signal + flow.part + flow.reason}
          class={flow.part === 'lost' ? 'bad' : 'muted'}
        >
          {short(flow.rate)} {words(flow.reason ?? '')}
        </span>
      ))}
    </a>
  );
}

function Story({ of }: { of: ComponentState }) {
  const best =
    of.flows.find((flow) => flow.part === 'out') ?? of.flows.find((flow) => flow.part === 'in');
  return best ? <Line values={best.history} tone={best.signal} /> : null;
}

const columns: Column<ComponentState>[] = [
  { head: '', class: 'narrow', cell: (one) => <Mark concern={one.concern} /> },
  { head: 'Component', sort: 'id', cell: (one) => <ComponentLink id={one.id} /> },
  { head: 'In/s', sort: 'in', class: 'n', cell: (one) => <Rate flows={one.flows} part="in" /> },
  { head: 'Out/s', sort: 'out', class: 'n', cell: (one) => <Rate flows={one.flows} part="out" /> },
  {
    head: 'Dropped/s',
    sort: 'lost',
    title: 'By reason; red is what should have arrived',
    class: 'reasons',
    cell: (one) => <Dropped of={one} />,
  },
  {
    head: 'Waiting',
    sort: 'waiting',
    class: 'n',
    cell: (one) => <Rate flows={one.flows} part="waiting" />,
  },
  { head: '10 minutes', class: 'story', cell: (one) => <Story of={one} /> },
  {
    head: 'State',
    class: 'message',
    cell: (one) => (
      <span
        title={one.why || one.health.message}
        class={one.concern === 'failure' ? 'bad' : 'muted'}
      >
        {one.why || one.health.message}
      </span>
    ),
  },
];

export function Overview({ remote }: { remote?: boolean }) {
  const { overview } = useOverview();
  const { parameters } = usePlace();
  const list = useData<List<ComponentState>>(
    `components${query({
      q: `${remote ? 'remotecfg/ ' : ''}${parameters.get('q') ?? ''}`,
      sort: parameters.get('sort') ?? undefined,
      offset: parameters.get('offset') ?? undefined,
      limit: pageSize,
    })}`,
  );
  if (!overview) return <State />;
  const { tone, title, text } = verdict(overview);
  return (
    <>
      {!remote && (
        <>
          <section class={`verdict ${tone}`} aria-live="polite">
            <h1>{title}</h1>
            <p>{text}</p>
          </section>
          <div class="cards">
            {overview.signals.map((sum) => (
              <SignalCard key={sum.signal} sum={sum} />
            ))}
            <TargetsCard targets={overview.targets} />
          </div>
          <Concerns now={overview} />
        </>
      )}
      <h2 class="list">
        {remote ? 'Components of the remote configuration' : 'Components'}
        <small>
          {list.data && `${list.data.total.toLocaleString('en')} · `}up for{' '}
          {ago(overview.started, overview.time).replace(' ago', '')}
        </small>
      </h2>
      <Table
        caption="Components"
        loaded={list}
        columns={columns}
        keyOf={(one) => one.id}
        sort="concern"
        empty="The configuration has no components."
      />
    </>
  );
}
