// Every target that was found: what rules have made of it, and which rule has dropped it.
import { useState } from 'preact/hooks';
import { type Discovery as Data, type Found, query, type Steps } from '../api';
import { useData } from '../live';
import { Badge, ComponentLink, State } from '../parts/basics';
import { Choice, Labels } from '../parts/labels';
import { type Column, pageSize, Table } from '../parts/list';
import { Opened } from '../parts/opened';
import { RuleSteps } from '../parts/steps';
import { setParameters, usePlace } from '../router';

function StepByStep({ found, close }: { found: Found; close: () => void }) {
  const { data, error } = useData<Steps>(
    `discovery/steps${query({ component: found.component, index: found.index })}`,
    'once',
  );
  if (!data) return <State error={error} />;
  return (
    <Opened title="Rule by rule" label="Rule by rule" close={close}>
      <RuleSteps of={data} />
    </Opened>
  );
}

export function Discovery() {
  const { parameters } = usePlace();
  const loaded = useData<Data>(
    `discovery${query({
      q: parameters.get('q') ?? undefined,
      state: parameters.get('state') ?? undefined,
      component: parameters.get('component') ?? undefined,
      offset: parameters.get('offset') ?? undefined,
      limit: pageSize,
    })}`,
    'once',
  );
  const [chosen, choose] = useState<Found>();
  if (!loaded.data) return <State error={loaded.error} />;
  const columns: Column<Found>[] = [
    {
      head: 'Outcome',
      cell: (one) => (
        <button type="button" class="link" onClick={() => choose(one)}>
          {one.dropped_by ? (
            <Badge tone="warn">dropped</Badge>
          ) : (
            <Badge tone="good">{one.relabelled ? 'kept' : 'found'}</Badge>
          )}
        </button>
      ),
    },
    {
      head: 'Found',
      class: 'wrap',
      cell: (one) => (
        <>
          {one.dropped_by && (
            <span class="warn when-narrow">
              rule {one.dropped_by.rule}: {one.dropped_by.text}
            </span>
          )}
          <Labels of={one.labels} />
        </>
      ),
    },
    {
      head: 'After the rules',
      class: 'wrap',
      cell: (one) =>
        one.dropped_by ? (
          <span class="warn">
            rule {one.dropped_by.rule}: {one.dropped_by.text}
          </span>
        ) : (
          one.relabelled &&
          one.after && (
            <Labels
              of={Object.fromEntries(
                Object.entries(one.after).filter(([name, value]) => one.labels[name] !== value),
              )}
            />
          )
        ),
    },
    { head: 'By', cell: (one) => <ComponentLink id={one.component} /> },
  ];
  return (
    <>
      <header class="title">
        <h1>Discovery</h1>
        <Choice
          label="Outcome"
          value={parameters.get('state') ?? ''}
          choices={[
            ['', `All ${loaded.data.found}`],
            ['dropped', `Dropped ${loaded.data.dropped}`],
            ['kept', `Kept ${loaded.data.found - loaded.data.dropped}`],
          ]}
          choose={(state) => setParameters({ state, offset: '' })}
        />
        <button type="button" onClick={loaded.reload}>
          Look again
        </button>
      </header>
      {chosen && (
        <StepByStep
          key={`${chosen.component} ${chosen.index}`}
          found={chosen}
          close={() => choose(undefined)}
        />
      )}
      <Table<Found>
        caption="Discovered targets"
        loaded={{ ...loaded, data: loaded.data.list }}
        columns={columns}
        keyOf={(one) => `${one.component} ${one.index}`}
        empty="No component has found a target."
      />
    </>
  );
}
