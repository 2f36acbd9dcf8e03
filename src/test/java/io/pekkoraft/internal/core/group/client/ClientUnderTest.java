package io.pekkoraft.internal.core.group.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.core.common.settings.InternalLimits;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.group.client.ClientEvent.TimerKey;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.protocol.ClientMessage.OpenSession;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.RaftClientRequest;
import io.pekkoraft.protocol.SessionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.pattern.StatusReply;

/**
 * A client under test. The test advances the client's clock, and answers the client's requests in
 * place of the peers p1, p2 and p3.
 */
final class ClientUnderTest {
  static final PeerId P1 = PeerId.of("p1");
  static final PeerId P2 = PeerId.of("p2");
  static final PeerId P3 = PeerId.of("p3");

  private final List<Sent> sent = new ArrayList<>();
  private final Set<PeerId> unreachable = new TreeSet<>();
  private final Set<PeerId> local = new TreeSet<>();
  private final BehaviorTestKit<Object> kit;
  private long now = 1_000_000_000L;

  /** A request that the client has sent, with the function through which the test replies. */
  record Sent(PeerId to, Request<?> message, Consumer<StatusReply<Object>> onReply) {}

  /**
   * @param settings HOCON that overrides settings below {@code pekko-raft}
   */
  ClientUnderTest(String settings) {
    this(settings, Duration.ZERO);
  }

  ClientUnderTest(String settings, Duration startTime) {
    var config =
        PeerSettings.create(
            InternalLimits.allowedIn(
                ConfigFactory.parseString(settings)
                    .withFallback(ConfigFactory.load("in-memory.conf").getConfig("pekko-raft"))));
    var transport =
        new PeerTransport() {
          @Override
          @SuppressWarnings("unchecked") // The test replies with the type that the request expects.
          public <A> boolean ask(
              PeerId to,
              Function<ActorRef<StatusReply<A>>, Request<A>> request,
              Duration timeout,
              Consumer<StatusReply<A>> onReply) {
            if (unreachable.contains(to)) {
              return false;
            }
            var message = request.apply(TestInbox.<StatusReply<A>>create().getRef());
            sent.add(
                new Sent(to, message, reply -> onReply.accept((StatusReply<A>) (Object) reply)));
            return true;
          }

          @Override
          public boolean isLocal(PeerId peer) {
            return local.contains(peer);
          }
        };
    Behavior<RaftClientRequest> behavior =
        RaftClientActor.create(
            new ClientSetup(
                "group", () -> List.of(P1, P2, P3), config, transport, () -> now, new Random(1)),
            startTime);
    kit = BehaviorTestKit.create(behavior.unsafeCast());
  }

  ClientUnderTest() {
    this("");
  }

  /**
   * A client whose leader is p1 and whose session 2 is open. The session's first command was
   * applied at index 3, so the next command has sequence number 2.
   */
  static ClientUnderTest withSession(String settings) {
    var client = new ClientUnderTest(settings);
    var first = client.proposes("first");
    client.getsReply(OpenSession.class, SessionId.of(2));
    client.getsReply(ProposeOnce.class, new IndexedResult<>("first", LogIndex.of(3)));
    assertThat(first.receiveMessage().getValue()).isEqualTo("first");
    return client;
  }

  // Messages that the test sends to the client.

  TestInbox<StatusReply<String>> proposes(String command) {
    var inbox = TestInbox.<StatusReply<String>>create();
    receives(new RaftClientRequest.Propose<>(new Text(command), inbox.getRef()));
    return inbox;
  }

  TestInbox<StatusReply<String>> reads(ReadConsistency consistency) {
    var inbox = TestInbox.<StatusReply<String>>create();
    receives(new RaftClientRequest.Read<>(new Text("?"), consistency, inbox.getRef()));
    return inbox;
  }

  TestInbox<Done> closes() {
    var inbox = TestInbox.<Done>create();
    receives(new RaftClientRequest.Close(inbox.getRef()));
    return inbox;
  }

  void runsBeside(PeerId peer) {
    local.add(peer);
  }

  void cannotReach(PeerId peer) {
    unreachable.add(peer);
  }

  private void receives(Object event) {
    kit.run(event);
    processMailbox();
  }

  private void processMailbox() {
    while (kit.isAlive() && kit.selfInbox().hasMessages()) {
      kit.run(kit.selfInbox().receiveMessage());
    }
  }

  void advanceMillis(long millis) {
    now += Duration.ofMillis(millis).toNanos();
    receives(TimerKey.TICK);
  }

  void keepAliveIsDue() {
    receives(TimerKey.KEEP_ALIVE);
  }

  void getsReply(Sent request, Object result) {
    request.onReply().accept(StatusReply.success(result));
    processMailbox();
  }

  void getsError(Sent request, RaftException error) {
    request.onReply().accept(StatusReply.error(error));
    processMailbox();
  }

  void getsReply(Class<?> type, Object result) {
    getsReply(sends(type), result);
  }

  // Messages that the client sends, and the client's state.

  /** Asserts that the client has sent exactly one new request, of this type, and returns it. */
  <M> Sent sends(Class<M> type) {
    assertThat(sent).hasSize(1);
    var message = sent.remove(0);
    assertThat(message.message()).isInstanceOf(type);
    return message;
  }

  /** Removes and returns the requests that the client has sent so far. */
  List<Sent> drainSent() {
    var all = List.copyOf(sent);
    sent.clear();
    return all;
  }

  void sendsNothing() {
    assertThat(sent).isEmpty();
  }

  boolean isAlive() {
    return kit.isAlive();
  }

  void stops() {
    kit.signal(PostStop.instance());
  }
}
