// The JSON that `page.rs` sends to the page. Most of these mirror types in `lab-debugger`, which documents the fields.

export interface Line {
  kind: string;
  text: string;
  value: string;
  lead: string;
  aside: string;
  whole: string;
  at: string;
  is_unusual: boolean;
}

/** A `Description` in Rust. */
export interface Step {
  row: 'step';
  number: number;
  t: number;
  node: number | null;
  head: Line;
  changes: string[];
  lines: Line[];
  clock: number[];
}

export interface Fold {
  row: 'fold';
  from: number;
  to: number;
  text: string;
}

export interface Offer {
  subject: string;
  deed: string;
}

export interface Arrow {
  nodes: [number, number];
  sent: number;
  received: number | null;
  kind: string;
  is_unusual: boolean;
}

export interface Chart {
  period_ms: number;
  series: { group: string; name: string; values: number[] }[];
}

/** Identifies a run, and the learner's edits since it was made, if there are any. */
export interface Version {
  run: string;
  edits: string | null;
}

/** Text for the status bar, which is only true of one version. */
export interface Message {
  version: Version | null;
  text: string;
  /** Adds the button “Show the latest failure”. */
  offersNewest?: boolean;
}

export interface Change {
  without?: number | null;
  from?: number | null;
  choices?: number[];
}

export interface Story {
  version: Version;
  head: Trace & {
    test?: string;
    is_path_stuck?: boolean;
    faults?: { t: number; text: string }[];
    chosen?: Offer[];
    offers?: Offer[];
    replay?: {
      stage: number | null;
      questions: string[];
      without: number | null;
      from: number | null;
      choices: number[];
      can_take_over: boolean;
      can_keep: boolean;
    };
  };
  diagram: { arrows: Arrow[]; stops: { node: number; kind: string; from: number; to: number | null }[] };
  verdict: { t: number; invariant: string; message: string; broken_rule: string | null; steps: number[] } | null;
  opening: {
    look_at: { number: number; text: string; place: string; location: string }[];
    faults: { step: number | null; text: string }[];
    advice: string | null;
  };
  length: number;
  rows: (Step | Fold)[];
  parting: { number: number; other: Step | null } | null;
  chart: Chart | null;
}

export interface NodeState {
  id: number;
  name: string;
  status: string;
  fields: { name: string; value: string; items: string[]; changes: string[] }[];
  timers: string[];
}

/** The response to a `step` query. `sources` maps each path to the contents of that file. */
export interface Selected {
  version: Version;
  location: string | null;
  step: Step;
  nodes: NodeState[];
  sources: Record<string, string>;
}

/** The result of running tests: the exit code, the output, and what has become of the trace. */
export interface TaskResult {
  code: number | null;
  said: string;
  has_run: boolean;
  is_same: boolean;
  version: Version | null;
}
