package io.pekkoraft.tool.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.LogIndex;
import io.pekkoraft.PeerId;
import io.pekkoraft.Term;
import io.pekkoraft.admin.LogPosition;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.rules.log.EntryBatch;
import io.pekkoraft.internal.core.raft.rules.log.LogEntry;
import io.pekkoraft.tool.dashboard.MessageSampler.MessageSample;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class MessageSamplerTest {
  private static final PeerId P1 = PeerId.of("p1");
  private static final PeerId P2 = PeerId.of("p2");
  private static final Term TERM = Term.of(3);
  private static final int MAX_SAMPLES_PER_KIND = 4;

  private final MessageSampler messageSampler = new MessageSampler("kv", MAX_SAMPLES_PER_KIND);

  private static PeerMessage append(LogEntry... entries) {
    return new PeerMessage.AppendEntries(
        P1, TERM, LogPosition.ORIGIN, EntryBatch.of(entries), LogIndex.ZERO, 1, 0);
  }

  private static PeerMessage vote() {
    return new PeerMessage.RequestVote(P1, TERM, LogPosition.ORIGIN, false);
  }

  @Test
  @DisplayName(
      "the samples of each kind of message are limited, but all messages of the group are counted")
  void isBounded() {
    for (var i = 0; i < 1000; i++) {
      messageSampler.sent("kv", P1, P2, append());
    }
    messageSampler.sent("kv", P1, P2, vote());
    messageSampler.sent("kv", P1, P2, append(LogEntry.noOp(TERM)));
    messageSampler.sent("other", P1, P2, vote());
    var taken = messageSampler.takeSamples();
    assertThat(taken.total()).isEqualTo(1002);
    assertThat(taken.messageSamples())
        .extracting(messageSample -> MessageSample.Kind.of(messageSample.message()))
        .containsExactly(
            MessageSample.Kind.HEARTBEAT,
            MessageSample.Kind.HEARTBEAT,
            MessageSample.Kind.HEARTBEAT,
            MessageSample.Kind.HEARTBEAT,
            MessageSample.Kind.VOTE,
            MessageSample.Kind.APPEND);
  }

  @Test
  @DisplayName("taking the samples resets the samples, the count and the limit")
  void takingSamplesResetsSampler() {
    for (var i = 0; i <= MAX_SAMPLES_PER_KIND; i++) {
      messageSampler.sent("kv", P1, P2, append());
    }
    messageSampler.sent("kv", P1, P2, vote());

    messageSampler.takeSamples();

    assertThat(messageSampler.takeSamples()).isEqualTo(new MessageSampler.Samples(List.of(), 0));
    messageSampler.sent("kv", P1, P2, append());
    assertThat(messageSampler.takeSamples().messageSamples()).hasSize(1);
  }

  @Test
  @DisplayName("batch latencies are reported once, as median and 99th percentile in microseconds")
  void reportsBatchLatencies() {
    for (var i = 1; i <= 100; i++) {
      messageSampler.applied("kv", P1, 1, i * 1_000_000L);
    }
    messageSampler.applied("other", P1, 1, 9_000_000_000L);
    assertThat(messageSampler.takeLatencies())
        .isEqualTo(new MessageSampler.BatchLatencies(100, 51_000, 100_000));
    assertThat(messageSampler.takeLatencies())
        .isEqualTo(new MessageSampler.BatchLatencies(0, 0, 0));

    // The sampler keeps only 1024 latencies, but counts all batches.
    for (var i = 0; i < 5000; i++) {
      messageSampler.applied("kv", P1, 1, 7_000);
    }
    assertThat(messageSampler.takeLatencies())
        .isEqualTo(new MessageSampler.BatchLatencies(5000, 7, 7));
  }

  @Test
  @DisplayName("a message to an isolated peer is reported as lost")
  void marksLostMessages() {
    messageSampler.sent("kv", P1, P2, append());
    var isolated = new TreeSet<>(Set.of(P2));
    var message = DashboardMessages.messageSamples(messageSampler.takeSamples(), isolated);
    assertThat(message.getData()).contains("\"lost\":true", "\"kind\":\"HEARTBEAT\"");
  }
}
