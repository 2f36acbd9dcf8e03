package io.pekkoraft.guide;

import io.pekkoraft.RaftException;
import io.pekkoraft.ReadConsistency;
import io.pekkoraft.guide.Counter.Add;
import io.pekkoraft.guide.Counter.Get;
import io.pekkoraft.javadsl.RaftClient;
import io.pekkoraft.javadsl.RaftGroup;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/** The examples of clients.md. */
final class RequestExamples {
  private RequestExamples() {}

  static CompletionStage<Long> proposeAndRead(RaftGroup counter) {
    var sum = counter.propose(new Add(42));
    var latest = counter.read(new Get());
    var recent = counter.read(new Get(), ReadConsistency.stale(Duration.ofSeconds(1)));

    return sum.thenCombine(latest, Math::max).thenCombine(recent, Math::max);
  }

  static CompletionStage<String> proposeAndHandleErrors(RaftGroup counter) {
    return counter
        .propose(new Add(42))
        .handle((sum, failure) -> {
          var cause = failure instanceof CompletionException ? failure.getCause() : failure;
          if (cause == null) {
            return "The sum is " + sum;
          } else if (cause instanceof RaftException.OutcomeUnknown) {
            return "The addition may or may not take effect; do not repeat it";
          } else if (cause instanceof RaftException.NotLeader
              || cause instanceof RaftException.Overloaded) {
            return "Nothing happened; try again later";
          } else {
            return "Do not try again: " + cause.getMessage();
          }
        });
  }

  static CompletionStage<Long> proposeAndReadInSession(RaftGroup counter) {
    var client = RaftClient.start(counter);
    var sum =
        client
            .propose(new Add(1)) // takes effect once, however often it is sent
            .thenCompose(done -> client.read(new Get(), ReadConsistency.session()));
    sum.whenComplete((value, failure) -> client.close());

    return sum;
  }
}
