package io.pekkoraft.internal.plugin.view;

import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.common.util.PrintableText;
import io.pekkoraft.internal.common.util.Stages;
import io.pekkoraft.internal.eventstore.Payload;
import io.pekkoraft.internal.eventstore.ProjectionRequests.RowChange;
import io.pekkoraft.internal.eventstore.RecordOutput;
import io.pekkoraft.internal.plugin.PluginStore;
import io.pekkoraft.projection.View;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Serializes the rows of a view, and computes their index keys. Each error names the row. */
final class RowCodec<R> {
  /** Of a key, and of an indexed text. */
  private static final int MAX_KEY_BYTES = 1024;

  final View<R> view;

  /** Sorted, so that their order in the declaration does not matter. */
  final List<String> indexIds;

  private final PluginStore store;

  RowCodec(PluginStore store, View<R> view) {
    this.store = store;
    this.view = view;
    this.indexIds = ViewWriter.indexIdsOf(view);
  }

  R decode(String key, Payload payload) {
    try {
      // Scala's classOf[Long] is the primitive type.
      @SuppressWarnings("unchecked")
      var row = (R) Stages.await(store.decode(payload));
      return view.rowType().isPrimitive() ? row : view.rowType().cast(row);
    } catch (Exception e) {
      throw new RowFault.Unreadable(
          nameOf(key)
              + " can't be deserialized as "
              + view.rowType().getName()
              + ": "
              + e
              + ". Deploy a serializer or a migration that reads it, or rebuild the view.",
          e);
    }
  }

  RowChange encode(String key, R row, int maxBytes) {
    if (row == null) {
      throw new RowFault.Unstorable(nameOf(key) + " must not be null. Delete it instead.");
    }
    Payload payload;
    try {
      payload = Stages.await(store.encode(row));
    } catch (Exception e) {
      throw new RowFault.Unstorable(nameOf(key) + " can't be stored: " + e.getMessage(), e);
    }
    requireFit(
        key,
        "a value",
        payload.bytes().size(),
        maxBytes,
        " Divide it into several rows, or raise pekko-raft.proposals.max-command-size.");
    return new RowChange(key, Optional.of(payload), indexKeys(key, row));
  }

  List<Bytes> indexKeys(String key, R row) {
    var keys = new ArrayList<Bytes>();
    for (var index : view.indexes()) {
      Optional<byte[]> indexKey;
      try {
        indexKey = index.valueOf(row).map(value -> IndexKeys.of(index.id(), value));
      } catch (RuntimeException e) {
        throw new RowFault.Unstorable(
            nameOf(key) + " has no valid value for index " + index + ": " + e, e);
      }
      if (indexKey.isPresent()) {
        var bytes = indexKey.get().length - index.id().length() - 2; // Without the two ends.
        requireFit(
            key, "an indexed value", bytes, MAX_KEY_BYTES, " Index only its beginning, or a hash.");
        keys.add(Bytes.wrap(indexKey.get()));
      }
    }
    return keys;
  }

  void requireValid(String key) {
    var bytes = RecordOutput.utf8(Objects.requireNonNull(key, "The key of a row must not be null"));
    requireFit(key, "a key", bytes.length, MAX_KEY_BYTES, "");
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

  private String nameOf(String key) {
    return "Row \"" + PrintableText.line(key) + "\" of view " + view;
  }
}
