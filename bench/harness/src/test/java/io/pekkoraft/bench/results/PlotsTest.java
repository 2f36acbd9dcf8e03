package io.pekkoraft.bench.results;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.load.Workload.Operation;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PlotsTest {
  @Test
  void aLineHasTheMediansThatALogarithmicScaleCanShow() {
    var one = Workload.of(Operation.WRITE, 256);
    var many = one.withInFlight(16);
    var runs = new ArrayList<Run>();
    runs.add(new Run(1, "own", one, new Measurement().with(Metric.THROUGHPUT, 0)));
    for (var value : List.of(100, 300, 900)) {
      runs.add(new Run(1, "own", many, new Measurement().with(Metric.THROUGHPUT, value)));
    }

    var line =
        new Plots(new Summary(runs, "own", List.of()))
            .line("own", Metric.THROUGHPUT, List.of(one, many), Workload::inFlight);

    assertThat(line.toArray()).isDeepEqualTo(new double[][] {{16}, {300}});
  }
}
