// What the program answers below api/v1/ (docs/http-api.md), and how to ask for it.

export type Signal = 'metrics' | 'logs' | 'traces' | 'profiles';
export type Part = 'in' | 'out' | 'waiting' | 'lost' | 'left_out' | 'refused';
export type Concern = 'none' | 'notice' | 'warning' | 'failure';
export type HealthState = 'healthy' | 'unknown' | 'unhealthy' | 'exited';

export interface Flow {
  signal: Signal;
  part: Part;
  reason?: string;
  /** A second, over the last two minutes; of what waits: how much. */
  rate: number;
  total: number;
  /** Thirty steps of twenty seconds, oldest first. */
  history: number[];
}

export interface LogLine {
  time: string;
  level: 'debug' | 'info' | 'warn' | 'error';
  message: string;
  line: string;
}

export interface ComponentState {
  id: string;
  name: string;
  module: string;
  health: { state: HealthState; message: string; since: string };
  concern: Concern;
  why: string;
  live: boolean;
  flows: Flow[];
  problem?: LogLine;
}

export interface ComponentPage {
  state: ComponentState;
  uses: string[];
  used_by: string[];
  modules: string[];
  /** Its last changes since it was first in trouble, oldest first. */
  health: ComponentState['health'][];
  log: LogLine[];
}

export interface SignalSum {
  signal: Signal;
  /** Unknown where no source counts, as with the program's own log. */
  in?: number;
  out: number;
  lost: number;
  left_out: number;
  waiting: number;
  history: { in: number[]; out: number[]; lost: number[] };
}

export interface Overview {
  version: string;
  started: string;
  time: string;
  memory_bytes: number;
  components: { total: number; failure: number; warning: number; notice: number };
  last_load?: LastLoad;
  targets: { up: number; down: number; unknown: number };
  signals: SignalSum[];
  losses: { component: string; signal: Signal; reason: string; rate: number }[];
  concerns: { component: string; concern: Concern; why: string }[];
}

export interface GraphNode {
  id: string;
  module: string;
  concern: Concern;
  why: string;
  lost: number;
  /** Those inside it, which can be opened. */
  modules: string[];
}

export interface GraphEdge {
  from: string;
  to: string;
  /** Whether data goes this way; otherwise one only refers to the other. */
  flow: boolean;
  rates: Partial<Record<Signal, number>>;
}

export interface Graph {
  total: number;
  too_large: boolean;
  /** How many more are before or after the component that was asked for. */
  left_out: number;
  nodes: GraphNode[];
  edges: GraphEdge[];
}

export interface Target {
  component: string;
  /** The node of the cluster that scrapes it; empty: this one. */
  node: string;
  target: string;
  url: string;
  /** Of those that another node scrapes nobody here knows how they are doing. */
  state: 'up' | 'down' | 'unknown' | 'elsewhere';
  error: string;
  last_scrape: string;
  /** Seconds. */
  duration: number;
  interval: number;
  samples: number;
  samples_kept: number;
  labels: Record<string, string>;
}
export interface Targets {
  pools: { component: string; up: number; down: number; unknown: number; elsewhere: number }[];
  list: List<Target>;
}
export interface FetchedTarget {
  error: string;
  status?: string;
  content_type?: string;
  duration?: number;
  bytes?: number;
  body?: string;
  series_total?: number;
  series?: {
    labels: Record<string, string>;
    value: string;
    dropped: { component: string; rule: string }[];
  }[];
}

export interface Found {
  component: string;
  index: number;
  relabelled: boolean;
  labels: Record<string, string>;
  after?: Record<string, string>;
  dropped_by?: { rule: number; text: string };
}
export interface Discovery {
  found: number;
  dropped: number;
  list: List<Found>;
}
export interface Steps {
  labels: Record<string, string>;
  steps: { rule: string; dropped: boolean; labels: Record<string, string> }[];
}

export interface Mistake {
  severity: 'error' | 'warning';
  message: string;
  notes: string[];
  file?: string;
  start?: { line: number; column: number };
}
export interface LastLoad {
  time: string;
  /** Otherwise the configuration before it is still in force. */
  applied: boolean;
  error: string;
}
export interface Configuration {
  last_load: LastLoad;
  mistakes: { diagnostics: Mistake[] };
  files: { name: string; text: string }[];
  /** As `diff -u` shows them. */
  changes: string;
  /** The components whose number of targets differs from that before the last change. */
  changed_targets: { component: string; before: number; now: number }[];
}

export interface Cluster {
  clustered: boolean;
  nodes: {
    name: string;
    address: string;
    self: boolean;
    state: string;
    share: number;
    other_configuration: boolean;
  }[];
  load: ClusterLoad | null;
}

/** How the work is shared with --cluster.placement=load. Loads are samples per minute. */
export interface ClusterLoad {
  active: boolean;
  ring_node: string;
  coordinator: string;
  nodes: { name: string; zone: string; weight: number; load: number; fair_load: number }[];
  largest: { name: string; node: string; load: number }[];
  changes: { time_ms: number; reason: string; from: string; to: string; load: number }[];
}

/** A line behind one of the stages that were tried. */
export interface TriedStep {
  /** The stage is a parser, and found nothing in the line. */
  unmatched?: boolean;
  stage: number;
  line: string;
  time: string;
  labels: Record<string, string>;
  extracted: Record<string, string>;
  metadata: Record<string, string>;
}
export interface TriedStages {
  stages: string[];
  /** For each line that was given: the stages it has passed. */
  lines: TriedStep[][];
  /** What stages let go of at the end, such as the last block of lines. */
  released: TriedStep[];
}

/** A page of a list. */
export interface List<Item> {
  items: Item[];
  offset: number;
  total: number;
}

/** A value as the configuration language sees it. */
export type Value =
  | { type: 'array'; value: (Value | LeftOut)[] }
  | { type: 'object'; value: ({ key: string; value: Value } | LeftOut)[] }
  | { type: string; value: string | number | boolean | null };
export interface LeftOut {
  left_out: number;
}
export type Statement =
  | { name: string; type: 'attr'; value: Value }
  | { name: string; type: 'block'; label?: string; body: (Statement | LeftOut)[] };

export interface ComponentValues {
  arguments: (Statement | LeftOut)[];
  exports: (Statement | LeftOut)[];
  details: (Statement | LeftOut)[];
}

/** The parameters that are set, as a query. */
export function query(parameters: Record<string, string | number | undefined>): string {
  const set = Object.entries(parameters).filter(([, value]) => value !== undefined && value !== '');
  return set.length === 0
    ? ''
    : `?${new URLSearchParams(set.map(([name, value]) => [name, String(value)]))}`;
}

const root = new URL(document.baseURI);
root.username = '';
root.password = '';

/** The address of a path below the prefix. A password that the page's own has would be refused. */
export const address = (path: string): string => new URL(path, root).href;

/** Asks below api/v1/; fails with the sentence that the program answers. */
export async function ask<Answer>(path: string, options?: RequestInit): Promise<Answer> {
  const response = await fetch(address(`api/v1/${path}`), options);
  const text = await response.text();
  if (response.ok) return JSON.parse(text) as Answer;
  let reason = text.trim() || response.statusText;
  if (response.headers.get('Content-Type') === 'application/json')
    reason = (JSON.parse(text) as { error: string }).error;
  throw new Error(reason);
}
