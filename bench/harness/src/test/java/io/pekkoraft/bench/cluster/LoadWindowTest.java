package io.pekkoraft.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.bench.load.Workload;
import io.pekkoraft.bench.results.Measurement;
import io.pekkoraft.bench.results.Metric;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoadWindowTest {
  @ParameterizedTest
  @CsvSource({"write,99,1", "write,100,0", "write,102,0", "write,105,3", "read,0,0", "read,1,1"})
  void allAcknowledgedCommandsAndAtMostTheFailedOnesMustBeApplied(
      String name, long applied, double miscount) {
    var load = new Measurement().with(Metric.ACKNOWLEDGED, 100).with(Metric.FAILURES, 2);

    assertThat(LoadWindow.miscount(Workload.parse(name), load, applied)).isEqualTo(miscount);
  }
}
