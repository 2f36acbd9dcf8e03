package io.pekkoraft.tool.migration;

import java.util.Optional;
import java.util.stream.Stream;

/** A map on disk from persistence ids to fingerprints. Thread-safe. */
record Fingerprints(Scratch.Table table) {
  record OfId(String id, Fingerprint value) {}

  Optional<Fingerprint> get(String id) {
    return table.get(Scratch.key(id)).map(Fingerprint::decode);
  }

  void put(String id, Fingerprint value) {
    table.put(Scratch.key(id), value.encode());
  }

  void remove(String id) {
    get(id).ifPresent(present -> table.delete(Scratch.key(id)));
  }

  Stream<OfId> all() {
    return table
        .entries()
        .map(entry -> new OfId(Scratch.textOf(entry.key()), Fingerprint.decode(entry.value())));
  }
}
