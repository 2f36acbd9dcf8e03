package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.core.common.clock.ClusterClock;
import io.pekkoraft.internal.core.common.files.DataDirectory;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.RaftDispatchers;
import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.core.group.LocalSnapshots;
import io.pekkoraft.internal.core.transport.node.RaftNode;
import io.pekkoraft.internal.core.transport.node.TypedService;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/** Makes the backups of this node, and tells the other nodes of the last one. Thread-safe. */
public final class BackupNode implements Extension {
  /** Of a {@link #stream} over HTTP. */
  public static final String MEDIA_TYPE = "application/vnd.pekko-raft.backup";

  private static final ExtensionKey<BackupNode> ID = new ExtensionKey<>(BackupNode::new);

  private static final Duration EXCHANGE_TIMEOUT = Duration.ofSeconds(2);

  /** The least time between two inquiries about the last backup. */
  private static final Duration EXCHANGE_INTERVAL = Duration.ofSeconds(15);

  private final ActorSystem<?> system;
  private final LastBackup last;

  private final AtomicLong nextExchangeNanos;
  private Optional<TypedService<Known, Known>> service = Optional.empty();
  private volatile Optional<BackupScope> scope = Optional.empty();

  /** The last backup that the sender of a request or reply knows of. */
  record Known(Optional<BackupInfo> last) {}

  private BackupNode(ActorSystem<?> system) {
    this.system = system;
    this.nextExchangeNanos = new AtomicLong(SystemClock.of(system).nanoTime());
    this.last = new LastBackup(Path.of(DataDirectory.of(system)), ClusterClock.get(system));
    service();
  }

  public static BackupNode get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Called when the placement has started on this node. */
  public void include(BackupScope placed) {
    scope = Optional.of(placed);
    service();
  }

  public Optional<EventGroups> eventGroups() {
    return scope.flatMap(BackupScope::eventGroups);
  }

  /** The transport may start later than this extension, and a group in one JVM has none. */
  private synchronized Optional<TypedService<Known, Known>> service() {
    var node = RaftNode.find(system);
    if (node.isPresent() && service.isEmpty()) {
      service =
          Optional.of(
              new TypedService<>(
                  node, "raft-last-backup/1", Known.class, Known.class, this::answer));
    }
    return service;
  }

  /** A new backup as {@link BackupFrame}s. It begins at the first read; close it in any case. */
  public InputStream stream() {
    var placed = scope;
    return new BackupStream(
        system,
        isCancelled ->
            BackupSource.open(system, this, placed, /* isForArchive= */ false, isCancelled));
  }

  /** Like {@link #stream}, without the plain groups and the machine groups. */
  public InputStream streamEventStore() {
    return new BackupStream(
        system,
        isCancelled ->
            BackupSource.ofEventStore(
                system,
                this,
                eventGroups()
                    .orElseThrow(
                        () ->
                            new IllegalStateException(
                                "This node has not started its event store yet.")),
                isCancelled));
  }

  public Optional<BackupInfo> last() {
    var now = SystemClock.of(system).nanoTime();
    var due = nextExchangeNanos.get();
    if (now - due >= 0 && nextExchangeNanos.compareAndSet(due, now + EXCHANGE_INTERVAL.toNanos())) {
      exchange();
    }
    return last.get();
  }

  /** Notes a complete backup on this node and on those that answer. Never fails. */
  public CompletionStage<Void> announce(BackupInfo backup) {
    return offer(new Known(Optional.of(backup))).thenCompose(done -> exchange());
  }

  private CompletionStage<Void> offer(Known known) {
    return CompletableFuture.runAsync(
        () -> known.last().ifPresent(last::offer), RaftDispatchers.blocking(system));
  }

  private CompletionStage<Known> answer(Known other) {
    return offer(other).thenApply(done -> new Known(last.get()));
  }

  private CompletionStage<Void> exchange() {
    var own = new Known(last.get());
    return CompletableFuture.allOf(
        otherNodes()
            .map(
                address ->
                    service().orElseThrow().call(Optional.of(address), own, EXCHANGE_TIMEOUT))
            .map(reply -> reply.thenCompose(this::offer).exceptionally(silent -> null))
            .toArray(CompletableFuture<?>[]::new));
  }

  private Stream<Address> otherNodes() {
    return RaftNode.find(system).stream()
        .flatMap(
            node -> {
              var groups = new LocalSnapshots(system).groups();
              scope.ifPresent(placed -> groups.addAll(placed.placement().peersByGroup().keySet()));
              return groups.stream()
                  .flatMap(
                      group ->
                          node.peersOf(group).stream()
                              .flatMap(peer -> node.nodeOf(group, peer).stream()))
                  .distinct()
                  .filter(address -> !address.equals(node.address()));
            });
  }
}
