package io.pekkoraft.internal.store.replica;

import static io.pekkoraft.internal.store.rocksdb.StorageEngine.KeySpace.DATA;

import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.store.BitFlips;
import io.pekkoraft.internal.store.rocksdb.LocalFiles;
import io.pekkoraft.internal.store.rocksdb.StorageEngine;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Changes the data of a running replica directly, bypassing its Raft log, so that the replica
 * differs from the other replicas while all checksums remain valid. Also gives tests read access to
 * the replicas of a stopped node.
 */
public final class StoreDamage {
  private StoreDamage() {}

  /** The engine of a replica that is open. */
  public static StorageEngine engineOf(Replica replica) {
    try {
      var live = Replica.class.getDeclaredField("live");
      live.setAccessible(true);
      return ((LiveDatabase) ((Optional<?>) live.get(replica)).orElseThrow()).database.engine();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Applies {@code reader} to each replica in the data directory of a stopped node. */
  public static <T> List<T> readAll(Path dataDirectory, Function<ReadHandle, T> reader) {
    try (var files = new LocalFiles(16 << 20)) {
      var results = new ArrayList<T>();
      for (var database : BitFlips.files(dataDirectory.resolve("state"), "\\d+")) {
        try (var engine = files.openReadOnly(database);
            var handle = new ReplicaHandle(engine, 0, failure -> failure)) {
          results.add(reader.apply(handle));
        }
      }
      return results;
    }
  }

  public static void removeFirstKey(ActorSystem<?> system, String group, PeerId peer, byte kind) {
    try (var handle = NodeStore.get(system).pin(group, peer)) {
      var engine = engineOf(NodeStore.get(system).replica(group, peer));
      handle
          .page(Bytes.wrap(new byte[] {kind}), 1)
          .puts()
          .forEach(
              (key, value) -> engine.write(changes -> changes.delete(DATA, key)), deleted -> {});
    }
  }
}
