// The stages of a running loki.process: which one drops lines, and which one finds nothing in them.
import { short, words } from '../format';
import { attribute, type Body, blocks } from './details';

function Stage({ body }: { body: Body }) {
  const count = (name: string) => Number(attribute(body, name) ?? 0);
  const [lines, dropped, unmatched] = [
    count('lines_in'),
    count('lines_dropped'),
    count('lines_unmatched'),
  ];
  const example = attribute(body, 'unmatched_example');
  return (
    <tr>
      <th scope="row">
        {String(attribute(body, 'stage'))
          .replace(/(\d+)\./g, '$1. stage.')
          .replaceAll('/', ' › ')}
      </th>
      <td class="n">{short(lines)}</td>
      <td class="n">{short(count('lines_out'))}</td>
      <td class={dropped === lines ? 'warn' : ''}>
        {dropped > 0 &&
          `${dropped === lines ? 'all' : short(dropped)}: ${words(String(attribute(body, 'drop_reason') ?? ''))}`}
      </td>
      <td class={unmatched === lines ? 'warn' : ''}>
        {unmatched === lines ? 'never matches' : unmatched > 0 && short(unmatched)}
      </td>
      <td>{example ? <code>{String(example)}</code> : null}</td>
    </tr>
  );
}

export function Stages({ details }: { details: Body }) {
  const bodies = blocks(details);
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">Stage</th>
          <th scope="col" class="n">
            In
          </th>
          <th scope="col" class="n">
            Out
          </th>
          <th scope="col">Dropped</th>
          <th scope="col">Without a match</th>
          <th scope="col">Last input without a match</th>
        </tr>
      </thead>
      <tbody>
        {bodies.map((body) => (
          <Stage key={String(attribute(body, 'stage'))} body={body} />
        ))}
      </tbody>
    </table>
  );
}
