package io.pekkoraft.internal.eventstore.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class HeldViewsTest {
  private final Queue<Runnable> timers = new ArrayDeque<>();
  private final List<String> closed = new ArrayList<>();
  private long now;
  private final HeldViews<String> views =
      new HeldViews<>(
          Duration.ofNanos(10), closed::add, () -> now, (nanos, task) -> timers.add(task));

  @Test
  @DisplayName("a view stays while it is used, and is closed once when its lease has run out")
  void lease() {
    var id = views.hold("view");
    now = 9;
    views.use(id);
    now = 18;
    timers.remove().run();
    assertThat(closed).isEmpty();

    now = 19;
    timers.remove().run();
    views.release(id);
    assertThat(closed).containsExactly("view");
    assertThat(timers).isEmpty();
    assertThatThrownBy(() -> views.use(id)).hasMessageContaining("stood still");
  }
}
