package io.pekkoraft.internal.projection.view;

import io.pekkoraft.internal.core.common.digest.RoundTrip;
import io.pekkoraft.internal.core.common.jackson.MissingTypeIds;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.util.CompletionStages;
import io.pekkoraft.internal.core.common.util.ExceptionCauses;
import io.pekkoraft.internal.core.common.util.PrintableText;
import io.pekkoraft.internal.core.common.values.KeyType;
import io.pekkoraft.internal.core.common.values.ValueType;
import io.pekkoraft.internal.projection.state.ProjectionRequests.RowChange;
import io.pekkoraft.internal.projection.state.RowKeys;
import io.pekkoraft.internal.store.Payload;
import io.pekkoraft.internal.store.RecordOutput;
import io.pekkoraft.internal.store.plugin.ApplicationValues;
import io.pekkoraft.projection.ViewIndex;
import io.pekkoraft.projection.ViewKey;
import io.pekkoraft.projection.ViewRow;
import io.pekkoraft.projection.ViewTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Serializes and deserializes the rows of one table of a view (a read model in the event store),
 * and computes their stored keys and index keys (see {@link RowKeys}). It also enforces the size
 * limits on keys, rows and indexed values. The exception for a row that cannot be stored or read
 * normally names that row.
 */
final class RowCodec<R> {
  /** The maximum size in bytes of a row's key, and of an indexed value. */
  private static final int MAX_KEY_BYTES = 1024;

  /** The maximum number of values that one row may have in one index. */
  private static final int MAX_VALUES = 1000;

  final ViewTable<R> table;

  private final ApplicationValues serializer;
  private final String view;
  private final KeyType keyType;
  private final IndexFailures indexFailures;

  RowCodec(
      ApplicationValues serializer, String view, ViewTable<R> table, IndexFailures indexFailures) {
    this.indexFailures = indexFailures;
    this.serializer = serializer;
    this.view = view;
    this.table = table;
    this.keyType = KeyType.parse(table.keyType());
  }

  /**
   * Converts the application's key of a row to the key under which the store keeps the row.
   *
   * @param key a {@code String} or a {@code ViewKey}
   * @throws IllegalArgumentException if the key does not have the key type of the table
   */
  String storedKey(Object key) {
    Objects.requireNonNull(key, "The key of a row must not be null");
    if (key instanceof String text && keyType.equals(KeyType.TEXT)) {
      return RowKeys.of(table.name(), text);
    } else if (key instanceof ViewKey compound && keyType.has(compound.parts())) {
      return RowKeys.of(table.name(), keyType.encode(compound.parts()));
    }
    var types =
        key instanceof ViewKey compound
            ? "a ViewKey of "
                + compound.parts().stream().map(it -> ValueType.of(it.getClass()).get()).toList()
            : "a " + key.getClass().getName();
    throw new IllegalArgumentException(
        "The keys of "
            + this
            + " have the parts "
            + keyType.parts()
            + ", but this one is "
            + types
            + ". Pass ViewKey.of with the types that withKey declares.");
  }

  /**
   * Returns the same key as {@link #storedKey}, and also enforces the size limit. This method is
   * for the keys that the projection's handler uses, because they become part of a commit (the
   * atomic write of the changed rows and the projection's new offset).
   */
  String validKey(Object key) {
    var stored = storedKey(key);
    var bytes = keyType.equals(KeyType.TEXT) ? RecordOutput.utf8(stored).length : stored.length();
    requireFit(stored, "a key", bytes - table.name().length() - 1, MAX_KEY_BYTES, "");
    return stored;
  }

  ViewRow<R> rowOf(String key, Payload payload) {
    return new ViewRow<>(keyOf(key), decode(key, payload));
  }

  private ViewKey keyOf(String stored) {
    return new ViewKey(keyType.decode(RowKeys.keyInTable(stored)));
  }

  R decode(String key, Payload payload) {
    try {
      // Skip the checked cast for a primitive row type, such as Scala's classOf[Long], because the
      // decoded value is boxed.
      @SuppressWarnings("unchecked")
      var row =
          (R)
              CompletionStages.await(
                  MissingTypeIds.readAsDefault(() -> serializer.decode(payload)));
      return table.rowType().isPrimitive() ? row : table.rowType().cast(row);
    } catch (Exception e) {
      throw new RowFault.Unreadable(
          nameOf(key)
              + " can't be deserialized as "
              + table.rowType().getName()
              + ": "
              + e
              + ". Deploy a serializer or a migration that reads it, or rebuild the view.",
          e);
    }
  }

  /**
   * Serializes a row and computes its index keys.
   *
   * @param maxBytes the maximum size of a commit (the atomic write of changed rows and offsets)
   *     that fits in one Raft command. The row may take half of this size and its index keys a
   *     quarter, so that both fit in one command
   */
  RowChange encode(String key, R row, int maxBytes) {
    if (row == null) {
      throw new RowFault.Unstorable(nameOf(key) + " must not be null. Delete it instead.");
    }
    Payload payload;
    var checked = new AtomicReference<>();
    try {
      // The copy must be the one that decode() gives the readers.
      payload =
          CompletionStages.await(
              MissingTypeIds.readAsDefault(() -> serializer.encode(row, checked::set)));
    } catch (Exception e) {
      var message = nameOf(key) + " can't be stored: " + e.getMessage();
      throw serializer.hasAsyncSerializerFor(row)
          ? new RowFault.SerializerFailed(message, e)
          : new RowFault.Unstorable(message, e);
    }
    if (checked.get() != null) {
      requireUnchanged(key, row, checked.get());
    }
    requireFit(
        key,
        "a value",
        payload.bytes().size(),
        maxBytes / 2,
        " Divide it into several rows, or raise pekko-raft.proposals.max-command-size.");
    List<Bytes> indexKeys = List.of();
    if (!table.indexes().isEmpty()) {
      var readBack =
          table.rowType().isInstance(checked.get())
              ? table.rowType().cast(checked.get())
              : decode(key, payload);
      indexKeys =
          keysOfAllIndexes(
              key,
              maxBytes,
              indexFailures::mayFail,
              index -> {
                var values = valuesOf(index, key, readBack);
                requireIndexedFieldsKept(index, key, row, values);
                return indexKeys(index, key, values);
              });
    }
    return new RowChange(key, Optional.of(payload), indexKeys);
  }

  /**
   * Rejects a row if a comparison finds that it is different after serialization and
   * deserialization. For example, Scala's {@code Map[Long, Int]} can be deserialized with {@code
   * String} keys. A handler that later looks up a {@code Long} key in that map would not find the
   * value that it has stored.
   */
  private void requireUnchanged(String key, R row, Object readBack) {
    var difference = serializer.differenceOfRow(row, readBack);
    if (difference.isPresent()) {
      throw new RowFault.Unstorable(
          nameOf(key)
              + " can't be stored. "
              + RoundTrip.changed(row, difference.get()).getMessage());
    }
  }

  /**
   * Computes the index keys of a stored row, so that the row can be added to a new index. The keys
   * are computed from the deserialized row. {@link #encode} does the same, so that both methods
   * produce the same keys even if the serializer rounds a value. If the keys for an index cannot be
   * computed, the result instead contains a special {@linkplain RowKeys#failureKeyOf failure key},
   * which marks that index as failed unless the index already covers all rows. However, this method
   * throws if, for example, the serializer times out or an index function causes an {@code
   * OutOfMemoryError}.
   */
  List<Bytes> indexKeys(String key, Payload payload, int maxBytes) {
    if (table.indexes().isEmpty()) {
      return List.of();
    }
    R row;
    try {
      row = decode(key, payload);
    } catch (RowFault.Unreadable e) {
      if (isTimeout(e)) {
        // Do not mark the indexes as failed after a timeout, because the row may be readable at the
        // next attempt.
        throw e;
      }
      return table.indexes().stream().map(index -> failureKey(index, e)).toList();
    }
    return keysOfAllIndexes(
        key, maxBytes, id -> true, index -> indexKeys(index, key, valuesOf(index, key, row)));
  }

  /**
   * Returns the keys of a row for all indexes of the table, and enforces the limit on their total
   * size.
   *
   * @param mayFail decides, by the id of an index, what happens if the keys of the index cannot be
   *     computed or are too large. If it returns true, the row normally receives the index's
   *     {@linkplain RowKeys#failureKeyOf failure key}, which marks the index as failed. Otherwise,
   *     the exception is thrown
   */
  private List<Bytes> keysOfAllIndexes(
      String key,
      int maxBytes,
      Predicate<String> mayFail,
      Function<ViewIndex<R, ?>, List<Bytes>> keysOf) {
    // Start with the indexes that already answer queries. All indexes of a row share one size
    // limit, and exceeding it should fail a new index rather than an index on which readers rely.
    var indexes = new ArrayList<ViewIndex<R, ?>>(table.indexes());
    if (indexFailures.anyMayFail()) {
      indexes.sort(Comparator.comparing(index -> indexFailures.mayFail(idOf(index))));
    }
    var all = new ArrayList<Bytes>();
    var bytes = 0;
    for (var index : indexes) {
      try {
        var keys = keysOf.apply(index);
        var total = bytes + keys.stream().mapToInt(Bytes::size).sum();
        requireFit(key, "indexed values", total, maxBytes / 4, " Index fewer or shorter ones.");
        all.addAll(keys);
        bytes = total;
        // Catch errors too, because Scala's ??? and a missing class throw an Error.
      } catch (Exception | Error e) {
        if (e instanceof OutOfMemoryError || !mayFail.test(idOf(index))) {
          throw e;
        }
        all.add(failureKey(index, e));
      }
    }
    return all;
  }

  private Bytes failureKey(ViewIndex<R, ?> index, Throwable cause) {
    indexFailures.report(idOf(index), cause);
    return RowKeys.failureKeyOf(idOf(index));
  }

  private static boolean isTimeout(RowFault.Unreadable failure) {
    return ExceptionCauses.of(failure).stream().anyMatch(TimeoutException.class::isInstance);
  }

  private List<List<Object>> valuesOf(ViewIndex<R, ?> index, String key, R row) {
    try {
      return index.valuesOf(row);
    } catch (RuntimeException e) {
      throw noValidValue(index, key, e);
    }
  }

  private List<Bytes> indexKeys(ViewIndex<R, ?> index, String key, List<List<Object>> values) {
    var combinations = 1.0;
    for (var part : values) {
      combinations *= Math.max(1, part.size());
    }
    if (combinations > MAX_VALUES) {
      throw new RowFault.Unstorable(
          nameOf(key)
              + " has "
              + (long) combinations
              + " values for index "
              + index
              + "; at most "
              + MAX_VALUES
              + " are allowed. Store each value in a separate row.");
    }
    var id = idOf(index);
    List<Bytes> keys;
    try {
      keys = IndexKeys.ofAll(id, values);
    } catch (RuntimeException e) {
      throw noValidValue(index, key, e);
    }
    for (var indexKey : keys) {
      // Measure only the value. An index key also contains the id of the index and terminator
      // bytes.
      var bytes = indexKey.size() - id.length() - 2;
      requireFit(
          key, "an indexed value", bytes, MAX_KEY_BYTES, " Index only its beginning, or a hash.");
    }
    return keys;
  }

  private String idOf(ViewIndex<R, ?> index) {
    return RowKeys.indexId(table.name(), index.id());
  }

  private RuntimeException noValidValue(ViewIndex<R, ?> index, String key, RuntimeException cause) {
    return new RowFault.Unstorable(
        nameOf(key)
            + ", after deserialization, has no valid value for index "
            + index
            + ": "
            + cause,
        cause);
  }

  private void requireIndexedFieldsKept(
      ViewIndex<R, ?> index, String key, R original, List<List<Object>> readBack) {
    for (var part = 0; part < readBack.size(); part++) {
      if (readBack.get(part).isEmpty() && !valuesOf(index, key, original).get(part).isEmpty()) {
        throw new RowFault.Unstorable(
            nameOf(key)
                + " loses its value for index "
                + index
                + " when it is serialized. Index only fields that the serializer keeps.");
      }
    }
  }

  /**
   * Throws an {@link IllegalStateException} if the application now computes different index keys
   * for a row than those that are stored.
   *
   * @param completeIndexes the ids of the indexes to check, which must be indexes that already have
   *     entries for all rows
   */
  void requireSameIndexKeys(RowChange stored, List<String> completeIndexes) {
    R row;
    try {
      row = decode(stored.key(), stored.value().orElseThrow());
    } catch (RowFault.Unreadable e) {
      if (isTimeout(e)) {
        // Abort the check, because each further row could wait for the same serializer timeout.
        throw e;
      }
      // Ignore an unreadable row here. It fails only the operations that read it, so that a handler
      // can still replace it.
      return;
    }
    for (var index : table.indexes()) {
      if (completeIndexes.contains(idOf(index))
          && !indexKeys(index, stored.key(), valuesOf(index, stored.key(), row))
              .equals(RowKeys.keysInIndex(idOf(index), stored.indexKeys()))) {

        throw new IllegalStateException(
            "Index "
                + index
                + " of "
                + this
                + " now computes a value that differs from the one stored for a row, so queries"
                + " would miss rows. If you have changed its function or migrated its field, give"
                + " the index a new name, so that it is filled again. An indexed value must not"
                + " depend on the time or the node.");
      }
    }
  }

  private void requireFit(String key, String part, int bytes, int limit, String remedy) {
    if (bytes > limit) {
      throw new RowFault.Unstorable(
          nameOf(key)
              + " has "
              + part
              + " of "
              + bytes
              + " bytes; at most "
              + limit
              + " are allowed."
              + remedy);
    }
  }

  String nameOf(String key) {
    return "Row \"" + PrintableText.line(keyOf(key).toString()) + "\" of " + this;
  }

  @Override
  public String toString() {
    return (table.name().isEmpty() ? "" : table + " in ") + "view " + view;
  }
}
