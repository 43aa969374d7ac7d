// What a rule would save, and which alerts and panels in the user's files it would break.
import { useEffect, useState } from 'preact/hooks';
import { type List, query } from '../api';
import { short } from '../format';
import { type Loaded, useData } from '../live';
import { usePlace } from '../router';
import { State } from './basics';
import { pageSize, Table } from './list';

export interface Amount {
  series: number;
  /** Per second, before compression. */
  bytes: number;
}

interface Saving {
  before: Amount;
  after: Amount;
  text: string;
  broken: number;
  breaks: { kind: string; name: string; place: string; query: string; reason: string }[];
}

export interface Offer extends Saving {
  match: string;
  without: string[];
}

interface Checked {
  queries: number;
  unchecked: string[];
}

export const whole = (value: number): string => value.toLocaleString('en');
export const perDay = (bytes: number): string =>
  `${short(bytes * 86_400)} B`.replace(/(\D) B$/, ' $1B');
const queries = (count: number): string => `${whole(count)} ${count === 1 ? 'query' : 'queries'}`;

/** An answer walks through all series, so it is renewed less often than those of other pages. */
export function useSlowData<Data>(
  path: string,
  isEarly: (data: Data) => boolean,
  body?: string,
): Loaded<Data> {
  const loaded = useData<Data>(path, 'once', body);
  useEffect(() => {
    if (!loaded.data && loaded.error === undefined) return;
    const pause = loaded.data && isEarly(loaded.data) ? 2000 : 15_000;
    // A reload cancels the request that is under way, so the next pause begins with its outcome.
    const timer = setInterval(() => {
      if (document.hidden) return;
      clearInterval(timer);
      loaded.reload();
    }, pause);
    return () => clearInterval(timer);
  }, [loaded.outcome]);
  return loaded;
}

/** The program keeps no files, so they stay here while the user visits other pages. */
let chosen: { name: string; text: string }[] = [];
const bodyOfChosen = () => (chosen.length > 0 ? JSON.stringify({ files: chosen }) : undefined);

/** Returns the body for requests, and the controls that choose its files. */
export function useFiles() {
  const [body, setBody] = useState(bodyOfChosen);
  const choose = (files: typeof chosen) => {
    chosen = files;
    setBody(bodyOfChosen());
  };
  const add = async (input: HTMLInputElement) => {
    const read = async (file: File) => ({ name: file.name, text: await file.text() });
    const added = await Promise.all([...(input.files ?? [])].map(read));
    input.value = '';
    choose([...chosen.filter((old) => added.every((one) => one.text !== old.text)), ...added]);
  };
  const controls = (
    <>
      <input
        id="queries"
        type="file"
        multiple
        hidden
        onChange={(event) => add(event.currentTarget)}
      />
      <button type="button" onClick={() => document.getElementById('queries')?.click()}>
        Add rule files and dashboards
      </button>
      {chosen.length > 0 && (
        <button
          type="button"
          title={chosen.map((file) => file.name).join('\n')}
          onClick={() => choose([])}
        >
          Forget {chosen.length === 1 ? chosen[0]?.name : `${chosen.length} files`}
        </button>
      )}
    </>
  );
  return [body, controls] as const;
}

function Coverage({ checked, signal }: { checked: Checked; signal: string }) {
  if (signal !== 'metrics' && signal !== 'logs')
    return <p class="muted">Queries of {signal} aren’t checked.</p>;
  return (
    <>
      <p class="muted">
        {checked.queries > 0
          ? `Checked against ${queries(checked.queries)}.`
          : `Add rule files and dashboards that query ${signal} to see what would break.`}
      </p>
      {checked.unchecked.length > 0 && (
        <details>
          <summary class="warn">{whole(checked.unchecked.length)} couldn’t be checked</summary>
          <ul>
            {checked.unchecked.map((note, index) => (
              <li key={index}>{note}</li>
            ))}
          </ul>
        </details>
      )}
    </>
  );
}

interface Subject {
  signal: string;
  match: string;
  files?: string;
}

/** Without any labels in `without`, it tries to drop what matches. */
export function TriedRule({ signal, match, without, files }: Subject & { without: string }) {
  const path = `cost/try${query({ signal, match, without, action: without ? '' : 'drop' })}`;
  const { data, error } = useSlowData<Saving & Checked>(path, () => false, files);
  if (!data || error !== undefined) return <State error={error} />;
  const { before, after } = data;
  return (
    <section class="panel" aria-label="What the rule would save">
      <h2>
        {signal === 'metrics'
          ? `${whole(before.series)} series would become ${whole(after.series)}`
          : `This would save ${perDay(before.bytes - after.bytes)} per day`}
      </h2>
      <p>
        This node would send {perDay(after.bytes)} of it per day instead of {perDay(before.bytes)}.
        See <a href="manual/cost">Sending less</a>.
      </p>
      <pre class="offer">{data.text}</pre>
      {data.queries > 0 && (
        <p class={data.broken > 0 ? 'bad' : 'good'}>
          It would break{' '}
          {data.broken > 0 ? `${queries(data.broken)}:` : 'none of the checked queries.'}
        </p>
      )}
      <ul>
        {data.breaks.map((one, index) => (
          <li key={index}>
            The {one.kind} <b>{one.name}</b> {one.reason}. <span class="muted">{one.place}</span>
            <br />
            <code>{one.query}</code>
          </li>
        ))}
      </ul>
      <Coverage checked={data} signal={signal} />
    </section>
  );
}

function Verdict({ offer, checked }: { offer: Offer; checked?: Checked }) {
  const first = offer.breaks[0];
  if (!checked?.queries) return <span class="muted">Not checked</span>;
  if (!first) return <span class="good">Nothing</span>;
  return (
    <span class="bad">
      {first.name || first.kind}
      {offer.broken > 1 && ` and ${whole(offer.broken - 1)} more`}
    </span>
  );
}

const titleOf = ({ match, without }: Offer): string =>
  without.length === 0 ? `Drop ${match}` : `${match || 'Everything'} without ${without.join(', ')}`;

export function Savings({
  signal,
  match,
  files,
  open,
}: Subject & { open: (offer: Offer) => void }) {
  const { parameters } = usePlace();
  const page = { q: parameters.get('q') ?? '', offset: parameters.get('offset') ?? '' };
  const loaded = useSlowData<Checked & { list: List<Offer> }>(
    `cost/savings${query({ signal, match, limit: pageSize, ...page })}`,
    (data) => data.list.total === 0,
    files,
  );
  const series = {
    head: 'Series saved',
    class: 'n',
    cell: (offer: Offer) => whole(offer.before.series - offer.after.series),
  };
  return (
    <>
      {loaded.data && <Coverage checked={loaded.data} signal={signal} />}
      <Table<Offer>
        caption="What could be saved"
        loaded={{ ...loaded, data: loaded.data?.list }}
        columns={[
          {
            head: 'Remedy',
            class: 'address',
            cell: (offer) => (
              <button type="button" class="link" title={titleOf(offer)} onClick={() => open(offer)}>
                {titleOf(offer)}
              </button>
            ),
          },
          ...(signal === 'metrics' ? [series] : []),
          {
            head: 'Saved per day',
            class: 'n',
            cell: (offer) => perDay(offer.before.bytes - offer.after.bytes),
          },
          {
            head: 'Would break',
            class: 'address',
            cell: (offer) => <Verdict offer={offer} checked={loaded.data} />,
          },
        ]}
        keyOf={titleOf}
        empty="There is nothing to offer for what has been sent since the counting began."
      />
    </>
  );
}
