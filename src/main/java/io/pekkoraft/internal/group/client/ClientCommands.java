package io.pekkoraft.internal.group.client;

import io.pekkoraft.IndexedResult;
import io.pekkoraft.RaftException;
import io.pekkoraft.protocol.ClientMessage.ProposeOnce;
import io.pekkoraft.protocol.RaftClientRequest.Propose;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.pattern.StatusReply;

/**
 * The commands of a client, each with a serial number of the session (thesis §6.3). If the session
 * expires, a command that has certainly not taken effect is sent again in the next session.
 */
final class ClientCommands {
  private final ClientSetup setup;
  private final RequestRetrier requests;
  private final ClientSession session;
  private final ClientReads reads;

  /** The commands that wait for a session or for earlier replies, in the order of their arrival. */
  private final SortedMap<Long, Submission<?>> waiting = new TreeMap<>();

  private long arrivals;
  private boolean isStopped;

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
    sendWaiting();
  }

  private void sendWaiting() {
    if (isStopped || waiting.isEmpty()) {
      return;
    }
    if (session.current().isEmpty()) {
      session.open(this::sendWaiting, this::failWaiting);
      return;
    }
    var commandSequence = session.current().get();
    while (!waiting.isEmpty()
        && commandSequence.hasCapacity(setup.settings().limits().clientMaxInFlight())) {
      send(commandSequence, waiting.remove(waiting.firstKey()));
    }
  }

  private <R> void send(CommandSequence commandSequence, Submission<R> submission) {
    var sequence = commandSequence.nextSequence();
    requests.add(
        new PendingRequest<IndexedResult<R>>(
            replyTo ->
                new ProposeOnce<>(
                    commandSequence.serialNumber(sequence),
                    submission.request().command(),
                    replyTo),
            PendingRequest.Target.LEADER,
            PendingRequest.Retry.UNTIL_DEADLINE,
            submission.deadline(),
            new CommandCallback<>(commandSequence, sequence, submission)));
  }

  /** Fails the commands that have timed out while they waited, and sends those that can be sent. */
  void tick() {
    var now = setup.nanoTime().getAsLong();
    // All commands have the same timeout, so the oldest one times out first.
    while (!waiting.isEmpty() && now - waiting.get(waiting.firstKey()).deadline() >= 0) {
      failWithoutEffect(waiting.remove(waiting.firstKey()));
    }
    sendWaiting();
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
    isStopped = true;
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
        sendWaiting();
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
      sendWaiting();
    }
  }
}
