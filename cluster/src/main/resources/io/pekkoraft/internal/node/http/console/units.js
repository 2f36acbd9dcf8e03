// Formats numbers, durations and sizes for display.

import { number } from './dom.js';

export const UNKNOWN = '\u2013';

/** Formats a number with at most one decimal place if it is below 10, and as an integer otherwise. */
export const rounded = (value) => number(value >= 10 ? Math.round(value) : Number(value.toFixed(1)));

export const millis = (value) => (value === null ? UNKNOWN : value < 1000 ? `${rounded(value)} ms` : `${rounded(value / 1000)} s`);

export function bytes(count) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, count)) / 10));
  return `${rounded(count / 1024 ** power)} ${units[power]}`;
}

/** The time between two ISO timestamps, as in "5 min". */
export const elapsed = (time, now) => coarse(Date.parse(now) - Date.parse(time));

/** Formats a duration in milliseconds. Unlike `millis`, it uses minutes, hours or days for long durations. */
export const duration = (value) => (value < 60_000 ? millis(value) : coarse(value));

function coarse(milliseconds) {
  const seconds = Math.max(0, Math.floor(milliseconds / 1000));
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  return minutes < 1 ? `${seconds} s` : hours < 1 ? `${minutes} min` : hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

export const age = (time, now) => (Date.parse(now) - Date.parse(time) < 60_000 ? 'just now' : `${elapsed(time, now)} ago`);

/** Returns a sentence that dates the result of a look-up, which the page does not refresh. */
export const readNow = () => `Read at ${new Date().toLocaleTimeString('en-GB')}.`;

/** Formats a count with the singular or plural of a noun, as in "1 node" or "3 nodes". */
export const plural = (count, noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;
