package io.pekkoraft.internal.core.common.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

class ResumeOnFailureTest {
  private final List<Integer> sums = new ArrayList<>();

  private Behavior<String> adding(int sum) {
    sums.add(sum);
    return Behaviors.receiveMessage(number -> adding(sum + Integer.parseInt(number)));
  }

  @Test
  @DisplayName("an actor that throws keeps its state, and the failure is logged")
  void resumes() {
    var actor = BehaviorTestKit.create(ResumeOnFailure.around(String.class, adding(0)));

    List.of("1", "two", "3").forEach(actor::run);

    assertThat(sums).containsExactly(0, 1, 4);
    assertThat(actor.getAllLogEntries()).hasSize(1);
  }
}
