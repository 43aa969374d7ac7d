// What backends have refused, grouped by reason, with an example of each.
import { type List, query } from '../api';
import { useData } from '../live';
import { Ago, ComponentLink } from '../parts/basics';
import { type Column, pageSize, Table } from '../parts/list';
import { usePlace } from '../router';

interface Group {
  component: string;
  url: string;
  tenant: string;
  answer: string;
  items: number;
  items_name: string;
  example: string;
  first: string;
  last: string;
}

const columns: Column<Group>[] = [
  { head: 'Component', cell: (group) => <ComponentLink id={group.component} /> },
  { head: 'Tenant', cell: (group) => group.tenant },
  { head: 'Refused', cell: (group) => `${group.items.toLocaleString('en')} ${group.items_name}` },
  { head: 'Last', cell: (group) => <Ago time={group.last} /> },
  { head: 'Answer', cell: (group) => <span title={group.url}>{group.answer}</span> },
  { head: 'Example', class: 'mono', cell: (group) => group.example },
];

export function Refused() {
  const { parameters } = usePlace();
  // An answer reads the disk, so it is only renewed on request.
  const loaded = useData<List<Group>>(
    `refused${query({
      q: parameters.get('q') ?? undefined,
      offset: parameters.get('offset') ?? undefined,
      limit: pageSize,
    })}`,
    'once',
  );
  return (
    <>
      <header class="title">
        <h1>Refused</h1>
        <button type="button" onClick={loaded.reload}>
          Renew
        </button>
      </header>
      <p class="muted">
        These requests are kept, and <a href="manual/storage#refused-requests">can be sent again</a>{' '}
        once the cause is gone.
      </p>
      <Table<Group>
        caption="What backends have refused"
        loaded={loaded}
        columns={columns}
        keyOf={(group) => [group.component, group.url, group.tenant, group.answer].join('\n')}
        empty="No backend has refused anything."
      />
    </>
  );
}
