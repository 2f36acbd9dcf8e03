package metadata;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.DiskMap;
import io.pekkoraft.LocalState;
import io.pekkoraft.PeerId;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.AddressFromURIString;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.pattern.Patterns;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A server of the metadata service. All three run this program, with {@code metadata.conf}. */
public final class MetadataServer {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataServer.class);

  private MetadataServer() {}

  public static void main(String[] args) {
    Config config = ConfigFactory.load("metadata");
    PeerId self = PeerId.of(config.getString("metadata.self"));
    Map<PeerId, Address> nodes = new TreeMap<>();
    config
        .getObject("metadata.nodes")
        .unwrapped()
        .forEach((id, uri) -> nodes.put(PeerId.of(id), AddressFromURIString.parse("" + uri)));
    Address address = AddressFromURIString.parse(config.getString("metadata.nodes." + self));
    Config listening =
        ConfigFactory.parseMap(
            Map.of(
                "pekko-raft.node.tcp.hostname", address.getHost().orElseThrow(),
                "pekko-raft.node.tcp.port", address.getPort().orElseThrow()));

    ActorSystem.create(
        Behaviors.setup(
            context -> {
              // An exception in this block is logged and ends the process.
              ActorSystem<Void> system = context.getSystem();
              RaftSettings settings = RaftSettings.create(system);
              logWhenReady(
                  system,
                  RaftGroup.spawn(system, Protocol.GROUP, self, nodes, Metadata::new, settings));
              return Behaviors.empty();
            }),
        address.system(),
        listening.withFallback(config));
  }

  /** The server is ready when its own state has every acknowledged write. */
  private static void logWhenReady(ActorSystem<?> system, RaftGroup group) {
    var _ =
        Patterns.retry(
                () -> group.localState(DiskMap.class, ReadConsistency.linearizable()),
                Integer.MAX_VALUE,
                Duration.ofMillis(100),
                system)
            .thenAccept(MetadataServer::logReady);
  }

  private static void logReady(LocalState<DiskMap> local) {
    try (local) {
      LOG.info("Ready with {} rows at revision {}.", local.state().size(), local.index().value());
    }
  }
}
