package io.pekkoraft.internal.core.transport.request;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.RaftException.ResultLost;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.transport.NodeMessage;
import io.pekkoraft.internal.core.transport.NodeMessage.Reply;
import io.pekkoraft.internal.core.transport.NodeMessage.RequestId;
import io.pekkoraft.internal.core.transport.NodeTransport;
import io.pekkoraft.internal.core.transport.PeerKey;
import io.pekkoraft.internal.core.transport.StubTransport;
import io.pekkoraft.internal.core.transport.request.OutboundRequests.Scheduler;
import io.pekkoraft.protocol.ClientMessage;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OutboundRequestsTest {
  private static final Address SELF = new Address("pekko", "kv", "10.0.0.1", 7400);
  private static final Address NODE = new Address("pekko", "kv", "10.0.0.2", 7400);
  private static final long UID = 77;
  private static final RequestId ANY_REQUEST_ID = new RequestId(1, 1);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final int CBOR_NULL = 0xf6;

  /** The reply of a node on which the requested peer does not run. */
  private static final byte[] EMPTY_REPLY = new byte[0];

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load());

  private final ClientMessageFormat format =
      new ClientMessageFormat(SerializationExtension.get(kit.system()));
  private final NodeTransport nodeTransport = new StubTransport(SELF, UID);
  private final List<Exception> malformed = new ArrayList<>();

  @BeforeEach
  void reset() {
    malformed.clear();
  }

  private OutboundRequests outboundRequests(Scheduler scheduler) {
    return new OutboundRequests(scheduler, nodeTransport, format, 10);
  }

  private CompletableFuture<Object> propose(OutboundRequests outboundRequests) {
    return outboundRequests.ask(
        NODE,
        new PeerKey("kv", PeerId.of("p2")),
        GroupId.NONE,
        GroupId.NONE,
        new ClientMessage.Propose<>(new Add(1), kit.system().ignoreRef()),
        TIMEOUT);
  }

  private CompletableFuture<Object> askStatus(OutboundRequests outboundRequests) {
    return outboundRequests.ask(
        NODE,
        new PeerKey("kv", PeerId.of("p2")),
        GroupId.NONE,
        GroupId.NONE,
        new ClientMessage.GetStatus(kit.system().ignoreRef()),
        TIMEOUT);
  }

  /** Delivers the reply to a request, and returns whether that request was in flight. */
  private boolean deliverReply(
      OutboundRequests outboundRequests, long requestNumber, byte[] content) {
    return outboundRequests.onReply(
        NODE,
        new Reply(NODE.toString(), new RequestId(UID, requestNumber), content),
        malformed::add);
  }

  /** The error in the {@code StatusReply} with which the future has completed normally. */
  private static Throwable errorOf(CompletableFuture<Object> reply) throws Exception {
    assertThat(reply).isDone();
    return ((StatusReply<?>) reply.get()).getError();
  }

  /** The exception with which the future has failed. */
  private static Throwable failureOf(CompletableFuture<Object> reply) {
    assertThat(reply).isDone();
    try {
      throw new AssertionError("The request did not fail: " + reply.get());
    } catch (ExecutionException e) {
      return e.getCause();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  @DisplayName("the parts of a reply leave its request open, and a part after the last is late")
  void replyInParts() {
    var requests = outboundRequests(new ManualScheduler());
    var parts = new ArrayList<byte[]>();
    var reply = requests.call(NODE, "any", new byte[0], TIMEOUT, parts::add);
    var part = ClientMessageFormat.writePart(new byte[] {7});

    assertThat(deliverReply(requests, 1, part)).isTrue();
    assertThat(reply).isNotDone();
    deliverReply(requests, 1, format.writeReply(StatusReply.success(new byte[] {8})));

    assertThat(reply).isDone();
    assertThat(deliverReply(requests, 1, part)).isFalse();
    assertThat(parts).containsExactly(new byte[] {7});
  }

  @Test
  @DisplayName("a request that times out at once is removed")
  void immediateTimeoutRemovesRequest() {
    var timers = new ManualScheduler();
    var outboundRequests =
        outboundRequests((delay, task) -> {
          task.run();
          return timers.scheduleOnce(delay, task);
        });
    assertThat(failureOf(propose(outboundRequests))).isInstanceOf(TimeoutException.class);
    assertThat(outboundRequests.size()).isZero();
    assertThat(timers.all()).hasSize(1).allMatch(ManualScheduler.Timer::isCancelled);
  }

  @Test
  @DisplayName("a request that is answered before its timer is set leaves no timer")
  void immediateReplyCancelsTimer() throws Exception {
    var timers = new ManualScheduler();
    var requests = new OutboundRequests[1];
    requests[0] =
        outboundRequests((delay, task) -> {
          deliverReply(requests[0], 1, format.writeReply(StatusReply.success("y")));
          return timers.scheduleOnce(delay, task);
        });
    var reply = propose(requests[0]);
    assertThat(((StatusReply<?>) reply.get()).getValue()).isEqualTo("y");
    assertThat(requests[0].size()).isZero();
    assertThat(timers.all()).hasSize(1).allMatch(ManualScheduler.Timer::isCancelled);
  }

  @Test
  @DisplayName("every outcome removes the timer and the request, and later replies are ignored")
  void everyOutcomeRemovesRequest() throws Exception {
    var timers = new ManualScheduler();
    var outboundRequests = outboundRequests(timers);
    var timedOut = propose(outboundRequests);
    var answered = propose(outboundRequests);
    var toUnreachableNode = propose(outboundRequests);
    var cancelled = propose(outboundRequests);
    assertThat(timers.all()).allMatch(timer -> timer.delay().equals(TIMEOUT));

    timers.all().get(0).task().run();
    assertThat(failureOf(timedOut)).isInstanceOf(TimeoutException.class);
    assertThat(deliverReply(outboundRequests, 2, EMPTY_REPLY)).isTrue();
    assertThat(errorOf(answered)).isInstanceOf(NotLeader.class);
    cancelled.cancel(false);
    outboundRequests.failRequestsTo(NODE, outboundRequests.latestRequestNumber());
    assertThat(errorOf(toUnreachableNode)).isInstanceOf(OutcomeUnknown.class);

    assertThat(outboundRequests.size()).isZero();
    assertThat(timers.all()).hasSize(4).allMatch(ManualScheduler.Timer::isCancelled);
    for (var number = 1L; number <= 4; number++) {
      assertThat(deliverReply(outboundRequests, number, EMPTY_REPLY)).isFalse();
    }
    assertThat(malformed).isEmpty();
  }

  @Test
  @DisplayName("a request that a full send queue has dropped fails with Overloaded")
  void droppedRequestIsOverloaded() throws Exception {
    var outboundRequests = outboundRequests(new ManualScheduler());
    var dropped = propose(outboundRequests);
    outboundRequests.onRequestNotSent(
        new NodeMessage.ServiceRequest(
            SELF.toString(), new RequestId(UID, 1), "any", 1, new byte[0]));
    assertThat(errorOf(dropped)).isInstanceOf(Overloaded.class);
    assertThat(outboundRequests.size()).isZero();
  }

  @Test
  @DisplayName(
      "an unreadable reply causes OutcomeUnknown, or ResultLost if the reply contains a result")
  void unreadableReplyFailsRequest() throws Exception {
    var outboundRequests = outboundRequests(new ManualScheduler());
    var contents =
        List.of(
            replyBytes("versioned-configuration", 1),
            replyBytes("from a newer version", 1),
            replyBytes("session-id", CBOR_NULL));
    for (var content : contents) {
      var reply = propose(outboundRequests);
      assertThat(deliverReply(outboundRequests, outboundRequests.latestRequestNumber(), content))
          .isTrue();
      assertThat(errorOf(reply)).isInstanceOf(OutcomeUnknown.class);
    }
    assertThat(malformed).hasSize(contents.size());
    var result = propose(outboundRequests);
    assertThat(
            deliverReply(
                outboundRequests, outboundRequests.latestRequestNumber(), replyBytes("result", 1)))
        .isTrue();
    assertThat(errorOf(result)).isInstanceOf(ResultLost.class);
    assertThat(malformed).hasSize(contents.size() + 1);
  }

  /** A serialized reply: the length of the type's name, that name, and one byte of content. */
  private static byte[] replyBytes(String name, int content) {
    var bytes = new byte[name.length() + 2];
    bytes[0] = (byte) name.length();
    System.arraycopy(name.getBytes(StandardCharsets.US_ASCII), 0, bytes, 1, name.length());
    bytes[name.length() + 1] = (byte) content;
    return bytes;
  }

  @Test
  @DisplayName("an error reply also fails a request whose reply type is not StatusReply")
  void errorReplyFailsGetStatus() {
    var outboundRequests = outboundRequests(new ManualScheduler());
    var refused = askStatus(outboundRequests);
    var full = format.writeReply(StatusReply.error(new Overloaded("full")));
    assertThat(deliverReply(outboundRequests, 1, full)).isTrue();
    assertThat(failureOf(refused)).isInstanceOf(TimeoutException.class).hasMessage("full");
    assertThat(malformed).isEmpty();
  }

  @Test
  @DisplayName("a reply of another type than the requested one fails the request")
  void replyOfWrongTypeFailsRequest() {
    var outboundRequests = outboundRequests(new ManualScheduler());
    var status = askStatus(outboundRequests);
    assertThat(deliverReply(outboundRequests, 1, format.writeReply(StatusReply.success("y"))))
        .isTrue();
    assertThat(failureOf(status)).isInstanceOf(TimeoutException.class);
    assertThat(malformed).hasSize(1);
  }

  @Test
  @DisplayName("the timeout of a sent request is clamped to the range from 1 ms to 1 day")
  void clampsTimeoutOfSentRequest() {
    var timers = new ManualScheduler();
    var outboundRequests = outboundRequests(timers);
    for (var timeout : List.of(Duration.ofDays(400), Duration.ZERO, Duration.ofSeconds(-5))) {
      outboundRequests.call(NODE, "any", new byte[0], timeout, null);
    }
    assertThat(timers.all().stream().map(timer -> timer.delay()))
        .containsExactly(Duration.ofDays(1), Duration.ofMillis(1), Duration.ofMillis(1));
  }

  @Test
  @DisplayName("the timeout of a received request is clamped to the range from 1 ms to 1 day")
  void clampsTimeoutOfReceivedRequest() {
    var forged =
        new NodeMessage.ServiceRequest("", ANY_REQUEST_ID, "any", Long.MAX_VALUE, new byte[0]);
    assertThat(forged.timeout()).isEqualTo(Duration.ofDays(1));
    assertThat(
            new NodeMessage.ServiceRequest("", ANY_REQUEST_ID, "any", Long.MIN_VALUE, new byte[0])
                .timeout())
        .isEqualTo(Duration.ofMillis(1));
  }

  @Test
  @DisplayName("a refusal with an unknown or missing reason means an unknown outcome")
  void unknownReasonMeansUnknownOutcome() {
    for (var type :
        List.of(
            SerializedRaftException.Type.CHANGE_REFUSED,
            SerializedRaftException.Type.COMMAND_REFUSED)) {
      var withUnknownReason =
          new SerializedRaftException(
              type, "newer message", Optional.empty(), Optional.of("NEWER_REASON"));
      assertThat(withUnknownReason.asException())
          .isInstanceOf(OutcomeUnknown.class)
          .hasMessageContaining("NEWER_REASON")
          .hasMessageContaining("newer message");
      var withoutReason =
          new SerializedRaftException(type, "newer message", Optional.empty(), Optional.empty());
      assertThat(withoutReason.asException())
          .isInstanceOf(OutcomeUnknown.class)
          .hasMessageContaining("none given");
    }
  }
}
