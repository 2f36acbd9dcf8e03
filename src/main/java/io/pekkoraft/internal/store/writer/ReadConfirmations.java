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
 * Makes the reads of a {@link WriterSession} linearizable. They see the local replica, which is
 * outdated if another node has become the writer unnoticed. So each reply waits for a linearizable
 * read of the {@link Fence} (thesis §6.4) that begins after the reply was decided. If the session's
 * epoch is still current then, the reply is sent. All waiting replies share one such read.
 *
 * <p>A {@link WaitingRead} is confirmed before it is decided, so that its reply can leave as soon
 * as the view has committed. That is linearizable too: the session was current after the request
 * had arrived, so each later decision sees all writes that were acknowledged before the request.
 */
final class ReadConfirmations {
  private final WriterSession session;
  private final LocalReplica replica;
  private final WriterMailbox mailbox;
  private final JobQueue jobs;
  private final Consumer<WriterRequest> decide;
  private final BatchingStage<Reply> unconfirmed = new BatchingStage<>(BatchingStage.MIN_IN_FLIGHT);

  /** Has a result or a refusal, or neither if the request is decided after its confirmation. */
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
   * Answers a request that has changed nothing. The answer needs no confirmation if the request
   * accepts stale data, or if it is the page of a query that reaches the last offset asked for: no
   * later writer can add an event to that page.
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

  /** A refusal, such as that of a wrong sequence number, may rest on outdated data too. */
  void refuse(WriterRequest job, RuntimeException reason) {
    unconfirmed.waiting.add(new Reply(job, null, reason));
  }

  void confirmAndDecide(WriterRequest job) {
    unconfirmed.waiting.add(new Reply(job, null, null));
  }

  /** Reads the fence for the waiting replies. The result goes to the session. */
  void start() {
    unconfirmed.start(Integer.MAX_VALUE, this::readFence);
  }

  private void readFence(List<Reply> replies) {
    replica.readFence(
        mailbox.pipe(
            fence -> new Confirmed(session, replies, fence),
            cause -> new ReadFailed(session, cause)));
  }

  /** Sends the replies that a read has confirmed, unless they were drained meanwhile. */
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

  /** Discards the unconfirmed replies, and hands back their requests. */
  void drain(Consumer<WriterRequest> action) {
    unconfirmed.drain(reply -> action.accept(reply.job()));
  }
}
