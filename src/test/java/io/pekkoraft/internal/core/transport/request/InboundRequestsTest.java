package io.pekkoraft.internal.core.transport.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.transport.NodeCounters.DropCounters;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeMessage.ServiceRequest;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.StubTransport;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests how a node serves requests of other nodes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class InboundRequestsTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final int MAX_REQUESTS = 2;
  private static final long OWN_UID = 7;
  private static final long REQUESTER_UID = 77;

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load());

  private final Address requester = new Address("pekko", "nodes", "127.0.0.1", 7401);
  private final ClientMessageFormat format =
      new ClientMessageFormat(SerializationExtension.get(kit.system()));
  private final NodeTransport nodeTransport =
      new StubTransport("pekko://nodes@127.0.0.1:7402", OWN_UID, this::recordReply);
  private final BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();

  /** The replies of the service, which the test completes. */
  private final List<CompletableFuture<StatusReply<byte[]>>> serviceReplies = new ArrayList<>();

  private final ManualScheduler timers = new ManualScheduler();
  private final DropCounters dropCounters = new DropCounters();

  private void recordReply(Address to, NodeMessage reply) {
    if (to.equals(requester)) {
      replies.add((Reply) reply);
    }
  }

  @BeforeEach
  void reset() {
    replies.clear();
    serviceReplies.clear();
    timers.all().clear();
  }

  private InboundRequests inboundRequests() {
    var inboundRequests =
        new InboundRequests(
            timers, Runnable::run, nodeTransport, format, MAX_REQUESTS, dropCounters);
    inboundRequests.serve(
        "service",
        (content, timeout) -> {
          var reply = new CompletableFuture<StatusReply<byte[]>>();
          serviceReplies.add(reply);
          return reply;
        });
    return inboundRequests;
  }

  private void call(InboundRequests inboundRequests, long number) {
    inboundRequests.onRequest(
        requester,
        new ServiceRequest(
            requester.toString(),
            new RequestId(REQUESTER_UID, number),
            "service",
            5_000,
            new byte[0]));
  }

  private StatusReply<?> awaitReply(long number) throws Exception {
    var reply = replies.poll(10, TimeUnit.SECONDS);
    assertThat(reply).as("reply to request %d", number).isNotNull();
    assertThat(reply.id().number()).isEqualTo(number);
    return (StatusReply<?>) format.readReply(reply.content());
  }

  @Test
  @DisplayName("requests beyond the limit are refused until an earlier request is answered")
  void refusesRequestsBeyondLimit() throws Exception {
    var inboundRequests = inboundRequests();
    call(inboundRequests, 1);
    call(inboundRequests, 2);
    call(inboundRequests, 3);
    assertThat(awaitReply(3).getError()).isInstanceOf(Overloaded.class);
    assertThat(serviceReplies).hasSize(MAX_REQUESTS);

    serviceReplies.get(0).complete(StatusReply.success(new byte[] {7}));
    assertThat(awaitReply(1).getValue()).isEqualTo(new byte[] {7});
    assertThat(timers.all().get(0).isCancelled()).isTrue();

    call(inboundRequests, 4);
    assertThat(serviceReplies).hasSize(MAX_REQUESTS + 1);
  }

  @Test
  @DisplayName("replies that could not be sent are kept for a retry only up to a total size")
  void limitsSizeOfUnsentReplies() {
    var inboundRequests = inboundRequests();
    var halfOfLimit = new byte[InboundRequests.MAX_UNSENT_BYTES / 2];
    for (var number = 1; number <= 10; number++) {
      inboundRequests.onReplyNotSent(
          requester,
          new Reply(requester.toString(), new RequestId(REQUESTER_UID, number), halfOfLimit));
    }
    assertThat(timers.all()).hasSize(2); // One resend timer for each reply that is kept.

    // Resending a reply makes room for another reply.
    timers.all().get(0).task().run();
    inboundRequests.onReplyNotSent(
        requester, new Reply(requester.toString(), new RequestId(REQUESTER_UID, 11), halfOfLimit));
    assertThat(timers.all()).hasSize(3);
  }

  @Test
  @DisplayName("duplicates are recognized only for the nodes that sent the latest requests")
  void remembersOnlyRecentNodes() throws Exception {
    var inboundRequests = inboundRequests();
    call(inboundRequests, 1);
    call(inboundRequests, 2);
    for (var port = 1; port <= InboundRequests.MAX_NODES; port++) {
      var node = new Address("pekko", "nodes", "restarted", port);
      inboundRequests.onRequest(
          node,
          new ServiceRequest(node.toString(), new RequestId(port, 1), "service", 5, new byte[0]));
    }
    // A recognized duplicate would get no reply. The repeated request 1 counts as new, and is
    // refused because MAX_REQUESTS requests are in flight.
    call(inboundRequests, 1);
    assertThat(awaitReply(1).getError()).isInstanceOf(Overloaded.class);
  }

  @Test
  @DisplayName(
      "a request to a service that never replies ends when the requester's timeout expires")
  void timesOutIfServiceNeverReplies() throws Exception {
    var inboundRequests = inboundRequests();
    call(inboundRequests, 1);
    assertThat(inboundRequests.hasRequestsInFlight()).isTrue();

    assertThat(timers.all().get(0).delay()).hasSeconds(5);
    timers.all().get(0).task().run();
    assertThat(inboundRequests.hasRequestsInFlight()).isFalse();

    // A later reply of the service is not sent.
    serviceReplies.get(0).complete(StatusReply.success(new byte[] {7}));
    assertThat(inboundRequests.hasRequestsInFlight()).isFalse();
    call(inboundRequests, 2);
    serviceReplies.get(1).complete(StatusReply.success(new byte[] {7}));
    assertThat(awaitReply(2).getValue()).isEqualTo(new byte[] {7});
    assertThat(replies).isEmpty();
  }
}
