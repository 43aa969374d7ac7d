// Tables of lists that come in pages, with their search and their order in the address.
import type { ComponentChildren } from 'preact';
import type { List } from '../api';
import type { Loaded } from '../live';
import { setParameters, usePlace } from '../router';
import { State } from './basics';

export const pageSize = 100;

export interface Column<Item> {
  head: string;
  /** The order this column stands for, if the program can sort by it. */
  sort?: string;
  class?: string;
  title?: string;
  cell: (item: Item) => ComponentChildren;
}

interface Properties<Item> {
  caption: string;
  loaded: Loaded<List<Item>>;
  columns: Column<Item>[];
  keyOf: (item: Item) => string;
  empty: string;
  /** Says where else to look when a search finds nothing. */
  elsewhere?: ComponentChildren;
  /** The order without a choice. */
  sort?: string;
}

/** Moves between the links of a table with the arrow keys. */
function moveFocus(event: KeyboardEvent): void {
  const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  const row = (event.target as Element).closest('tr');
  if (step === undefined || !row) return;
  const next = step > 0 ? row.nextElementSibling : row.previousElementSibling;
  const link = next?.querySelector<HTMLElement>('a, button');
  if (!link) return;
  event.preventDefault();
  link.focus();
}

export function Table<Item>({
  caption,
  loaded,
  columns,
  keyOf,
  empty,
  elsewhere,
  sort,
}: Properties<Item>) {
  const { parameters } = usePlace();
  const { data, error } = loaded;
  if (!data) return <State error={error} />;
  const order = parameters.get('sort') ?? sort;
  return (
    <>
      {error !== undefined && <State error={error} />}
      <div class="scroll">
        <table onKeyDown={moveFocus}>
          <caption class="hidden">{caption}</caption>
          <thead>
            <tr>
              {columns.map((column) => (
                <th
                  key={column.head}
                  class={column.class}
                  title={column.title}
                  scope="col"
                  aria-sort={
                    column.sort !== undefined && column.sort === order ? 'descending' : undefined
                  }
                >
                  {column.sort === undefined ? (
                    column.head
                  ) : (
                    <button
                      type="button"
                      onClick={() => setParameters({ sort: column.sort ?? '', offset: '' })}
                    >
                      {column.head}
                    </button>
                  )}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {data.items.map((item) => (
              <tr key={keyOf(item)}>
                {columns.map((column) => (
                  <td key={column.head} class={column.class}>
                    {column.cell(item)}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
        {data.items.length === 0 && (
          <State what={parameters.get('q') ? 'Nothing matches.' : empty} />
        )}
      </div>
      {data.items.length === 0 && elsewhere}
      <Pager list={data} />
    </>
  );
}

function Pager({ list }: { list: List<unknown> }) {
  const { offset, total } = list;
  if (total <= pageSize && offset === 0) return null;
  const to = (place: number) => setParameters({ offset: place > 0 ? String(place) : '' }, 'push');
  return (
    <nav class="pager" aria-label="Pages of the list">
      <button type="button" disabled={offset === 0} onClick={() => to(offset - pageSize)}>
        Previous
      </button>
      <span>
        {(offset + 1).toLocaleString('en')}–
        {Math.min(offset + pageSize, total).toLocaleString('en')} of {total.toLocaleString('en')}
      </span>
      <button
        type="button"
        disabled={offset + pageSize >= total}
        onClick={() => to(offset + pageSize)}
      >
        Next
      </button>
    </nav>
  );
}
