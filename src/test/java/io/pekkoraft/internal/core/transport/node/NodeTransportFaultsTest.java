package io.pekkoraft.internal.core.transport.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FourEventLoops;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeCounters;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.liveness.NodeEvent;
import io.pekkoraft.internal.core.transport.request.ClientMessageFormat;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Tests that an invalid message or a failing handler does not affect the later messages that a node
 * receives.
 */
@FullTier
@FourEventLoops
class NodeTransportFaultsTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  // The term of a message selects how the receiver's handler fails.
  private static final Term THROWS_EXCEPTION = Term.of(1);
  private static final Term THROWS_ASSERTION_ERROR = Term.of(2);
  private static final Term THROWS_LINKAGE_ERROR = Term.of(3);
  private static final long REQUESTER_UID = 77;

  private final NodeTraffic traffic = new NodeTraffic();

  @AutoClose
  private final ConnectedNodes nodes =
      new ConnectedNodes(
          traffic.setup(),
          "pekko-raft.node { accept-newcomers = on, unreachable-after = 10s }",
          "p1",
          "p2");

  private final RaftNode receiver = RaftNode.get(nodes.system("p1"));
  private final RaftNode sender = RaftNode.get(nodes.system("p2"));
  private final String senderAddress = sender.address().toString();
  private final BlockingQueue<Term> deliveredTerms = new LinkedBlockingQueue<>();
  private final BlockingQueue<Duration> timeouts = new LinkedBlockingQueue<>();

  @BeforeEach
  void setUp() throws Exception {
    receiver.useLocator("kv", PeerLocator.of(nodes.addresses()));
    sender.useLocator("kv", PeerLocator.of(nodes.addresses()));
    traffic.awaitConnection(sender, receiver);
    traffic.awaitConnection(receiver, sender);
    receiver.serve(
        new LocalPeers() {
          @Override
          public boolean tell(String group, PeerId to, PeerEnvelope envelope) {
            var message = envelope.message();
            if (message.term().equals(THROWS_EXCEPTION)) {
              throw new IllegalStateException("test failure");
            } else if (message.term().equals(THROWS_ASSERTION_ERROR)) {
              throw new AssertionError("test failure");
            } else if (message.term().equals(THROWS_LINKAGE_ERROR)) {
              throw new NoClassDefFoundError("test failure");
            }
            return deliveredTerms.add(message.term());
          }

          @Override
          public Optional<CompletionStage<Object>> askHere(
              String group,
              PeerId to,
              Function<ActorRef<Object>, ClientMessage> message,
              Duration timeout) {
            timeouts.add(timeout);
            return Optional.of(CompletableFuture.completedStage(StatusReply.success("y")));
          }
        });
  }

  private void tell(NodeMessage message) {
    traffic.send(receiver, message);
  }

  private PeerDelivery delivery(Term term) {
    return new PeerDelivery(
        senderAddress, "kv", P2, P1, new PeerEnvelope(GroupId.of(1), new TimeoutNow(P2, term)));
  }

  private void sendAndAssertDelivered(long term) throws InterruptedException {
    tell(delivery(Term.of(term)));
    assertThat(deliveredTerms.poll(10, TimeUnit.SECONDS)).isEqualTo(Term.of(term));
    assertThat(deliveredTerms).isEmpty();
  }

  @Test
  @DisplayName(
      "a failure in a handler affects only its message, alone or coalesced, and is counted")
  void handlerFailureAffectsOnlyItsMessage() throws Exception {
    tell(delivery(THROWS_EXCEPTION));
    tell(delivery(THROWS_LINKAGE_ERROR));
    sendAndAssertDelivered(4);
    tell(
        new CoalescedMessages(
            senderAddress,
            List.of(delivery(THROWS_EXCEPTION), delivery(Term.of(5)), delivery(THROWS_EXCEPTION))));
    assertThat(deliveredTerms.poll(10, TimeUnit.SECONDS)).isEqualTo(Term.of(5));
    sendAndAssertDelivered(6);
    assertThat(receiver.counters()).returns(4L, NodeCounters::failed);
  }

  @Test
  @DisplayName("later messages are delivered after a handler has thrown an AssertionError")
  void deliversMessagesAfterAssertionError() throws Exception {
    tell(delivery(THROWS_ASSERTION_ERROR));
    sendAndAssertDelivered(7);
  }

  @Test
  @DisplayName("announcements with invalid addresses are counted")
  void countsInvalidMessages() throws Exception {

    traffic.deliver(receiver, new PeerAnnouncement("no address", "kv", PeerId.of("p9")));
    // An address without host would mean the receiver itself.
    traffic.deliver(receiver, new PeerAnnouncement("pekko://nodes", "kv", PeerId.of("p9")));
    sendAndAssertDelivered(4);
    assertThat(receiver.counters()).returns(2L, NodeCounters::failed);

    assertThat(receiver.peersOf("kv")).isEqualTo(nodes.addresses().keySet());
  }

  @Test
  @DisplayName("the receiver clamps the timeout of a request to the range from 1 ms to 1 day")
  void clampsRequestTimeout() throws Exception {
    receiver.serve(
        "timeout",
        (content, timeout) -> {
          timeouts.add(timeout);
          return CompletableFuture.completedStage(StatusReply.success(new byte[0]));
        });
    var format = new ClientMessageFormat(SerializationExtension.get(nodes.system("p2")));
    var content =
        format.write(new ClientMessage.Propose<>(new Add(1), nodes.system("p2").ignoreRef()));
    var number = 0;
    for (var timeoutMillis : List.of(Long.MAX_VALUE, Long.MIN_VALUE, 0L)) {
      tell(
          new ClientRequest(
              senderAddress,
              new RequestId(REQUESTER_UID, ++number),
              "kv",
              GroupId.NONE,
              GroupId.NONE,
              P1,
              timeoutMillis,
              content));
      tell(
          new ServiceRequest(
              senderAddress,
              new RequestId(REQUESTER_UID, ++number),
              "timeout",
              timeoutMillis,
              content));
    }
    sendAndAssertDelivered(4);
    var minTimeout = Duration.ofMillis(1);
    var maxTimeout = Duration.ofDays(1);
    assertThat(timeouts)
        .containsExactly(maxTimeout, maxTimeout, minTimeout, minTimeout, minTimeout, minTimeout);
  }

  @Test
  @DisplayName("if a service throws or its future fails, the requester gets OutcomeUnknown")
  void failingServiceGivesOutcomeUnknown() throws Exception {
    receiver.serve(
        "throws",
        (content, timeout) -> {
          throw new IllegalStateException("test failure");
        });
    receiver.serve(
        "fails later",
        (content, timeout) ->
            CompletableFuture.failedFuture(new IllegalStateException("test failure")));
    for (var service : List.of("throws", "fails later")) {
      var reply = sender.call(receiver.address(), service, new byte[0], Duration.ofSeconds(10));
      assertThat(((StatusReply<?>) reply.get(10, TimeUnit.SECONDS)).getError())
          .isInstanceOf(OutcomeUnknown.class)
          .hasMessageContaining("test failure");
    }
    assertThat(receiver.counters()).returns(1L, NodeCounters::failed);
    sendAndAssertDelivered(4);
  }

  @Test
  @DisplayName("a listener or PeerLocator that throws does not stop the failure detector")
  void failureDetectorSurvivesThrowingCallbacks() throws Exception {
    try (var freshNodes =
        new ConnectedNodes("pekko-raft.node.unreachable-after = 10s", "p1", "p2")) {
      var observer = RaftNode.get(freshNodes.system("p1"));
      var events = new LinkedBlockingQueue<NodeEvent>();
      observer.subscribe(event -> {
        throw new IllegalStateException("test failure");
      });
      observer.subscribe(events::add);
      var locator = PeerLocator.of(freshNodes.addresses());
      var failures = new AtomicInteger();
      observer.useLocator("kv", locator);
      observer.useLocator("faulty", locatorThatThrowsAfterFirstCall(failures));
      RaftNode.get(freshNodes.system("p2")).useLocator("kv", locator);

      assertThat(events.poll(10, TimeUnit.SECONDS)).isInstanceOf(NodeEvent.Reachable.class);
      freshNodes.stop("p2");
      assertThat(events.poll(10, TimeUnit.SECONDS)).isInstanceOf(NodeEvent.Leaving.class);
      assertThat(failures.get()).isPositive();
    }
  }

  private static PeerLocator locatorThatThrowsAfterFirstCall(AtomicInteger failures) {
    return new PeerLocator() {
      private boolean wasCalled;

      @Override
      public Optional<Address> of(String group, PeerId peer) {
        return Optional.empty();
      }

      @Override
      public Set<Address> nodes() {
        if (wasCalled) {
          failures.incrementAndGet();
          throw new IllegalStateException("test failure");
        }
        wasCalled = true;
        return Set.of();
      }
    };
  }
}
