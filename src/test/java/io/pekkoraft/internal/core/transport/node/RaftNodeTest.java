package io.pekkoraft.internal.core.transport.node;

import static io.pekkoraft.Futures.await;
import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FreePorts;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.liveness.NodeEvent;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.LightArrayRevolverScheduler;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.event.LoggingAdapter;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import scala.Option;
import scala.concurrent.ExecutionContext;
import scala.concurrent.duration.FiniteDuration;

@FullTier
class RaftNodeTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final String ONE_THREAD_AND_ABRUPT_STOP =
      """
      pekko.actor.default-dispatcher {
        executor = thread-pool-executor
        thread-pool-executor.fixed-pool-size = 1
      }
      pekko.coordinated-shutdown.run-by-actor-system-terminate = off
      pekko-raft.node.unreachable-after = 2s
      """;

  @Test
  @DisplayName("heartbeats and failure detection work while the application blocks its threads")
  void worksWhileApplicationBlocks() throws Exception {
    var release = new CountDownLatch(1);
    try (var nodes = new ConnectedNodes(ONE_THREAD_AND_ABRUPT_STOP, "p1", "p2")) {
      var node1 = RaftNode.get(nodes.system("p1"));
      var node2 = RaftNode.get(nodes.system("p2"));
      var events = new LinkedBlockingQueue<NodeEvent>();
      var terms = new LinkedBlockingQueue<Term>();
      node1.subscribe(events::add);
      node2.serve(peersThatRecordTerms(terms));
      for (var node : List.of(node1, node2)) {
        node.useLocator("kv", PeerLocator.of(nodes.addresses()));
      }

      assertThat(events.poll(10, TimeUnit.SECONDS)).isInstanceOf(NodeEvent.Reachable.class);

      try {
        blockDefaultDispatcher(nodes.system("p1"), release);

        node1.sendCoalesced(node2.address(), "kv", P2, envelopeInTerm(7));
        assertThat(terms.poll(10, TimeUnit.SECONDS)).isEqualTo(Term.of(7));
        nodes.stop("p2");
        assertThat(events.poll(10, TimeUnit.SECONDS))
            .isEqualTo(new NodeEvent.Unreachable(node2.address()));
      } finally {
        release.countDown();
      }
    }
  }

  @Test
  @DisplayName("a request that finds the scheduler stopped times out at once, and throws nothing")
  void requestAfterTermination() throws Exception {
    try (var nodes = new ConnectedNodes(ONE_THREAD_AND_ABRUPT_STOP, "p1")) {
      var node = RaftNode.get(nodes.system("p1"));
      var other = new Address("pekko", "nodes", "127.0.0.1", FreePorts.next());
      nodes.stop("p1");

      var reply = node.call(other, "service", new byte[0], Duration.ofHours(1));
      assertThatThrownBy(() -> await(reply)).hasMessageContaining("No reply from");
    }
  }

  /** Fails on first use. Pekko 2 itself refuses a key store that is missing from the start. */
  public record NoEngines(org.apache.pekko.actor.ActorSystem system) implements SSLEngineProvider {
    @Override
    public SSLEngine createServerSSLEngine(String host, int port) {
      throw new IllegalStateException("no keys");
    }

    @Override
    public SSLEngine createClientSSLEngine(String host, int port) {
      throw new IllegalStateException("no keys");
    }

    @Override
    public Option<Throwable> verifyClientSession(String host, SSLSession session) {
      return Option.empty();
    }

    @Override
    public Option<Throwable> verifyServerSession(String host, SSLSession session) {
      return Option.empty();
    }
  }

  @ParameterizedTest
  @DisplayName(
      "a node with an unsuitable configuration refuses to start, and the error says what to change")
  @CsvSource(
      delimiter = '|',
      value = {
        "pekko-raft.tls { certificate = pom.xml, private-key = pom.xml, authority = pom.xml }"
            + " | include classpath(\"pekko-raft-tls\")",
        "pekko-raft.node.enabled = off | include classpath(\"pekko-raft-node\")",
        "pekko.remote.artery { transport = tls-tcp, ssl.ssl-engine-provider ="
            + " \"io.pekkoraft.internal.core.transport.node.RaftNodeTest$NoEngines\" }"
            + " | can't use the TLS of Artery",
        "pekko.actor.provider = local | include classpath(\"pekko-raft-node\")"
      })
  void refusesToStart(String settings, String expectedAdvice) throws Exception {
    var system =
        ActorSystem.create(
            Behaviors.empty(),
            "refused",
            ConfigFactory.parseString(
                    "pekko.remote.artery.canonical { hostname = 127.0.0.1, port = "
                        + FreePorts.next()
                        + " }")
                .withFallback(ConfigFactory.parseString(settings))
                .withFallback(ConfigFactory.parseResources("pekko-raft-node.conf"))
                .withFallback(ConfigFactory.load("in-memory.conf")));
    try {
      assertThatThrownBy(() -> RaftNode.get(system))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(expectedAdvice);
    } finally {
      system.terminate();
      await(system.getWhenTerminated());
    }
  }

  @Test
  @DisplayName("a node without peers gets all replies, even if they exceed the send buffer")
  void deliversRepliesThatExceedSendBuffer() throws Exception {
    try (var nodes = new ConnectedNodes("pekko-raft.node.accept-newcomers = on", "p1")) {
      var node1 = RaftNode.get(nodes.system("p1"));
      var peers = PeerLocator.of(nodes.addresses());
      node1.useLocator("kv", peers);
      var pendingReplies = new LinkedBlockingQueue<CompletableFuture<Object>>();
      node1.serve(peersThatQueueReplies(pendingReplies));
      var system = nodes.start(PeerId.of("client"), FreePorts.next());
      var client = RaftNode.get(system);
      client.useLocator("kv", peers);
      awaitUntil(() -> client.uidOf(node1.address()).isPresent());

      var replies = new ArrayList<CompletableFuture<Object>>();
      for (var i = 0; i < 10; i++) {
        replies.add(
            client.ask(
                node1.address(),
                "kv",
                P1,
                new ClientMessage.Propose<>(new Add(1), system.ignoreRef()),
                Duration.ofSeconds(20)));
      }
      var replyOf4MiB = StatusReply.success("x".repeat(4 << 20));
      for (var ignored : replies) {
        pendingReplies.take().complete(replyOf4MiB);
      }
      for (var reply : replies) {
        assertThat(await(reply)).isEqualTo(replyOf4MiB);
      }
    }
  }

  @Test
  @DisplayName(
      "a request to a disconnected node fails with NotLeader, so it can be retried elsewhere")
  void requestToDisconnectedNodeFails() throws Exception {
    try (var nodes = new ConnectedNodes("", "p1")) {
      var system = nodes.system("p1");
      var disconnectedNode = new Address("pekko", "nodes", "127.0.0.1", FreePorts.next());
      var reply =
          RaftNode.get(system)
              .ask(
                  disconnectedNode,
                  "kv",
                  P2,
                  new ClientMessage.Propose<>(new Add(1), system.ignoreRef()),
                  Duration.ofSeconds(10));
      assertThat(((StatusReply<?>) await(reply)).getError()).isInstanceOf(NotLeader.class);
    }
  }

  /** Accepts one task of {@link RaftNode}'s own, and then refuses them like a stopped scheduler. */
  public static final class StoppingScheduler extends LightArrayRevolverScheduler {
    private final AtomicBoolean hasStopped = new AtomicBoolean();

    public StoppingScheduler(Config config, LoggingAdapter log, ThreadFactory threads) {
      super(config, log, threads);
    }

    @Override
    public Cancellable scheduleOnce(FiniteDuration delay, Runnable task, ExecutionContext context) {
      if (task.getClass().getNestHost() == RaftNode.class && hasStopped.getAndSet(true)) {
        throw new IllegalStateException("cannot enqueue after timer shutdown");
      }
      return super.scheduleOnce(delay, task, context);
    }
  }

  @Test
  @DisplayName("a node that shuts down stops waiting for its replies when its scheduler stops")
  void leavesWhenSchedulerStops() throws Exception {
    var traffic = new NodeTraffic();
    var settings =
        """
        pekko.scheduler.implementation = "%s"
        pekko.coordinated-shutdown.phases.service-unbind.timeout = 1h
        pekko.coordinated-shutdown.run-by-actor-system-terminate = off
        pekko-raft { node.accept-newcomers = on, limits-for-tests.node.shutdown-timeout = 1h }
        """
            .formatted(StoppingScheduler.class.getName());
    try (var nodes = new ConnectedNodes(traffic.setup(), settings, "p1")) {
      var node = RaftNode.get(nodes.system("p1"));
      var received = new CompletableFuture<Void>();
      node.serve(
          "silent",
          (content, timeout) -> {
            received.complete(null);
            return new CompletableFuture<>();
          });
      var client = "pekko://nodes@127.0.0.1:" + FreePorts.next();
      var anHour = Duration.ofHours(1).toMillis();
      traffic.deliver(
          node, new ServiceRequest(client, new RequestId(1, 1), "silent", anHour, new byte[0]));
      await(received);

      await(
          CoordinatedShutdown.get(nodes.system("p1")).runAll(CoordinatedShutdown.unknownReason()));
    }
  }

  private static void blockDefaultDispatcher(ActorSystem<?> system, CountDownLatch release)
      throws InterruptedException {
    var isBlocked = new CountDownLatch(1);
    system
        .executionContext()
        .execute(() -> {
          isBlocked.countDown();
          try {
            release.await();
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
    assertThat(isBlocked.await(10, TimeUnit.SECONDS))
        .as("the thread is blocked within 10 s")
        .isTrue();
  }

  private static PeerEnvelope envelopeInTerm(long term) {
    return new PeerEnvelope(GroupId.of(1), new TimeoutNow(P1, Term.of(term)));
  }

  private static LocalPeers peersThatQueueReplies(
      LinkedBlockingQueue<CompletableFuture<Object>> pendingReplies) {
    return new LocalPeers() {
      @Override
      public boolean tell(String group, PeerId to, PeerEnvelope envelope) {
        return false;
      }

      @Override
      public Optional<CompletionStage<Object>> askHere(
          String group,
          PeerId to,
          Function<ActorRef<Object>, ClientMessage> message,
          Duration timeout) {
        var reply = new CompletableFuture<Object>();
        pendingReplies.add(reply);
        return Optional.of(reply);
      }
    };
  }

  private static LocalPeers peersThatRecordTerms(LinkedBlockingQueue<Term> terms) {
    return new LocalPeers() {
      @Override
      public boolean tell(String group, PeerId to, PeerEnvelope envelope) {
        return terms.add(envelope.message().term());
      }

      @Override
      public Optional<CompletionStage<Object>> askHere(
          String group,
          PeerId to,
          Function<ActorRef<Object>, ClientMessage> message,
          Duration timeout) {
        return Optional.empty();
      }
    };
  }
}
