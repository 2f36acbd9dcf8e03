// The seat map of a show in the ticket office demo: ten rows of ten buttons. Only one seat at a time is in the tab
// order, and the arrow keys move the focus between the seats.

import { whileBusy } from '../console/controls.js';
import { el } from '../console/dom.js';

const ROWS = [...'ABCDEFGHIJ'];
const COLUMNS = 10;

/**
 * Creates the seat map in `container`. A click on a seat calls the asynchronous function `onPress` with the seat's
 * name, such as A4. In the returned object, `paint` takes the sold seats (seat -> customer) and the user's own customer
 * name, and `holder` returns the customer who has bought a seat.
 */
export function seatMap(container, onPress) {
  const seats = new Map();
  let taken = {};

  for (const row of ROWS) {
    const line = el('div', { class: 'row' });
    line.append(el('b', { 'aria-hidden': 'true' }, row));
    for (let column = 1; column <= COLUMNS; column++) {
      if (column === COLUMNS / 2 + 1) {
        line.append(el('i'));
      }
      const seat = row + column;
      const button = el('button', { type: 'button', class: 'seat', 'data-seat': seat, tabindex: -1 }, column);
      button.onclick = () => whileBusy(button, () => onPress(seat));
      button.onfocus = () => enter(button);
      seats.set(seat, button);
      line.append(button);
    }
    line.append(el('b', { 'aria-hidden': 'true' }, row));
    container.append(line);
  }
  seats.get('A1').tabIndex = 0;

  function enter(button) {
    for (const other of seats.values()) {
      other.tabIndex = other === button ? 0 : -1;
    }
  }

  container.onkeydown = (event) => {
    const move = { ArrowLeft: [0, -1], ArrowRight: [0, 1], ArrowUp: [-1, 0], ArrowDown: [1, 0] }[event.key];
    const seat = event.target.dataset?.seat;
    if (move && seat) {
      event.preventDefault();
      const row = ROWS[ROWS.indexOf(seat[0]) + move[0]];
      seats.get(row + (Number(seat.slice(1)) + move[1]))?.focus();
    }
  };

  function repaint(me) {
    for (const [seat, button] of seats) {
      const holder = taken[seat];
      const status = !holder ? 'free' : holder === me ? 'yours' : `taken by ${holder}`;
      button.classList.toggle('mine', holder === me);
      button.classList.toggle('taken', Boolean(holder) && holder !== me);
      button.ariaLabel = `${seat}, ${status}`;
      button.title = `${seat}: ${status}`;
    }
  }

  return {
    size: seats.size,
    holder: (seat) => taken[seat],
    paint: (now, me) => {
      taken = now;
      repaint(me);
    },
  };
}
