package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.RaftException;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.RaftClientRequest.Propose;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * The commands of a client, each with a serial number of the session (thesis §6.3). If the session
 * expires, a command that has certainly not taken effect is sent again in the next session. The
 * commands take effect in the order of their arrival, also across sessions.
 */
final class ClientCommands {
  private final ClientSetup setup;
  private final RequestRetrier requests;
  private final ClientSession session;
  private final ClientReads reads;

  /** The commands that wait for a session or for earlier replies, in the order of their arrival. */
  private final SortedMap<Long, Submission<?>> waiting = new TreeMap<>();

  /** The sequence of the session that has got the latest command; null before the first one. */
  private @Nullable CommandSequence lastUsed;

  private long arrivals;

  /**
   * A command that a caller has submitted.
   *
   * @param arrival numbers the commands in the order of their arrival
   * @param deadline the time at which the command times out, by {@link System#nanoTime}
   */
  private record Submission<R>(long arrival, Propose<R> request, long deadline) {}

  ClientCommands(
      ClientSetup setup, RequestRetrier requests, ClientSession session, ClientReads reads) {
    this.setup = setup;
    this.requests = requests;
    this.session = session;
    this.reads = reads;
  }

  /** The number of commands that wait to be sent. */
  int waitingCount() {
    return waiting.size();
  }

  void propose(Propose<?> request, long deadline) {
    waiting.put(++arrivals, new Submission<>(arrivals, request, deadline));
    sendDue();
  }

  /** Sends the commands whose turn has come. Called after each reply and each tick. */
  void sendDue() {
    numberWaiting();
    if (lastUsed != null) {
      lastUsed.sendDue();
    }
  }

  private void numberWaiting() {
    if (waiting.isEmpty()) {
      return;
    }
    if (session.current().isEmpty()) {
      session.open(this::failWaiting);
      return;
    }
    var commandSequence = session.current().get();
    // A command of the expired session may still return to the queue, ahead of those that wait.
    if (lastUsed != null && lastUsed != commandSequence && !lastUsed.isIdle()) {
      return;
    }
    lastUsed = commandSequence;
    while (!waiting.isEmpty() && commandSequence.hasCapacity()) {
      var submission = waiting.remove(waiting.firstKey());
      commandSequence.add(sequence -> request(commandSequence, sequence, submission));
    }
  }

  private <R> PendingRequest<IndexedResult<R>> request(
      CommandSequence commandSequence, long sequence, Submission<R> submission) {
    return new PendingRequest<>(
        replyTo ->
            new ProposeOnce<>(
                commandSequence.serialNumber(sequence), submission.request().command(), replyTo),
        PendingRequest.Target.LEADER,
        PendingRequest.Retry.UNTIL_DEADLINE,
        submission.deadline(),
        new CommandCallback<>(commandSequence, sequence, submission));
  }

  /** Fails the commands that have timed out while they waited. */
  void tick() {
    var now = setup.nanoTime().getAsLong();
    // The oldest command times out first, unless it has waited for a group's first leader.
    while (!waiting.isEmpty() && now - waiting.get(waiting.firstKey()).deadline() >= 0) {
      failWithoutEffect(waiting.remove(waiting.firstKey()));
    }
  }

  private void failWithoutEffect(Submission<?> submission) {
    reply(submission, StatusReply.error(requests.noEffectError(session.openingRefusal())));
  }

  private void failWaiting(Throwable failure) {
    for (var submission : List.copyOf(waiting.values())) {
      waiting.remove(submission.arrival());
      reply(submission, StatusReply.error(failure));
    }
  }

  void stop() {
    waiting.values().forEach(this::failWithoutEffect);
    waiting.clear();
  }

  private static <R> void reply(Submission<R> submission, StatusReply<R> reply) {
    submission.request().replyTo().tell(reply);
  }

  private final class CommandCallback<R> implements PendingRequest.Callback<IndexedResult<R>> {
    private final CommandSequence commandSequence;
    private final long sequence;
    private final Submission<R> submission;

    private CommandCallback(
        CommandSequence commandSequence, long sequence, Submission<R> submission) {
      this.commandSequence = commandSequence;
      this.sequence = sequence;
      this.submission = submission;
    }

    @Override
    public void sent() {
      commandSequence.markSent(sequence);
    }

    @Override
    public void succeeded(IndexedResult<R> reply) {
      session.commandAnswered(commandSequence);
      reads.recordSeen(reply.index());
      complete(StatusReply.success(reply.result()));
    }

    @Override
    public void failed(Throwable failure) {
      complete(StatusReply.error(failure));
    }

    @Override
    public void expired(boolean hadNoEffect) {
      session.markExpired(commandSequence);
      if (hadNoEffect) {
        commandSequence.markEnded(sequence);
        waiting.put(submission.arrival(), submission);
      } else {
        complete(StatusReply.error(requests.outcomeUnknownError()));
      }
    }

    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      complete(
          StatusReply.error(
              hadNoEffect ? requests.noEffectError(refusal) : requests.outcomeUnknownError()));
    }

    /**
     * Replies to the caller. The command is not sent again, so the peers may discard their cached
     * reply to it.
     */
    private void complete(StatusReply<R> reply) {
      commandSequence.markEnded(sequence);
      reply(submission, reply);
    }
  }
}
