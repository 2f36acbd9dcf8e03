package io.pekkoraft.internal.eventstore.replica;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.pekkoraft.internal.common.util.Bytes;
import io.pekkoraft.internal.eventstore.rocksdb.StorageEngine;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far the scrub has got in one storage engine, so that it continues after a restart. A position
 * that is lost or outdated only makes it read data again. Thread-safe; the methods may block.
 *
 * <p>Its monitor orders the writes of the file, and is taken before the locks of the engine.
 */
public final class ScrubPosition {
  private static final Logger LOG = LoggerFactory.getLogger(ScrubPosition.class);
  private static final ObjectMapper JSON = new ObjectMapper();

  private final StorageEngine engine;

  /** By range, and not by replica: each copy has a new range, and thus begins at its first key. */
  private final Map<Integer, byte[]> nextKeys = new ConcurrentHashMap<>();

  private volatile long lastTable = Long.MAX_VALUE;
  private volatile Pass pass = Pass.NONE;

  /**
   * @param ageMillis how long the node has run since the pass began
   * @param open the names of the checks that have no result yet
   */
  public record Pass(long ageMillis, List<String> open) {
    /** A pass that has ended long ago. */
    public static final Pass NONE = new Pass(Long.MAX_VALUE / 2, List.of());
  }

  record Saved(Pass pass, long lastTable, Map<Integer, byte[]> nextKeys) {}

  /**
   * @param ranges those that replicas have. A later copy may get the number of any other, so its
   *     position leaves the file at once
   */
  ScrubPosition(StorageEngine engine, Set<Integer> ranges) {
    this.engine = engine;
    var text = engine.scrubPosition();
    if (text.isPresent()) {
      load(text.get());
      nextKeys.keySet().retainAll(ranges);
      write(nextKeys);
    }
  }

  private void load(String text) {
    try {
      var saved = JSON.readValue(text, Saved.class);
      pass = saved.pass();
      lastTable = saved.lastTable();
      nextKeys.putAll(saved.nextKeys());
    } catch (JsonProcessingException e) {
      LOG.warn("The scrub can't read its position, and begins a new pass. Check the disk.");
    }
  }

  /** The pass that was saved last. */
  public Pass pass() {
    return pass;
  }

  /** Reads the tables that an interrupted call has left, or else all. */
  void verifyFiles(IntConsumer throttle) {
    engine.verify(lastTable, table -> lastTable = table, throttle);
    lastTable = Long.MAX_VALUE;
  }

  Bytes nextKey(int range) {
    return Bytes.wrap(nextKeys.getOrDefault(range, new byte[0]));
  }

  void setNextKey(int range, Bytes key) {
    nextKeys.compute(range, (same, old) -> key.size() == 0 ? null : key.toArray());
  }

  /** Removes the keys that were deleted since the last {@link #save} from the file. */
  synchronized void rewrite() {
    if (engine.scrubPosition().isPresent()) {
      save(pass);
    }
  }

  /** A position may name a deleted row, so the file gets the last existing key before it. */
  public synchronized void save(Pass current) {
    pass = current;
    var existing = new TreeMap<Integer, byte[]>();
    try (var view = engine.view()) {
      nextKeys.forEach(
          (range, next) ->
              view.scanBackward(
                  range,
                  new byte[0],
                  next,
                  (key, value) -> {
                    existing.put(range, key);
                    return false;
                  }));
    }
    write(existing);
  }

  private void write(Map<Integer, byte[]> keys) {
    engine.saveScrubPosition(JSON.valueToTree(new Saved(pass, lastTable, keys)).toString());
  }
}
