// Colors, fonts and resolution for drawing on a canvas.

/** Returns the value that a color variable of base.css, such as `accent`, has in the current theme. */
export const color = (name) => getComputedStyle(document.documentElement).getPropertyValue('--' + name).trim();

/** Sizes a canvas for the screen's pixel density, clears it, and returns a 2D context that uses CSS pixels. */
export function sharp(canvas, width, height) {
  const ratio = window.devicePixelRatio || 1;
  if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
    canvas.width = Math.round(width * ratio);
    canvas.height = Math.round(height * ratio);
  }
  const context = canvas.getContext('2d');
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  context.clearRect(0, 0, width, height);
  return context;
}

export const calm = window.matchMedia('(prefers-reduced-motion: reduce)');

const FONT = 'system-ui, -apple-system, "Segoe UI", Roboto, Arial, sans-serif';
export const font = (size, weight = 400) => `${weight} ${size}px ${FONT}`;
