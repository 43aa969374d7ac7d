// The configuration as it was loaded, what is wrong with it, what has changed, and trying another text.
import { useMemo, useState } from 'preact/hooks';
import { address, ask, type Configuration as Data, type Mistake } from '../api';
import { itemsOf, short } from '../format';
import { useData, useOverview } from '../live';
import { Ago, Badge, ComponentLink, State } from '../parts/basics';
import { Choice } from '../parts/labels';
import { Changes, componentsOf, Source } from '../parts/source';
import { usePlace } from '../router';

/** Asks the program to read its configuration again, and says what came of it. */
async function reload(): Promise<{ isGood: boolean; text: string }> {
  const response = await fetch(address('api/v1/configuration/reload'), { method: 'POST' });
  // The route answers in the words of Grafana Alloy, which calls every load the initial one.
  const text = (await response.text()).trim();
  return {
    isGood: response.ok,
    text: text.replace('error during the initial load: ', '') || response.statusText,
  };
}

function Check({ start }: { start: string }) {
  const [text, setText] = useState(start);
  const [result, setResult] = useState<Mistake[] | string>();
  const check = async () => {
    try {
      const answer = await ask<{ diagnostics: Mistake[] }>('configuration/check', {
        method: 'POST',
        body: text,
      });
      setResult(answer.diagnostics);
    } catch (error) {
      setResult((error as Error).message);
    }
  };
  return (
    <section class="panel">
      <h2>
        Check a text
        <small>Nothing of it is run, and the present configuration stays as it is.</small>
      </h2>
      <textarea
        aria-label="Text to check"
        spellcheck={false}
        rows={16}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
      />
      <p class="actions">
        <button type="button" class="main" onClick={check}>
          Check
        </button>
        {result !== undefined && result.length === 0 && <span class="good">No mistakes.</span>}
        {typeof result === 'string' && <span class="bad">{result}</span>}
      </p>
      {Array.isArray(result) && result.length > 0 && (
        <ul class="mistakes">
          {result.map((one) => (
            <li
              key={`${one.start?.line} ${one.message}`}
              class={one.severity === 'error' ? 'bad' : 'warn'}
            >
              {one.start && `line ${one.start.line}: `}
              {one.message} {one.notes.join(' ')}
            </li>
          ))}
        </ul>
      )}
    </section>
  );
}

const stepSeconds = 20;
const mean = (values: number[]) => values.reduce((sum, one) => sum + one, 0) / values.length;

/** Says what the last change did to targets, and to rates while the history reaches back to it. */
function Effects({ of }: { of: Data }) {
  const { overview } = useOverview();
  const seconds = overview ? (Date.parse(overview.time) - Date.parse(of.last_load.time)) / 1000 : 0;
  const stepsSince = Math.ceil(seconds / stepSeconds);
  const rates = (overview?.signals ?? []).flatMap(({ signal, history }) => {
    // The step in which the load happened belongs to neither side.
    const before = history.out.slice(0, -stepsSince - 1).slice(-3);
    const after = history.out.slice(-stepsSince);
    return stepsSince > 1 && before.length > 0 ? [{ signal, before, after }] : [];
  });
  return (
    <ul class="plain" aria-label="What the change did">
      {of.changed_targets.map((one) => (
        <li key={one.component} class={one.now === 0 ? 'warn' : ''}>
          <ComponentLink id={one.component} /> had {one.before} targets, and has {one.now} now.
        </li>
      ))}
      {rates.map(({ signal, before, after }) => (
        <li key={signal}>
          {short(mean(before))} {itemsOf[signal]}/s were sent before the last load, and{' '}
          {short(mean(after))} since.
        </li>
      ))}
    </ul>
  );
}

type View = 'text' | 'changes' | 'check';

export function Configuration() {
  const { data, error, reload: again } = useData<Data>('configuration', 'once');
  const { parameters } = usePlace();
  const [view, setView] = useState<View>('text');
  const [answer, setAnswer] = useState<{ isGood: boolean; text: string }>();
  const ids = useMemo(
    () => new Set(data?.files.flatMap((file) => [...componentsOf(file.text)])),
    [data],
  );
  if (!data) return <State error={error} />;
  const mistakes = data.mistakes.diagnostics;
  const { last_load: last } = data;
  const elsewhere = mistakes.filter(
    (one) => !one.start || !data.files.some((file) => file.name === one.file),
  );
  return (
    <>
      <header class="title">
        <h1>Configuration</h1>
        {last.error ? (
          <Badge tone="bad">last load failed</Badge>
        ) : (
          <Badge tone="good">loaded</Badge>
        )}
        <Ago time={last.time} />
        <Choice
          label="What to show"
          value={view}
          choices={[
            ['text', 'As loaded'],
            ['changes', 'Last change'],
            ['check', 'Check a text'],
          ]}
          choose={(value) => setView(value as View)}
        />
        <button
          type="button"
          class="main right"
          onClick={async () => {
            setAnswer(await reload());
            again();
          }}
        >
          Reload
        </button>
      </header>
      {answer && (
        <p class={answer.isGood ? 'good' : 'bad'} role="status">
          {answer.text}
        </p>
      )}
      {last.error && (
        <p class="bad">
          {last.error}
          {!last.applied && ' · What stands below is what still runs.'}
        </p>
      )}
      {!last.applied && mistakes.length > 0 && (
        <ul class="mistakes">
          {mistakes.map((one) => (
            <li key={`${one.start?.line} ${one.message}`} class="bad">
              {one.file}
              {one.start && `:${one.start.line}`}: {one.message}
            </li>
          ))}
        </ul>
      )}
      {view === 'changes' &&
        (data.changes ? (
          <>
            <Effects of={data} />
            <Changes text={data.changes} />
          </>
        ) : (
          <State what="Nothing has changed since the start." />
        ))}
      {view === 'check' && <Check start={data.files[0]?.text ?? ''} />}
      {view === 'text' && (
        <>
          {last.applied &&
            elsewhere.map((one) => (
              <p key={one.message} class="bad">
                {one.message}
              </p>
            ))}
          {data.files.map((file) => (
            <section key={file.name} aria-label={file.name}>
              <h2 class="list">{file.name}</h2>
              <Source
                text={file.text}
                ids={ids}
                search={parameters.get('q') ?? ''}
                mistakes={last.applied ? mistakes.filter((one) => one.file === file.name) : []}
              />
            </section>
          ))}
          <p class="muted">Secrets and comments are left out.</p>
        </>
      )}
    </>
  );
}
