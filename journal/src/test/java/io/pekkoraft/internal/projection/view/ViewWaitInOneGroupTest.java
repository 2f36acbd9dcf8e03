package io.pekkoraft.internal.projection.view;

import io.pekkoraft.FullTier;

/**
 * Repeats the tests of {@link ViewWaitTest} with a single event group. In that case the group's
 * leader can look up the awaited events itself, so the reader needs no separate request for that.
 */
@FullTier
class ViewWaitInOneGroupTest extends ViewWaitTest {
  @Override
  int groups() {
    return 1;
  }

  @Override
  ViewWaitTest newTest() {
    return new ViewWaitInOneGroupTest();
  }
}
