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
 * Tracks the progress of the {@link Scrub} and saves it in a file, so that a scrub pass can
 * continue after a restart. A pass is one background verification of all the node's stored data.
 * The position includes the checks that the current pass has not completed yet, and the progress of
 * the checks of each replica.
 *
 * <p>If the saved position is lost or outdated, the scrub merely reads some data again. Not
 * thread-safe; the methods may block.
 */
final class ScrubPosition {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final NodeStore store;

  /**
   * The progress of each unfinished verification of a replica's SST files, by the name of the
   * replica.
   */
  private final Map<String, TablePlace> tables = new TreeMap<>();

  private final Map<String, KeyPlace> keys = new TreeMap<>();

  /**
   * The state of a scrub pass.
   *
   * @param ageMillis the time for which the node has been running since the pass started
   * @param open the names of the checks that have not been completed yet
   */
  record Pass(long ageMillis, List<String> open) {
    /**
     * The state of a node without a saved position. It represents a pass that finished long ago, so
     * that a new pass is due immediately.
     */
    static final Pass NONE = new Pass(Long.MAX_VALUE / 2, List.of());
  }

  /**
   * The progress of verifying the tables (SST files) of one replica. The tables are verified in
   * descending order of their file numbers.
   *
   * @param databaseNumber identifies the replica's database to which this progress applies. If a
   *     copy from another node replaces the database, the check starts from the beginning
   * @param beganMillis the time at which the check started, in milliseconds since 1970
   * @param lastTable the number of the table that was verified last, or {@code Long.MAX_VALUE} at
   *     the start. The check continues with the tables that have lower numbers
   */
  record TablePlace(
      @JsonProperty("generation") long databaseNumber, long beganMillis, long lastTable) {}

  /**
   * The progress of comparing one replica with the replicas on other nodes.
   *
   * @param databaseNumber identifies the replica's database to which this progress applies, as in
   *     {@link TablePlace}
   * @param beganMillis the time at which the comparison started, in milliseconds since 1970
   * @param nextKey the key at which the comparison continues. The comparison has confirmed this
   *     replica's data before this key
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

  /**
   * Loads the position from its file, and returns the state of the saved pass. Returns {@link
   * Pass#NONE} if the file is missing or unreadable.
   */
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
      LOG.warn(
          "The scrub can't read the file with its saved progress, and restarts from the beginning."
              + " Check the disk.");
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

  /**
   * Records the progress of a replica's comparison. In this method, an empty {@code nextKey} means
   * that the comparison has finished, and removes the replica's entry. In the result of {@link
   * #keysOf}, it means that the comparison starts at the first key.
   */
  void setKeys(Replica replica, KeyPlace place) {
    keys.compute(replica.name(), (name, old) -> place.nextKey().length == 0 ? null : place);
  }

  /**
   * Saves the position to its file.
   *
   * <p>The bytes of deleted data must be erased from all of the node's files, including this one.
   * The key at which a comparison continues may belong to data that has since been deleted, so the
   * file stores the last existing key before that key instead. To erase a deleted key from this
   * file, the node makes the scrub save its position again.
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
