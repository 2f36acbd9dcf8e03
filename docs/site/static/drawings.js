// Renders the Mermaid blocks of a page in the site's colors, and again when the colors change.

// A drawing shrinks to this share of its size. On a narrower screen it scrolls, and stays legible.
const MIN_SCALE = 0.55;

const drawings = [...document.querySelectorAll('.drawing')].map(element => ({ element, source: element.textContent }));
let nextId = 0;

function settings() {
  const style = getComputedStyle(document.body);
  const color = name => style.getPropertyValue(`--${name}`).trim();
  return {
    startOnLoad: false,
    theme: 'base',
    fontFamily: style.fontFamily,
    sequence: { mirrorActors: false, width: 120, height: 48, actorMargin: 30, diagramMarginX: 10 },
    themeVariables: {
      darkMode: style.colorScheme === 'dark',
      fontFamily: style.fontFamily,
      fontSize: '14px',
      background: color('surface'),
      primaryColor: color('accent-soft'),
      primaryBorderColor: color('accent'),
      primaryTextColor: color('ink'),
      secondaryColor: color('raised'),
      tertiaryColor: color('bg'),
      tertiaryBorderColor: color('line-strong'),
      lineColor: color('muted'),
      signalColor: color('muted'),
      actorLineColor: color('line-strong'),
      edgeLabelBackground: color('surface'),
      noteBkgColor: color('amber-soft'),
      noteBorderColor: color('amber-soft'),
      noteTextColor: color('ink'),
    },
  };
}

async function render() {
  mermaid.initialize(settings());
  for (const { element, source } of drawings) {
    element.innerHTML = (await mermaid.render(`drawing-${nextId++}`, source)).svg;
    const svg = element.querySelector('svg');
    svg.style.minWidth = `${svg.viewBox.baseVal.width * MIN_SCALE}px`;
  }
}

// Mermaid has almost 3 MB, so only a page with a drawing loads it.
if (drawings.length > 0) {
  const script = document.createElement('script');
  script.src = new URL('mermaid/mermaid.min.js', import.meta.url);
  script.onload = () => {
    render();
    new MutationObserver(render).observe(document.body, { attributeFilter: ['data-md-color-scheme'] });
  };
  document.head.append(script);
}
