package io.pekkoraft.internal.core.raft.leader;

import static io.pekkoraft.internal.core.raft.role.GivenPeer.given;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.P2;
import static io.pekkoraft.internal.core.raft.role.SampleGroup.accepted;
import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.Command;
import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.core.common.util.MessageBatcher;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.RequestBatch;
import io.pekkoraft.internal.core.raft.role.PeerUnderTest;
import io.pekkoraft.internal.core.raft.rules.apply.CommandCodec.Encoded;
import io.pekkoraft.internal.core.raft.rules.apply.SerializedCommand;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec;
import io.pekkoraft.internal.core.raft.rules.apply.TextCodec.Text;
import io.pekkoraft.protocol.ClientMessage.Propose;
import io.pekkoraft.protocol.ClientMessage.Request;
import io.pekkoraft.protocol.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.apache.pekko.pattern.StatusReply;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class RequestBatchTest {
  private final TextCodec codec = new TextCodec();

  private SerializedCommand<String> withoutCopy(String text) {
    return new SerializedCommand<>(Text.class, new Encoded(codec.encode(new Text(text)), null));
  }

  private static List<TestInbox<StatusReply<String>>> receivesBatch(
      PeerUnderTest peer, List<Command<String>> commands) {
    var mailbox = new ArrayList<RaftMessage>();
    var batcher = new MessageBatcher<Request<?>>(batch -> mailbox.add(new RequestBatch(batch)));
    var replies = new ArrayList<TestInbox<StatusReply<String>>>();
    for (var command : commands) {
      replies.add(TestInbox.create());
      batcher.tell(new Propose<>(command, replies.getLast().getRef()));
    }
    assertThat(mailbox).hasSize(1);
    peer.receives(mailbox.getFirst());
    return replies;
  }

  @Test
  @DisplayName("the commands of a batch are sent together, in order, and each has its own outcome")
  void ownOutcomes() {
    var leader =
        given()
            .withSettings("proposals { max-pending = 2, max-command-size = 10 }")
            .replicatingLeader();
    leader.clearOutput();

    var replies =
        receivesBatch(
            leader,
            List.of(
                withoutCopy("a"),
                withoutCopy("unreadable"),
                withoutCopy("12345678901"),
                new Text("b"),
                withoutCopy("c")));

    assertThat(leader.sentTo(P2, AppendEntries.class)).hasSize(1);
    assertThat(leader.lastIndex()).isEqualTo(3);
    leader.receives(accepted(P2, 3));
    var outcomes = replies.stream().map(TestInbox::receiveMessage).toList();
    assertThat(outcomes.get(1).getError()).hasMessageContaining("no such class");
    assertThat(outcomes.get(2).getError()).isInstanceOf(CommandRefused.class);
    assertThat(outcomes.get(4).getError()).isInstanceOf(Overloaded.class);
    assertThat(outcomes.get(0).getValue()).isEqualTo("a");
    assertThat(outcomes.get(3).getValue()).isEqualTo("a,b");
  }

  @Test
  @DisplayName("bytes that nobody has read back do not enter the log unless they are readable")
  void unreadableBytes() {
    var leader = given().leader();

    receivesBatch(leader, List.of(withoutCopy("unreadable")));

    assertThat(leader.lastIndex()).isEqualTo(1);
  }

  @Test
  @DisplayName("a follower redirects each command of a batch")
  void follower() {
    var replies = receivesBatch(given().follower(), List.of(withoutCopy("a"), new Text("b")));

    assertThat(replies)
        .allSatisfy(it -> assertThat(it.receiveMessage().getError()).isInstanceOf(NotLeader.class));
  }

  @Test
  @DisplayName("two leaders that receive the same command do not share its deserialized copy")
  void copyIsNotShared() {
    var encoded = codec.encodeProposal(new Text("a"));
    var command = new SerializedCommand<String>(Text.class, encoded);

    assertThat(command.readBackWith(codec).readBack()).isSameAs(encoded.readBack());
    assertThat(command.readBackWith(codec).readBack())
        .isEqualTo(encoded.readBack())
        .isNotSameAs(encoded.readBack());
  }
}
