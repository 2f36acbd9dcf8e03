package io.pekkoraft.internal.store.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HeldHandlesTest {
  private final Queue<Runnable> timers = new ArrayDeque<>();
  private final List<String> closed = new ArrayList<>();
  private long now;
  private final HeldHandles<String> handles =
      new HeldHandles<>(
          Duration.ofNanos(10), closed::add, () -> now, (nanos, task) -> timers.add(task));

  @Test
  @DisplayName("a handle stays while it is used, and is closed once when its lease has run out")
  void lease() {
    var id = handles.hold("handle");
    now = 9;
    handles.use(id);
    now = 18;
    timers.remove().run();
    assertThat(closed).isEmpty();

    now = 19;
    timers.remove().run();
    handles.release(id);
    assertThat(closed).containsExactly("handle");
    assertThat(timers).isEmpty();
    assertThatThrownBy(() -> handles.use(id)).hasMessageContaining("was not used for");
  }
}
