package io.pekkoraft.internal.store.writer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.pekkoraft.internal.core.common.util.Invariant;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.DeleteEvents;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.RequestSender;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class JobQueueTest {
  private final JobQueue jobs = new JobQueue(new QueueBudget(1 << 20, 1 << 20), 1);

  private WriterRequest offer(EventRequest<?> request) {
    var job = new WriterRequest(RequestSender.LOCAL, request, (result, failure) -> {});
    jobs.offer(job);
    return job;
  }

  /** Takes a read that has its result, and the write behind it. */
  private WriterRequest writeBehind(WriterRequest read) {
    var write = offer(new DeleteEvents("A|1", 1));
    assertThat(jobs.takeReady(this)).isSameAs(read);
    jobs.releaseId(read);
    assertThat(jobs.takeReady(this)).isSameAs(write);
    return write;
  }

  @Test
  @DisplayName("a read that is tried again waits for the write that has passed it")
  void retry() {
    var read = offer(new Describe("A|1"));
    var write = writeBehind(read);

    jobs.retry(read, WriterSession.superseded());
    assertThat(jobs.hasReady()).isFalse();
    jobs.end(write, null, null);
    assertThat(jobs.takeReady(this)).isSameAs(read);
  }

  @Test
  @DisplayName("a job that is in two places violates an invariant, unless its queue is abandoned")
  void jobInTwoPlaces() {
    var job = offer(new Describe("A|1"));
    jobs.repeat(jobs.takeReady(this));

    assertThatThrownBy(() -> jobs.repeat(job)).isInstanceOf(Invariant.Violation.class);
    jobs.abandon(WriterSession.superseded());
    assertThatNoException().isThrownBy(() -> jobs.retry(job, WriterSession.superseded()));
  }

  @Test
  @DisplayName("the end of a read does not free the id that a later write holds")
  void end() {
    var read = offer(new Describe("A|1"));
    writeBehind(read);

    jobs.end(read, null, null);
    offer(new Describe("A|1"));
    assertThat(jobs.hasReady()).isFalse();
  }
}
