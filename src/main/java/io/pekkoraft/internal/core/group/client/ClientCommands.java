package io.pekkoraft.internal.core.group.client;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.RaftException;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.RaftClientRequest.Propose;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.pattern.StatusReply;
import org.jspecify.annotations.Nullable;

/**
 * Manages the commands of a {@link RaftClientActor}. Each command is queued until a session is
 * open, and is then given a serial number in that session, which lets the group detect duplicates
 * (thesis §6.3).
 *
 * <p>If the session expires, a command that has certainly not taken effect is sent again in the
 * next session. A command that may have taken effect fails with an unknown outcome instead.
 * Commands take effect in the order in which they arrived at the client, even across sessions.
 */
final class ClientCommands {
  private final ClientSetup setup;
  private final RequestRetrier requests;
  private final ClientSession session;
  private final ClientReads reads;

  /**
   * The commands that have no serial number yet, by arrival number. A command waits here for a
   * session or for the replies to earlier commands.
   */
  private final SortedMap<Long, Submission<?>> waiting = new TreeMap<>();

  /**
   * The object that numbers and sends the commands of the most recently used session, or null until
   * the first session is used.
   */
  private @Nullable CommandSequence lastUsed;

  private long arrivals;

  /**
   * A command that a caller has submitted.
   *
   * @param arrival the position of the command in the order of arrival
   * @param deadline the time at which the command times out, measured by {@link
   *     ClientSetup#nanoTime}
   */
  private record Submission<R>(long arrival, Propose<R> request, Duration timeout, long deadline) {}

  ClientCommands(
      ClientSetup setup, RequestRetrier requests, ClientSession session, ClientReads reads) {
    this.setup = setup;
    this.requests = requests;
    this.session = session;
    this.reads = reads;
  }

  /** Returns the number of queued commands that have no serial number yet. */
  int waitingCount() {
    return waiting.size();
  }

  void propose(Propose<?> request, Duration timeout, long deadline) {
    waiting.put(++arrivals, new Submission<>(arrivals, request, timeout, deadline));
    sendDue();
  }

  /**
   * Assigns serial numbers to waiting commands as far as possible, and sends the commands that may
   * be sent now. Called after each new command, each reply and each timer tick.
   */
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
    // Do not use the new session until the expired session has no commands left. A command of the
    // expired session that has had no effect may still return to the queue, and must then be sent
    // before the commands that arrived after it.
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

  /** Fails the commands that have timed out while waiting in the queue. */
  void tick() {
    var now = setup.nanoTime().getAsLong();
    // Check the whole queue, because each command may have a timeout of its own.
    for (var each = waiting.values().iterator(); each.hasNext(); ) {
      var submission = each.next();
      if (now - submission.deadline() >= 0) {
        each.remove();
        failWithoutEffect(submission);
      }
    }
  }

  private void failWithoutEffect(Submission<?> submission) {
    reply(
        submission,
        StatusReply.error(requests.noEffectError(session.openingRefusal(), submission.timeout())));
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
        complete(StatusReply.error(requests.outcomeUnknownError(submission.timeout())));
      }
    }

    @Override
    public void timedOut(boolean hadNoEffect, Optional<RaftException> refusal) {
      complete(
          StatusReply.error(
              hadNoEffect
                  ? requests.noEffectError(refusal, submission.timeout())
                  : requests.outcomeUnknownError(submission.timeout())));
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
