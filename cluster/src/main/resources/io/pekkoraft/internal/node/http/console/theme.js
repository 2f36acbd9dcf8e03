// The button that switches between the system's, light and dark colors. The choice is kept in local storage.

import { $, attribute, text } from './dom.js';

const THEMES = { auto: 'system setting', light: 'light', dark: 'dark' };
const KEY = 'pekko-raft-theme';

/** Applies the theme now and whenever it changes, and then calls `onChange`. */
export function initTheme(onChange = () => {}) {
  const systemDark = window.matchMedia('(prefers-color-scheme: dark)');
  let theme = localStorage.getItem(KEY) ?? 'auto';
  const apply = () => {
    const dark = theme === 'dark' || (theme === 'auto' && systemDark.matches);
    document.documentElement.dataset.theme = dark ? 'dark' : 'light';
    text($('theme'), theme[0].toUpperCase() + theme.slice(1));
    attribute($('theme'), 'aria-label', `Colors: ${THEMES[theme]}`);
    onChange();
  };
  $('theme').addEventListener('click', () => {
    const names = Object.keys(THEMES);
    theme = names[(names.indexOf(theme) + 1) % names.length];
    localStorage.setItem(KEY, theme);
    apply();
  });
  systemDark.addEventListener('change', apply);
  apply();
}
