// The rules of a running prometheus.aggregate: what each one matches, and what it sends.
import { useState } from 'preact/hooks';
import { duration } from '../format';
import { attribute, type Body, blocks } from './details';

const text = (body: Body, name: string) => String(attribute(body, name) ?? '');
const number = (body: Body, name: string) => Number(attribute(body, name) ?? 0);
const count = (body: Body, name: string) => number(body, name).toLocaleString('en');

const sources: Record<string, string> = {
  rule: 'set by the rule',
  sender: 'declared by the sender',
  name: 'guessed from the name',
};

function Results({ metric }: { metric: Body }) {
  const results = blocks(metric, 'result');
  const elsewhere = number(metric, 'results_elsewhere');
  const unshown = number(metric, 'results') - elsewhere - results.length;
  return (
    <tr>
      <td colSpan={7}>
        <ul class="plain">
          {results.map((result) => (
            <li key={text(result, 'series')}>
              <code>{text(result, 'series')}</code> = <b>{text(result, 'value')}</b>
              <span class="muted"> from {count(result, 'inputs')} series</span>
            </li>
          ))}
          {unshown > 0 && (
            <li class="muted">
              {results.length > 0
                ? `and ${unshown.toLocaleString('en')} more`
                : 'Nothing has been sent yet.'}
            </li>
          )}
          {elsewhere > 0 && (
            <li class="muted">
              Other nodes send {count(metric, 'results_elsewhere')} of the results.
            </li>
          )}
        </ul>
      </td>
    </tr>
  );
}

function Metric({ body }: { body: Body }) {
  const [isOpen, open] = useState(false);
  const lag = number(body, 'lag_seconds');
  return (
    <>
      <tr>
        <th scope="row">
          <button type="button" class="link" aria-expanded={isOpen} onClick={() => open(!isOpen)}>
            {text(body, 'name')}
          </button>
        </th>
        <td>
          {text(body, 'type')}
          <span class="muted">, {sources[text(body, 'type_source')]}</span>
          {attribute(body, 'doubtful') === true && (
            <div class="warn">Its values don't fit: give the rule a type.</div>
          )}
        </td>
        <td class="n">{count(body, 'inputs')}</td>
        <td class="n">{count(body, 'results')}</td>
        <td class="n">{lag > 0 ? duration(lag * 1000) : '–'}</td>
        <td class="n">{count(body, 'resets')}</td>
        <td class="n">{count(body, 'restarts')}</td>
      </tr>
      {isOpen && <Results metric={body} />}
    </>
  );
}

function Rule({ body, position }: { body: Body; position: number }) {
  const metrics = blocks(body, 'metric');
  return (
    <section class="aggregation" aria-label={`Rule ${position}`}>
      <p>
        <b>Rule {position}</b>{' '}
        <code>
          {text(body, 'match')} {text(body, 'grouping')}
        </code>
      </p>
      {metrics.length === 0 ? (
        <p class="warn">
          {attribute(body, 'has_matched')
            ? 'It has no results of its own: its series have ended, or another rule has the same results.'
            : 'It has got no series: none matches, or an earlier rule takes them.'}
        </p>
      ) : (
        <>
          <p class="muted">
            {count(body, 'inputs')} series become {count(body, 'results')}.
            {number(body, 'metrics') > metrics.length &&
              ` These are the largest of ${count(body, 'metrics')} metrics.`}{' '}
            Choose a metric to see its results.
          </p>
          <div class="scroll">
            <table>
              <thead>
                <tr>
                  <th scope="col">Metric</th>
                  <th scope="col">Type</th>
                  {['Series', 'Results', 'Lag', 'Resets of series', 'Resets of totals'].map(
                    (title) => (
                      <th key={title} scope="col" class="n">
                        {title}
                      </th>
                    ),
                  )}
                </tr>
              </thead>
              <tbody>
                {metrics.map((metric) => (
                  <Metric key={text(metric, 'name')} body={metric} />
                ))}
              </tbody>
            </table>
          </div>
        </>
      )}
    </section>
  );
}

export function Rules({ details }: { details: Body }) {
  const rules = blocks(details, 'rule');
  const isCut = rules.length === blocks(details).length && rules.length < details.length;
  return (
    <>
      {rules.map((body, i) => (
        <Rule key={i} body={body} position={i + 1} />
      ))}
      {isCut && <p class="muted">Only the first {rules.length} rules are shown.</p>}
    </>
  );
}
