// DOM functions that the web console, the dashboard and the ticket office demo share.

export const $ = (id) => document.getElementById(id);

/**
 * Creates an HTML element with attributes and children. An attribute such as `onclick` is added as an event listener.
 */
export function el(name, attributes = {}, ...children) {
  const element = document.createElement(name);
  set(element, attributes);
  element.append(...children);
  return element;
}

const SVG = 'http://www.w3.org/2000/svg';

export function svg(name, attributes = {}, ...children) {
  const element = document.createElementNS(SVG, name);
  set(element, attributes);
  element.append(...children);
  return element;
}

function set(element, attributes) {
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith('on')) {
      element.addEventListener(key.slice(2), value);
    } else if (value !== undefined && value !== false) {
      element.setAttribute(key, value === true ? '' : value);
    }
  }
}

/** Sets the text of an element, but only if the text differs, because screen readers announce every change. */
export function text(element, value) {
  if (element.textContent !== value) {
    element.textContent = value;
  }
}

export function attribute(element, name, value) {
  if (element.getAttribute(name) !== String(value)) {
    element.setAttribute(name, value);
  }
}

export const number = (value) => new Intl.NumberFormat('en').format(value);

const drawn = new WeakMap();

/**
 * Replaces the element's children with the result of `children(data)`. Does nothing if `data` is the same as in the
 * previous call for this element, so that the text selection and open tooltips are preserved. The keyboard focus moves
 * to the same link or button among the new children, or else to the control that has taken its place.
 */
export function redraw(element, data, children) {
  const key = JSON.stringify(data);
  if (drawn.get(element) !== key) {
    drawn.set(element, key);
    const focused = document.activeElement;
    const position = controlsIn(element).indexOf(focused);
    element.replaceChildren(...children(data));
    if (position >= 0) {
      const controls = controlsIn(element);
      const successor = controls.find((it) => identityOf(it) === identityOf(focused)) ?? controls[position] ?? controls.at(-1);
      successor?.focus({ preventScroll: true });
    }
  }
}

const controlsIn = (element) => [...element.querySelectorAll('a, button')];
const identityOf = (control) => control.href ?? control.ariaLabel ?? control.textContent;
