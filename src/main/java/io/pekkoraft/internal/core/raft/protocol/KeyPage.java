package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.LogIndex;
import java.util.Optional;

/**
 * A peer's reply to a subscriber that polls for the values of some keys.
 *
 * @param through the index up to which {@code page} has all values of those keys. The subscriber
 *     continues after this index, so its position advances even while its keys are idle
 */
public record KeyPage(NotificationPage page, LogIndex through) {
  /** See {@link NotificationPage#firstHalf}. */
  public Optional<KeyPage> firstHalf() {
    return page.firstHalf().map(half -> new KeyPage(half, half.notifications().getLast().index()));
  }
}
