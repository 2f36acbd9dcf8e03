package io.pekkoraft.guide;

import io.pekkoraft.cluster.javadsl.ClusterRaft;
import io.pekkoraft.guide.Counter.Add;
import io.pekkoraft.javadsl.RaftGroup;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/** The example of on-the-cluster.md. */
final class ClusterExamples {
  private ClusterExamples() {}

  static CompletionStage<Long> initAndPropose(ActorSystem<?> system) {
    RaftGroup counter = ClusterRaft.get(system).init("counter", Counter::new);
    CompletionStage<Long> sum = counter.propose(new Add(42));
    return sum;
  }
}
