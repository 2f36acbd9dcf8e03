// Short names of peers.

const MAX_LENGTH = 6;

/** A short name for each id, without the common prefix: pekko-raft-0 becomes ...-0. Short ids are unchanged. */
export function shorten(ids) {
  const long = ids.filter((id) => id.length > MAX_LENGTH);
  const common = long.length > 1 ? long.reduce(prefix).length : 0;
  return new Map(ids.map((id) => [id, short(id, common)]));
}

function short(id, common) {
  if (id.length <= MAX_LENGTH) {
    return id;
  }
  // Keeps a separator before the difference, and the whole name if nothing would be left.
  const begin = common < id.length ? common - (/[-._]/.test(id[common - 1] ?? '') ? 1 : 0) : 0;
  const rest = begin > 1 ? '\u2026' + id.slice(begin) : id;
  return rest.length <= MAX_LENGTH ? rest : rest.slice(0, MAX_LENGTH - 1) + '\u2026';
}

function prefix(one, other) {
  let length = 0;
  while (length < one.length && one[length] === other[length]) {
    length++;
  }
  return one.slice(0, length);
}
