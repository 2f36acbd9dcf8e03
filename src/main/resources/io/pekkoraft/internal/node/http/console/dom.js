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
 * previous call for this element, so that the focus, the text selection and open tooltips are preserved.
 */
export function redraw(element, data, children) {
  const key = JSON.stringify(data);
  if (drawn.get(element) !== key) {
    drawn.set(element, key);
    element.replaceChildren(...children(data));
  }
}
