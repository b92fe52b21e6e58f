// One form for each client, with its last answers.
import { create, find, setChildren, setText } from '/panel/dom.js';
import { call } from '/panel/server.js';

/**
 * @typedef {{ name: string, nodes: number[], fields: [string, string][], buttons: string[],
 *   polls: string | null }} Card
 */
/** @typedef {{ title: string, advice: string, nodes: Record<number, string>, cards: Card[] }} About */
/** @typedef {{ lines: string[], status: string, queued: number, caption: string | null, is_busy: boolean }} Seat */

/** In milliseconds. */
const POLL = 700;

/** @param {number} queued */
function describeQueue(queued) {
  if (!queued) return '';
  return queued === 1 ? '1 more request is waiting its turn.' : `${queued} more requests are waiting their turn.`;
}

class Client {
  polled = 0;
  refusal = '';

  /** @param {About} about @param {number} index */
  constructor(about, index) {
    const card = about.cards[index];
    this.card = card;
    this.index = index;
    this.inputs = card.fields.map(([, value]) => create('input', { value, maxlength: '80', autocomplete: 'off' }));
    this.node = create(
      'select',
      {},
      ...card.nodes.map((it) => create('option', { value: String(it) }, about.nodes[it])),
    );
    this.node.selectedIndex = index % card.nodes.length;
    this.lines = create('ul', { tabindex: '0', 'aria-label': `Answers to ${card.name}` });
    this.status = create('span', { class: 'note warning', role: 'status' });
    this.caption = create('p', { class: 'caption' });
    const fields = create(
      'div',
      { class: 'fields' },
      ...this.inputs.map((it, at) => create('label', {}, card.fields[at][0], it)),
      card.nodes.length > 1 ? create('label', {}, 'Send first to', this.node) : '',
      ...card.buttons.map((it, at) => create('button', { class: at ? '' : 'primary' }, it)),
    );
    const form = create(
      'form',
      { class: 'client', 'aria-label': card.name },
      create('h3', {}, card.name),
      this.status,
      this.caption,
      this.lines,
      fields,
    );
    form.addEventListener('submit', (event) => {
      event.preventDefault();
      this.order(event.submitter?.textContent ?? card.buttons[0]);
      // A field that begins empty is for a new text each time.
      for (const input of this.inputs) if (!input.defaultValue) input.value = '';
    });
    find('#clients').append(form);
    find('#clients').style.setProperty('--cards', String(about.cards.length));
  }

  /** @param {string} button */
  async order(button) {
    const result = await call('order', {
      client: this.index,
      node: Number(this.node.value),
      button,
      fields: this.inputs.map((it) => it.value),
    });
    this.refusal = result.error ?? '';
  }

  /** @param {Seat} seat */
  draw(seat) {
    const { lines } = this,
      follows = lines.scrollTop + lines.clientHeight + 5 >= lines.scrollHeight;
    setChildren(
      lines,
      seat.lines.map((it) => create('li', {}, it)),
    );
    if (follows) lines.scrollTop = lines.scrollHeight;
    setText(this.status, `${this.refusal || seat.status} ${describeQueue(seat.queued)}`.trim());
    setText(this.caption, seat.caption ?? '');
    if (!this.card.polls || seat.is_busy || Date.now() - this.polled < POLL) return;
    this.polled = Date.now();
    this.order(this.card.polls);
  }
}

/** @type {Client[]} */
const clients = [];

/** @param {About} about @param {Seat[]} seats */
export function drawClients(about, seats) {
  seats.forEach((seat, index) => (clients[index] ??= new Client(about, index)).draw(seat));
}
