// One component: what flows through it and what is lost, why, what is beside it, and its values.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import {
  type ComponentPage,
  type ComponentValues,
  type Flow,
  type LeftOut,
  query,
  type Statement,
} from '../api';
import { clock, itemsOf, short, words } from '../format';
import { useData } from '../live';
import { Ago, Badge, ComponentLink, Health, Line, State } from '../parts/basics';
import { Rules } from '../parts/rules';
import { Stages } from '../parts/stages';
import { Body } from '../parts/values';

const names = {
  in: 'in',
  out: 'out',
  waiting: 'waiting',
  lost: 'lost',
  left_out: 'left out',
  refused: 'refused',
};

function FlowRow({ flow }: { flow: Flow }) {
  const tone = flow.part === 'lost' && flow.rate > 0 ? 'bad' : '';
  return (
    <tr>
      <th scope="row" class={tone}>
        <i class={`dot ${flow.signal}`} aria-hidden="true" />
        {itemsOf[flow.signal]} {names[flow.part]}
        {flow.reason && <span class="muted"> · {words(flow.reason)}</span>}
      </th>
      <td class={`n ${tone}`}>
        <b>{short(flow.rate)}</b>
        {flow.part === 'waiting' ? '' : '/s'}
      </td>
      <td class="n muted">{flow.part !== 'waiting' && `${short(flow.total)} in all`}</td>
      <td class="story">
        <Line values={flow.history} tone={tone || flow.signal} />
      </td>
    </tr>
  );
}

function Panel({
  title,
  children,
  wide,
}: {
  title: string;
  children: ComponentChildren;
  wide?: boolean;
}) {
  return (
    <section class={`panel ${wide ? 'wide' : ''}`}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

function Neighbours({ title, ids }: { title: string; ids: string[] }) {
  const [shown, show] = useState(20);
  if (ids.length === 0) return null;
  return (
    <div>
      <h3>{title}</h3>
      <ul class="plain">
        {ids.slice(0, shown).map((id) => (
          <li key={id}>
            <ComponentLink id={id} />
          </li>
        ))}
      </ul>
      {ids.length > shown && (
        <button type="button" class="link" onClick={() => show(shown + 200)}>
          and {(ids.length - shown).toLocaleString('en')} more
        </button>
      )}
    </div>
  );
}

function Values({ title, of }: { title: string; of: (Statement | LeftOut)[] }) {
  if (of.length === 0) return null;
  return (
    <Panel title={title} wide={title === 'Details'}>
      <pre class="values">
        <Body of={of} />
      </pre>
    </Panel>
  );
}

function documentation(name: string): string | undefined {
  const [family, ...rest] = name.split('.');
  const known =
    /^(beyla|database_observability|discovery|faro|local|loki|mimir|otelcol|prometheus|pyroscope|remote)$/;
  return family && rest.length > 0 && known.test(family) ? `manual/components/${name}` : undefined;
}

export function Component({ id }: { id: string }) {
  const page = useData<ComponentPage>(`components/${id}`);
  const hasRules = page.data?.state.name === 'prometheus.aggregate';
  const values = useData<ComponentValues>(
    `components/${id}?with=values`,
    hasRules ? 'live' : 'once',
  );
  if (!page.data || page.data.state.id !== id) return <State error={page.error} />;
  const { state, log, health } = page.data;
  const manual = documentation(state.name);
  return (
    <>
      <header class="title">
        <h1>{state.id}</h1>
        <Health of={state} />
        <nav aria-label="More about this component">
          <a href={`graph${state.module && `/${state.module}`}?at=${encodeURIComponent(state.id)}`}>
            In the graph
          </a>
          {state.live && <a href={`debug/${state.id}`}>Live data</a>}
          {state.name === 'loki.process' && (
            <a href={`logs${query({ from: state.id })}`}>Try its stages</a>
          )}
          {manual && <a href={manual}>Documentation</a>}
        </nav>
      </header>
      <p class={state.concern === 'failure' ? 'bad' : 'muted'}>
        {state.why || state.health.message}
        {(state.why || state.health.message) === state.health.message && (
          <>
            {' · '}
            <Ago time={state.health.since} />
          </>
        )}
      </p>
      {page.error !== undefined && <State error={page.error} />}
      <div class="panels">
        <Panel title="What flows">
          {state.flows.length === 0 ? (
            <State what="It has not counted anything yet." />
          ) : (
            <table class="flows">
              <tbody>
                {state.flows.map((flow) => (
                  <FlowRow key={flow.signal + flow.part + flow.reason} flow={flow} />
                ))}
              </tbody>
            </table>
          )}
        </Panel>
        <Panel title="Beside it">
          <div class="neighbours">
            <Neighbours title="Uses" ids={page.data.uses} />
            <Neighbours title="Used by" ids={page.data.used_by} />
          </div>
          {page.data.modules.map((module) => (
            <p key={module}>
              <a href={`graph/${module}`}>Components inside {module}</a>
            </p>
          ))}
        </Panel>
        {state.name === 'loki.process' && values.data && values.data.details.length > 0 && (
          <Panel title="Lines in each stage" wide>
            <Stages details={values.data.details} />
          </Panel>
        )}
        {hasRules && values.data && values.data.details.length > 0 && (
          <Panel title="Rules" wide>
            <Rules details={values.data.details} />
          </Panel>
        )}
        {health.length > 0 && (
          <Panel title="How it has been">
            <ol class="log">
              {health.toReversed().map((one) => (
                <li key={one.since}>
                  <time dateTime={one.since}>{clock(one.since)}</time>
                  <Badge tone={one.state === 'healthy' ? 'good' : 'bad'}>{one.state}</Badge>
                  <span>{one.message}</span>
                </li>
              ))}
            </ol>
          </Panel>
        )}
        <Panel title="Last log lines" wide>
          {log.length === 0 ? (
            <State what="It has not logged anything." />
          ) : (
            <ol class="log">
              {log.toReversed().map((line) => (
                <li key={line.time + line.line} title={line.line}>
                  <time dateTime={line.time}>{clock(line.time)}</time>
                  <Badge
                    tone={{ error: 'bad', warn: 'warn', info: 'muted', debug: 'muted' }[line.level]}
                  >
                    {line.level}
                  </Badge>
                  <span>{line.message}</span>
                </li>
              ))}
            </ol>
          )}
        </Panel>
        {values.error !== undefined && <State error={values.error} />}
        {values.data && (
          <>
            <Values title="Arguments" of={values.data.arguments} />
            <Values title="Exports" of={values.data.exports} />
            {state.name !== 'loki.process' && !hasRules && (
              <Values title="Details" of={values.data.details} />
            )}
          </>
        )}
      </div>
    </>
  );
}
