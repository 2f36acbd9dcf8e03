package io.pekkoraft.internal.core.transport.tcp;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.IsolatedClassPath;
import io.pekkoraft.PeerId;
import io.pekkoraft.SumMachine;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.javadsl.RaftSettings;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the transport with the combinations of Netty 4.1 and 4.2 modules that an application may
 * have on its class path. Each test runs a small program in a class loader that contains only the
 * selected Netty modules. The Maven build copies the modules of Netty 4.2 to {@code target} for
 * this purpose.
 */
@FullTier
class SocketImplementationTest {
  @ParameterizedTest(name = "of 4.1: {0}; of 4.2: {1}")
  @DisplayName("without an epoll module that matches Netty, the sockets of the JDK are used")
  @CsvSource({
    "none, (?!.*epoll).*",
    "(?!.*epoll).*, none",
    ".*epoll.*, (?!.*epoll).*",
    "(?!.*epoll).*, .*epoll.*",
    "(?!.*unix-common).*, .*unix-common.*"
  })
  void usesJdkSocketsWithoutMatchingEpoll(String of41, String of42) throws Exception {
    assertThat(run(OpenChannel.class, of41, of42)).isEqualTo("NioSocketChannel");
  }

  @Test
  @DisplayName("with an epoll module that is older than Netty 4.1.141, the JDK's sockets are used")
  void olderNativeTransport() throws Exception {
    var older = new File("target/netty-older-epoll").listFiles();

    assertThat(
            IsolatedClassPath.run(
                OpenChannel.class, name -> !name.contains("epoll"), List.of(older)))
        .isEqualTo("NioSocketChannel");
  }

  @Test
  @DisplayName("netty-handler 4.2 on top of Netty 4.1 is refused, and the error has the remedy")
  void refusesMixedModules() {
    assertThatThrownBy(() -> run(OpenChannel.class, "(?!handler).*", "(handler|codec).*"))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("4.1.", "4.2.", "netty-bom");
  }

  @Test
  @DisplayName("two nodes commit a command on Netty 4.2")
  void commitsOnNetty42() throws Exception {
    assertThat(run(CommitCommand.class, "none", ".*")).startsWith("4.2.");
  }

  @Test
  @DisplayName("on Netty 4.2, an endless chain of tasks does not keep a loop from its other work")
  void busyLoopOnNetty42() throws Exception {
    assertThat(run(BusyLoop.class, "none", "(?!.*epoll).*")).asInt().isLessThan(200);
  }

  /**
   * Returns how many tasks of 0.1 ms run before the loop turns to its sockets and timers again.
   * Netty reads the clock after every 64.
   */
  public record BusyLoop() implements Callable<String> {
    @Override
    public String call() throws Exception {
      var loops = SocketImplementation.best().newLoops("test", 1);
      try {
        var tasks = new AtomicInteger();
        var timer =
            loops.submit(() -> {
              var nextRound = loops.schedule(tasks::get, 0, TimeUnit.SECONDS);
              workUntil(nextRound, loops, tasks);
              return nextRound;
            });
        return timer.get().get().toString();
      } finally {
        loops.shutdownGracefully(0, 60, TimeUnit.SECONDS).sync();
      }
    }

    private static void workUntil(Future<?> end, Executor loop, AtomicInteger tasks) {
      var start = System.nanoTime();
      while (System.nanoTime() - start < 100_000) {
        Thread.onSpinWait();
      }
      tasks.incrementAndGet();
      if (!end.isDone()) {
        loop.execute(() -> workUntil(end, loop, tasks));
      }
    }
  }

  /** Returns the type of the channel. */
  public record OpenChannel() implements Callable<String> {
    @Override
    public String call() throws Exception {
      var sockets = SocketImplementation.best();
      var loops = sockets.newLoops("test", 1);
      try {
        var bootstrap =
            new Bootstrap()
                .group(loops)
                .channel(sockets.client())
                .handler(new ChannelInboundHandlerAdapter());
        sockets.setTcpUserTimeout(bootstrap, 1);
        sockets.limitUnsentBytes(bootstrap);
        return bootstrap.register().sync().channel().getClass().getSimpleName();
      } finally {
        loops.shutdownGracefully(0, 60, TimeUnit.SECONDS).sync();
      }
    }
  }

  /** Returns the version of Netty. */
  public record CommitCommand() implements Callable<String> {
    @Override
    public String call() throws Exception {
      try (var nodes =
          new ConnectedNodes("include classpath(\"long-timeouts.conf\")", "p1", "p2")) {
        var groups = new ArrayList<RaftGroup>();
        for (var id : List.of("p1", "p2")) {
          var system = nodes.system(id);
          groups.add(
              RaftGroup.spawn(
                  system,
                  "sum",
                  PeerId.of(id),
                  nodes.addresses(),
                  SumMachine::new,
                  RaftSettings.create(system)));
        }
        var sum = 0;
        for (var group : groups) {
          awaitUntil(() -> await(group.admin().leader()).isPresent());
          assertThat(await(group.propose(new Add(1)))).isEqualTo(++sum);
        }
      }
      return Channel.class.getPackage().getImplementationVersion();
    }
  }

  /**
   * Runs a program in a class loader that has only the modules of Netty whose names match the
   * patterns.
   */
  private static String run(Class<? extends Callable<String>> program, String of41, String of42)
      throws Exception {
    var jars =
        new File("target/netty-4.2").listFiles((directory, name) -> name.matches("netty-" + of42));
    assertThat(jars).as("the jars of mvn dependency:copy@netty-4.2").isNotNull();
    return IsolatedClassPath.run(
        program,
        name -> !name.startsWith("netty-") || name.matches("netty-" + of41),
        List.of(jars));
  }
}
