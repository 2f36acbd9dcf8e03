package io.pekkoraft.tool.demo;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.demo.Demo.DemoRoutes;
import java.nio.file.Path;
import java.util.Map;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;

/**
 * Runs the key-value demo's Raft group and HTTP server in the test's process. A server that is
 * started with the data directory of an earlier one recovers its state.
 */
record DemoServer(ActorTestKit kit, HttpTestClient http) implements AutoCloseable {
  static DemoServer start(Path data) {
    var config =
        ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", data.toString()))
            .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
            .withFallback(ConfigFactory.load());
    var kit = ActorTestKit.create("demo", config);
    try {
      RaftGroup group =
          RaftGroup.spawn(kit.system(), "kv", PeerId.setOf("p1", "p2", "p3"), KeyValue::new);
      var route = DemoRoutes.of(kit.system(), "kv", group);
      return new DemoServer(kit, HttpTestClient.serve(kit.system(), route));
    } catch (RuntimeException e) {
      kit.shutdownTestKit();
      throw e;
    }
  }

  @Override
  public void close() {
    kit.shutdownTestKit();
  }
}
