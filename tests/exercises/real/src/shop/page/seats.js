// The seat map. Shows and seats are radio buttons, so the keyboard works as in any form.
import * as api from './api.js';
import { create, find, setText } from '/panel/dom.js';

/** As in `style.css`. */
const PER_ROW = 12;
const form = /** @type {HTMLFormElement} */ (find('#order'));
const map = find('#seats');
const inputs = () => [...map.querySelectorAll('input')];

/** @type {api.Show[]} */
let shows = [];
/** @type {api.Seat[]} The chosen show's seats, as the shop has listed them last. */
let listed = [];

/** @param {number} seat */
export const seatName = (seat) => String.fromCharCode(65 + Math.floor(seat / PER_ROW)) + ((seat % PER_ROW) + 1);

/** @param {string} name */
export const title = (name) => name[0].toUpperCase() + name.slice(1);

export const chosenShow = () => shows.find((show) => show.name === new FormData(form).get('show'));

/** Returns -1 if no seat is chosen. */
export const chosenSeat = () => inputs().findIndex((input) => input.checked);

/** @param {api.Show[]} all */
export function drawShows(all) {
  if (shows.length) return;
  shows = all;
  for (const show of shows) {
    const input = create('input', { type: 'radio', name: 'show', value: show.name });
    input.checked = show === shows[0];
    find('#shows').append(create('label', {}, input, create('span', {}, title(show.name))));
  }
  openShow();
}

function openShow() {
  for (const label of map.querySelectorAll('label')) label.remove();
  for (let seat = 0; seat < (chosenShow()?.seats ?? 0); seat += 1) {
    const input = create('input', { type: 'radio', name: 'seat', value: String(seat) });
    map.append(create('label', {}, input, create('span', { 'aria-hidden': 'true' }, seatName(seat))));
  }
  listed = [];
  drawSeats();
  refreshSeats();
}

function drawSeats() {
  inputs().forEach((input, number) => {
    const seat = listed.at(number);
    const text = `${seatName(number)}: ${seat?.buyer ? `sold to ${seat.buyer}` : (seat?.state ?? 'not known')}`;
    input.dataset.seat = seat?.buyer ? 'yours' : (seat?.state ?? 'unknown');
    input.title = text;
    input.setAttribute('aria-label', text);
  });
}

export async function refreshSeats() {
  const show = chosenShow();
  if (!show) return;
  const list = await api.seats(show.name);
  if (show !== chosenShow()) return;
  const note = find('#seats-note');
  note.classList.toggle('warning', 'error' in list);
  if ('error' in list) {
    setText(note, `The map is out of date. ${list.error}`);
    return;
  }
  listed = list.seats;
  setText(
    note,
    `${listed.filter((seat) => seat.state === 'sold').length} of ${show.seats} seats are sold, says ${list.shop}.`,
  );
  drawSeats();
}

find('#shows').addEventListener('change', openShow);
map.addEventListener('keydown', (event) => {
  const step = { ArrowUp: -PER_ROW, ArrowDown: PER_ROW }[event.key];
  if (!step) return;
  event.preventDefault();
  const all = inputs();
  const next = all[all.findIndex((input) => input === event.target) + step];
  next?.focus();
  next?.click();
});
