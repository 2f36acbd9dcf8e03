package io.pekkoraft.tool.demo;

import io.pekkoraft.tool.demo.KeyValue.Created;
import io.pekkoraft.tool.demo.KeyValue.Missing;
import io.pekkoraft.tool.demo.KeyValue.PreconditionFailed;
import io.pekkoraft.tool.demo.KeyValue.Removed;
import io.pekkoraft.tool.demo.KeyValue.Replaced;
import io.pekkoraft.tool.demo.KeyValue.Result;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import org.pcollections.TreePMap;

/**
 * The results of the last {@link #CAPACITY} writes with an idempotency key. Results are evicted in
 * log order and not by a clock, so that all peers keep the same results. Immutable.
 *
 * @param resultsByKey the results, by idempotency key
 * @param keysByIndex the keys, by the log index of the write
 */
record IdempotencyCache(
    TreePMap<String, CachedResult> resultsByKey, TreePMap<Long, String> keysByIndex) {
  static final int CAPACITY = 10_000;

  static final IdempotencyCache EMPTY = new IdempotencyCache(TreePMap.empty(), TreePMap.empty());

  /**
   * @param fingerprint the hash of the request that had this result
   */
  record CachedResult(String fingerprint, Result result) {}

  Optional<CachedResult> get(String key) {
    return Optional.ofNullable(resultsByKey.get(key));
  }

  /**
   * @param key must not be in the cache yet
   * @param index the log index of the command; must be higher than all indexes in the cache
   */
  IdempotencyCache plus(String key, CachedResult cached, long index) {
    var kept = resultsByKey.size() < CAPACITY ? this : withoutOldest();
    return new IdempotencyCache(
        kept.resultsByKey.plus(key, cached), kept.keysByIndex.plus(index, key));
  }

  private IdempotencyCache withoutOldest() {
    var oldest = keysByIndex.firstEntry();
    return new IdempotencyCache(
        resultsByKey.minus(oldest.getValue()), keysByIndex.minus(oldest.getKey()));
  }

  /**
   * Writes the cache to a snapshot: the number of results (4 bytes), and then for each result,
   * oldest first, its log index (8 bytes), idempotency key, fingerprint and the result itself.
   */
  void write(DataOutputStream out) throws IOException {
    out.writeInt(keysByIndex.size());
    for (var each : keysByIndex.entrySet()) {
      var cached = resultsByKey.get(each.getValue());
      out.writeLong(each.getKey());
      out.writeUTF(each.getValue());
      out.writeUTF(cached.fingerprint());
      write(cached.result(), out);
    }
  }

  static IdempotencyCache read(DataInputStream in) throws IOException {
    var cache = EMPTY;
    for (var left = in.readInt(); left > 0; left--) {
      var index = in.readLong();
      var key = in.readUTF();
      cache = cache.plus(key, new CachedResult(in.readUTF(), readResult(in)), index);
    }
    return cache;
  }

  private static void write(Result result, DataOutputStream out) throws IOException {
    if (result instanceof Created created) {
      out.writeByte(0);
      out.writeLong(created.version());
    } else if (result instanceof Replaced replaced) {
      out.writeByte(1);
      out.writeLong(replaced.version());
    } else if (result instanceof Removed) {
      out.writeByte(2);
    } else if (result instanceof Missing) {
      out.writeByte(3);
    } else if (result instanceof PreconditionFailed failed) {
      out.writeByte(4);
      // 0 means no version, because log indexes start at 1.
      out.writeLong(failed.version().orElse(0));
    } else {
      throw new IOException("Only results of writes are cached, not " + result + ".");
    }
  }

  private static Result readResult(DataInputStream in) throws IOException {
    var code = in.readByte();
    return switch (code) {
      case 0 -> new Created(in.readLong());
      case 1 -> new Replaced(in.readLong());
      case 2 -> new Removed();
      case 3 -> new Missing();
      case 4 -> {
        var version = in.readLong();
        yield new PreconditionFailed(
            version == 0 ? OptionalLong.empty() : OptionalLong.of(version));
      }
      default ->
          throw new IOException(
              "The snapshot has a cached result with the unknown code "
                  + code
                  + ". If a newer version wrote it, run this peer with that version. Otherwise the"
                  + " snapshot is damaged.");
    };
  }
}
