// How a cluster shares its work by load: each node's load, the largest targets, and the last moves.
import type { ClusterLoad } from '../api';
import { clock, short } from '../format';

const reasons: Record<string, string> = {
  overload: 'The node had too much load',
  zone: 'Their own zone has room',
  join: 'A node joined',
  leave: 'A node left',
};

interface TableProps {
  title: string;
  /** The columns of text, which come before those of numbers. */
  texts: string[];
  numbers: string[];
  rows: string[][];
}

function Table({ title, texts, numbers, rows }: TableProps) {
  if (rows.length === 0) return null;
  const columns = [...texts, ...numbers];
  const kind = (column: number) => (column < texts.length ? undefined : 'n');
  return (
    <section>
      <h2>{title}</h2>
      <div class="scroll">
        <table>
          <caption class="hidden">{title}</caption>
          <thead>
            <tr>
              {columns.map((name, column) => (
                <th key={name} scope="col" class={kind(column)}>
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr key={row.join()}>
                {columns.map((name, column) => (
                  <td key={name} class={kind(column)}>
                    {row[column]}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}

export function Load({ load }: { load: ClusterLoad }) {
  if (!load.active) {
    return (
      <p class="warn" role="status">
        {load.ring_node
          ? `Targets are placed by the ring, not by load: ${load.ring_node} runs Grafana Alloy, an earlier release, or --cluster.placement=ring.`
          : 'Targets are placed by the ring until all nodes have said that they place them by load.'}
      </p>
    );
  }
  return (
    <>
      <Table
        title={`Load, as planned by ${load.coordinator}`}
        texts={['Node', 'Zone']}
        numbers={['Weight', 'Samples per minute', 'Of its fair share']}
        rows={load.nodes.map((node) => [
          node.name,
          node.zone,
          `${node.weight}`,
          short(node.load),
          node.fair_load > 0 ? `${Math.round((node.load / node.fair_load) * 100)} %` : '',
        ])}
      />
      <Table
        title="Largest targets"
        texts={['Target', 'Node']}
        numbers={['Samples per minute']}
        rows={load.largest.map((target) => [target.name, target.node, short(target.load)])}
      />
      <Table
        title="What has moved"
        texts={['Time', 'Why', 'From', 'To']}
        numbers={['Samples per minute']}
        rows={load.changes.map((change) => [
          clock(new Date(change.time_ms).toISOString()),
          reasons[change.reason] ?? change.reason,
          change.from || 'the others',
          change.to || 'the others',
          change.load > 0 ? short(change.load) : '',
        ])}
      />
    </>
  );
}
