package io.pekkoraft.internal.projection.view;

/** Repeats the tests with one group, whose leader can look the events up by itself. */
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
