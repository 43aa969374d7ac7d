// The nodes of the cluster, and what is odd about them.
import type { Cluster as Data } from '../api';
import { useData } from '../live';
import { Badge, State } from '../parts/basics';
import { Load } from './cluster_load';

const tones: Record<string, string> = { participant: 'good', viewer: 'muted', terminating: 'warn' };

export function Cluster() {
  const { data, error } = useData<Data>('cluster');
  if (!data) return <State error={error} />;
  const different = data.nodes.filter((node) => node.other_configuration).length;
  const byLoad = data.load?.active;
  return (
    <>
      <header class="title">
        <h1>Cluster</h1>
        <span class="muted">
          {data.clustered
            ? `${data.nodes.length} ${data.nodes.length === 1 ? 'node' : 'nodes'}`
            : 'Clustering is off: this program works alone.'}
        </span>
      </header>
      {different > 0 && (
        <p class="warn" role="alert">
          {different} of them run another configuration than this one: targets may be scraped twice
          or not at all.
        </p>
      )}
      <div class="scroll">
        <table>
          <caption class="hidden">Nodes of the cluster</caption>
          <thead>
            <tr>
              <th scope="col">Node</th>
              <th scope="col">State</th>
              <th scope="col">Address</th>
              {!byLoad && (
                <th scope="col" class="n">
                  Share of the work
                </th>
              )}
              <th scope="col">Configuration</th>
            </tr>
          </thead>
          <tbody>
            {data.nodes.map((node) => (
              <tr key={node.name}>
                <td>
                  {node.name} {node.self && <small>this one</small>}
                </td>
                <td>
                  <Badge tone={tones[node.state] ?? 'muted'}>{node.state}</Badge>
                </td>
                <td>{node.address}</td>
                {!byLoad && (
                  <td class="n">{node.share > 0 && `${Math.round(node.share * 100)} %`}</td>
                )}
                <td>
                  {node.other_configuration ? (
                    <span class="warn">another one</span>
                  ) : node.self ? (
                    'this one'
                  ) : (
                    ''
                  )}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {data.load && <Load load={data.load} />}
    </>
  );
}
