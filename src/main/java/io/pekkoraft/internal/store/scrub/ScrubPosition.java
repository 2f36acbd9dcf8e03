package io.pekkoraft.internal.store.scrub;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.replica.NodeStore;
import io.pekkoraft.internal.store.replica.Replica;
import io.pekkoraft.internal.store.replica.StoreException;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far the scrub has got, so that it continues after a restart. A position that is lost or
 * outdated only makes it read data again. Not thread-safe; the methods may block.
 */
final class ScrubPosition {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final NodeStore store;

  /** By the name of the replica. */
  private final Map<String, TablePlace> tables = new TreeMap<>();

  private final Map<String, KeyPlace> keys = new TreeMap<>();

  /**
   * @param ageMillis how long the node has run since the pass began
   * @param open the names of the checks that have no result yet
   */
  record Pass(long ageMillis, List<String> open) {
    /** A pass that has ended long ago. */
    static final Pass NONE = new Pass(Long.MAX_VALUE / 2, List.of());
  }

  /**
   * @param databaseNumber of the replica. A copy that replaces it is read from its beginning
   * @param beganMillis when the reading of the tables began, since 1970
   * @param lastTable the tables with this number and higher ones are verified
   */
  record TablePlace(
      @JsonProperty("generation") long databaseNumber, long beganMillis, long lastTable) {}

  /**
   * Like {@link TablePlace}, for the comparison.
   *
   * @param nextKey all smaller keys are sound
   */
  record KeyPlace(
      @JsonProperty("generation") long databaseNumber, long beganMillis, byte[] nextKey) {
    KeyPlace at(Bytes key) {
      return new KeyPlace(databaseNumber, beganMillis, key.toArray());
    }
  }

  record Saved(Pass pass, Map<String, TablePlace> tables, Map<String, KeyPlace> keys) {}

  ScrubPosition(NodeStore store) {
    this.store = store;
  }

  /** Reads the file, and returns its pass. */
  Pass load() {
    try {
      var content = store.readScrubPosition();
      if (content.isEmpty()) {
        return Pass.NONE;
      }
      var saved = JSON.readValue(content.get(), Saved.class);
      tables.putAll(saved.tables());
      keys.putAll(saved.keys());
      return saved.pass();
    } catch (IOException | StorageEngine.Failure e) {
      LOG.warn("The scrub can't read its position, and begins a new pass. Check the disk.");
      return Pass.NONE;
    }
  }

  TablePlace tablesOf(Replica replica, Instant now) {
    var start = new TablePlace(replica.databaseNumber(), now.toEpochMilli(), Long.MAX_VALUE);
    var known = tables.getOrDefault(replica.name(), start);
    return known.databaseNumber() == start.databaseNumber() ? known : start;
  }

  void setTables(Replica replica, TablePlace place) {
    tables.put(replica.name(), place);
  }

  void endTables(Replica replica) {
    tables.remove(replica.name());
  }

  KeyPlace keysOf(Replica replica, Instant now) {
    var start = new KeyPlace(replica.databaseNumber(), now.toEpochMilli(), new byte[0]);
    var known = keys.getOrDefault(replica.name(), start);
    return known.databaseNumber() == start.databaseNumber() ? known : start;
  }

  /** An empty key ends the comparison. */
  void setKeys(Replica replica, KeyPlace place) {
    keys.compute(replica.name(), (name, old) -> place.nextKey().length == 0 ? null : place);
  }

  /**
   * A position may name a deleted row, so the file gets the last existing key before it. An erasure
   * relies on that.
   */
  void save(Pass pass) {
    var existing = new TreeMap<String, KeyPlace>();
    for (var replica : store.replicas()) {
      var place = keys.get(replica.name());
      if (place != null) {
        existing.put(replica.name(), place.at(lastKeyBefore(replica, place.nextKey())));
      }
    }
    tables.keySet().retainAll(store.replicaNames());
    var saved = JSON.valueToTree(new Saved(pass, tables, existing));
    store.saveScrubPosition(saved.toString().getBytes(UTF_8));
  }

  private Bytes lastKeyBefore(Replica replica, byte[] key) {
    try (var handle = replica.pin()) {
      return handle.lastKeyBefore(key);
    } catch (StoreException doesNotRun) {
      return Bytes.EMPTY;
    }
  }
}
