package io.pekkoraft.internal.admin.backup;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.Configuration;
import io.pekkoraft.GroupId;
import io.pekkoraft.Incarnation;
import io.pekkoraft.LogPosition;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftSettings;
import io.pekkoraft.SnapshotFormat;
import io.pekkoraft.StateMachine;
import io.pekkoraft.VersionedConfiguration;
import io.pekkoraft.internal.group.PeerStorage;
import io.pekkoraft.internal.raft.persistence.PeerEvent;
import io.pekkoraft.internal.raft.persistence.SnapshotContent;
import io.pekkoraft.internal.raft.rules.apply.Applier.CapturedState;
import io.pekkoraft.internal.raft.rules.membership.ConfigurationFormat;
import io.pekkoraft.internal.raft.rules.membership.PeerIdentity;
import io.pekkoraft.internal.raft.rules.session.SessionTable;
import io.pekkoraft.internal.raft.rules.snapshot.SnapshotMeta;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.serialization.SerializationExtension;
import org.slf4j.LoggerFactory;

/**
 * Writes the journals and snapshots of peers into a new data directory. Each peer then looks like a
 * founder whose log a snapshot has replaced, so a peer that is added later gets that snapshot. The
 * methods block.
 */
final class NewNode implements AutoCloseable {
  private static final SecureRandom RANDOM = new SecureRandom();

  private final ActorSystem<Void> system;
  private final RaftSettings settings;

  /** A group with new ids, which no peer of the former cluster accepts. */
  record Group(String name, GroupId id, Configuration founders, LogPosition position) {
    static Group of(String name, Collection<PeerId> peers, LogPosition position) {
      var incarnations = new TreeMap<PeerId, Incarnation>();
      peers.forEach(peer -> incarnations.put(peer, Incarnation.of(RANDOM.nextLong())));
      var founders = Configuration.of(peers).withIncarnations(incarnations);
      return new Group(name, GroupId.of(RANDOM.nextLong() | 1), founders, position);
    }
  }

  /** Uses none of the application's settings, so that it starts nothing of the application. */
  NewNode(Path directory) {
    var config =
        ConfigFactory.parseMap(
                Map.of(
                    "pekko-raft.data-dir",
                    directory.toString(),
                    "pekko.loglevel",
                    "WARNING",
                    "pekko.library-extensions",
                    List.of(),
                    "pekko.coordinated-shutdown.run-by-jvm-shutdown-hook",
                    "off"))
            .withFallback(ConfigFactory.defaultReferenceUnresolved())
            .resolve();
    // SLF4J prints warnings if the actor system's threads log while it initializes.
    LoggerFactory.getILoggerFactory();
    this.system = ActorSystem.create(Behaviors.empty(), "restore", config);
    this.settings = RaftSettings.create(system);
  }

  /** Adds a peer whose snapshot has this state and no sessions. */
  @SuppressWarnings("unchecked") // The format gets only a state of its own machine.
  <S> void addPeer(Group group, PeerId peer, StateMachine<S> machine, S state) throws IOException {
    var format =
        (SnapshotFormat<Object>) machine.snapshotFormat(SerializationExtension.get(system));
    var content = new ByteArrayOutputStream();
    SnapshotContent.write(
        new CapturedState(group.position(), state, new SessionTable().encode()), format, content);
    addPeer(group, peer, chunks -> chunks.accept(content.toByteArray()));
  }

  /**
   * @param content passes the content of the peer's snapshot to its argument
   */
  void addPeer(Group group, PeerId peer, Consumer<Consumer<byte[]>> content) {
    var position = group.position();
    var configuration =
        ConfigurationFormat.encode(group.id(), VersionedConfiguration.initial(group.founders()));
    SnapshotMeta meta;
    try (var store = PeerStorage.snapshotsOf(group.name(), peer, settings).get();
        var snapshot = store.write(position, configuration)) {
      content.accept(chunk -> snapshot.write(chunk, 0, chunk.length));
      meta = snapshot.commit();
    }
    var incarnation = group.founders().incarnationOf(peer).orElseThrow();
    var identity = new PeerIdentity(incarnation, group.id(), group.founders());
    PeerEvent event =
        new PeerEvent.Compacted(identity, position.term(), Optional.empty(), 0, meta, position);
    PeerStorage.edit(system, group.name(), peer, settings, empty -> List.of(event))
        .toCompletableFuture()
        .join();
  }

  @Override
  public void close() {
    system.terminate();
    system.getWhenTerminated().toCompletableFuture().join();
  }
}
