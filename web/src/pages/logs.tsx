// Tries log stages, or relabelling rules, on lines that somebody pastes: what each step makes of them.
import { useState } from 'preact/hooks';
import {
  ask,
  type ComponentState,
  type Configuration,
  type List,
  type Steps,
  type TriedStages,
  type TriedStep,
} from '../api';
import { clock } from '../format';
import { useData } from '../live';
import { Badge, State } from '../parts/basics';
import { Choice, type LabelSet, Labels } from '../parts/labels';
import { RuleSteps } from '../parts/steps';
import { useRecords } from '../records';
import { usePlace } from '../router';

const firstStages = `stage.logfmt {
  mapping = { level = "", took = "duration" }
}

stage.drop {
  source = "level"
  value  = "debug"
}

stage.labels {
  values = { level = "" }
}
`;
const firstLines = `level=info msg="order placed" duration=12ms
level=debug msg="cache hit" duration=1ms
level=error msg="payment failed" duration=310ms`;
const firstRules = `rule {
  source_labels = ["__meta_kubernetes_namespace"]
  target_label  = "namespace"
}

rule {
  source_labels = ["namespace"]
  regex         = "kube-.*"
  action        = "drop"
}
`;
const firstLabels = `__address__ = 10.0.0.7:8080
__meta_kubernetes_namespace = shop`;

/** "job = app" in each line. */
const readLabels = (text: string): LabelSet =>
  Object.fromEntries(
    text
      .split('\n')
      .map((line) => line.split(/\s*=\s*(.*)/s))
      .filter(([name, value]) => name?.trim() && value !== undefined)
      .map(([name, value]) => [name?.trim(), value?.trim()]),
  );

function Step({ step, before, name }: { step: TriedStep; before: TriedStep; name: string }) {
  return (
    <li>
      <h3>
        {name} {step.unmatched && <Badge tone="warn">no match</Badge>}
      </h3>
      <p class={`mono ${before.line === step.line ? 'muted' : ''}`}>{step.line}</p>
      <p>
        <Labels of={step.labels} before={before.labels} />
      </p>
      {Object.keys(step.extracted).length > 0 && (
        <p>
          <small>extracted</small> <Labels of={step.extracted} before={before.extracted} />
        </p>
      )}
      {Object.keys(step.metadata).length > 0 && (
        <p>
          <small>metadata</small> <Labels of={step.metadata} before={before.metadata} />
        </p>
      )}
      {before.time !== step.time && (
        <p>
          <small>time</small> {clock(step.time)}
        </p>
      )}
    </li>
  );
}

interface TriedLineProperties {
  text: string;
  /** Those that it came with. */
  labels: LabelSet;
  steps: TriedStep[];
  stages: string[];
}

function TriedLine({ text, labels, steps, stages }: TriedLineProperties) {
  const [first] = steps;
  // A line's labels are there for the stages to work with.
  const start = first && { ...first, line: text, labels, extracted: labels, metadata: {} };
  const last = steps.at(-1);
  const reached = last ? last.stage + 1 : 0;
  const isThrough = reached === stages.length;
  return (
    <details class="panel">
      <summary>
        <Badge tone={isThrough ? 'good' : 'warn'}>
          {isThrough ? 'passes' : `ends at ${stages[reached]} (stage ${reached + 1})`}
        </Badge>{' '}
        <span class="mono">{text}</span> {isThrough && last && <Labels of={last.labels} />}
      </summary>
      <ol class="steps">
        {steps.map((step, i) => {
          const key = `${i} ${step.stage}`;
          return (
            <Step
              key={key}
              step={step}
              before={steps[i - 1] ?? start ?? step}
              name={`${step.stage + 1}. stage.${stages[step.stage]}`}
            />
          );
        })}
        {!isThrough && (
          <li class="warn">stage.{stages[reached]} drops it, or keeps it for later.</li>
        )}
      </ol>
    </details>
  );
}

function Editor({
  label,
  text,
  rows,
  change,
}: {
  label: string;
  text: string;
  rows: number;
  change: (text: string) => void;
}) {
  return (
    <label>
      {label}
      <textarea
        spellcheck={false}
        rows={rows}
        value={text}
        onInput={(event) => change(event.currentTarget.value)}
      />
    </label>
  );
}

/** The stages of a component as its configuration has them, without what is not a stage. */
function stagesIn(files: Configuration['files'], label: string): string {
  const start = `loki.process "${label}" {`;
  for (const { text } of files) {
    const at = text.indexOf(start);
    if (at < 0) continue;
    const body = text.slice(at + start.length, text.indexOf('\n}', at));
    return body
      .replace(/forward_to\s*=\s*\[[^\]]*\],?/, '')
      .replaceAll('\t', '  ')
      .replace(/^ {2}/gm, '')
      .trim();
  }
  return '';
}

/** Begins with what a running component does, and with the next lines that come to it. */
function TakeFrom({ take }: { take: (stages: string, lines: string[]) => void }) {
  const { parameters } = usePlace();
  const [id, setId] = useState(parameters.get('from') ?? '');
  const running = useData<List<ComponentState>>(
    'components?q=loki.process&live=1&sort=id&limit=1000',
    'once',
  );
  const configuration = useData<Configuration>('configuration', 'once');
  const { records, error } = useRecords(id, id !== '');
  const lines = records.filter((record) => record.kind === 'in').slice(0, 20);
  const stages = stagesIn(configuration.data?.files ?? [], id.replace(/^.*loki\.process\./, ''));
  if (!running.data || running.data.items.length === 0) return null;
  return (
    <p class="actions">
      <select
        aria-label="Take stages and lines from"
        value={id}
        onChange={(event) => setId(event.currentTarget.value)}
      >
        <option value="">Take stages and lines from …</option>
        {[...new Set([...(id ? [id] : []), ...running.data.items.map((one) => one.id)])].map(
          (one) => (
            <option key={one}>{one}</option>
          ),
        )}
      </select>
      {id && (
        <button
          type="button"
          onClick={() => take(stages, lines.map((record) => record.value).toReversed())}
        >
          Take {stages ? 'its stages' : 'nothing of its stages'} and {lines.length} lines
        </button>
      )}
      {id && error && <span class="muted">Its lines can't be seen: {error}</span>}
    </p>
  );
}

function LogTrial() {
  const [stages, setStages] = useState(firstStages);
  const [lines, setLines] = useState(firstLines);
  const [labels, setLabels] = useState('job = shop');
  const [result, setResult] = useState<{ given: string[]; labels: LabelSet; tried: TriedStages }>();
  const [error, setError] = useState<string>();
  const attempt = async () => {
    const given = lines.split('\n').filter((line) => line !== '');
    try {
      const own = readLabels(labels);
      const body = JSON.stringify({ stages, lines: given, labels: own });
      const tried = await ask<TriedStages>('logs/try', { method: 'POST', body });
      setResult({ given, labels: own, tried });
      setError(undefined);
    } catch (reason) {
      setError((reason as Error).message);
    }
  };
  return (
    <>
      <TakeFrom
        take={(taken, came) => {
          if (taken) setStages(taken);
          if (came.length > 0) setLines(came.join('\n'));
        }}
      />
      <div class="editors">
        <Editor label="Stages, as in loki.process" text={stages} rows={16} change={setStages} />
        <div>
          <Editor label="Lines" text={lines} rows={10} change={setLines} />
          <Editor label="Labels they come with" text={labels} rows={3} change={setLabels} />
        </div>
      </div>
      <p class="actions">
        <button type="button" class="main" onClick={attempt}>
          Try
        </button>
        <span class="muted">What runs is not touched.</span>
      </p>
      {error && <State error={error} />}
      {result?.tried.lines.map((steps, i) => {
        const key = `${i} ${result.given[i]}`;
        return (
          <TriedLine
            key={key}
            text={result.given[i] ?? ''}
            labels={result.labels}
            steps={steps}
            stages={result.tried.stages}
          />
        );
      })}
      {result && result.tried.released.length > 0 && (
        <TriedLine
          text="(let go at the end)"
          labels={result.labels}
          steps={result.tried.released}
          stages={result.tried.stages}
        />
      )}
    </>
  );
}

function RelabelTrial() {
  const [rules, setRules] = useState(firstRules);
  const [labels, setLabels] = useState(firstLabels);
  const [result, setResult] = useState<Steps>();
  const [error, setError] = useState<string>();
  const attempt = async () => {
    try {
      const body = JSON.stringify({ rules, labels: readLabels(labels) });
      setResult(await ask<Steps>('relabel/try', { method: 'POST', body }));
      setError(undefined);
    } catch (reason) {
      setError((reason as Error).message);
    }
  };
  return (
    <>
      <div class="editors">
        <Editor label="Rules" text={rules} rows={12} change={setRules} />
        <Editor label="Labels" text={labels} rows={12} change={setLabels} />
      </div>
      <p class="actions">
        <button type="button" class="main" onClick={attempt}>
          Try
        </button>
        <span class="muted">What runs is not touched.</span>
      </p>
      {error && <State error={error} />}
      {result && (
        <section class="panel">
          <RuleSteps of={result} />
        </section>
      )}
    </>
  );
}

export function Logs() {
  const [view, setView] = useState('stages');
  return (
    <>
      <header class="title">
        <h1>Try it out</h1>
        <Choice
          label="What to try"
          value={view}
          choices={[
            ['stages', 'Log stages'],
            ['rules', 'Relabelling rules'],
          ]}
          choose={setView}
        />
      </header>
      {view === 'stages' ? <LogTrial /> : <RelabelTrial />}
    </>
  );
}
