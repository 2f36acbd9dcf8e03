package io.pekkoraft.tool.migration;

import io.pekkoraft.internal.store.RecordInput;
import io.pekkoraft.internal.store.RecordOutput;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An on-disk map from persistence ids to their {@link Fingerprint}s, which are compact summaries of
 * their stored rows. A {@link JournalImport} uses such maps to record what it has copied from
 * another journal, and what it must remove from the event store into which it copies. This class is
 * thread-safe.
 */
record FingerprintTable(DiskTables.Table table) {
  record OfId(String id, Fingerprint value) {}

  Optional<Fingerprint> get(String id) {
    return table.get(DiskTables.key(id)).map(RecordInput::new).map(Fingerprint::read);
  }

  void put(String id, Fingerprint value) {
    table.put(DiskTables.key(id), encode(value));
  }

  void putAll(Map<String, Fingerprint> values) {
    var entries = new ArrayList<DiskTables.Entry>();
    values.forEach(
        (id, value) -> entries.add(new DiskTables.Entry(DiskTables.key(id), encode(value))));
    table.putAll(entries);
  }

  private static byte[] encode(Fingerprint value) {
    return value.write(new RecordOutput()).toArray();
  }

  void remove(String id) {
    var key = DiskTables.key(id);
    if (table.contains(key)) {
      table.delete(key);
    }
  }

  Stream<OfId> all() {
    return table
        .entries()
        .map(entry ->
            new OfId(
                DiskTables.textOf(entry.key()), Fingerprint.read(new RecordInput(entry.value()))));
  }
}
