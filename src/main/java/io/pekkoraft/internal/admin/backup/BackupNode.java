package io.pekkoraft.internal.admin.backup;

import io.pekkoraft.RaftException;
import io.pekkoraft.admin.backup.BackupInfo;
import io.pekkoraft.internal.admin.api.AdminJson;
import io.pekkoraft.internal.common.files.DataDirectory;
import io.pekkoraft.internal.common.util.Causes;
import io.pekkoraft.internal.common.util.ClusterClock;
import io.pekkoraft.internal.common.util.ExtensionKey;
import io.pekkoraft.internal.common.util.RaftDispatchers;
import io.pekkoraft.internal.group.SnapshotExports;
import io.pekkoraft.internal.transport.node.ClockedCalls;
import io.pekkoraft.internal.transport.node.RaftNode;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/** This node's part in backups: it makes them, and serves other nodes that do. Thread-safe. */
public final class BackupNode implements Extension {
  /** Of a {@link #stream} over HTTP. */
  public static final String MEDIA_TYPE = "application/vnd.pekko-raft.backup";

  private static final ExtensionKey<BackupNode> ID = new ExtensionKey<>(BackupNode::new);
  private static final String SERVICE = "raft-backup/1";
  private static final byte[] NOTHING = new byte[0];
  private static final Duration EXCHANGE_TIMEOUT = Duration.ofSeconds(2);

  /** The least time between two inquiries about the last backup. */
  private static final Duration EXCHANGE_INTERVAL = Duration.ofSeconds(15);

  private final ActorSystem<?> system;
  private final LastBackup last;
  private final Map<String, HeldViews> cuts = new ConcurrentHashMap<>();
  private final AtomicLong nextExchangeNanos = new AtomicLong(System.nanoTime());
  private final AtomicBoolean isServing = new AtomicBoolean();
  private volatile Optional<EventGroups> entities = Optional.empty();

  private BackupNode(ActorSystem<?> system) {
    this.system = system;
    this.last = new LastBackup(Path.of(DataDirectory.of(system)), ClusterClock.get(system));
    node();
  }

  public static BackupNode get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /** Called when the event groups start on this node. */
  public void include(EventGroups data) {
    entities = Optional.of(data);
    node();
  }

  /** The transport may start later than this extension, and a group in one JVM has none. */
  private Optional<RaftNode> node() {
    var node = RaftNode.find(system);
    if (node.isPresent() && isServing.compareAndSet(false, true)) {
      new ClockedCalls(node.get(), SERVICE)
          .serve((content, timeout) -> Optional.of(serve(content)));
    }
    return node;
  }

  /** A new backup as {@link Frame}s. It begins at the first read; close it in any case. */
  public InputStream stream() {
    return new BackupStream(system, this, entities);
  }

  // The last backup.

  public Optional<BackupInfo> last() {
    var now = System.nanoTime();
    var due = nextExchangeNanos.get();
    if (now - due >= 0 && nextExchangeNanos.compareAndSet(due, now + EXCHANGE_INTERVAL.toNanos())) {
      exchange();
    }
    return last.get();
  }

  /** Notes a complete backup on this node and on those that answer. Never fails. */
  public CompletionStage<Void> announce(BackupInfo backup) {
    return offer(backup).thenCompose(done -> exchange());
  }

  private CompletionStage<Void> offer(BackupInfo backup) {
    return CompletableFuture.runAsync(() -> last.offer(backup), RaftDispatchers.blocking(system));
  }

  private CompletionStage<Void> exchange() {
    var request = BackupRequest.last(last.get());
    return CompletableFuture.allOf(
        otherNodes()
            .map(
                address ->
                    call(Optional.of(address), request, EXCHANGE_TIMEOUT)
                        .thenCompose(
                            reply ->
                                reply.length == 0
                                    ? CompletableFuture.completedStage(null)
                                    : offer(AdminJson.read(reply, BackupInfo.class)))
                        .exceptionally(silent -> null))
            .toArray(CompletableFuture<?>[]::new));
  }

  private Stream<Address> otherNodes() {
    return node().stream()
        .flatMap(
            node -> {
              var groups = SnapshotExports.get(system).groups();
              entities.ifPresent(
                  data -> data.groups().forEach(it -> groups.add(it.admin().name())));
              return groups.stream()
                  .flatMap(
                      group ->
                          node.peersOf(group).stream()
                              .flatMap(peer -> node.nodeOf(group, peer).stream()))
                  .distinct()
                  .filter(address -> !address.equals(node.address()));
            });
  }

  // Requests.

  /**
   * @param address empty without a cluster
   */
  CompletableFuture<byte[]> call(
      Optional<Address> address, BackupRequest request, Duration timeout) {
    if (address.isEmpty() || address.equals(node().map(RaftNode::address))) {
      return CompletableFuture.completedFuture(request)
          .thenCompose(this::handle)
          .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }
    return new ClockedCalls(node().orElseThrow(), SERVICE)
        .call(address.get(), AdminJson.write(request), timeout)
        .thenApply(StatusReply::getValue)
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  private CompletionStage<StatusReply<byte[]>> serve(byte[] content) {
    return CompletableFuture.completedStage(content)
        .thenCompose(json -> handle(AdminJson.read(json, BackupRequest.class)))
        .handle(BackupNode::replyOf);
  }

  /** The answer of a service to another node. */
  public static StatusReply<byte[]> replyOf(byte[] result, @Nullable Throwable failure) {
    return failure == null
        ? StatusReply.success(result)
        : StatusReply.error(
            new RaftException.ChangeRefused(
                RaftException.ChangeRefused.Reason.FAILED, reasonOf(failure)));
  }

  public static String reasonOf(Throwable failure) {
    var cause = Causes.unwrapped(failure);
    return cause instanceof TimeoutException
        ? "no answer in time"
        : Objects.requireNonNullElse(cause.getMessage(), cause.toString());
  }

  private CompletionStage<byte[]> handle(BackupRequest request) {
    return switch (request.kind()) {
      case HOLD -> hold(request);
      case READ -> {
        var views = viewsOf(request.cut());
        yield CompletableFuture.supplyAsync(
            () -> views.nextPage(request.group()), RaftDispatchers.blocking(system));
      }
      case RESUME -> {
        viewsOf(request.cut()).resume();
        yield CompletableFuture.completedStage(NOTHING);
      }
      case RELEASE -> {
        release(request.cut());
        yield CompletableFuture.completedStage(NOTHING);
      }
      case LAST -> {
        var known = last.get().map(AdminJson::write).orElse(NOTHING);
        yield request.last().isEmpty()
            ? CompletableFuture.completedStage(known)
            : offer(request.last().get()).thenApply(done -> known);
      }
    };
  }

  private HeldViews viewsOf(String cut) {
    return Optional.ofNullable(cuts.get(cut)).orElseThrow(HeldViews::released);
  }

  private CompletionStage<byte[]> hold(BackupRequest request) {
    var writers =
        entities.orElseThrow(() -> new IllegalStateException("it runs no entities")).writers();
    var views =
        cuts.computeIfAbsent(
            request.cut(),
            cut -> {
              releaseWhenExpired(cut);
              return new HeldViews(system, entities.flatMap(EventGroups::scrub));
            });
    return views
        .hold(request.group(), request.peer().orElseThrow(), writers.get(request.group()))
        .thenApply(batch -> ByteBuffer.allocate(Long.BYTES).putLong(batch).array());
  }

  private void releaseWhenExpired(String cut) {
    Runnable check =
        () -> {
          var views = cuts.get(cut);
          if (views != null && !views.hasExpired()) {
            releaseWhenExpired(cut);
          } else {
            release(cut);
          }
        };
    system
        .scheduler()
        .scheduleOnce(HeldViews.LEASE.dividedBy(4), check, RaftDispatchers.timers(system));
  }

  private void release(String cut) {
    Optional.ofNullable(cuts.remove(cut)).ifPresent(HeldViews::release);
  }
}
