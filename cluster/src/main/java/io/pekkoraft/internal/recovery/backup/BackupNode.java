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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * The extension through which a node takes backups. It can provide a new backup as a stream, which
 * a {@link BackupWriter} stores. It also exchanges information about the last complete backup with
 * the other nodes, so that any node can report that backup. This class is thread-safe.
 */
public final class BackupNode implements Extension {
  /** The media type with which a backup {@link #stream} is sent over HTTP. */
  public static final String MEDIA_TYPE = "application/vnd.pekko-raft.backup";

  /**
   * The HTTP header with which a node confirms that its stream covers the plain groups of all
   * nodes. A node of release 0.4.0 sends only its own.
   */
  public static final String ALL_NODES_HEADER = "Raft-Backup-All-Nodes";

  private static final ExtensionKey<BackupNode> ID = new ExtensionKey<>(BackupNode::new);

  private static final Duration EXCHANGE_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The minimum time between two exchanges with the other nodes that are triggered by calls to
   * {@link #last()}.
   */
  private static final Duration EXCHANGE_INTERVAL = Duration.ofSeconds(15);

  private final ActorSystem<?> system;
  private final LastBackup last;

  private final AtomicLong nextExchangeNanos;
  private final AtomicLong nextSurveyNanos;
  private volatile Optional<RemotePlainGroups.Survey> lastSurvey = Optional.empty();
  private Optional<TypedService<Known, Known>> service = Optional.empty();
  private volatile Optional<RemotePlainGroups> remoteGroups = Optional.empty();
  private volatile Optional<BackupScope> scope = Optional.empty();

  /**
   * The request and the reply of an exchange between two nodes. It contains the last backup that
   * the sender knows of.
   */
  record Known(Optional<BackupInfo> last) {}

  private BackupNode(ActorSystem<?> system) {
    this.system = system;
    this.nextExchangeNanos = new AtomicLong(SystemClock.of(system).nanoTime());
    this.nextSurveyNanos = new AtomicLong(nextExchangeNanos.get());
    this.last = new LastBackup(Path.of(DataDirectory.of(system)), ClusterClock.get(system));
    service();
  }

  public static BackupNode get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Makes a node that runs only plain groups answer the backups of other nodes, as soon as its
   * transport has started.
   */
  public static void serveOnceConnected(ActorSystem<?> system) {
    RaftNode.started(system)
        .thenRun(() -> RaftDispatchers.blocking(system).execute(() -> get(system).service()));
  }

  /**
   * Includes the cluster's event groups (which store the event store's entities) and machine groups
   * (which run the state machines of {@code ClusterRaft}) in the backups that {@link #stream} takes
   * from now on. This method is called when the placement layer, which decides which nodes hold the
   * replicas of these groups, has started on this node.
   */
  public void include(BackupScope placed) {
    scope = Optional.of(placed);
    service();
  }

  Optional<BackupScope> scope() {
    return scope;
  }

  /**
   * Returns the service through which the nodes exchange the last backup, and creates the service
   * if possible. Returns empty while this node has no transport: the transport may start later than
   * this extension, and groups that run within a single JVM do not use a transport.
   */
  private synchronized Optional<TypedService<Known, Known>> service() {
    var node = RaftNode.find(system);
    if (node.isPresent() && service.isEmpty()) {
      service =
          Optional.of(
              new TypedService<>(
                  node, "raft-last-backup/1", Known.class, Known.class, this::answer));
      remoteGroups = Optional.of(new RemotePlainGroups(system, node.get()));
    }
    return service;
  }

  /** Returns empty if this node has no transport, and so can reach no other node. */
  Optional<RemotePlainGroups> remoteGroups() {
    service();
    return remoteGroups;
  }

  /** Asks all known nodes for their plain groups; see {@link RemotePlainGroups#survey}. */
  CompletableFuture<RemotePlainGroups.Survey> surveyPlainGroups(
      Map<Address, List<RemotePlainGroups.Running>> answers) {
    var others = new LinkedHashMap<Address, String>();
    scope.ifPresent(placed ->
        placed.placement().roster().forEach((name, entry) -> others.put(entry.address(), name)));
    otherNodes().forEach(address -> others.putIfAbsent(address, RemotePlainGroups.nameOf(address)));
    RaftNode.find(system).ifPresent(own -> others.remove(own.address()));
    return remoteGroups()
        .map(it -> it.survey(others, answers))
        .orElseGet(() -> RemotePlainGroups.surveyAlone(system))
        .thenApply(survey -> {
          // A node may have the data of a machine group whose name it has not reserved yet.
          scope.ifPresent(placed ->
              survey.stopped().keySet().removeAll(placed.placement().machines().states().keySet()));
          lastSurvey = Optional.of(survey);
          return survey;
        });
  }

  /** Returns the plain groups of the last backup that this node knows of. */
  List<String> lastPlainGroups() {
    return last.get().map(BackupInfo::plainGroups).orElse(List.of());
  }

  /**
   * Returns true if some node is known to run a plain group that backups include. This method does
   * not block. It asks the other nodes in the background, for the benefit of later calls.
   */
  public boolean hasPlainGroups() {
    return recentSurvey().filter(it -> !it.hosts().isEmpty()).isPresent()
        || !BackupSource.plainGroups(system).isEmpty();
  }

  /**
   * Returns true unless each of the named nodes is known to answer and to run its groups, or to
   * have left the cluster. It asks in the background, like {@link #hasPlainGroups}.
   */
  public boolean mayBeSilent(List<String> nodes) {
    return recentSurvey()
        .map(it -> it.incomplete().stream().anyMatch(nodes::contains))
        .orElse(true);
  }

  private Optional<RemotePlainGroups.Survey> recentSurvey() {
    if (isDue(nextSurveyNanos)) {
      surveyPlainGroups(new ConcurrentHashMap<>());
    }
    return lastSurvey;
  }

  private boolean isDue(AtomicLong nextNanos) {
    var now = SystemClock.of(system).nanoTime();
    var due = nextNanos.get();
    return now - due >= 0 && nextNanos.compareAndSet(due, now + EXCHANGE_INTERVAL.toNanos());
  }

  /**
   * Returns a new backup as a stream of {@link BackupFrame}s. The backup starts when the stream is
   * first read. The caller must always close the stream.
   */
  public InputStream stream(BackupExclusions exclusions) {
    var placed = scope;
    var search = new PlainGroupSearch(system, this, exclusions);
    return new BackupStream(
        system, isCancelled -> BackupSource.open(system, this, placed, search, isCancelled));
  }

  /**
   * Returns a new backup like {@link #stream}, but only with the data of the {@link
   * BackupContributor}, without the plain groups and the machine groups.
   */
  public InputStream streamContribution() {
    return new BackupStream(
        system,
        isCancelled ->
            BackupSource.ofContribution(
                system,
                this,
                scope.orElseThrow(
                    () -> new IllegalStateException("This node has not started its groups yet.")),
                isCancelled));
  }

  public Optional<BackupInfo> last() {
    if (isDue(nextExchangeNanos)) {
      exchange();
    }
    return last.get();
  }

  /**
   * Reports a completed backup to this node and to the other nodes that are known to run a Raft
   * peer, so that they can record it as the last backup. The result does not fail if a node is
   * unreachable or cannot write the record.
   */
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
            .map(address ->
                service().orElseThrow().call(Optional.of(address), own, EXCHANGE_TIMEOUT))
            .map(reply -> reply.thenCompose(this::offer).exceptionally(silent -> null))
            .toArray(CompletableFuture<?>[]::new));
  }

  private Stream<Address> otherNodes() {
    return RaftNode.find(system).stream()
        .flatMap(node -> {
          var groups = new LocalSnapshots(system).groups();
          scope.ifPresent(placed -> groups.addAll(placed.placement().peersByGroup().keySet()));
          return groups.stream()
              .flatMap(group ->
                  node.peersOf(group).stream().flatMap(peer -> node.nodeOf(group, peer).stream()))
              .distinct()
              .filter(address -> !address.equals(node.address()));
        });
  }
}
