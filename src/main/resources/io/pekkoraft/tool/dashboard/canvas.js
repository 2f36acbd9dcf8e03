// Colors, fonts and resolution for drawing on a canvas.

/** A color of the theme. */
export const color = (name) => getComputedStyle(document.documentElement).getPropertyValue('--' + name).trim();

/** A canvas in the resolution of the screen; coordinates are in CSS pixels. */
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
