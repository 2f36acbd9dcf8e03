package io.pekkoraft.internal.store.writer;

import io.pekkoraft.internal.store.EventRequest.EntityRead;
import io.pekkoraft.internal.store.EventRequest.Fetch;
import io.pekkoraft.internal.store.EventRequest.WaitingRead;
import io.pekkoraft.internal.store.FeedPage;
import io.pekkoraft.internal.store.replica.Fence;
import io.pekkoraft.internal.store.writer.WriterMessage.Confirmed;
import io.pekkoraft.internal.store.writer.WriterMessage.ReadFailed;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes the reads of a {@link WriterSession} linearizable. A read is evaluated on the local
 * replica, which is outdated if another node has become the group's writer (the only actor that may
 * propose writes) without this session noticing.
 *
 * <p>A reply therefore normally waits for a <em>confirmation</em>. This is a linearizable Raft read
 * (thesis §6.4) of the {@link Fence}, which records the epoch (number) of the current writer
 * session. The confirmation starts after the reply was computed. If it shows that the session's
 * epoch is still current, the reply is sent. All replies that are waiting when a confirmation
 * starts share that confirmation.
 *
 * <p>A {@link WaitingRead} waits until a projection has updated its view (its read model). Such a
 * request is confirmed first and evaluated afterward, so that no confirmation delays the reply once
 * the view is up to date. This order is linearizable too. The session was current after the request
 * had arrived, so every later evaluation sees all writes that were acknowledged before the request.
 */
final class ReadConfirmations {
  private final WriterSession session;
  private final LocalReplica replica;
  private final WriterMailbox mailbox;
  private final JobQueue jobs;
  private final Consumer<WriterRequest> decide;
  private final BatchingStage<Reply> unconfirmed = new BatchingStage<>(BatchingStage.MIN_IN_FLIGHT);

  /**
   * A reply that waits for its confirmation. It has either a result or a rejection ({@code
   * refusal}). It has neither if the request is to be evaluated only after the confirmation.
   */
  record Reply(WriterRequest job, @Nullable Object result, @Nullable RuntimeException refusal) {}

  ReadConfirmations(
      WriterSession session,
      LocalReplica replica,
      WriterMailbox mailbox,
      JobQueue jobs,
      Consumer<WriterRequest> decide) {
    this.decide = decide;
    this.session = session;
    this.replica = replica;
    this.mailbox = mailbox;
    this.jobs = jobs;
  }

  /**
   * Answers a request that has changed nothing, normally after a confirmation. No confirmation is
   * needed if the request accepts stale data. Nor is one needed for a page of a query if the
   * replica's last write is at or above the last requested offset (position in the order of all
   * writes), because a later writer assigns only higher offsets and cannot add an event to that
   * page.
   */
  void answer(WriterRequest job, Object result) {
    if (job.request.mayBeStale()
        || job.request instanceof Fetch fetch && fetch.to() <= ((FeedPage) result).end()) {
      jobs.end(job, result, null);
    } else {
      unconfirmed.waiting.add(new Reply(job, result, null));
      if (job.request instanceof EntityRead) {
        jobs.releaseId(job);
      }
    }
  }

  /**
   * Rejects a request after a confirmation. A rejection, for example because of a wrong sequence
   * number, needs the confirmation because it too may be based on outdated data.
   */
  void refuse(WriterRequest job, RuntimeException reason) {
    unconfirmed.waiting.add(new Reply(job, null, reason));
  }

  void confirmAndDecide(WriterRequest job) {
    unconfirmed.waiting.add(new Reply(job, null, null));
  }

  /**
   * Starts a read of the fence for the waiting replies, unless too many such reads are in flight.
   * The result arrives at the session as a message.
   */
  void start() {
    unconfirmed.start(Integer.MAX_VALUE, this::readFence);
  }

  private void readFence(List<Reply> replies) {
    replica.readFence(
        mailbox.pipe(
            fence -> new Confirmed(session, replies, fence),
            cause -> new ReadFailed(session, cause)));
  }

  /**
   * Sends the replies that a read of the fence has confirmed, and starts to evaluate the confirmed
   * requests that have no reply yet. Does nothing if {@link #drain} has removed the replies in the
   * meantime.
   */
  void send(List<Reply> replies) {
    if (unconfirmed.finish(replies)) {
      for (var reply : replies) {
        if (reply.result() == null && reply.refusal() == null) {
          decide.accept(reply.job());
        } else {
          jobs.end(reply.job(), reply.result(), reply.refusal());
        }
      }
    }
  }

  /** Discards the unconfirmed replies, and passes each of their requests to {@code action}. */
  void drain(Consumer<WriterRequest> action) {
    unconfirmed.drain(reply -> action.accept(reply.job()));
  }
}
