// Asks the server to run tests, one task at a time, and says what came of them. `status.js` shows those messages.

/** @typedef {import('./types.js').Change} Change */
/** @typedef {import('./types.js').Message} Message */
/** @typedef {import('./types.js').Offer} Offer */
/** @typedef {import('./types.js').Story} Story */
/** @typedef {import('./types.js').TaskResult} TaskResult */
/**
 * @typedef {object} Page
 * @property {Story | null} [story]
 * @property {<T>(query: object) => Promise<T>} ask
 * @property {() => Promise<void>} refresh Loads the server's run, unless the page already shows it.
 * @property {() => void} drawStatus
 */

const NO_NEWER_RUN = 'The failure that you asked for had no run to show, so this is still the earlier one.';
const NO_FAILURE =
  "The last recorded failure passes now, but something else doesn't. " +
  'Run `cargo lab test` (with `--mine` for your own tests) to see what else is left to do.';

/**
 * Returns the change that produced `story`, without any choices that its run didn't get to.
 * @type {(story: Story) => Change & {choices: number[]}}
 */
export const changeOf = ({ head: { replay, chosen = [] } }) => ({
  without: replay?.without,
  from: replay?.from,
  choices: replay?.choices.slice(0, chosen.length) ?? [],
});

/** @param {Offer} offer */
const quote = ({ subject, deed }) => `“${subject}: ${deed}”`;

/**
 * Says what became of a takeover on new code. A choice is a position in a list, so it can come to mean something else.
 * @type {(before: Story, after: Story) => string}
 */
const takeoverReport = (before, after) => {
  const wanted = (before.head.chosen ?? []).slice(0, after.head.replay?.choices.length).map(quote);
  const made = (after.head.chosen ?? []).map(quote);
  const index = wanted.findIndex((choice, i) => choice !== made[i]);
  if (index < 0) return 'Your takeover now runs on your new code, and your choices are kept.';

  const fate = made[index] ? `has become ${made[index]}` : "isn't possible";
  return `With your new code, choice ${index + 1}, ${wanted[index]}, ${fate}. Undo your edit to get it back.`;
};

/** @type {(before: Story, result: TaskResult) => string} */
const failureReport = (before, result) => {
  const faults = before.head.replay?.without ? ' and no fault switched off' : '';
  const suffix = result.is_same ? ', and no step differs' : '';
  return `With your new code${faults}, the test ${before.verdict ? 'still fails' : 'fails'}${suffix}.`;
};

export class Tasks {
  /** @type {Message | undefined} */
  activity;
  /** @type {Message | undefined} */
  report = history.state?.warning;
  /** How many tasks are running or waiting. */
  pending = 0;
  /** Lets a save notice that a newer one has superseded it. */
  saveCount = 0;
  /** The end of the queue. @type {Promise<unknown>} */
  lastTask = Promise.resolve();

  /** @param {Page} page */
  constructor(page) {
    this.page = page;
  }

  /** Repeats the run on the learner's new code. A takeover keeps its choices. */
  runNewCode() {
    const saveId = ++this.saveCount;
    return this.enqueue(async (story) => {
      if (saveId !== this.saveCount) return;
      const { without, from, choices } = story.head.replay ?? {};
      await this.repeat(story, from ? { without, from, choices } : {}, true);
    });
  }

  /**
   * Repeats the failed run with a change.
   * @param {Change} change
   */
  rerun(change) {
    return this.enqueueForShownRun((story) => this.repeat(story, change));
  }

  returnToFailure() {
    return this.enqueue((story) => this.repeat(story, {}));
  }

  /**
   * Saves the run as a test.
   * @param {string} name
   */
  keep(name) {
    return this.enqueueForShownRun(async (story) => {
      const result = await this.run(story, 'Saving the test …', { for: 'run', ...changeOf(story), save: name });
      const isSaved = result.has_run && (result.code === 0 || result.code === 1);
      this.report = { version: result.version, text: isSaved ? result.said : `Not saved: ${result.said}` };
    });
  }

  showNewest() {
    return this.enqueue(async (story) => {
      const result = await this.run(story, 'Running …', { for: 'newest' });
      const { version } = result;
      // A stage can fail without recording a failure, for example if it only has unfinished tasks.
      if (result.code === 0 && !version?.edits) this.warn({ version, text: NO_FAILURE });
      else if (!result.has_run) this.report = { version, text: `${NO_NEWER_RUN}\n${result.said}` };
    });
  }

  /**
   * Reports why a run that passes isn't a success yet. Unlike other reports, this one survives a reload.
   * @param {Message} warning
   */
  warn(warning) {
    this.report = warning;
    history.replaceState({ warning }, '');
  }

  /**
   * Waits for the earlier tasks, and then calls `task` with the run that's current by then.
   * @param {(story: Story) => Promise<void>} task
   */
  async enqueue(task) {
    const work = Promise.allSettled([this.lastTask]).then(async () => {
      try {
        await this.page.refresh();
        if (this.page.story) await task(this.page.story);
      } finally {
        this.pending -= 1;
        this.activity = undefined;
        this.page.drawStatus();
      }
    });
    this.lastTask = work;
    this.pending += 1;
    this.page.drawStatus();
    await work;
  }

  /**
   * Queues a task whose numbers, such as a fault's or a step's, only make sense in the run that's on the screen now.
   * @param {(story: Story) => Promise<void>} task
   */
  enqueueForShownRun(task) {
    const shown = this.page.story?.version.run;
    return this.enqueue(async (story) => {
      if (story.version.run === shown) await task(story);
      else this.report = { version: story.version, text: 'The run has changed since you clicked, so try again.' };
    });
  }

  /**
   * Sends a task's query, and loads the run that the server has afterward.
   * @param {Story} story
   * @param {string} activity What to show in the meantime.
   * @param {object} query
   */
  async run(story, activity, query) {
    this.activity = { version: story.version, text: activity };
    this.page.drawStatus();
    /** @type {TaskResult} */
    const result = await this.page.ask(query);
    await this.page.refresh();
    return result;
  }

  /**
   * Runs the original failure with `change`, and reports how the outcome compares with the run `before`.
   * @param {Story} before
   * @param {Change} change
   * @param {boolean} hasNewCode
   */
  async repeat(before, change, hasNewCode = Boolean(before.version.edits)) {
    const activity = hasNewCode ? 'Running the same faults on your new code …' : 'Running …';
    const result = await this.run(before, activity, { for: 'run', ...change });
    if (!result.has_run) {
      const text = `The run couldn't be repeated, so this is still the earlier one.\n${result.said}`;
      this.report = { version: result.version, text };
      return;
    }

    // The result says nothing about a run or an edit that has come in since.
    const after = this.page.story;
    if (!after || after.version.run !== result.version?.run || after.version.edits) return;

    const { version } = after;
    if (change.from) {
      if (hasNewCode) this.report = { version, text: takeoverReport(before, after) };
    } else if (!change.without) {
      // The terminal may have published a failure right after our run, so the exit code alone isn't enough.
      if (result.code === 0 && !after.verdict) await this.testWholeStage(after);
      if (result.code !== 0 && hasNewCode) this.report = { version, text: failureReport(before, result) };
    }
  }

  /**
   * Runs the rest of the tests. One passing run proves little, because changed code can dodge a fault by chance.
   * @param {Story} story
   */
  async testWholeStage(story) {
    // A path from the explorer doesn't belong to a stage.
    if (story.head.is_path_stuck !== undefined) return;

    const stage = story.head.replay?.stage;
    const scope = stage ? `stage ${stage}` : 'the test suite';
    const result = await this.run(story, `This run passes now. Testing the rest of ${scope} …`, { for: 'stage' });
    const { version } = story;
    if (result.code === 0) {
      this.report = { version, text: `This run passes now, and so does ${scope}.` };
    } else if (result.code === 1) {
      this.warn({ version, text: `This run passes now, but ${scope} doesn't.`, offersNewest: true });
    } else {
      this.warn({ version, text: `This run passes now, but ${scope} couldn't be tested.\n${result.said}` });
    }
  }
}
