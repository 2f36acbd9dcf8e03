package io.pekkoraft.internal.store;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRequest.WriterRead;
import java.util.Optional;

/**
 * The types that support readers which wait for a view to catch up. A view is a read model that a
 * projection maintains in the event store. An <em>instance</em> is the part of a projection that
 * has one {@code ProjectionId}. An instance that reads from the event store normally saves its
 * progress as an <em>offset</em>, which is the position of a write in the order of all writes to
 * that store.
 *
 * <p>The <em>writer</em>, which is the actor that serves the requests of an event group (one of the
 * event store's Raft groups) on the leader's node, holds the request of such a reader until the
 * request can be answered or a time limit has passed. The writer does not know the rules of views,
 * so these types give it just enough information to decide when to evaluate a request again. See
 * {@link EventRequest.WaitingRead}.
 */
public final class WaitRequests {
  private WaitRequests() {}

  /**
   * An offset of one instance of a projection, within one build of that projection. A build is one
   * set of the projection's offsets and its view's rows. A rebuild (processing the input again from
   * the beginning) creates a new build.
   */
  public record InstanceOffset(
      @JsonProperty("generation") long buildNumber, String instance, long offset) {}

  /**
   * The reason why a reader has to wait for a view.
   *
   * @param text a description in full sentences, for the error message if the wait times out
   * @param asOf the offset of the event group's latest write in the data against which the request
   *     was evaluated. The writer uses it to detect later writes that may already have ended the
   *     wait
   * @param awaited the offset that the reader is waiting for a projection instance to commit. It is
   *     empty if the reader is not waiting for the offset of a particular instance, for example
   *     because the instance has not started
   */
  public record Obstacle(String text, long asOf, Optional<InstanceOffset> awaited) {}

  /**
   * A long poll with which a projection instance of the named view learns that a reader is waiting.
   * The instance should then read its input without pausing. The result is true as soon as a reader
   * waits for the view, or false if no reader has arrived after some time.
   */
  public record WatchWaits(String name) implements WriterRead<Boolean> {
    @Override
    public int slice() {
      return Slices.sliceOf(ProjectionIds.idOf(name));
    }

    @Override
    public boolean waits() {
      return true;
    }
  }
}
