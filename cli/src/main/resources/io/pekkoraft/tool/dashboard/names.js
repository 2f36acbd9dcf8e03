// Abbreviates peer ids for the parts of the dashboard that have room for only a few characters.

const MAX_LENGTH = 6;

/**
 * Returns a map from each peer id to a name of at most MAX_LENGTH characters. Longer ids lose their common prefix, so
 * pekko-raft-0 becomes ...-0, and are truncated if they are still too long. Short ids are unchanged.
 */
export function shorten(ids) {
  const long = ids.filter((id) => id.length > MAX_LENGTH);
  const common = long.length > 1 ? long.reduce(prefix).length : 0;
  return new Map(ids.map((id) => [id, short(id, common)]));
}

function short(id, common) {
  if (id.length <= MAX_LENGTH) {
    return id;
  }
  // If the common prefix ends with a separator, keep the separator. If the prefix is the whole id, remove no prefix.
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
