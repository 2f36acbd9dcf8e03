package io.pekkoraft.internal.store;

import io.pekkoraft.internal.core.common.util.Slices;
import io.pekkoraft.internal.store.EventRequest.WriterRead;
import java.util.Optional;

/**
 * What a writer knows about the readers that wait for a view. The writer holds their requests, but
 * it does not know the rules of views: see {@link EventRequest.WaitingRead}.
 */
public final class WaitRequests {
  private WaitRequests() {}

  /** An offset of one instance of a projection, in one generation of that projection. */
  public record InstanceOffset(long buildNumber, String instance, long offset) {}

  /**
   * The reason why a reader has to wait.
   *
   * @param text sentences for the message of a timeout
   * @param asOf the last offset of the data in which the reason was found
   * @param awaited the offset that an instance must commit before the answer can change. It is
   *     empty if no ordinary commit can help, for example because the instance has not started
   */
  public record Obstacle(String text, long asOf, Optional<InstanceOffset> awaited) {}

  /**
   * The long poll by which an instance of a view learns that it should commit without delay. The
   * result is true as soon as a reader waits for the view, and false after a while without one.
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

    @Override
    public Boolean answerBy(RequestHandler.OfWriterRead handler) {
      return handler.watchWaits(this);
    }
  }
}
