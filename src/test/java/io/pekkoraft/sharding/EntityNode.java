package io.pekkoraft.sharding;

import static io.pekkoraft.Futures.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigValueFactory;
import io.pekkoraft.internal.eventstore.EventRecord;
import io.pekkoraft.internal.eventstore.EventRequest;
import io.pekkoraft.internal.eventstore.EventRequest.Replay;
import io.pekkoraft.internal.node.Node;
import io.pekkoraft.sharding.javadsl.EntityRef;
import io.pekkoraft.sharding.javadsl.RaftSharding;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorSystem;

/** An actor system with one event group on disk, which a test can restart and look into. */
final class EntityNode implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final Config config;
  private ActorTestKit kit;

  EntityNode(Path directory, String settings) {
    this.config =
        ConfigFactory.load(
            ConfigFactory.parseString(
                    "pekko-raft.event-store { min-groups = 1, replicas = 1 }\n" + settings)
                .withValue(
                    "pekko-raft.data-dir", ConfigValueFactory.fromAnyRef(directory.toString())));
    this.kit = ActorTestKit.create("node", config);
  }

  ActorSystem<?> system() {
    return kit.system();
  }

  /** Starts the type if necessary, and returns one of its entities. */
  <Command> EntityRef<Command> entity(Entity<Command> type, String id) throws Exception {
    var sharding = RaftSharding.get(system());
    await(sharding.init(type));
    return sharding.entityRefFor(type.typeKey(), id);
  }

  <R> R stored(EventRequest.IdRequest<R> request) throws Exception {
    return await(Node.get(system()).client().ask(request, TIMEOUT));
  }

  List<EventRecord> events(String persistenceId) throws Exception {
    return stored(new Replay(persistenceId, 1, Long.MAX_VALUE, Long.MAX_VALUE)).events();
  }

  void restart() {
    close();
    kit = ActorTestKit.create("node", config);
  }

  @Override
  public void close() {
    ActorTestKit.shutdown(system(), TIMEOUT);
  }
}
