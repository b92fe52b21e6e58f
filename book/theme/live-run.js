// <live-run lab="lock" puzzle="ID">: a lab's simulator in the page. What the element contains is shown where it cannot
// run.
//
// Every page loads this script, so it only decides when to load the picture itself, which is in `src/assets/live`.
// A shared run has the address `#run/NAME/LINK`. NAME is the puzzle's id, or else the lab. The address
// `?yours#ID` opens the picture with this id on the learner's code.
'use strict';
(() => {
  const folder = new URL('../assets/live/', /** @type {HTMLScriptElement} */ (document.currentScript).src);
  /** @type {Promise<Record<string, {server?: string, module?: string, yours?: string} | undefined>>} */
  const engines =
    location.protocol.startsWith('http') && document.querySelector('live-run') && !document.getElementById('whole-book')
      ? fetch(new URL('engines.json', folder))
          .then((answer) => answer.json())
          .catch(() => ({}))
      : Promise.resolve({});
  const inView = new IntersectionObserver((seen) =>
    seen.forEach((one) => one.isIntersecting && /** @type {LiveRun} */ (one.target).start()),
  );

  class LiveRun extends HTMLElement {
    /** @type {Promise<{open(link: string): Promise<void>} | undefined> | undefined} */
    picture = undefined;
    /** @type {{choose(side: string): Promise<void>} | undefined} */
    sides = undefined;

    get name() {
      return this.getAttribute('puzzle') ?? this.getAttribute('lab');
    }

    /** What the reader sees where the simulator does not run. */
    get fallback() {
      if (this.querySelector('.drawing')) return 'a static diagram';
      return this.querySelector('trace-player') ? 'a recorded run' : 'a static diagram';
    }

    async engine() {
      const entry = (await engines)[this.getAttribute('lab') ?? ''];
      return entry?.server || (entry?.module && typeof WebAssembly === 'object') ? entry : undefined;
    }

    async connectedCallback() {
      // The short view moves a chapter's sections, which connects their elements again.
      if (this.dataset.state) return;
      // The recorded run is not drawn while it is unknown whether the reader will see it.
      this.say('loading', 'Loading the simulator…');
      const engine = await this.engine();
      if (!engine) {
        this.say('recorded', `This is ${this.fallback}, because this copy of the book can’t run our code.`);
        return this.offerYours();
      }
      // The server may compile for a minute, and the reader has the recorded run in the meantime.
      if (engine.server)
        this.say(
          'compiling',
          `The interactive diagram will start once its simulator has compiled. Until then, this is ${this.fallback}.`,
        );
      return inView.observe(this);
    }

    /** @param {string} state @param {string} text */
    say(state, text) {
      this.dataset.state = state;
      this.querySelector(':scope > .live-says')?.remove();
      if (text) this.prepend(Object.assign(document.createElement('p'), { className: 'live-says', textContent: text }));
    }

    start() {
      inView.unobserve(this);
      return (this.picture ??= this.load());
    }

    /**
     * A puzzle needs one of our bugs, and a picture with `ours-only` needs our own types.
     * @param {object} [picture]
     */
    async offerYours(picture) {
      const entry = (await engines)[this.getAttribute('lab') ?? ''];
      if (!entry?.yours || this.matches('[puzzle], [ours-only]')) return;
      const { Sides } = await import(new URL('sides.js', folder).href);
      this.sides = await Sides.offer(this, entry, picture);
      // The choice follows the learner's saves for as long as it stands, so nothing waits for it.
      if (new URLSearchParams(location.search).has('yours') && location.hash === `#${this.id}`)
        void this.sides?.choose('yours');
    }

    async load() {
      const engine = await this.engine();
      if (!engine) return undefined;
      try {
        const { start } = await import(new URL('start.js', folder).href);
        const picture = await start(
          this,
          engine,
          (/** @type {string} */ link) => new URL(`#run/${this.name}/${link}`, location.href).href,
        );
        this.say('live', '');
        await this.offerYours(picture);
        return picture;
      } catch (error) {
        this.say('recorded', `This is ${this.fallback}. ${/** @type {Error} */ (error).message}`);
        await this.offerYours();
        return undefined;
      }
    }
  }
  customElements.define('live-run', LiveRun);

  const openSharedRun = async () => {
    const [, name, link] = location.hash.match(/^#run\/([^/]*)\/?(.*)$/) ?? [];
    const all = /** @type {LiveRun[]} */ ([...document.querySelectorAll('live-run')]);
    const host = all.find((one) => one.name === name) ?? all[0];
    if (link === undefined || !host) return;
    history.replaceState({ isOpened: true }, '');
    host.scrollIntoView();
    const picture = await host.start();
    await host.sides?.choose('ours');
    if (picture) await picture.open(link);
    else host.say('recorded', `Can’t open the link, because the simulator doesn’t run here. This is ${host.fallback}.`);
    host.scrollIntoView();
  };

  /** The address of the shared run that the reader left most recently. */
  let leftRun = '';
  addEventListener('hashchange', ({ oldURL, newURL }) => {
    if (oldURL.includes('#run/')) leftRun = oldURL;
    // After Back from a heading, the diagram still has that run, and opening it again would discard newer moves.
    const isReturning = newURL === leftRun && history.state?.isOpened;
    if (!isReturning) openSharedRun();
  });
  openSharedRun();
})();
