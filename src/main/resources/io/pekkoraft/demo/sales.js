// The sales of all shows, as the projection has counted them.

const $ = (id) => document.getElementById(id);
const POLL_MILLIS = 500;
const MAX_SHOWS = 4;

const taken = (show) => show.sold - show.cancelled;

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

function paint(shows) {
  const best = shows.filter(taken).sort((a, b) => taken(b) - taken(a)).slice(0, MAX_SHOWS);
  const others = shows.filter((show) => !best.includes(show));
  const lines = best.map((show) => line(show.show, [show], show.variant));
  if (others.length > 0) {
    const noun = others.length === 1 ? 'show' : 'shows';
    lines.push(line(`${others.length} ${others.some(taken) ? 'other' : 'empty'} ${noun}`, others));
  }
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
