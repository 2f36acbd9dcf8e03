package io.pekkoraft.javadsl;

import static io.pekkoraft.Futures.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.FullTier;
import io.pekkoraft.OnePortNodes;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.internal.core.common.files.DirectoryLock;
import io.pekkoraft.internal.core.common.util.ExtensionKey;
import io.pekkoraft.internal.core.common.util.RetryingExtensionKey;
import io.pekkoraft.internal.core.raft.wal.WalException;
import io.pekkoraft.internal.core.raft.wal.WalExtension;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.Extension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a temporary failure at the first use of an actor system fails only that call. */
class FailedStartTest {
  @TempDir private Path directory;
  private ActorTestKit kit;

  private record Started(boolean wasInterrupted) implements Extension {}

  @BeforeEach
  void start() {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString("pekko-raft.data-dir = \"" + directory + "\"")
                .withFallback(ConfigFactory.parseResources("long-timeouts.conf"))
                .withFallback(ConfigFactory.load()));
  }

  @AfterEach
  void stop() {
    Thread.interrupted();
    kit.shutdownTestKit();
  }

  private RaftGroup spawn() {
    return RaftGroup.spawn(kit.system(), "sum", PeerId.setOf("p1"), SumMachine::new);
  }

  @Test
  @DisplayName("spawn on an interrupted thread fails only that call, and keeps the flag")
  void interrupted() throws Exception {
    Thread.currentThread().interrupt();
    var failure = catchThrowable(this::spawn);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(failure).isInstanceOf(WalException.NotOpened.class);

    assertThat(await(spawn().propose(new Add(1)))).isEqualTo(1);
  }

  @Test
  @DisplayName("spawn succeeds once the previous user of the data directory has released it")
  void directoryInUse() throws Exception {
    try (var _ = DirectoryLock.take(directory).orElseThrow()) {
      assertThatThrownBy(this::spawn).isInstanceOf(WalException.NotOpened.class);
      assertThat(WalExtension.problem(kit.system())).isPresent();
    }

    assertThat(await(spawn().propose(new Add(1)))).isEqualTo(1);
    assertThat(WalExtension.problem(kit.system())).isEmpty();
  }

  @Test
  @FullTier
  @DisplayName("spawn succeeds once another process has released the node's port")
  void portInUse(@TempDir Path ofNodes) throws Exception {
    var addresses = OnePortNodes.freeAddresses("p1");
    var p1 = PeerId.of("p1");
    try (var nodes = new OnePortNodes(ofNodes, "")) {
      var system = nodes.start("p1", addresses.get(p1), "");
      Supplier<RaftGroup> spawn =
          () ->
              RaftGroup.spawn(
                  system, "sum", p1, addresses, SumMachine::new, RaftSettings.create(system));
      var port = addresses.get(p1).getPort().orElseThrow();
      try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        assertThatThrownBy(spawn::get).hasMessageContaining("Can't listen");
      }

      assertThat(await(spawn.get().propose(new Add(1)))).isEqualTo(1);
    }
  }

  @Test
  @DisplayName("the caller's interrupt does not reach the creation of an extension")
  void interruptedExtension() {
    var key = new ExtensionKey<>(_ -> new Started(Thread.currentThread().isInterrupted()));

    Thread.currentThread().interrupt();

    assertThat(key.apply(kit.system()).wasInterrupted()).isFalse();
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  @DisplayName("a retrying key creates its extension again after a failure, and then keeps it")
  void retriedExtension() {
    var attempts = new AtomicInteger();
    var key =
        new RetryingExtensionKey<>(_ -> {
          if (attempts.incrementAndGet() == 1) {
            throw new IllegalStateException("The port is in use.");
          }
          return attempts.get();
        });

    assertThatThrownBy(() -> key.apply(kit.system())).hasMessage("The port is in use.");
    assertThat(key.find(kit.system())).isEmpty();
    assertThat(key.apply(kit.system())).isEqualTo(2);
    assertThat(key.apply(kit.system())).isEqualTo(2);
    assertThat(key.find(kit.system())).contains(2);
  }
}
