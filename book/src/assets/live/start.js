// Brings a <live-run> to life. `book/theme/live-run.js` loads this module when the element comes into view.
/** @import {About, Frame} from './types.js' */
/** @import {Engine, Entry} from './engine.js' */
/** @import {Setting} from './picture.js' */
import { engineOf } from './engine.js';
import { styleSheet } from './html.js';
import { isAimedAtMessage } from './moves.js';
import { badLinkNote, otherCodeNote, sharedNote } from './notes.js';
import { Picture } from './picture.js';
import { PuzzleSetting } from './puzzle.js';
import { sandbox } from './sandbox.js';

/**
 * A picture or a figure on the page.
 * @typedef {object} View
 * @property {HTMLElement} root
 * @property {(link: string) => Promise<void>} open Shows a shared run.
 * @property {(engine: Engine, whose: {ours: boolean}) => Promise<void>} use Shows the same with other code.
 * @property {(now: boolean) => unknown} [hold] Stops its time, or lets it go on.
 */

/** @type {(host: Element, about: About) => Promise<Setting>} */
const settingOf = async (host, about) => {
  const id = host.getAttribute('puzzle'),
    puzzle = about.puzzles.find((one) => one.id === id);
  if (id && !puzzle) throw new Error(`This lab has no puzzle “${id}”.`);
  const name = puzzle?.scene ?? host.getAttribute('scene'),
    scene = about.scenes.find((one) => !name || one.name === name);
  if (!scene) throw new Error(`This lab has no scene “${name}”.`);
  if (about.lab === 'toys') return (await import('./toys/settings.js')).toySetting(about, scene, puzzle);
  if (!puzzle) return sandbox(about, scene);
  const story = host.hasAttribute('guided') ? (await import(`./stories/${puzzle.id}.js`)).default : undefined;
  return new PuzzleSetting(about, scene, puzzle, { story, onward: host.querySelector('.live-onward a') });
};

/** @type {(engine: Engine, question: object) => Promise<import('./types.js').Answer>} */
const demand = async (engine, question) => {
  const answer = await engine.ask(question);
  if (answer.error) throw new Error(answer.error.message);
  return answer;
};

/**
 * Shows the run of a shared link, or says why it cannot.
 * @type {(picture: Picture, link: string) => Promise<void>}
 */
const openLink = async (picture, link) => {
  const { playback, setting } = picture,
    { frame, error } = await playback.engine.ask({ ask: 'open', link });
  const fits =
    frame &&
    (setting.scenes ?? [setting.scene]).some(({ name }) => name === frame.run.scene) &&
    frame.now >= setting.start &&
    setting.run.moves.every((move, i) => move === frame.run.moves[i]);
  await playback.pause();
  if (fits) await playback.load(frame.run, frame.now);
  const reason = error?.message ?? 'It belongs to a different diagram.';
  picture.setNote(fits ? sharedNote(frame) : badLinkNote(playback.frame, reason));
};

/**
 * Repeats the reader's moves with other code, up to the same time.
 * @type {(picture: Picture, engine: Engine) => Promise<void>}
 */
const replay = async (picture, engine) => {
  const { playback, cluster, setting } = picture;
  const { about } = await demand(engine, { ask: 'about' });
  const { frame, problem, playing } = playback;
  cluster.options.facts = about?.scenes.find(({ name }) => name === setting.scene.name)?.facts;
  playback.engine = engine;
  await playback.load({ ...frame.run, bug: null }, problem?.at || frame.now);
  // Without a moment before the failure, the frame is still that of the earlier code.
  if (playback.problem && !playback.problem.at) throw new Error(playback.problem.message);
  const hasChanged = playback.frame.link !== frame.link;
  if (hasChanged && frame.run.moves.some(isAimedAtMessage)) picture.setNote(otherCodeNote(playback.frame));
  // A run that the earlier code has stopped goes on.
  playback.play(playing || (Boolean(problem) && likesMotion()));
};

const likesMotion = () => !matchMedia('(prefers-reduced-motion: reduce)').matches;

/** @type {(host: HTMLElement, engine: Engine, address: (link: string) => string) => Promise<View>} */
const startPicture = async (host, engine, address) => {
  const lab = host.getAttribute('lab') ?? '';
  const [{ about }] = await Promise.all([demand(engine, { ask: 'about' }), styleSheet('picture.css')]);
  const setting = await settingOf(host, /** @type {About} */ (about));
  const { moves, at } = setting.opening ?? { moves: setting.run.moves, at: setting.start };
  const frame = /** @type {Frame} */ (
    (await demand(engine, { ask: 'frame', run: { ...setting.run, moves }, at })).frame
  );
  const picture = await Picture.of({ lab, engine, setting, frame, address }),
    { playback } = picture;
  host.append(picture.root);
  const wait = (/** @type {string} */ reason, /** @type {boolean} */ now) =>
    now ? playback.hold(reason) : playback.release(reason);
  new IntersectionObserver((seen) => wait('out of sight', !seen.at(-1)?.isIntersecting)).observe(host);
  playback.play(!host.hasAttribute('puzzle') && !setting.opening && likesMotion());
  return {
    root: picture.root,
    open: (link) => openLink(picture, link),
    use: (other) => replay(picture, other),
    hold: (now) => wait('other code', now),
  };
};

/**
 * Appends the picture to `host`. Rejects with a sentence for the reader if the lab cannot run.
 * @param {HTMLElement} host
 * @param {Entry} entry
 * @param {(link: string) => string} address Makes the address of a shared run.
 */
export const start = async (host, entry, address) => {
  const engine = engineOf(host.getAttribute('lab') ?? '', entry);
  if (host.hasAttribute('figure')) return (await import('./figures/figure.js')).startFigure(host, engine);
  return startPicture(host, engine, address);
};

/**
 * The same for the learner's code, where ours does not run. Its runs have no addresses.
 * @type {(host: HTMLElement, engine: Engine) => Promise<View>}
 */
export const startYours = async (host, engine) => {
  if (!host.hasAttribute('figure')) return startPicture(host, engine, () => '');
  const figure = await (await import('./figures/figure.js')).Figure.of(host);
  host.append(figure.root);
  return figure;
};
