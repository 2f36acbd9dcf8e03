package io.pekkoraft.internal.core.group.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.client.PendingRequest.Retry;
import io.pekkoraft.internal.core.group.client.PendingRequest.Target;
import io.pekkoraft.protocol.ClientMessage.GetMembers;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.ClientMessage.TakeSnapshot;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Tests the retries of requests that use no client session. */
class RequestRetrierTest {
  private static final List<PeerId> PEERS = List.of(PeerId.of("p1"), PeerId.of("p2"));
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** The value of {@code InternalLimits.RETRY_BACKOFF}. */
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(20);

  /** The requests without a reply, oldest first. */
  private final Deque<Sent> sent = new ArrayDeque<>();

  /** The outcomes of the requests. Each is a reply, an exception or a {@link TimedOut}. */
  private final List<Object> outcomes = new ArrayList<>();

  private final RequestRetrier requests =
      new RequestRetrier(
          new ClientSetup(
              "group",
              () -> PEERS,
              PeerSettings.create(ConfigFactory.load("in-memory.conf").getConfig("pekko-raft")),
              new Transport(),
              () -> this.now,
              new Random(1)),
          reply -> this.requests.answered(reply),
          () -> {});

  private long now;

  private record Sent(PeerId to, Request<?> request, Consumer<StatusReply<Object>> onReply) {}

  private enum TimedOut {
    WITHOUT_EFFECT,
    OUTCOME_UNKNOWN
  }

  private final class Transport implements PeerTransport {
    @Override
    @SuppressWarnings("unchecked") // The test replies with the type that the request expects.
    public <A> boolean ask(
        PeerId to,
        Function<ActorRef<StatusReply<A>>, Request<A>> request,
        Duration timeout,
        Consumer<StatusReply<A>> onReply) {
      sent.add(
          new Sent(
              to,
              request.apply(TestInbox.<StatusReply<A>>create().getRef()),
              reply -> onReply.accept((StatusReply<A>) (Object) reply)));
      return true;
    }
  }

  private final class Callback implements PendingRequest.Callback<LogPosition> {
    @Override
    public void succeeded(LogPosition reply) {
      outcomes.add(reply);
    }

    @Override
    public void failed(Throwable failure) {
      outcomes.add(failure);
    }

    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      outcomes.add(hadNoEffect ? TimedOut.WITHOUT_EFFECT : TimedOut.OUTCOME_UNKNOWN);
    }
  }

  private void ask(Retry retry) {
    ask(retry, Target.LEADER);
  }

  private void ask(Retry retry, Target target) {
    requests.add(
        new PendingRequest<>(
            TakeSnapshot::new, target, retry, now + TIMEOUT.toNanos(), new Callback()));
  }

  private void failOldest(RaftException reason) {
    sent.remove().onReply().accept(StatusReply.error(reason));
  }

  private void advanceTime(Duration time) {
    now += time.toNanos();
    requests.tick();
  }

  @Test
  @DisplayName("a request that must not be repeated is sent again only if it had no effect")
  void once() {
    requests.markLeader(PEERS.get(0));
    ask(Retry.AT_MOST_ONCE);
    failOldest(new NotLeader(Optional.of(PEERS.get(1))));
    requests.markLeader(PEERS.get(1));
    sent.remove(); // Removes the request that searches for the leader.
    assertThat(sent).hasSize(1);
    advanceTime(TIMEOUT.minusNanos(1));
    assertThat(sent).hasSize(1);
    var unknown = new OutcomeUnknown("The leader has stepped down.");
    failOldest(unknown);
    assertThat(sent).isEmpty();
    assertThat(outcomes).containsExactly(unknown);
  }

  @Test
  @DisplayName("a request that must not be repeated waits until a peer has shown that it leads")
  void findsLeaderFirst() {
    ask(Retry.AT_MOST_ONCE);
    ask(Retry.AT_MOST_ONCE);
    failOldest(new OutcomeUnknown("The node does not answer."));
    assertThat(sent).extracting(Sent::request).hasExactlyElementsOfTypes(GetMembers.class);
    assertThat(outcomes).isEmpty();
    answerLeaderSearch();
    assertThat(sent)
        .extracting(Sent::request)
        .hasExactlyElementsOfTypes(TakeSnapshot.class, TakeSnapshot.class);
  }

  /** Answers the {@code GetMembers} request that searches for the leader, as a leader would. */
  private void answerLeaderSearch() {
    sent.remove()
        .onReply()
        .accept(StatusReply.success(VersionedConfiguration.initial(Configuration.of(PEERS))));
  }

  @Test
  @DisplayName(
      "a request that a leader refuses repeatedly, as during a transfer, waits between attempts")
  void transfer() {
    requests.markLeader(PEERS.get(0));
    ask(Retry.AT_MOST_ONCE);
    var transferring = new NotLeader(Optional.of(PEERS.get(1)));
    failOldest(transferring);
    answerLeaderSearch();
    assertThat(sent).extracting(Sent::request).hasExactlyElementsOfTypes(TakeSnapshot.class);
    failOldest(transferring);
    advanceTime(RETRY_BACKOFF);
    answerLeaderSearch();
    failOldest(transferring);
    assertThat(sent).isEmpty();
    advanceTime(RETRY_BACKOFF);
    assertThat(sent).hasSize(1);
  }

  @Test
  @DisplayName("a request fails at once if the search for the leader is refused as overloaded")
  void overloadedSearch() {
    ask(Retry.AT_MOST_ONCE);
    var overloaded = new Overloaded("full");
    failOldest(overloaded);
    assertThat(outcomes).containsExactly(overloaded);
  }

  @Test
  @DisplayName("a request that changes nothing is sent again when its outcome is unknown")
  void idempotent() {
    ask(Retry.IDEMPOTENT);
    failOldest(new OutcomeUnknown("The leader has stepped down."));
    assertThat(sent).hasSize(1);
    assertThat(outcomes).isEmpty();
  }

  @Test
  @DisplayName("after its outcome was unknown twice, a request waits before the next attempt")
  void repeatedlyUnknown() {
    ask(Retry.IDEMPOTENT);
    var unknown = new OutcomeUnknown("The reply can't be deserialized.");
    failOldest(unknown);
    failOldest(unknown);
    assertThat(sent).isEmpty();
    advanceTime(RETRY_BACKOFF.multipliedBy(2));
    assertThat(sent).hasSize(1);
  }

  @Test
  @DisplayName(
      "a read that a follower can't serve is sent at once to the leader that the follower names")
  void followerRead() {
    ask(Retry.IDEMPOTENT, Target.ANY_PEER);
    var follower = sent.element().to();
    var leader = PEERS.stream().filter(peer -> !peer.equals(follower)).findFirst().orElseThrow();
    failOldest(new NotLeader(Optional.of(leader)));
    assertThat(sent.element().to()).isEqualTo(leader);
  }

  @Test
  @DisplayName(
      "an AT_MOST_ONCE or IDEMPOTENT request fails without a retry if the leader is overloaded")
  void overloaded() {
    requests.markLeader(PEERS.get(0));
    ask(Retry.AT_MOST_ONCE);
    ask(Retry.IDEMPOTENT);
    var overloaded = new Overloaded("full");
    failOldest(overloaded);
    failOldest(overloaded);
    assertThat(sent).isEmpty();
    assertThat(outcomes).containsExactly(overloaded, overloaded);
  }

  @Test
  @DisplayName("a request that times out while it waits for its retry is not sent again")
  void noRetryAfterTimeout() {
    requests.markLeader(PEERS.get(0));
    ask(Retry.UNTIL_DEADLINE);
    failOldest(new NotLeader(Optional.empty()));
    advanceTime(TIMEOUT);
    assertThat(outcomes).containsExactly(TimedOut.WITHOUT_EFFECT);
    assertThat(sent).isEmpty();
  }

  @Test
  @DisplayName(
      "a timeout reports no effect if the request was never sent, and an unknown outcome if it was")
  void timedOut() {
    ask(Retry.AT_MOST_ONCE);
    advanceTime(TIMEOUT);
    // Only the search for the leader was sent.
    assertThat(outcomes).containsExactly(TimedOut.WITHOUT_EFFECT);
    requests.markLeader(PEERS.get(0));
    ask(Retry.AT_MOST_ONCE);
    advanceTime(TIMEOUT);
    assertThat(outcomes).containsExactly(TimedOut.WITHOUT_EFFECT, TimedOut.OUTCOME_UNKNOWN);
  }
}
