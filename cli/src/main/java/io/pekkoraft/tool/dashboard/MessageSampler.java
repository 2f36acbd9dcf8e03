package io.pekkoraft.tool.dashboard;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.pekkoraft.PeerId;
import io.pekkoraft.internal.core.group.MessageListeners;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendAccepted;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendEntries;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.AppendRejected;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshot;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.InstallSnapshotReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.PreVoteReply;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.RequestVote;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.TimeoutNow;
import io.pekkoraft.internal.core.raft.protocol.PeerMessage.VoteReply;
import io.pekkoraft.internal.node.http.RaftJson;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Samples the messages that a group's peers in this actor system send, so that the dashboard can
 * animate them. The sampler counts all these messages, but keeps only a limited number of each kind
 * between two calls of {@link #takeSamples}.
 *
 * <p>The sampler also records the latencies of a limited number of batches of log entries, each
 * from the start of the batch's replication until the leader has applied it. This class is
 * thread-safe, and its memory usage is bounded.
 */
final class MessageSampler implements MessageListeners.Listener {
  private static final int MAX_LATENCIES = 1024;

  private final String group;
  private final int maxSamplesPerKind;
  private final AtomicIntegerArray counts =
      new AtomicIntegerArray(MessageSample.Kind.values().length);
  private final Queue<MessageSample> samples = new ConcurrentLinkedQueue<>();
  private final AtomicInteger batches = new AtomicInteger();
  private final AtomicIntegerArray latencyMicros = new AtomicIntegerArray(MAX_LATENCIES);

  /**
   * Creates a sampler for the group with the given name.
   *
   * @param maxSamplesPerKind the maximum number of messages of each kind that are kept between two
   *     calls of {@link #takeSamples}
   */
  MessageSampler(String group, int maxSamplesPerKind) {
    this.group = group;
    this.maxSamplesPerKind = maxSamplesPerKind;
  }

  @Override
  public void sent(String group, PeerId from, PeerId to, PeerMessage message) {
    if (this.group.equals(group)
        && counts.incrementAndGet(MessageSample.Kind.of(message).ordinal()) <= maxSamplesPerKind) {
      samples.add(new MessageSample(from, to, message));
    }
  }

  @Override
  public void applied(String group, PeerId leader, int entries, long nanos) {
    if (this.group.equals(group)) {
      var next = batches.getAndIncrement();
      if (next < MAX_LATENCIES) {
        latencyMicros.set(next, (int) Math.min(Integer.MAX_VALUE, nanos / 1000));
      }
    }
  }

  /**
   * The messages that were sampled between two calls of {@link #takeSamples}.
   *
   * @param total the number of messages of all kinds that were sent in that time, including those
   *     that were not sampled
   */
  record Samples(List<MessageSample> messageSamples, int total) {}

  /**
   * Returns the samples that have been collected since the previous call, and resets the samples
   * and the counts.
   */
  Samples takeSamples() {
    var messageSamples = new ArrayList<MessageSample>();
    for (var messageSample = samples.poll();
        messageSample != null;
        messageSample = samples.poll()) {
      messageSamples.add(messageSample);
    }
    var total = 0;
    for (var kind = 0; kind < counts.length(); kind++) {
      total += counts.getAndSet(kind, 0);
    }
    return new Samples(messageSamples, total);
  }

  /**
   * A summary of the latencies of batches of log entries, each measured from the start of
   * replication until the leader has applied the batch.
   *
   * @param batches the number of batches. Only the first 1024 batches are included in {@code
   *     medianMicros} and {@code p99Micros}
   */
  record BatchLatencies(int batches, int medianMicros, int p99Micros) {}

  /**
   * Returns a summary of the latencies that have been recorded since the previous call, and resets
   * them.
   */
  BatchLatencies takeLatencies() {
    var count = batches.getAndSet(0);
    var latencies = new int[Math.min(count, MAX_LATENCIES)];
    for (var i = 0; i < latencies.length; i++) {
      latencies[i] = latencyMicros.get(i);
    }
    Arrays.sort(latencies);
    return latencies.length == 0
        ? new BatchLatencies(0, 0, 0)
        : new BatchLatencies(
            count, latencies[latencies.length / 2], latencies[latencies.length * 99 / 100]);
  }

  /** A message that one peer has sent to another. */
  record MessageSample(PeerId from, PeerId to, PeerMessage message) {

    enum Kind {
      HEARTBEAT,
      APPEND,
      ACCEPT,
      REJECT,
      PRE_VOTE,
      VOTE,
      GRANT,
      REFUSE,
      SNAPSHOT,
      TRANSFER,
      OTHER;

      static Kind of(PeerMessage message) {
        return switch (message) {
          case AppendEntries append -> append.entries().isEmpty() ? HEARTBEAT : APPEND;
          case AppendAccepted _ -> ACCEPT;
          case AppendRejected _ -> REJECT;
          case PreVote _ -> PRE_VOTE;
          case RequestVote _ -> VOTE;
          case PreVoteReply reply -> reply.granted() ? GRANT : REFUSE;
          case VoteReply reply -> reply.granted() ? GRANT : REFUSE;
          case InstallSnapshot _, InstallSnapshotReply _ -> SNAPSHOT;
          case TimeoutNow _ -> TRANSFER;
          default -> OTHER;
        };
      }
    }

    /**
     * Converts the message to the JSON from which the dashboard's web page draws it.
     *
     * @param lost true if {@link FaultInjection} drops the message because its sender or receiver
     *     is isolated
     */
    ObjectNode json(boolean lost) {
      var json =
          RaftJson.object()
              .put("kind", Kind.of(message).name())
              .put("from", from.value())
              .put("to", to.value())
              .put("term", message.term().value())
              .put("lost", lost);
      if (message instanceof AppendEntries append) {
        json.put("entries", append.entries().size());
      }
      return json;
    }
  }
}
