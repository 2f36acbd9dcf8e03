package io.pekkoraft.internal.core.transport.node;

import static io.pekkoraft.Futures.awaitUntil;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.FullTier;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerEnvelope;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.transport.LocalPeers;
import io.pekkoraft.internal.core.transport.NodeCounters;
import io.pekkoraft.internal.core.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.core.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.core.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.PeerLocator;
import io.pekkoraft.internal.core.transport.request.ClientMessageFormat;
import io.pekkoraft.protocol.ClientMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests how a node validates and delivers the messages that other nodes send it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@FullTier
class InboundMessageHandlerTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");
  private static final long REQUESTER_UID = 77;
  private static final long UID_BEFORE_RESTART = 4711;

  // The content of a request selects what testService does.
  private static final byte SUCCEEDS = 1;
  private static final byte FAILS = 2;

  private final NodeTraffic traffic = new NodeTraffic();
  private final ConnectedNodes nodes =
      new ConnectedNodes(
          traffic.setup(), "pekko-raft.node.unreachable-after = 10s", "p1", "p2", "p3");
  private final ConnectedNodes unlistedNodes = new ConnectedNodes(traffic.setup(), "", "p2");
  private final RaftNode receiver = RaftNode.get(nodes.system("p1"));
  private final RaftNode sender = RaftNode.get(nodes.system("p2"));
  private final BlockingQueue<Term> deliveredTerms = new LinkedBlockingQueue<>();
  private final BlockingQueue<ClientMessage> deliveredRequests = new LinkedBlockingQueue<>();

  @BeforeAll
  void setUp() throws Exception {
    var locator = PeerLocator.of(nodes.addresses());
    receiver.useLocator("kv", locator);
    for (var node :
        List.of(
            sender, RaftNode.get(nodes.system("p3")), RaftNode.get(unlistedNodes.system("p2")))) {
      node.useLocator("kv", locator);
      traffic.awaitConnection(node, receiver);
    }
    traffic.awaitConnection(receiver, sender);
    receiver.serve(localPeers(deliveredTerms));
  }

  private LocalPeers localPeers(BlockingQueue<Term> terms) {
    return new LocalPeers() {
      @Override
      public boolean tell(String group, PeerId to, PeerEnvelope envelope) {
        return to.equals(P1) && terms.add(envelope.message().term());
      }

      @Override
      public Optional<CompletionStage<Object>> askHere(
          String group,
          PeerId to,
          Function<ActorRef<Object>, ClientMessage> message,
          Duration timeout) {
        deliveredRequests.add(message.apply(nodes.system("p1").ignoreRef()));
        return Optional.of(
            CompletableFuture.completedStage(
                StatusReply.success("result " + deliveredRequests.size())));
      }
    };
  }

  @AfterAll
  void shutdown() {
    nodes.close();
    unlistedNodes.close();
  }

  /** A peer message. The tests use its term to tell which message was delivered. */
  private static PeerEnvelope envelopeFrom(PeerId from, long term) {
    return new PeerEnvelope(GroupId.of(1), new TimeoutNow(from, Term.of(term)));
  }

  private Term nextDeliveredTerm() throws InterruptedException {
    return deliveredTerms.poll(10, TimeUnit.SECONDS);
  }

  @Test
  @DisplayName(
      "a message of an unknown group or sender, or for an absent peer, is counted and dropped")
  void dropsUndeliverableMessages() throws Exception {
    var before = receiver.counters();
    sender.send(receiver.address(), "foreign", P1, envelopeFrom(P2, 1));
    sender.send(receiver.address(), "kv", PeerId.of("p9"), envelopeFrom(P2, 2));
    sender.send(
        receiver.address(), "kv", P1, envelopeFrom(P3, 3)); // p3 does not run on the sender.
    sender.send(receiver.address(), "kv", P1, envelopeFrom(PeerId.of("p8"), 4));
    sender.send(receiver.address(), "kv", P1, envelopeFrom(P2, 5));

    assertThat(nextDeliveredTerm()).isEqualTo(Term.of(5));
    var after = receiver.counters();
    assertThat(after.unknownReceivers() - before.unknownReceivers()).isEqualTo(2);
    assertThat(after.unknownSenders() - before.unknownSenders()).isGreaterThanOrEqualTo(2);
    assertThat(deliveredTerms).isEmpty();
  }

  @Test
  @DisplayName("messages from an unlisted node are dropped, even if its peers have known names")
  void dropsMessagesOfUnlistedNode() throws Exception {
    var unlisted = RaftNode.get(unlistedNodes.system("p2"));
    var before = receiver.counters().unknownSenders();
    var reply =
        unlisted.ask(
            receiver.address(),
            "kv",
            P1,
            new ClientMessage.Propose<>(new Add(1), unlistedNodes.system("p2").ignoreRef()),
            Duration.ofSeconds(1));
    unlisted.send(receiver.address(), "kv", P1, envelopeFrom(P2, 6));
    assertThat(reply).failsWithin(Duration.ofSeconds(10));
    awaitUntil(() -> receiver.counters().unknownSenders() - before >= 2);
    assertThat(unlisted.uidOf(receiver.address())).isEmpty();
    assertThat(deliveredTerms).isEmpty();
  }

  @Test
  @DisplayName("an announced peer is not added unless newcomers are accepted")
  void ignoresAnnouncementOfNewcomer() throws Exception {
    var p9 = PeerId.of("p9");
    var unlisted = unlistedNodes.address("p2").toString();
    var before = receiver.counters().unknownSenders();
    traffic.deliver(receiver, new PeerAnnouncement(unlisted, "kv", p9));
    assertThat(receiver.nodeOf("kv", p9)).isEmpty();
    assertThat(receiver.counters().unknownSenders()).isGreaterThan(before);
  }

  @Test
  @DisplayName(
      "a request that arrives several times is delivered once, and its duplicates are counted")
  void deliversDuplicateRequestOnce() throws Exception {
    deliveredRequests.clear();
    var lateBefore = receiver.counters().late();
    var system = nodes.system("p3");
    var requester = RaftNode.get(system);
    var format = new ClientMessageFormat(SerializationExtension.get(system));
    var content = format.write(new ClientMessage.Propose<>(new Add(1), system.ignoreRef()));
    for (var number : List.of(1L, 1L, 2L, 1L, 2L)) {
      traffic.send(
          receiver,
          new ClientRequest(
              requester.address().toString(),
              new RequestId(REQUESTER_UID, number),
              "kv",
              GroupId.NONE,
              GroupId.NONE,
              P1,
              1000,
              content));
    }
    // This message arrives last, because it uses the same connection.
    requester.send(receiver.address(), "kv", P1, envelopeFrom(P3, 7));
    assertThat(nextDeliveredTerm()).isEqualTo(Term.of(7));
    assertThat(deliveredRequests).hasSize(2);
    assertThat(receiver.counters().late() - lateBefore).isGreaterThanOrEqualTo(3);
  }

  @Test
  @DisplayName("a reply to a request from before a restart is dropped")
  void dropsReplyToRequestFromBeforeRestart() throws Exception {
    var lateBefore = receiver.counters().late();
    var format = new ClientMessageFormat(SerializationExtension.get(nodes.system("p2")));
    var wrong = format.writeReply(StatusReply.success("wrong"));
    for (var number = 1L; number < 5; number++) {
      var id = new RequestId(UID_BEFORE_RESTART, number);
      traffic.send(receiver, new Reply(sender.address().toString(), id, wrong));
    }
    sender.send(receiver.address(), "kv", P1, envelopeFrom(P2, 8));
    assertThat(nextDeliveredTerm()).isEqualTo(Term.of(8));
    assertThat(receiver.counters().late() - lateBefore).isGreaterThanOrEqualTo(4);

    // The receiver still handles requests.
    var reply =
        sender
            .ask(
                receiver.address(),
                "kv",
                P1,
                new ClientMessage.Propose<>(new Add(1), nodes.system("p2").ignoreRef()),
                Duration.ofSeconds(10))
            .get(10, TimeUnit.SECONDS);
    assertThat(((StatusReply<?>) reply).getValue().toString()).startsWith("result");
  }

  @Test
  @DisplayName("the requester gets the reply of a service, or its error")
  void returnsReplyOfService() throws Exception {
    receiver.serve("test-service", InboundMessageHandlerTest::testService);
    assertThat(call(sender, "test-service", SUCCEEDS).getValue()).isEqualTo(new byte[] {7});
    assertThat(call(sender, "test-service", FAILS).getError())
        .isInstanceOf(RaftException.Overloaded.class)
        .hasMessage("The service is full.");
  }

  @Test
  @DisplayName("a request fails with NotLeader if the service is unknown")
  void unknownServiceGivesNotLeader() throws Exception {
    var before = receiver.counters().unknownReceivers();

    assertThat(call(sender, "unknown-service", SUCCEEDS).getError())
        .isInstanceOf(RaftException.NotLeader.class);
    assertThat(receiver.counters().unknownReceivers() - before).isEqualTo(1);
  }

  @Test
  @DisplayName("a service gets no request from an unlisted node")
  void dropsServiceRequestOfUnlistedNode() throws Exception {
    receiver.serve("test-service", InboundMessageHandlerTest::testService);
    var unknownSenders = receiver.counters().unknownSenders();
    assertThat(
            RaftNode.get(unlistedNodes.system("p2"))
                .call(
                    receiver.address(),
                    "test-service",
                    new byte[] {SUCCEEDS},
                    Duration.ofSeconds(1)))
        .failsWithin(Duration.ofSeconds(10));
    awaitUntil(() -> receiver.counters().unknownSenders() > unknownSenders);
  }

  /** A service that succeeds or fails, depending on the first byte of the request. */
  private static CompletionStage<StatusReply<byte[]>> testService(
      byte[] content, Duration timeout) {
    return CompletableFuture.completedStage(
        content[0] == SUCCEEDS
            ? StatusReply.success(new byte[] {7})
            : StatusReply.error(new RaftException.Overloaded("The service is full.")));
  }

  private StatusReply<?> call(RaftNode from, String service, byte content) throws Exception {
    return from.call(receiver.address(), service, new byte[] {content}, Duration.ofSeconds(10))
        .get(10, TimeUnit.SECONDS);
  }

  @Test
  @DisplayName("each message in a coalesced message is validated individually")
  void validatesEachCoalescedMessage() throws Exception {
    try (var freshNodes = new ConnectedNodes(traffic.setup(), "", "p1", "p2")) {
      var freshReceiver = RaftNode.get(freshNodes.system("p1"));
      var from = freshNodes.address("p2").toString();
      var terms = new LinkedBlockingQueue<Term>();
      freshReceiver.useLocator("kv", PeerLocator.of(freshNodes.addresses()));
      freshReceiver.serve(localPeers(terms));

      var unlisted = nodes.address("p2").toString();
      var fromUnlisted = new PeerDelivery(unlisted, "kv", P2, P1, envelopeFrom(P2, 10));
      traffic.deliver(
          freshReceiver, new CoalescedMessages(unlisted, List.of(fromUnlisted, fromUnlisted)));
      traffic.deliver(
          freshReceiver,
          new CoalescedMessages(
              from,
              List.of(
                  new PeerDelivery(from, "foreign", P2, P1, envelopeFrom(P2, 11)),
                  new PeerDelivery(from, "kv", P2, PeerId.of("p9"), envelopeFrom(P2, 12)),
                  // No node is listed for p3.
                  new PeerDelivery(from, "kv", P3, P1, envelopeFrom(P3, 13)),
                  // p1 does not run on the sending node.
                  new PeerDelivery(from, "kv", P1, P1, envelopeFrom(P1, 14)),
                  // The delivery names p2 as its sender, but the message in it names p3.
                  new PeerDelivery(from, "kv", P2, P1, envelopeFrom(P3, 15)),
                  new PeerDelivery(from, "kv", P2, P1, envelopeFrom(P2, 16)))));

      assertThat(terms.poll(10, TimeUnit.SECONDS)).isEqualTo(Term.of(16));
      assertThat(terms).isEmpty();
      assertThat(freshReceiver.counters())
          .returns(5L, NodeCounters::unknownSenders)
          .returns(2L, NodeCounters::unknownReceivers);
    }
  }
}
