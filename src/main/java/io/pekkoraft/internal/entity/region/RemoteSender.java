package io.pekkoraft.internal.entity.region;

import io.pekkoraft.RaftException.NotLeader;
import io.pekkoraft.RaftException.OutcomeUnknown;
import io.pekkoraft.RaftException.Overloaded;
import io.pekkoraft.internal.entity.region.CommandBuffer.SendResult;
import io.pekkoraft.internal.entity.region.CommandDelivery.DeliveryState;
import io.pekkoraft.internal.entity.region.EntityRegion.RemoteOutcome;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Sends the commands of an {@link EntityRegion} to leaders on other nodes, and learns from the
 * replies which peer leads each group. The commands to one entity arrive in the order in which they
 * were sent. Not thread-safe.
 */
final class RemoteSender {
  /** The stream id for commands from this node to a leader on this node. */
  private static final long LOCAL_STREAM = 0;

  /**
   * How long the command that opens a {@link CommandStream} may be unanswered. After this time the
   * command may be lost, so the next waiting command opens a new stream.
   */
  private static final Duration OPENING_TIMEOUT = Duration.ofMillis(500);

  /**
   * Further commands wait in the region. The limit leaves room for the node's other requests, and
   * for the commands of other nodes at the receiver.
   */
  private static final int MAX_IN_FLIGHT = 8192;

  private final CommandRouter commandRouter;
  private final LongSupplier nanoTime;
  private final Consumer<RemoteOutcome> onOutcome;
  private final InFlightCommands inFlightCommands = new InFlightCommands();
  private int inFlight;

  /** The id of the last stream that this node has opened; unique among all nodes. */
  private long lastStreamId = ThreadLocalRandom.current().nextLong();

  /**
   * @param nanoTime a monotonic clock, in nanoseconds
   * @param onOutcome called on any thread, once for each command that was sent. The outcome must
   *     then be passed to {@link #finished}
   */
  RemoteSender(
      CommandRouter commandRouter, LongSupplier nanoTime, Consumer<RemoteOutcome> onOutcome) {
    this.commandRouter = commandRouter;
    this.nanoTime = nanoTime;
    this.onOutcome = onOutcome;
  }

  /** Whether a command to the entity was sent to another node, and has no outcome yet. */
  boolean hasCommandsInFlight(String persistenceId) {
    return !inFlightCommands.allows(persistenceId, LOCAL_STREAM);
  }

  /** Sends a command to the peer that probably leads its group, unless the command has to wait. */
  SendResult send(GroupRoute group, CommandDelivery delivery) {
    var leaderCache = group.leaderCache();
    var stream = group.streamFor(lastStreamId + 1);
    if (!inFlightCommands.allows(delivery.persistenceId(), stream.id())) {
      return SendResult.WAIT_FOR_EARLIER;
    }
    var now = nanoTime.getAsLong();
    var receiver = leaderCache.peerToAsk(now);
    if (receiver.isEmpty()) {
      return SendResult.WAIT_FOR_LEADER; // A probe for the leader is unanswered, or not due yet.
    }
    if (!commandRouter.isReachable(receiver.get())) {
      leaderCache.markSilent(receiver.get(), now);
      return send(group, delivery);
    }
    if (inFlight >= MAX_IN_FLIGHT || !commandRouter.hasCapacity(receiver.get())) {
      return SendResult.WAIT_FOR_CAPACITY;
    }
    if (!delivery.start()) {
      return SendResult.DONE; // It was cancelled at its deadline.
    }
    var reply = commandRouter.send(receiver.get(), stream, delivery);
    if (reply.isEmpty()) {
      // The node has just become unreachable, or the command timed out. Forget the leader, because
      // otherwise later commands would be sent to it and overtake this one.
      leaderCache.mayHaveSteppedDown(receiver.get(), now);
      delivery.waitsFor(DeliveryState.WAITS_FOR_LEADER);
      return SendResult.WAIT_FOR_LEADER;
    }
    inFlight++;
    inFlightCommands.sent(delivery.persistenceId(), stream.id());
    leaderCache.requestSent(now, OPENING_TIMEOUT);
    if (stream.isFirstCommand()) {
      lastStreamId = stream.id();
      group.streamOpened(stream.id());
    }
    reply
        .get()
        .whenComplete(
            (status, failure) ->
                onOutcome.accept(
                    new RemoteOutcome(
                        group.number(), receiver.get(), stream, delivery, status, failure)));
    return SendResult.DONE;
  }

  /**
   * Records the outcome of a command. Only an outcome from the current stream says which peer
   * leads.
   *
   * @return whether the leader may have changed
   */
  boolean finished(GroupRoute group, RemoteOutcome outcome) {
    inFlight--;
    inFlightCommands.finished(outcome.delivery().persistenceId());
    if (!group.hasLeader() && hasOpenedStream(outcome)) {
      // Otherwise commands that take longer than the OPENING_TIMEOUT would never find a leader.
      group.streamOpened(outcome.stream().id());
    }
    if (!group.isCurrent(outcome.stream().id())) {
      return false;
    }
    var previousLeader = group.leaderCache().known();
    updateLeader(group, outcome);
    return previousLeader.isEmpty() || !previousLeader.equals(group.leaderCache().known());
  }

  /** Such a stream has had no other command, so it can be continued without breaking the order. */
  private static boolean hasOpenedStream(RemoteOutcome outcome) {
    return outcome.stream().isFirstCommand()
        && outcome.failure() == null
        && outcome.status().isSuccess();
  }

  private void updateLeader(GroupRoute group, RemoteOutcome outcome) {
    var leaderCache = group.leaderCache();
    var receiver = outcome.receiver();
    var now = nanoTime.getAsLong();
    if (outcome.failure() != null) {
      if (leaderCache.known().isEmpty()) {
        leaderCache.markSilent(receiver, now);
      }
    } else if (outcome.status().isSuccess()) {
      leaderCache.markLeader(receiver);
    } else if (outcome.status().getError() instanceof NotLeader notLeader) {
      group.streamRefused();
      leaderCache.doesNotLead(receiver, notLeader.leader(), now);
    } else if (outcome.status().getError() instanceof Overloaded) {
      leaderCache.markOverloaded(receiver, now);
    } else if (outcome.status().getError() instanceof OutcomeUnknown) {
      leaderCache.mayHaveSteppedDown(receiver, now);
    } else {
      leaderCache.markLeader(receiver);
    }
  }
}
