package io.pekkoraft.guide;

import io.pekkoraft.guide.Counter.Add;
import io.pekkoraft.guide.Counter.Get;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.lock.Locks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorSystem;

/** The examples of clients.md. */
final class OutsideClientExamples {
  private OutsideClientExamples() {}

  static CompletionStage<Long> connect(ActorSystem<?> system) {
    var nodes = List.of("n1.example.com:7401", "n2.example.com:7401");
    var counter = RaftClient.connect(system, "counter", nodes);

    var sum = counter.propose(new Add(1));
    var quick = counter.withTimeout(Duration.ofMillis(200)).read(new Get());

    return sum.thenCombine(quick, Math::max);
  }

  static Locks locks(ActorSystem<?> system, List<String> nodes) {
    var locks = Locks.start(system, RaftClient.connect(system, "locks", nodes));

    return locks;
  }
}
