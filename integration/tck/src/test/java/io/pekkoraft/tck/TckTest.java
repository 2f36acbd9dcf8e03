package io.pekkoraft.tck;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.CapabilityFlag;
import org.apache.pekko.persistence.japi.journal.JavaJournalSpec;
import org.apache.pekko.persistence.japi.snapshot.JavaSnapshotStoreSpec;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.scalatest.tools.Runner;

/** Pekko's specifications of a journal and a snapshot store, with all optional capabilities. */
class TckTest {
  /** The default of {@code pekko-raft.node.tcp.port-offset}. */
  private static final int PORT_OFFSET = 50;

  /** For the next specification, which ScalaTest creates without arguments. */
  private static volatile Config specConfig;

  @TempDir private Path directory;

  /** Has the name of the actor system that its superclass starts. */
  public static class JournalSpec extends JavaJournalSpec {
    public JournalSpec() {
      super(specConfig);
    }

    @Override
    public CapabilityFlag supportsRejectingNonSerializableObjects() {
      return CapabilityFlag.on();
    }

    @Override
    public CapabilityFlag supportsSerialization() {
      return CapabilityFlag.on();
    }

    @Override
    public CapabilityFlag supportsMetadata() {
      return CapabilityFlag.on();
    }
  }

  /** Has the name of the actor system that its superclass starts. */
  public static class SnapshotStoreSpec extends JavaSnapshotStoreSpec {
    public SnapshotStoreSpec() {
      super(specConfig);
    }

    @Override
    public CapabilityFlag supportsSerialization() {
      return CapabilityFlag.on();
    }

    @Override
    public CapabilityFlag supportsMetadata() {
      return CapabilityFlag.on();
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {JournalSpec.class, SnapshotStoreSpec.class})
  void inOneJvm(Class<?> spec) {
    run(spec, config("single", ""));
  }

  @ParameterizedTest
  @ValueSource(classes = {JournalSpec.class, SnapshotStoreSpec.class})
  void throughANodeOfThree(Class<?> spec) {
    var name = spec.getSimpleName();
    var ports =
        IntStream.range(9_700, 9_750)
            .filter(port -> isFree(port) && isFree(port + PORT_OFFSET))
            .limit(3)
            .toArray();
    var seeds =
        IntStream.of(ports)
            .mapToObj(port -> "\"pekko://" + name + "@127.0.0.1:" + port + "\"")
            .toList();
    var others =
        List.of(
            ActorSystem.create(name, node(ports[0], seeds)),
            ActorSystem.create(name, node(ports[1], seeds)));
    try {
      run(spec, node(ports[2], seeds));
    } finally {
      others.forEach(ActorSystem::terminate);
      others.forEach(system -> system.getWhenTerminated().toCompletableFuture().join());
    }
  }

  private static void run(Class<?> spec, Config config) {
    specConfig = config;
    assertTrue(Runner.run(new String[] {"-oW", "-s", spec.getName()}), "see ScalaTest's output");
  }

  private Config node(int port, List<String> seeds) {
    return config(
        "node-" + port,
        """
        include "pekko-raft"
        pekko.remote.artery.canonical { hostname = 127.0.0.1, port = %s }
        pekko.cluster { seed-nodes = %s, jmx.enabled = off }
        pekko.coordinated-shutdown.run-by-actor-system-terminate = off
        """
            .formatted(port, seeds));
  }

  private Config config(String name, String settings) {
    var own =
        ConfigFactory.parseString(
            """
            include "pekko-raft-persistence"
            # The first request waits until the groups are founded.
            pekko.test.single-expect-default = 60s
            """
                + settings);
    return ConfigFactory.load(
        ConfigFactory.parseMap(Map.of("pekko-raft.data-dir", directory.resolve(name).toString()))
            .withFallback(own));
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.isBound();
    } catch (IOException taken) {
      return false;
    }
  }
}
