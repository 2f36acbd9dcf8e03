package io.pekkoraft.internal.core.raft.persistence;

import io.pekkoraft.internal.core.raft.protocol.SelfMessage;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ChunkNotRead;
import io.pekkoraft.internal.core.raft.protocol.SnapshotProgress.ChunkRead;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotException;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotId;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotSender.ChunkRange;
import io.pekkoraft.internal.core.raft.rules.snapshot.SnapshotStorage;
import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * The child actor of a peer that reads the snapshot chunks that the peer, as leader, sends to its
 * followers (§7). This actor is separate from the {@link SnapshotWriter}, so that followers do not
 * have to wait while the leader writes its next snapshot.
 */
public final class SnapshotReader extends AbstractBehavior<SnapshotReader.Command> {
  private final Supplier<SnapshotStorage> storage;
  private final ActorRef<SelfMessage> peer;
  private final SortedMap<SnapshotId, SnapshotStorage.OpenSnapshot> openSnapshots = new TreeMap<>();

  /** A request from the peer to its snapshot reader. */
  public sealed interface Command {}

  /** Reads one chunk. The reply is {@link ChunkRead} or {@link ChunkNotRead}. */
  public record Read(SnapshotId id, ChunkRange range) implements Command {}

  /** Closes all open snapshots except {@code ids}. */
  public record KeepOpen(Collection<SnapshotId> ids) implements Command {}

  private SnapshotReader(
      ActorContext<Command> context,
      Supplier<SnapshotStorage> storage,
      ActorRef<SelfMessage> peer) {
    super(context);
    this.storage = storage;
    this.peer = peer;
  }

  public static Behavior<Command> create(
      Supplier<SnapshotStorage> storage, ActorRef<SelfMessage> peer) {
    return Behaviors.setup(context -> new SnapshotReader(context, storage, peer));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Read.class, this::onRead)
        .onMessage(KeepOpen.class, this::onKeepOpen)
        .onSignal(PostStop.class, stop -> onStop())
        .build();
  }

  private Behavior<Command> onRead(Read read) {
    var range = read.range();
    try {
      var reading = openSnapshots.computeIfAbsent(read.id(), id -> storage.get().read(id));
      peer.tell(new ChunkRead(range, reading.read(range.offset(), range.size())));
    } catch (RuntimeException e) {
      peer.tell(new ChunkNotRead(range, SnapshotException.reason(e)));
    }
    return this;
  }

  private Behavior<Command> onKeepOpen(KeepOpen request) {
    openSnapshots
        .entrySet()
        .removeIf(reading -> {
          var unwanted = !request.ids().contains(reading.getKey());
          if (unwanted) {
            reading.getValue().close();
          }
          return unwanted;
        });
    return this;
  }

  private Behavior<Command> onStop() {
    openSnapshots.values().forEach(SnapshotStorage.OpenSnapshot::close);
    return this;
  }
}
