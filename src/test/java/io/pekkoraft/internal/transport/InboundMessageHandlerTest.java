package io.pekkoraft.internal.transport;

import static io.pekkoraft.ConnectedNodes.OVER_ARTERY;
import static io.pekkoraft.Futures.awaitUntil;
import static org.apache.pekko.actor.ActorRef.noSender;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.ClientMessage;
import io.pekkoraft.ConnectedNodes;
import io.pekkoraft.GroupId;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.Term;
import io.pekkoraft.internal.protocol.Envelope;
import io.pekkoraft.internal.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.transport.NodeMessage.ClientRequest;
import io.pekkoraft.internal.transport.NodeMessage.CoalescedMessages;
import io.pekkoraft.internal.transport.NodeMessage.PeerAnnouncement;
import io.pekkoraft.internal.transport.NodeMessage.PeerDelivery;
import io.pekkoraft.internal.transport.NodeMessage.Reply;
import io.pekkoraft.internal.transport.NodeMessage.RequestId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Messages of other nodes over Artery. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InboundMessageHandlerTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");

  private final ConnectedNodes nodes =
      new ConnectedNodes(OVER_ARTERY + "pekko-raft.node.unreachable-after = 10s", "p1", "p2", "p3");
  private final ConnectedNodes others = new ConnectedNodes(OVER_ARTERY, "p2");
  private final RaftNode here = RaftNode.get(nodes.system("p1"));
  private final RaftNode second = RaftNode.get(nodes.system("p2"));
  private final BlockingQueue<Term> heard = new LinkedBlockingQueue<>();
  private final BlockingQueue<ClientMessage> asked = new LinkedBlockingQueue<>();

  @BeforeAll
  void serve() {
    var where = PeerLocator.of(nodes.addresses());
    for (var node : List.of(here, second, RaftNode.get(others.system("p2")))) {
      node.useLocator("kv", where);
    }
    here.serve(localPeers(heard));
  }

  private LocalPeers localPeers(BlockingQueue<Term> terms) {
    return new LocalPeers() {
      @Override
      public boolean tell(String group, PeerId to, Envelope envelope) {
        return to.equals(P1) && terms.add(envelope.message().term());
      }

      @Override
      public Optional<CompletionStage<Object>> askHere(
          String group,
          PeerId to,
          Function<ActorRef<Object>, ClientMessage> message,
          Duration timeout) {
        asked.add(message.apply(nodes.system("p1").ignoreRef()));
        return Optional.of(
            CompletableFuture.completedStage(StatusReply.success("result " + asked.size())));
      }
    };
  }

  @AfterAll
  void end() {
    nodes.close();
    others.close();
  }

  private static Envelope from(PeerId sender, long term) {
    return new Envelope(GroupId.of(1), new TimeoutNow(sender, Term.of(term)));
  }

  private Term heard() throws InterruptedException {
    return heard.poll(10, TimeUnit.SECONDS);
  }

  @Test
  @DisplayName(
      "a message of an unknown group or sender, or for an absent peer, is counted and dropped")
  void notDelivered() throws Exception {
    var before = here.counters();
    second.send(here.address(), "foreign", P1, from(P2, 1));
    second.send(here.address(), "kv", PeerId.of("p9"), from(P2, 2));
    second.send(here.address(), "kv", P1, from(P3, 3)); // This peer runs on another node.
    second.send(here.address(), "kv", P1, from(PeerId.of("p8"), 4));
    second.send(here.address(), "kv", P1, from(P2, 5));

    assertThat(heard()).isEqualTo(Term.of(5));
    var after = here.counters();
    assertThat(after.unknownReceivers() - before.unknownReceivers()).isEqualTo(2);
    assertThat(after.unknownSenders() - before.unknownSenders()).isGreaterThanOrEqualTo(2);
    assertThat(heard).isEmpty();
  }

  @Test
  @DisplayName("messages from an unlisted node are dropped, even if its peers have known names")
  void unknownNode() throws Exception {
    var unlisted = RaftNode.get(others.system("p2"));
    var before = here.counters().unknownSenders();
    var reply =
        unlisted.ask(
            here.address(),
            "kv",
            P1,
            new ClientMessage.Propose<>(new Add(1), others.system("p2").ignoreRef()),
            Duration.ofSeconds(1));
    unlisted.send(here.address(), "kv", P1, from(P2, 6));
    assertThat(reply).failsWithin(Duration.ofSeconds(10));
    awaitUntil(() -> here.counters().unknownSenders() - before >= 2);
    assertThat(unlisted.uidOf(here.address())).isEmpty();
    assertThat(heard).isEmpty();
  }

  @Test
  @DisplayName("an announced peer is not added unless newcomers are accepted")
  void newcomerRefused() throws Exception {
    var p9 = PeerId.of("p9");
    var unlisted = others.address("p2").toString();
    var before = here.counters().unknownSenders();
    tell(nodes.system("p2"), here, new PeerAnnouncement(unlisted, "kv", p9));
    // This message arrives last, because it uses the same connection.
    second.send(here.address(), "kv", P1, from(P2, 9));
    assertThat(heard()).isEqualTo(Term.of(9));
    assertThat(here.nodeOf("kv", p9)).isEmpty();
    assertThat(here.counters().unknownSenders()).isGreaterThan(before);
  }

  @Test
  @DisplayName(
      "a request that arrives several times is delivered once, and its duplicates are counted")
  void duplicate() throws Exception {
    asked.clear();
    var late = here.counters().late();
    var system = nodes.system("p3");
    var third = RaftNode.get(system);
    var format = new ClientMessageFormat(SerializationExtension.get(system));
    var content = format.write(new ClientMessage.Propose<>(new Add(1), system.ignoreRef()));
    for (var number : List.of(1L, 1L, 2L, 1L, 2L)) {
      tell(
          system,
          here,
          new ClientRequest(
              third.address().toString(), new RequestId(77, number), "kv", P1, 1000, content));
    }
    // This message arrives last, because it uses the same connection.
    third.send(here.address(), "kv", P1, from(P3, 7));
    assertThat(heard()).isEqualTo(Term.of(7));
    assertThat(asked).hasSize(2);
    assertThat(here.counters().late() - late).isGreaterThanOrEqualTo(3);
  }

  @Test
  @DisplayName("a reply to a request from before a restart is dropped")
  void replyAfterARestart() throws Exception {
    var late = here.counters().late();
    var format = new ClientMessageFormat(SerializationExtension.get(nodes.system("p2")));
    var wrong = format.writeReply(StatusReply.success("wrong"));
    for (var number = 1L; number < 5; number++) {
      var id = new RequestId(4711, number);
      tell(nodes.system("p2"), here, new Reply(second.address().toString(), id, wrong));
    }
    second.send(here.address(), "kv", P1, from(P2, 8));
    assertThat(heard()).isEqualTo(Term.of(8));
    assertThat(here.counters().late() - late).isGreaterThanOrEqualTo(4);
    var reply =
        second
            .ask(
                here.address(),
                "kv",
                P1,
                new ClientMessage.Propose<>(new Add(1), nodes.system("p2").ignoreRef()),
                Duration.ofSeconds(10))
            .get(10, TimeUnit.SECONDS);
    assertThat(((StatusReply<?>) reply).getValue().toString()).startsWith("result");
  }

  @Test
  @DisplayName("the requester gets the reply of a service, or its error")
  void service() throws Exception {
    here.serve("echo", InboundMessageHandlerTest::echo);
    assertThat(call(second, "echo", 1).getValue()).isEqualTo(P1);
    assertThat(call(second, "echo", 2).getError())
        .isInstanceOf(RaftException.Overloaded.class)
        .hasMessage("The service is full.");
  }

  @Test
  @DisplayName(
      "a request that a service does not know, or to an unknown service, fails with NotLeader")
  void unknownService() throws Exception {
    here.serve("echo", InboundMessageHandlerTest::echo);
    var before = here.counters().unknownReceivers();
    assertThat(call(second, "echo", 3).getError()).isInstanceOf(RaftException.NotLeader.class);
    assertThat(call(second, "nothing", 1).getError()).isInstanceOf(RaftException.NotLeader.class);
    assertThat(here.counters().unknownReceivers() - before).isEqualTo(2);
  }

  @Test
  @DisplayName("a service gets no request from an unlisted node")
  void serviceForUnlistedNode() throws Exception {
    here.serve("echo", InboundMessageHandlerTest::echo);
    var unknownSenders = here.counters().unknownSenders();
    assertThat(
            RaftNode.get(others.system("p2"))
                .call(here.address(), "echo", new byte[] {1}, Duration.ofSeconds(1)))
        .failsWithin(Duration.ofSeconds(10));
    awaitUntil(() -> here.counters().unknownSenders() > unknownSenders);
  }

  private static Optional<CompletionStage<StatusReply<PeerId>>> echo(
      byte[] content, Duration timeout) {
    return switch (content[0]) {
      case 1 -> Optional.of(CompletableFuture.completedStage(StatusReply.success(P1)));
      case 2 ->
          Optional.of(
              CompletableFuture.completedStage(
                  StatusReply.error(new RaftException.Overloaded("The service is full."))));
      default -> Optional.empty();
    };
  }

  private StatusReply<?> call(RaftNode from, String service, int content) throws Exception {
    return (StatusReply<?>)
        from.call(here.address(), service, new byte[] {(byte) content}, Duration.ofSeconds(10))
            .get(10, TimeUnit.SECONDS);
  }

  @Test
  @DisplayName("each message in a coalesced message is validated individually")
  void coalesced() throws Exception {
    try (var two = new ConnectedNodes(OVER_ARTERY, "p1", "p2")) {
      var reader = RaftNode.get(two.system("p1"));
      var from = two.address("p2").toString();
      var terms = new LinkedBlockingQueue<Term>();
      reader.useLocator("kv", PeerLocator.of(two.addresses()));
      reader.serve(localPeers(terms));

      var unlisted = nodes.address("p2").toString();
      var fromUnlisted = new PeerDelivery(unlisted, "kv", P2, P1, from(P2, 10));
      tell(
          two.system("p2"),
          reader,
          new CoalescedMessages(unlisted, List.of(fromUnlisted, fromUnlisted)));
      tell(
          two.system("p2"),
          reader,
          new CoalescedMessages(
              from,
              List.of(
                  new PeerDelivery(from, "foreign", P2, P1, from(P2, 11)),
                  new PeerDelivery(from, "kv", P2, PeerId.of("p9"), from(P2, 12)),
                  // No node is listed for p3.
                  new PeerDelivery(from, "kv", P3, P1, from(P3, 13)),
                  // This peer runs on another node.
                  new PeerDelivery(from, "kv", P1, P1, from(P1, 14)),
                  // The sender of the delivery differs from that of its message.
                  new PeerDelivery(from, "kv", P2, P1, from(P3, 15)),
                  new PeerDelivery(from, "kv", P2, P1, from(P2, 16)))));

      assertThat(terms.poll(10, TimeUnit.SECONDS)).isEqualTo(Term.of(16));
      assertThat(terms).isEmpty();
      assertThat(reader.counters())
          .returns(5L, NodeCounters::unknownSenders)
          .returns(2L, NodeCounters::unknownReceivers);
    }
  }

  private static void tell(ActorSystem<?> from, RaftNode to, NodeMessage message) {
    var classic = (ExtendedActorSystem) from.classicSystem();
    classic
        .provider()
        .resolveActorRef(to.address() + "/system/" + ArteryTransport.ENDPOINT)
        .tell(message, noSender());
  }
}
