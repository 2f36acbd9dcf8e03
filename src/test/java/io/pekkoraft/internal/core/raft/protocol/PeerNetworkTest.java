package io.pekkoraft.internal.core.raft.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.GroupId;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.protocol.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class PeerNetworkTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final PeerId P3 = PeerId.of("p3");

  private final List<String> sent = new ArrayList<>();

  private class RecordingNetwork implements PeerNetwork {
    @Override
    public void register(ActorRef<RaftMessage> self) {}

    @Override
    public void unregister() {}

    @Override
    public void send(PeerId to, PeerEnvelope envelope) {
      sent.add("direct " + to + " " + envelope.message().term());
    }
  }

  private final class CoalescingNetwork extends RecordingNetwork {
    @Override
    public void sendCoalesced(PeerId to, PeerEnvelope envelope) {
      sent.add("coalesced " + to + " " + envelope.message().term());
    }
  }

  private static PeerEnvelope envelopeInTerm(long term) {
    return new PeerEnvelope(GroupId.of(1), new TimeoutNow(P1, Term.of(term)));
  }

  @Test
  @DisplayName("a network that does not coalesce messages sends them at once")
  void notCoalesced() {
    new RecordingNetwork().sendCoalesced(P2, envelopeInTerm(1));
    assertThat(sent).containsExactly("direct p2 1");
  }

  @Test
  @DisplayName("a filtered network filters direct and coalesced messages, and still coalesces")
  void filter() {
    var seen = new ArrayList<PeerMessage>();
    var filtered =
        new CoalescingNetwork()
            .filtered((to, message) -> to.equals(P2))
            .filtered((to, message) -> seen.add(message));
    filtered.send(P2, envelopeInTerm(1));
    filtered.sendCoalesced(P2, envelopeInTerm(2));
    filtered.send(P3, envelopeInTerm(3));
    filtered.sendCoalesced(P3, envelopeInTerm(4));
    assertThat(sent).containsExactly("direct p2 1", "coalesced p2 2");
    assertThat(seen)
        .extracting(PeerMessage::term)
        .containsExactly(Term.of(1), Term.of(2), Term.of(3), Term.of(4));
  }
}
