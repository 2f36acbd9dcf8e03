// The sales of all shows, as the projection has counted them.

const $ = (id) => document.getElementById(id);
const POLL_MILLIS = 500;
const MAX_SHOWS = 4;

const taken = (show) => show.sold - show.cancelled;

/** The demo measures outages with these shows. */
const isProbe = (show) => /^probe-\d+$/.test(show.show);

function line(name, shows, variant) {
  const row = document.createElement('tr');
  const first = row.insertCell();
  first.textContent = name;
  if (variant === 'plain') {
    first.append(' ', Object.assign(document.createElement('small'), { textContent: variant }));
  }
  for (const count of [(show) => show.sold, (show) => show.cancelled, taken]) {
    row.insertCell().textContent = shows.reduce((sum, show) => sum + count(show), 0);
  }
  return row;
}

function summary(shows, kind) {
  return shows.length === 0 ? [] : [line(`${shows.length} ${kind} ${shows.length === 1 ? 'show' : 'shows'}`, shows)];
}

function paint(shows) {
  const ranked = shows.filter((show) => !isProbe(show)).sort((a, b) => taken(b) - taken(a));
  const lines = [
    ...ranked.slice(0, MAX_SHOWS).map((show) => line(show.show, [show], show.variant)),
    ...summary(ranked.slice(MAX_SHOWS), 'other'),
    ...summary(shows.filter(isProbe), 'probe'),
  ];
  $('sales').tBodies[0].replaceChildren(...lines);
  $('sales').tFoot.replaceChildren(line('All shows', shows));
}

export async function watchSales() {
  try {
    paint((await (await fetch('/sales')).json()).shows);
    $('sales-state').textContent = 'a live projection of the events';
  } catch {
    $('sales-state').textContent = 'no answer; may be outdated';
  }
  setTimeout(watchSales, POLL_MILLIS);
}
