package io.pekkoraft.internal.core.transport.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.Command;
import io.pekkoraft.IndexedResult;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.RaftException;
import io.pekkoraft.RaftException.ChangeRefused;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.SubscriptionFailed;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.SumMachine.Add;
import io.pekkoraft.SumMachine.Get;
import io.pekkoraft.Term;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.admin.MembershipChange;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.RaftStatus.FollowerStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import io.pekkoraft.internal.core.common.values.RaftStatusValue.FollowerValue;
import io.pekkoraft.internal.core.raft.protocol.KeyPage;
import io.pekkoraft.internal.core.raft.protocol.NotificationPage;
import io.pekkoraft.internal.core.raft.protocol.OpenSubscription;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification;
import io.pekkoraft.internal.core.raft.serialization.PekkoCommandCodec;
import io.pekkoraft.protocol.ClientMessage;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.SerialNumber;
import io.pekkoraft.protocol.SessionId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.pattern.StatusReply;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientMessageFormatTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final VersionedConfiguration MEMBERS =
      new VersionedConfiguration(LogIndex.of(4), Configuration.of(PeerId.setOf("p1", "p2", "p3")));

  @AutoClose("shutdownTestKit")
  private final ActorTestKit kit = ActorTestKit.create();

  private final ClientMessageFormat format =
      new ClientMessageFormat(SerializationExtension.get(kit.system()));

  private <T> ActorRef<T> ignoreRef() {
    return kit.system().ignoreRef();
  }

  private Stream<ClientMessage> requests() {
    var session = SessionId.of(9);
    return Stream.of(
        new ClientMessage.Propose<>(new Add(1), ignoreRef()),
        new ClientMessage.Read<>(new Get(), ReadConsistency.linearizable(), ignoreRef()),
        new ClientMessage.Read<>(new Get(), ReadConsistency.lease(), ignoreRef()),
        new ClientMessage.Read<>(new Get(), ReadConsistency.follower(), ignoreRef()),
        new ClientMessage.Read<>(
            new Get(), ReadConsistency.stale(Duration.ofMillis(1500)), ignoreRef()),
        new ClientMessage.Read<>(new Get(), ReadConsistency.atLeast(LogIndex.of(7)), ignoreRef()),
        new ClientMessage.Read<>(new Get(), ReadConsistency.session(), ignoreRef()),
        new ClientMessage.ReadWithIndex<>(new Get(), ReadConsistency.linearizable(), ignoreRef()),
        new ClientMessage.ReadWithIndex<>(
            new OpenSubscription(), ReadConsistency.linearizable(), ignoreRef()),
        new ClientMessage.PollNotifications(
            GroupId.of(300), LogIndex.of(7), Optional.of(P2), ignoreRef()),
        new ClientMessage.PollKeys(
            GroupId.of(300), Keys.prefix("/a"), LogIndex.of(7), Optional.of(P2), 3, ignoreRef()),
        new ClientMessage.PollKeys(
            GroupId.of(300), Keys.exact("a"), LogIndex.of(7), Optional.empty(), 1, ignoreRef()),
        new ClientMessage.OpenSession(ignoreRef()),
        new ClientMessage.ProposeOnce<>(new SerialNumber(session, 5, 3), new Add(1), ignoreRef()),
        new ClientMessage.KeepAlive(session, 3, ignoreRef()),
        new ClientMessage.CloseSession(session, ignoreRef()),
        new ClientMessage.TransferLeadership(Optional.of(P2), ignoreRef()),
        new ClientMessage.TransferLeadership(Optional.empty(), ignoreRef()),
        new ClientMessage.TakeSnapshot(ignoreRef()),
        new ClientMessage.ChangeMembership(
            new MembershipChange(
                PeerId.setOf("p4"), PeerId.setOf("p1"), PeerId.setOf("p5"), LogIndex.of(4)),
            ignoreRef()),
        new ClientMessage.SkipEntry(LogIndex.of(7), ignoreRef()),
        new ClientMessage.Upgrade(true, ignoreRef()),
        new ClientMessage.RepairState(ignoreRef()),
        new ClientMessage.GetMembers(ignoreRef()),
        new ClientMessage.Explain(ignoreRef()),
        new ClientMessage.GetStatus(ignoreRef()));
  }

  @Test
  @DisplayName("the manifest of a result can name only a command or a query")
  void manifestOfResult() {
    var codec = new PekkoCommandCodec(SerializationExtension.get(kit.system()));
    var emptyArray = (byte) 0x80;

    for (var name : List.of("java.lang.ProcessBuilder", "no.such.Class")) {
      var manifest = ("result of " + name).getBytes(StandardCharsets.UTF_8);
      var payload = ByteBuffer.allocate(Integer.BYTES + Short.BYTES + manifest.length + 1);
      payload.putInt(47005).putShort((short) manifest.length).put(manifest).put(emptyArray);

      assertThatThrownBy(() -> codec.decodeResult(Bytes.wrap(payload.array())))
          .hasMessageContaining(name + ", which is not a command or a query");
    }
  }

  @Test
  @DisplayName("each request can be read back, and gets the replyTo that the reader supplies")
  void requestsRoundTrip() throws IOException {
    for (var request : requests().toList()) {
      ActorRef<Object> ignored = ignoreRef();
      assertThat(format.readRequest(format.write(request), ignored)).isEqualTo(request);
      ActorRef<Object> other = kit.createTestProbe(Object.class).ref();
      assertThat(replyTo(format.readRequest(format.write(request), other))).isEqualTo(other);
    }
  }

  private static Object replyTo(ClientMessage message) {
    if (message instanceof Request<?> request) {
      return request.replyTo();
    } else if (message instanceof ClientMessage.Explain explain) {
      return explain.replyTo();
    }
    return ((ClientMessage.GetStatus) message).replyTo();
  }

  @Test
  @DisplayName("the format supports all requests except those that are never sent to another node")
  void coversAllRemoteRequests() {
    var allTypes =
        Stream.of(ClientMessage.class)
            .flatMap(ClientMessageFormatTest::concreteTypes)
            .map(Class::getSimpleName)
            .collect(Collectors.toSet());
    var coveredTypes =
        requests().map(request -> request.getClass().getSimpleName()).collect(Collectors.toSet());
    var localOnlyTypes = Set.of("PrepareToStop");
    coveredTypes.addAll(localOnlyTypes);
    assertThat(coveredTypes).isEqualTo(allTypes);
  }

  private static Stream<Class<?>> concreteTypes(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses())
            .flatMap(ClientMessageFormatTest::concreteTypes)
        : Stream.of(type);
  }

  @Test
  @DisplayName("the value of each successful StatusReply can be read back")
  void statusRepliesRoundTrip() throws IOException {
    for (var value :
        List.of(
            "result",
            5L,
            new IndexedResult<>("result", LogIndex.of(3)),
            new NotificationPage(
                List.of(
                    new SerializedNotification(
                        LogIndex.of(3), List.of(Bytes.wrap(new byte[] {1}), Bytes.EMPTY))),
                Optional.of(P2)),
            new KeyPage(new NotificationPage(List.of(), Optional.of(P2)), LogIndex.of(4)),
            SessionId.of(9),
            P2,
            new LogPosition(Term.of(3), LogIndex.of(8)),
            MEMBERS)) {
      var read = (StatusReply<?>) format.readReply(format.writeReply(StatusReply.success(value)));
      assertThat(read.getValue()).isEqualTo(value);
    }
  }

  @Test
  @DisplayName("a RaftStatus and an Explanation can be read back")
  void raftStatusAndExplanationRoundTrip() throws IOException {
    var followers =
        new TreeMap<PeerId, RaftStatus.FollowerStatus>(
            Map.of(
                P2,
                new FollowerValue(LogIndex.of(3), LogIndex.of(4), FollowerStatus.State.REPLICATE)));
    var status =
        RaftStatusValue.recovering(P1, "kv")
            .withRole(RaftStatus.Role.LEADER)
            .withTerm(Term.of(3))
            .withLeader(Optional.of(P1))
            .withCommitIndex(LogIndex.of(5))
            .withLastIndex(LogIndex.of(6))
            .withFollowers(followers)
            .withConfiguration(MEMBERS)
            .withIncarnationMismatch(true)
            .withGroupId(GroupId.of(300));
    var problems = List.of(Problem.of(Problem.Kind.DISK_FULL, "is full").withAdvice("Enlarge it."));
    for (var reply : List.of(status, new Explanation("kv", P1, Optional.of(status), problems))) {
      assertThat(format.readReply(format.writeReply(reply))).isEqualTo(reply);
    }
  }

  @Test
  @DisplayName("a problem of a kind that only a newer version has keeps its text")
  void newerKindOfProblem() throws IOException {
    var problems = List.of(Problem.of(Problem.Kind.DISK_FULL, "is new"));
    var bytes = format.writeReply(new Explanation("kv", P1, Optional.empty(), problems));
    var newer = new String(bytes, StandardCharsets.ISO_8859_1).replace("DISK_FULL", "DISK_GONE");

    var read = (Explanation) format.readReply(newer.getBytes(StandardCharsets.ISO_8859_1));

    assertThat(read.problems().get(0).kind()).isEqualTo(Problem.Kind.UNKNOWN);
    assertThat(read.description()).isEqualTo("p1 is new");
  }

  @Test
  @DisplayName("each error keeps its type, message, reason and leader")
  void errorsRoundTrip() throws IOException {
    var allTypes = Set.of(RaftException.class.getPermittedSubclasses());
    var errors =
        List.of(
            new NotLeader("p2 is the leader", Optional.of(P2)),
            new NotLeader("no leader", Optional.empty()),
            new ChangeRefused(ChangeRefused.Reason.OUTDATED, "stale"),
            new RaftException.Overloaded("full"),
            new CommandRefused(CommandRefused.Reason.TOO_LARGE, "too large"),
            new RaftException.OutcomeUnknown("unknown outcome"),
            new RaftException.CommandFailed("command failed", new IllegalStateException("x")),
            new RaftException.SessionExpired("session expired"),
            new SubscriptionFailed(SubscriptionFailed.Reason.OTHER_GROUP, "restored"),
            new RaftException.ResultLost("lost"));
    assertThat(errors.stream().map(Object::getClass).collect(Collectors.toSet()))
        .isEqualTo(allTypes);
    for (var error : errors) {
      var read = (StatusReply<?>) format.readReply(format.writeReply(StatusReply.error(error)));
      assertThat(read.getError()).hasSameClassAs(error).hasMessage(error.getMessage());
      if (error instanceof NotLeader notLeader) {
        assertThat(((NotLeader) read.getError()).leader()).isEqualTo(notLeader.leader());
      } else if (error instanceof ChangeRefused refused) {
        assertThat(((ChangeRefused) read.getError()).reason()).isEqualTo(refused.reason());
      } else if (error instanceof CommandRefused refused) {
        assertThat(((CommandRefused) read.getError()).reason()).isEqualTo(refused.reason());
      }
    }
  }

  @Test
  @DisplayName("a command that can't be serialized is rejected")
  void rejectsUnserializableCommand() {
    assertThatThrownBy(
            () -> format.write(new ClientMessage.Propose<>(new Command<Long>() {}, ignoreRef())))
        .isInstanceOf(RuntimeException.class);
  }

  @Test
  @DisplayName("malformed bytes are rejected when they are read as a request")
  void rejectsMalformedRequest() {
    for (var bytes : List.of(new byte[0], new byte[] {1}, new byte[] {3, 'a', 'b', 'c', 1, 2})) {
      assertThatThrownBy(() -> format.readRequest(bytes, ignoreRef()))
          .isInstanceOf(IOException.class);
    }
  }
}
